package broker

import (
	"math"
	"reflect"
	"sort"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxFetch is Kafka's fetch.max.bytes. kfake builds a response in memory, and would make it as large as a client asks.
const maxFetch = 55 << 20

// limitFetches must come before hideAborted, which replaces the limit.
func limitFetches(h *handlers) {
	h.prepare(kmsg.Fetch, func(req kmsg.Request) {
		r := req.(*kmsg.FetchRequest)
		r.MaxBytes = min(r.MaxBytes, maxFetch)
	})
}

// hideAborted keeps aborted records from read_committed readers. When a response reaches its size limit, kfake omits
// the last partition's list of aborted transactions, so the reader takes them for committed. Partition limits don't
// have that fault, so the response's limit is converted into partition limits.
func hideAborted(h *handlers) {
	data := h.state("data")
	names, topics := data.FieldByName("id2t"), data.FieldByName("tps")
	logOf := func(t *kmsg.FetchRequestTopic, partition int32) reflect.Value {
		name := t.Topic
		if known := lookup(names, t.TopicID); known.IsValid() {
			name = known.String()
		}
		return lookup(lookup(topics, name), partition)
	}
	h.prepare(kmsg.Fetch, func(req kmsg.Request) {
		r := req.(*kmsg.FetchRequest)
		if r.IsolationLevel != 1 {
			return
		}
		if r.SessionEpoch == 0 {
			r.SessionEpoch = -1 // decline the session, as KIP-227 allows: its requests wouldn't list every partition
		}
		if sumOfLimits(r) <= int64(r.MaxBytes) {
			r.MaxBytes = math.MaxInt32
			return
		}
		// Only limits that are reached change. kfake then answers at once, so a fetch that waits keeps its limits.
		left := r.MaxBytes
		for i := range r.Topics {
			t := &r.Topics[i]
			for j := range t.Partitions {
				p := &t.Partitions[j]
				limit := max(min(p.PartitionMaxBytes, left), 0)
				if size := stableBytes(logOf(t, p.Partition), p.FetchOffset, int64(limit)); size > int64(limit) {
					p.PartitionMaxBytes, r.MaxBytes = limit, math.MaxInt32
					left -= int32(min(size, int64(left)))
				} else {
					left -= int32(size)
				}
			}
		}
	})
}

func sumOfLimits(r *kmsg.FetchRequest) (sum int64) {
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			sum += int64(max(p.PartitionMaxBytes, 0))
		}
	}
	return sum
}

// stableBytes adds up the batches of a partition from an offset to its first open transaction. It stops after the
// batch that exceeds the limit.
func stableBytes(log reflect.Value, from, limit int64) (size int64) {
	if !log.IsValid() {
		return 0
	}
	stable := log.FieldByName("lastStableOffset").Int()
	if from >= stable {
		return 0
	}
	first := func(batch reflect.Value) int64 { return batch.FieldByName("firstOffset").Int() }
	segments := log.FieldByName("segments")
	after := sort.Search(segments.Len(), func(i int) bool { return segments.Index(i).FieldByName("base").Int() > from })
	for s := max(after-1, 0); s < segments.Len(); s++ {
		batches := segments.Index(s).FieldByName("index")
		b := sort.Search(batches.Len(), func(i int) bool {
			return first(batches.Index(i))+batches.Index(i).FieldByName("lastOffsetDelta").Int() >= from
		})
		for ; b < batches.Len(); b++ {
			if size > limit || first(batches.Index(b)) >= stable {
				return size
			}
			size += batches.Index(b).FieldByName("nbytes").Int()
		}
	}
	return size
}
