package rulebook

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/topology/retry"
)

const (
	tailPause    = 500 * time.Millisecond // before the topic is looked for again
	tailPauseMax = 5 * time.Second
)

// Tail calls each with the book that is in force once everything committed has been read (revision 0 if nobody has changed anything,
// the zero Book if the topic is empty or not there yet), and then with every newer one in the order of revisions, until ctx ends. It
// goes on over brokers that restart and topics that are made anew, and logs what holds it up. It takes no part in a group, so any
// number of processes may follow the topic.
func (s *Store) Tail(ctx context.Context, log *slog.Logger, each func(Book)) error {
	t := &tail{Store: s, log: log, each: each}
	pauses := retry.Growing{First: tailPause, Longest: tailPauseMax}
	for denied := false; ctx.Err() == nil; {
		started := time.Now()
		err := t.follow(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, ErrMissing):
			t.tell(Book{}) // serve may be started before the topics are made
			pauses.Reset()
			if s.awaitTopic(ctx) == nil {
				continue
			}
		case denied && client.IsDenied(err): // one warning is enough, since old ACLs may stay for long
		default:
			denied = s.Of >= Monitors && client.IsDenied(err)
			log.Warn("cannot read "+s.Of.One()+" definitions; keeping the current ones and retrying",
				"topic", s.Topic, "error", err)
		}
		retry.Pause(ctx, pauses.NextAfter(started))
	}
	return nil
}

// awaitTopic waits until the topic exists. That may never happen, so it uses one client for all checks.
func (s *Store) awaitTopic(ctx context.Context) error {
	cl, err := s.Kafka.Client()
	if err != nil {
		return err
	}
	defer cl.Close()
	for err = ErrMissing; errors.Is(err, ErrMissing) && retry.Pause(ctx, tailPause); {
		within, cancel := context.WithTimeout(ctx, readWithin)
		_, err = s.span(within, cl)
		cancel()
	}
	return err
}

type tail struct {
	*Store
	log  *slog.Logger
	each func(Book)
	told bool

	changed bool // the topic has a book: what processors had in their files before is history
	last    Book // told most recently
}

// tell passes a book on unless it is the one that was told before: compaction copies records, and a new connection reads all again.
func (t *tail) tell(b Book) {
	if t.told && b.Revision == t.last.Revision && b.At.Equal(t.last.At) {
		return
	}
	t.told, t.last = true, b
	t.each(b)
}

// follow reads until ctx ends, or until it has to begin anew.
func (t *tail) follow(ctx context.Context) error {
	within, cancel := context.WithTimeout(ctx, readWithin)
	defer cancel()
	var newest Book
	end, err := t.scan(within, func(r *kgo.Record) {
		if b, ok := t.book(r); ok {
			newest = b
		}
	})
	if err != nil {
		return err
	}
	from := map[string]map[int32]kgo.Offset{t.Topic: {bookPartition: kgo.NewOffset().At(end)}}
	cl, err := t.Kafka.Client(kgo.ConsumePartitions(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.KeepRetryableFetchErrors(), kgo.FetchMaxWait(max(fetchWait, t.Kafka.FetchWait())))
	if err != nil {
		return err
	}
	defer cl.Close()
	t.tell(newest)
	for ctx.Err() == nil {
		fetches := cl.PollFetches(ctx)
		for r := range fetches.RecordsAll() {
			if b, ok := t.book(r); ok {
				t.tell(b)
			}
		}
		for _, e := range fetches.Errors() {
			switch {
			case ctx.Err() != nil:
			case client.TopicGone(e.Err):
				return e.Err
			case kerr.IsRetriable(e.Err): // the client tries again by itself
			default:
				t.log.Warn("fetching "+t.Of.One()+" definitions failed; retrying",
					"topic", t.Topic, "error", t.diagnose(e.Err))
			}
		}
	}
	return nil
}

func (t *tail) book(r *kgo.Record) (Book, bool) {
	ground := string(r.Key) == groundKey && !t.changed
	if string(r.Key) != bookKey && !ground {
		return Book{}, false
	}
	t.changed = t.changed || !ground
	if r.Value == nil {
		return Book{}, true
	}
	b, err := decode(r.Value)
	if err != nil {
		t.log.Error("invalid "+t.Of.One()+" revision skipped; keeping the current "+t.Of.String(),
			"offset", r.Offset, "error", err)
		return Book{}, false
	}
	return b, true
}
