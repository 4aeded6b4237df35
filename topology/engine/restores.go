package engine

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kadm"
)

// The restores type tracks the progress of restoring a group's tables. It is safe for concurrent use. Progress is
// measured in offsets, which overstates the number of records in a compacted changelog.
type restores struct {
	records, seconds prometheus.Gauge

	mu    sync.Mutex
	began time.Time
	parts map[topicPartition]*span
	ends  map[topicPartition]int64 // changelog end offsets, including other instances' partitions

	advanced time.Time // when a partition that was behind last got further
}

// span is the range of changelog offsets read so far.
type span struct{ from, next int64 }

// start records that a partition is about to be restored from an offset. The first call also fetches the changelog's
// end offsets in the background.
func (r *restores) start(ctx context.Context, adm *kadm.Client, tp topicPartition, from int64) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.parts == nil {
		r.parts, r.ends, r.began = map[topicPartition]*span{}, map[topicPartition]int64{}, time.Now()
		go r.fetchEnds(ctx, adm, tp.topic)
	}
	r.parts[tp] = &span{from, from}
}

func (r *restores) fetchEnds(ctx context.Context, adm *kadm.Client, topic string) {
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	ends, err := adm.ListEndOffsets(ctx, topic)
	if err != nil {
		return // the end offsets are also reported while reading
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	ends.Each(func(o kadm.ListedOffset) {
		if r.parts != nil && o.Err == nil {
			r.ends[topicPartition{o.Topic, o.Partition}] = o.Offset
		}
	})
}

// read records a partition's next offset and end offset, and updates the gauges.
func (r *restores) read(tp topicPartition, next, end int64, now time.Time) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.parts[tp]
	if p == nil {
		return
	}
	if p.next < min(next, r.ends[tp]) { // a copy that has caught up must not cover for one that is stuck
		r.advanced = now
	}
	p.next, r.ends[tp] = next, end
	read, left := r.sum()
	r.records.Set(float64(left))
	r.seconds.Set(timeLeft(read, left, now.Sub(r.began)).Seconds())
}

func (r *restores) lastAdvance() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.advanced
}

// finish resets the progress once all tables are restored.
func (r *restores) finish() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.parts, r.ends = nil, nil
	r.records.Set(0)
	r.seconds.Set(0)
}

func (r *restores) sum() (read, left int64) {
	for tp, p := range r.parts {
		read, left = read+p.next-p.from, left+max(r.ends[tp]-p.next, 0)
	}
	return read, left
}

// timeLeft estimates the remaining time from the rate so far. It returns 0 if the rate is unknown or nothing is left.
func timeLeft(read, left int64, elapsed time.Duration) time.Duration {
	if read == 0 {
		return 0
	}
	return time.Duration(float64(elapsed) * float64(left) / float64(read))
}

// progress formats the progress for display. It returns "" if nothing is left or nothing has been read yet.
func (r *restores) progress(now time.Time) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	read, left := r.sum()
	if left == 0 || read == 0 {
		return ""
	}
	return fmt.Sprintf("%d%% done, about %s left", 100*read/(read+left),
		max(timeLeft(read, left, now.Sub(r.began)).Round(time.Second), time.Second))
}
