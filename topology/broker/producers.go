package broker

import (
	"context"
	"encoding/binary"
	"reflect"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	producerTTL    = 24 * time.Hour // same as Apache Kafka's producer.id.expiration.ms
	forgetEvery    = time.Hour
	producerIDFrom = 43 // byte offset in a record batch
)

// The producers type expires non-transactional producers that have been idle for a long time. kfake expires only
// transactional ones and keeps the rest forever, at about 830 bytes each. That adds up for shops that create a producer
// per order.
type producers struct {
	handlers *handlers
	looked   time.Time

	mu    sync.Mutex
	wrote map[int64]time.Time // time of each producer's last write
}

func watchProducers(h *handlers) *producers {
	p := &producers{handlers: h, looked: time.Now(), wrote: map[int64]time.Time{}}
	h.add(kmsg.Produce, func(req kmsg.Request) (kmsg.Response, error) {
		p.mu.Lock()
		defer p.mu.Unlock()
		for _, t := range req.(*kmsg.ProduceRequest).Topics {
			for _, part := range t.Partitions {
				if len(part.Records) < batchHeader {
					continue
				}
				if id := int64(binary.BigEndian.Uint64(part.Records[producerIDFrom:])); id >= 0 {
					p.wrote[id] = time.Now()
				}
			}
		}
		return nil, nil
	})
	return p
}

// tidy expires idle producers, at most once every forgetEvery.
func (p *producers) tidy(ctx context.Context) error {
	now := time.Now()
	if now.Sub(p.looked) < forgetEvery {
		return nil
	}
	p.looked = now
	_, err := p.forget(ctx, now.Add(-producerTTL))
	return err
}

// forget makes kfake drop the producers that have been idle since before the given time. kfake has no API for this, so
// forget edits kfake's private state by reflection, on the goroutine that owns that state. A test fails if a newer
// kfake changes those fields.
func (p *producers) forget(ctx context.Context, before time.Time) (forgotten int, err error) {
	err = p.handlers.onLoop(ctx, func() { forgotten = p.forgetNow(before) })
	return forgotten, err
}

func (p *producers) forgetNow(before time.Time) (forgotten int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, at := range p.wrote {
		if at.Before(before) {
			delete(p.wrote, id)
		}
	}
	known := private(p.handlers.state("pids"), "ids")
	for each := known.MapRange(); each.Next(); {
		one := each.Value().Elem()
		began := private(one, "lastActive").Interface().(time.Time)
		if _, writes := p.wrote[each.Key().Int()]; writes || !began.Before(before) || private(one, "txid").String() != "" {
			continue
		}
		known.SetMapIndex(each.Key(), reflect.Value{})
		forgotten++
	}
	return forgotten
}
