package engine

import (
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestAGroupSeesARestampedRecordAsItWasSent(t *testing.T) {
	sent := func() *kgo.Record {
		return &kgo.Record{Timestamp: time.UnixMilli(1_000), Headers: []kgo.RecordHeader{{Key: "own"}}}
	}
	restored := sent()
	Restamp(restored, time.UnixMilli(2_000))
	Restamp(restored, time.UnixMilli(3_000)) // from a backup of the restored cluster

	var in input
	in.moveTo(new(batch), restored)
	if !reflect.DeepEqual(in.r, sent()) || restored.Timestamp.UnixMilli() != 3_000 {
		t.Errorf("the group sees %+v, and Kafka %v", in.r, restored.Timestamp)
	}
}

func TestTheRecordsOfARestampedBundleKeepItsOriginalTimestamp(t *testing.T) {
	var forwarded bundle
	forwarded.add("o-1", new(kgo.Record), sourcePosition{topic: "orders"}, []byte("event"))
	restored := &kgo.Record{Key: []byte(bundleKey), Value: forwarded.take(), Timestamp: time.UnixMilli(1_000)}
	Restamp(restored, time.UnixMilli(2_000))

	part := beforeRestamp(expandBundles([]*kgo.Record{restored})[0])
	if part.Timestamp.UnixMilli() != 1_000 || len(part.Headers) != 1 || part.Headers[0].Key != headerSourcePosition {
		t.Errorf("the group sees %+v", part)
	}
}
