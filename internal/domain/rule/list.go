package rule

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"weir/internal/domain/field"
	"weir/internal/event"
)

// list is a set of strings, IP ranges and numbers. Each string maps to its expiry time, or to 0 if it never expires.
type list struct {
	def     *ListDefinition // nil for an inline list
	written []string        // the entries as written; "" for an IP range
	texts   map[string]int64
	ranges  []rangeUntil
	numbers []float64
	stored  *storedLists // nil for an inline list
	field   string       // the event field that is looked up in this copy, if known
}

// StoredLists has the entries that people and rules add at runtime. Package lists implements it.
type StoredLists interface {
	// Has reports whether a value of some kind, such as "card", was on a list at the given time.
	Has(list, kind, value string, at event.UnixMilli) bool
}

// storedLists connects the named lists of one Set to their stored entries.
type storedLists struct {
	names   []string
	entries atomic.Pointer[StoredLists]
}

// BuiltInLists returns the names of the lists that always exist, and that act on answers and verdicts.
func BuiltInLists() []string { return []string{"block", "challenge", "review", "allow"} }

// Lists returns the names of the built-in lists, followed by those that the rules declare. s may be nil.
func (s *Set) Lists() []string {
	if s == nil || s.stored == nil {
		return BuiltInLists()
	}
	return slices.Clone(s.stored.names)
}

// UseLists makes conditions on named lists also match their stored entries. s may be nil.
func (s *Set) UseLists(entries StoredLists) {
	if s != nil && s.stored != nil && entries != nil {
		s.stored.entries.Store(&entries)
	}
}

// connectLists declares the built-in lists, unless the document did, and prepares all named lists for Set.UseLists.
func (b *builder) connectLists() *storedLists {
	stored := &storedLists{names: BuiltInLists()}
	for _, name := range stored.names {
		if b.lists[name] == nil {
			b.addList(&ListDefinition{Name: name})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(b.lists)) {
		if b.lists[name].stored = stored; !slices.Contains(stored.names, name) {
			stored.names = append(stored.names, name)
		}
	}
	return stored
}

// listKind returns the kind of the stored entries that a field matches.
func listKind(name string) string {
	if f := field.BuiltInOfRules(name); f != nil && f.Entity != "" {
		return f.Entity
	}
	return "text"
}

func (l *list) hasStored(text string, at int64) bool {
	if l.stored == nil {
		return false
	}
	entries := l.stored.entries.Load()
	if entries != nil && l.field == "email_domain" && (*entries).Has(l.def.Name, l.field, text, event.UnixMilli(at)) {
		return true // the kind "text" matches too, because this may be a custom field
	}
	return entries != nil && (*entries).Has(l.def.Name, listKind(l.field), text, event.UnixMilli(at))
}

type rangeUntil struct {
	prefix netip.Prefix
	until  int64
}

func (l *list) has(text string, at int64) bool {
	if until, ok := l.texts[text]; ok && (until == 0 || at < until) || l.hasStored(text, at) {
		return true
	}
	if len(l.ranges) == 0 {
		return false
	}
	addr, ok := event.ParseAddress(text)
	if !ok {
		return false
	}
	for _, r := range l.ranges {
		if r.prefix.Contains(addr) && (r.until == 0 || at < r.until) {
			return true
		}
	}
	return false
}

// add adds an entry. Lists are often pasted from documents and spreadsheets, so it also adds a cleaned-up copy without
// surrounding quotes, spaces and punctuation. For an IP address, it adds the canonical form too.
func (l *list) add(text string, until int64) {
	meant := event.Unpaste(text)
	if prefix, ok := event.ParseRange(meant); ok {
		l.written = append(l.written, "")
		l.ranges = append(l.ranges, rangeUntil{prefix, until})
		return
	}
	l.written = append(l.written, text)
	l.texts[text] = until
	l.also(meant, until)
	if addr, ok := event.ParseAddress(meant); ok {
		l.also(addr.String(), until)
	}
}

// The also method adds an alternative spelling of an entry, unless the list already contains it.
func (l *list) also(text string, until int64) {
	if _, given := l.texts[text]; !given && text != "" {
		l.texts[text] = until
	}
}

func (b *builder) addList(def *ListDefinition) {
	fail := func(key string, err error) { b.problem(def.at, "list "+def.Name, key, err) }
	if !nameText.MatchString(def.Name) {
		fail("name", errors.New("use only lowercase letters, digits and _, starting with a letter"))
		return
	}
	if len(def.Entries) > maxListEntries {
		fail("entries", fmt.Errorf("too many entries: %d (maximum %d)", len(def.Entries), maxListEntries))
		return
	}
	l := &list{def: def, texts: map[string]int64{}}
	for i, e := range def.Entries {
		var until event.UnixMilli
		if e.Until != "" {
			var ok bool
			if until, ok = event.ParseTime(e.Until, event.Zone{Location: time.UTC}); !ok {
				err := fmt.Errorf("invalid until %q; use a date such as 2026-12-31, or a timestamp", e.Until)
				b.problems = append(b.problems, def.entryProblem(i, err))
			}
		}
		if l.add(e.Value, int64(until)); len(l.ranges) > maxRanges {
			fail("entries", fmt.Errorf("too many IP ranges (maximum %d)", maxRanges))
			return
		}
	}
	if b.lists[def.Name] != nil {
		fail("name", errors.New("duplicate list name"))
	}
	b.lists[def.Name] = l
}

func (def *ListDefinition) entryProblem(i int, err error) Problem {
	return def.at.problem("list "+def.Name, fmt.Sprintf("entries.%d", i), 0, "entries: entry %d: %v", i+1, err)
}

const maxRanges = 200 // ranges are searched linearly
