package compacted

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// contents is what a Replica knows about the records in its copy.
type contents struct {
	applying sync.Mutex // guards the fields below
	apply    func(key string, value []byte) error
	isUsed   bool                   // the copy has been given a record
	keys     map[string]struct{}    // stays empty if Replica.Keys is set
	next     map[int32]int64        // by partition, the offset after the last record that the copy has passed
	reload   map[string]*kgo.Record // each key's last record; nil unless the topic is being read again
	ahead    map[string]*kgo.Record // from Store: applied, but not read back yet
	vital    map[string]*kgo.Record // see Replica.MustSurvive
	lost     []string               // the keys of vital records that Kafka lacks
}

func newContents(apply func(key string, value []byte) error) contents {
	return contents{apply: apply, keys: map[string]struct{}{}, next: map[int32]int64{},
		ahead: map[string]*kgo.Record{}, vital: map[string]*kgo.Record{}}
}

// beginLoad prepares for reading the topic from the start. What Store has written so far will be read, or is lost.
func (r *Replica) beginLoad() {
	r.change(func() { r.applied, r.loads = 0, r.loads+1 })

	r.applying.Lock()
	defer r.applying.Unlock()
	clear(r.next)
	clear(r.ahead)
	if r.isUsed || r.IsLoaded() { // an interrupted first load leaves keys too
		r.reload = map[string]*kgo.Record{}
	}
}

// take applies a record to the copy. During a reload it only collects it, because it may be out of date: a token that
// is revoked further on in the log must not be valid meanwhile.
func (r *Replica) take(record *kgo.Record) {
	r.applying.Lock()
	defer r.applying.Unlock()
	if r.reload != nil {
		r.reload[string(record.Key)] = record
		return
	}
	r.applyInOrder(record)
	r.pass(record)
}

// applyInOrder applies a record of the log, unless the copy has a later one of its key.
func (r *Replica) applyInOrder(record *kgo.Record) {
	own := r.ahead[string(record.Key)]
	if own != nil && own.Partition == record.Partition && own.Offset > record.Offset {
		return
	}
	delete(r.ahead, string(record.Key))
	r.put(record)
}

// pass notes that the copy is current up to a record.
func (r *Replica) pass(record *kgo.Record) {
	r.next[record.Partition] = record.Offset + 1
	if record.Partition == 0 {
		r.change(func() { r.applied = record.Offset + 1 })
	}
}

func (r *Replica) put(record *kgo.Record) {
	key := string(record.Key)
	if key == barrierKey {
		return
	}
	r.isUsed = true
	if err := r.apply(key, record.Value); err != nil {
		r.Logger.Warn("invalid record skipped", "topic", record.Topic, "offset", record.Offset, "error", err)
		return
	}

	if record.Value == nil {
		delete(r.keys, key)
	} else if r.Keys == nil {
		r.keys[key] = struct{}{}
	}
	delete(r.vital, key)
	if r.MustSurvive != nil && r.MustSurvive(key, record.Value) {
		r.vital[key] = &kgo.Record{Value: bytes.Clone(record.Value), Timestamp: record.Timestamp}
	}
}

// finishLoad deletes the keys that a reload didn't find, and applies the records that it collected.
func (r *Replica) finishLoad() {
	r.applying.Lock()
	defer r.applying.Unlock()
	read := r.reload
	if read == nil {
		return
	}
	r.reload = nil

	r.lost = nil
	isLost := map[string]bool{}
	for key, had := range r.vital {
		if r.ahead[key] == nil && isMissing(had, read[key]) {
			r.lost = append(r.lost, key)
			isLost[key] = true
		}
	}
	for _, key := range r.copiedKeys() {
		if read[key] == nil && r.ahead[key] == nil && !isLost[key] {
			delete(r.keys, key)
			_ = r.apply(key, nil) // there is no value that could be invalid
		}
	}

	byOffset := func(a, b *kgo.Record) int { return cmp.Compare(a.Offset, b.Offset) }
	for _, record := range slices.SortedFunc(maps.Values(read), byOffset) {
		if !isLost[string(record.Key)] {
			r.applyInOrder(record)
		}
		r.pass(record)
	}
}

// isMissing reports whether the log lacks a record, given the log's last record of that key, which may be nil.
func isMissing(had, last *kgo.Record) bool {
	if last == nil {
		return had.Value != nil
	}
	return !bytes.Equal(had.Value, last.Value) && !last.Timestamp.After(had.Timestamp)
}

func (r *Replica) copiedKeys() []string {
	if r.Keys != nil {
		return r.Keys()
	}
	return slices.Collect(maps.Keys(r.keys))
}

// rewriteLost writes the records again that must survive, and that the last load didn't find.
func (r *Replica) rewriteLost(ctx context.Context) error {
	var records []*kgo.Record
	r.applying.Lock()
	for _, key := range r.lost {
		if had := r.vital[key]; had != nil {
			records = append(records, &kgo.Record{Key: []byte(key), Value: had.Value})
		}
	}
	r.applying.Unlock()
	if len(records) == 0 {
		return nil
	}

	if err := r.write(ctx, records...); err != nil {
		return fmt.Errorf("write lost records again: %w", err)
	}
	r.Logger.Warn("Kafka lost records of "+r.Of+"; wrote them again", "topic", r.Topic, "records", len(records))
	r.applying.Lock()
	defer r.applying.Unlock()
	r.lost = nil
	for _, record := range records {
		r.applyAhead(record)
	}
	return nil
}

// Store is like Write, but also applies the record to the copy at once. No earlier record of the key can undo it, even
// if the copy is behind or is being reloaded. It doesn't need Run.
func (r *Replica) Store(ctx context.Context, key string, value []byte) error {
	record := &kgo.Record{Key: []byte(key), Value: value}
	if err := r.write(ctx, record); err != nil {
		return err
	}

	r.applying.Lock()
	defer r.applying.Unlock()
	r.applyAhead(record)
	return nil
}

// applyAhead applies a record that this replica has written, unless the copy has passed it or has a later one.
func (r *Replica) applyAhead(record *kgo.Record) {
	key := string(record.Key)
	if own := r.ahead[key]; record.Offset < r.next[record.Partition] || own != nil && own.Offset > record.Offset {
		return
	}
	r.ahead[key] = record
	r.put(record)
}
