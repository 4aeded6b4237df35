package engine

import (
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// headerSentAt has the original timestamp of a restamped record, in milliseconds. It is the first header, because the
// source position must be the last.
const headerSentAt = "weir-sent-at"

func isRestamped(r *kgo.Record) bool { return len(r.Headers) > 0 && r.Headers[0].Key == headerSentAt }

// Restamp gives a record between groups a new timestamp, from which Kafka counts its retention. The group that reads it
// still sees the original one, which says whether it was sent before a rebuild or an erasure.
func Restamp(r *kgo.Record, now time.Time) {
	if !isRestamped(r) {
		sentAt := kgo.RecordHeader{Key: headerSentAt, Value: strconv.AppendInt(nil, r.Timestamp.UnixMilli(), 10)}
		r.Headers = slices.Insert(r.Headers, 0, sentAt)
	}
	r.Timestamp = now
}

// beforeRestamp returns r as it was sent. It doesn't change r, whose timestamp identifies it in the log.
func beforeRestamp(r *kgo.Record) *kgo.Record {
	if !isRestamped(r) {
		return r
	}
	sentAt, err := strconv.ParseInt(string(r.Headers[0].Value), 10, 64)
	if err != nil {
		return r
	}

	was := *r
	was.Headers, was.Timestamp = r.Headers[1:], time.UnixMilli(sentAt)
	return &was
}
