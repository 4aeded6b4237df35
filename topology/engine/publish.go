package engine

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/topology/logic"
)

// withPublisher returns a BeforeCommit hook that runs the given one, if any, and then the publisher.
func (l *Logic) withPublisher(hook func(*Tx) error, p logic.Publisher) func(*Tx) error {
	return func(tx *Tx) error {
		if hook != nil {
			if err := hook(tx); err != nil {
				return err
			}
		}
		return p.Publish(&atEnd{atCommit: atCommit{tx, l}})
	}
}

// atEnd implements logic.Ending.
type atEnd struct {
	atCommit
	hasPublished bool
	refused      failure // without a transaction, a refused record must not fail the commit: nothing can be taken back
}

func (a *atEnd) Changes() (all []logic.Changes) {
	for _, p := range a.Tx.Partitions() {
		if p.store != nil {
			all = append(all, &atBarrier{p, a.l, a.Tx})
		}
	}
	return all
}

func (a *atEnd) Publish(topic, key string, value []byte, failed func(error)) {
	s, r := a.g.s, newRecord(topic, key, value, nil)
	r.Context = published
	a.g.rt.stats.emitted.Inc()
	a.hasPublished = true
	s.produce(r, func(r *kgo.Record, err error) {
		if err == nil {
			return
		}
		failed(err) // first, so that the repeated transaction already leaves the topic out
		if a.IsAtomic() {
			s.note(r, err)
		} else {
			a.refused.note(r, err)
		}
	})
}

func (a *atEnd) IsAtomic() bool { return a.g.rt.cfg.Guarantee != AtLeastOnce }

func (a *atEnd) Await() (areWritten bool, _ error) {
	if !a.hasPublished {
		return true, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), transactionTimeout)
	defer cancel()
	if err := a.g.s.settle(ctx); err != nil {
		return false, err
	}

	a.g.forgetGoneTopic(a.refused.get())
	return a.refused.get() == nil, nil
}

type publishedKey struct{}

// published is the context of records for a user's topic. It goes with them into the transaction of another group.
var published = context.WithValue(context.Background(), publishedKey{}, true)

// userTopicGone is the failure of a record for a user's topic that was deleted. It hides its cause, because a deleted
// topic of weir's own restarts the group.
type userTopicGone struct{ topic string }

func (e userTopicGone) Error() string { return "the topic was deleted" }

// explainFailure returns the error that a failed record gives its transaction.
func explainFailure(r *kgo.Record, err error) error {
	if r.Context == published && client.TopicGone(err) {
		return userTopicGone{r.Topic}
	}
	return err
}

// forgetGoneTopic makes the client forget a user's topic if its deletion has failed a commit. It would otherwise keep
// asking for the old one. No record may be on its way.
func (g *generation) forgetGoneTopic(cause error) {
	gone, isGone := errors.AsType[userTopicGone](cause)
	if s, ok := g.s.(interface{ forget(topic string) }); ok && isGone {
		s.forget(gone.topic)
	}
}

func (t *txnSession) forget(topic string) {
	t.s.Client().PurgeTopicsFromProducing(topic)
	t.produced = client.Produced{}
}

func (f *flushSession) forget(topic string) { f.cl.PurgeTopicsFromProducing(topic) }

func (a *atBarrier) Changed() (keys []string) {
	for _, r := range a.store.dirty.Items() {
		if !logic.IsReserved(r.key) {
			keys = append(keys, r.key)
		}
	}
	return keys
}

func (a *atBarrier) Committed(key string) ([]byte, error) {
	if r := a.store.dirty.Find(key); r != nil && r.isNew {
		return nil, nil
	}
	if row, isKnown := a.store.committedInMemory(key); isKnown {
		return row, nil
	}
	row, err := a.store.db.get(key)
	if err != nil {
		a.isolation.storeErr = err
	}
	return row, err
}
