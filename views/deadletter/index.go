package deadletter

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Filter chooses letters. Values of one field are alternatives; an empty field chooses all.
type Filter struct {
	Reasons  []string
	Topics   []string // source topics
	From, To time.Time
	Replayed string // "only" selects replayed letters, "exclude" selects waiting ones, and "" selects all
	Handled  bool   // only those that were replayed, corrected or dismissed
}

func (f *Filter) has(l *Letter) bool {
	return f.hasReason(l) && f.hasTopic(l) && f.hasRest(l)
}

func (f *Filter) hasReason(l *Letter) bool {
	return len(f.Reasons) == 0 || slices.Contains(f.Reasons, string(l.Reason))
}

func (f *Filter) hasTopic(l *Letter) bool {
	return len(f.Topics) == 0 || slices.Contains(f.Topics, l.Place.Topic)
}

func (f *Filter) hasRest(l *Letter) bool {
	return (f.From.IsZero() || !l.At.Before(f.From)) && (f.To.IsZero() || l.At.Before(f.To)) &&
		f.hasState(l)
}

func (f *Filter) hasState(l *Letter) bool {
	switch {
	case f.Handled && l.isWaiting():
		return false
	case f.Replayed == "only":
		return l.Replayed != nil
	}
	return f.Replayed == "" || l.isWaiting()
}

// Page is a part of the letters that match, newest first.
type Page struct {
	Letters []*Letter
	Next    string // cursor of the page after; "" = none
	Total   int    // on all pages
	Reasons map[string]ReasonCount
	Topics  map[string]int
}

// ReasonCount tells of the letters of one reason.
type ReasonCount struct {
	Count int       `json:"count"`
	Last  time.Time `json:"last" doc:"when the newest one was rejected"`
	Can   int       `json:"can_replay" doc:"estimated number that would be accepted if replayed now, judged without their full values"`
}

// maxLetters bounds the index; the oldest go first. With what is shown of each that is some 13 MB at most.
const maxLetters = 5000

// index holds the newest letters, newest first.
type index struct {
	letters []*Letter
	byID    map[ID]*Letter
	leftOut int // letters that gave way to newer ones
}

func newIndex() *index { return &index{byID: map[ID]*Letter{}} }

// newer is the order of the list: by time, then by place so that the order is total.
func newer(a, b *Letter) int {
	return cmp.Or(b.At.Compare(a.At), cmp.Compare(a.id.Partition, b.id.Partition), cmp.Compare(b.id.Offset, a.id.Offset))
}

// add takes letters and notes in the order of each partition.
func (x *index) add(letters []*Letter, notes []note) {
	for _, l := range letters {
		if x.byID[l.id] == nil {
			x.byID[l.id] = l
			x.letters = append(x.letters, l)
		}
	}
	slices.SortFunc(x.letters, newer)
	for _, n := range notes {
		if l := x.byID[n.letter]; l != nil {
			n.applyTo(l)
		}
	}
	if len(x.letters) > maxLetters {
		for _, l := range x.letters[maxLetters:] {
			delete(x.byID, l.id)
		}
		x.leftOut += len(x.letters) - maxLetters
		x.letters = slices.Clone(x.letters[:maxLetters])
	}
}

// forget drops the letters that retention has taken from the topic.
func (x *index) forget(gone func(ID) bool) {
	x.letters = slices.DeleteFunc(x.letters, func(l *Letter) bool {
		if gone(l.id) {
			delete(x.byID, l.id)
			return true
		}
		return false
	})
}

// page is what a filter chooses after a cursor. Facets count what matches, each without its own filter.
func (x *index) page(f *Filter, cursor string, limit int) (*Page, error) {
	after, err := parseCursor(cursor)
	if err != nil {
		return nil, err
	}
	p := &Page{Letters: []*Letter{}, Reasons: map[string]ReasonCount{}, Topics: map[string]int{}}
	for _, l := range x.letters {
		if !f.hasRest(l) {
			continue
		}
		if f.hasTopic(l) {
			c := p.Reasons[string(l.Reason)]
			if c.Count++; l.At.After(c.Last) {
				c.Last = l.At
			}
			if l.Replay.Can && l.isWaiting() {
				c.Can++
			}
			p.Reasons[string(l.Reason)] = c
		}
		if f.hasReason(l) {
			p.Topics[l.Place.Topic]++
		}
		if !f.has(l) {
			continue
		}
		p.Total++
		switch {
		case after != nil && newer(l, after) <= 0:
		case len(p.Letters) < limit:
			p.Letters = append(p.Letters, l)
		case p.Next == "":
			p.Next = cursorOf(p.Letters[limit-1])
		}
	}
	return p, nil
}

// matching returns the letters that a filter chooses, oldest first, so that replayed records keep their order.
func (x *index) matching(f *Filter) (found []candidate) {
	for _, l := range slices.Backward(x.letters) {
		if f.has(l) {
			found = append(found, candidate{l.id, l.At, l.Replay.Can})
		}
	}
	return found
}

// candidate is a letter that a request's filter matches.
type candidate struct {
	id        ID
	at        time.Time
	canReplay bool
}

// priority says which letters a request takes if more match than its limit allows.
type priority int

const (
	oldestFirst priority = iota
	// replayableFirst keeps letters that would be refused again from filling every request, since they stay waiting.
	replayableFirst
)

// choose returns up to limit of the candidates, which must be sorted by age, and how many are left. It may reorder
// its argument.
func (p priority) choose(all []candidate, limit int) (ids []ID, left int) {
	if p == replayableFirst && len(all) > limit {
		rank := func(c candidate) int {
			if c.canReplay {
				return 0
			}
			return 1
		}
		slices.SortStableFunc(all, func(a, b candidate) int { return rank(a) - rank(b) })
	}

	for _, c := range all[:min(len(all), limit)] {
		ids = append(ids, c.id)
	}
	return ids, len(all) - len(ids)
}

func cursorOf(l *Letter) string {
	return fmt.Sprintf("%d.%d.%d", l.At.UnixMilli(), l.id.Partition, l.id.Offset)
}

func parseCursor(text string) (*Letter, error) {
	if text == "" {
		return nil, nil
	}
	var n [3]int64
	parts := strings.Split(text, ".")
	for i := range n {
		var err error
		if len(parts) != len(n) {
			return nil, fmt.Errorf(`invalid cursor %q; use "next" from the previous page`, text)
		}
		if n[i], err = strconv.ParseInt(parts[i], 10, 64); err != nil || n[i] < 0 {
			return nil, fmt.Errorf(`invalid cursor %q; use "next" from the previous page`, text)
		}
	}
	return &Letter{At: time.UnixMilli(n[0]).UTC(), id: ID{int32(n[1]), n[2]}}, nil
}
