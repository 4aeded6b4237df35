package client

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// refusing starts three brokers that reject new topics with the given setting, as some managed services do.
func refusing(t *testing.T, setting string) *kfake.Cluster {
	c := cluster(t, kfake.NumBrokers(3))
	c.ControlKey(kmsg.CreateTopics.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		topic := r.(*kmsg.CreateTopicsRequest).Topics[0]
		isRefused := func(c kmsg.CreateTopicsRequestTopicConfig) bool { return c.Name == setting }
		if !slices.ContainsFunc(topic.Configs, isRefused) {
			return nil, nil, false
		}
		response := r.ResponseKind().(*kmsg.CreateTopicsResponse)
		response.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: topic.Topic, ErrorCode: kerr.PolicyViolation.Code,
			ErrorMessage: new("can't alter topic configuration " + setting)}}
		return response, nil, true
	})
	return c
}

func TestTopicsAreCreatedWhenServiceManagesMinInSync(t *testing.T) {
	adm := admin(t, refusing(t, minInSync))
	if err := EnsureTopics(t.Context(), adm, shop()); err != nil {
		t.Fatal(err)
	}
	infos, err := Describe(t.Context(), adm, "orders", "weir-orders-table")
	if err != nil || infos[0].Retention != 24*time.Hour || infos[0].Replication != 3 || infos[1].Cleanup != "compact" {
		t.Errorf("%+v, %v", infos, err)
	}
}

func TestTopicsLoseOnlyTheSettingsThatAServiceRefuses(t *testing.T) {
	for _, refused := range [][]string{{compactionLag}, {minInSync}, {compactionLag, minInSync}} {
		c := cluster(t, kfake.NumBrokers(3))
		var accepted []string
		c.ControlKey(kmsg.CreateTopics.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
			c.KeepControl()
			topic := r.(*kmsg.CreateTopicsRequest).Topics[0]
			accepted = nil
			for _, config := range topic.Configs {
				if slices.Contains(refused, config.Name) { // without saying which one
					response := r.ResponseKind().(*kmsg.CreateTopicsResponse)
					response.Topics = []kmsg.CreateTopicsResponseTopic{
						{Topic: topic.Topic, ErrorCode: kerr.InvalidConfig.Code}}
					return response, nil, true
				}
				accepted = append(accepted, config.Name)
			}
			return nil, nil, false
		})

		archive := TopicSpec{Name: "weir-archive", Partitions: 1, Cleanup: Compact, CompactWithin: time.Hour}
		if err := EnsureTopic(t.Context(), admin(t, c), archive); err != nil {
			t.Fatal(err)
		}
		if len(accepted)+len(refused) != len(archive.Configs(3)) {
			t.Errorf("a service that refuses %v got %v", refused, accepted)
		}
	}
}

func TestCleanupPoliciesAreSets(t *testing.T) {
	adm := admin(t, cluster(t))
	spec := TopicSpec{Name: "weir-assessments", Partitions: 1, Cleanup: "delete,compact"}
	if err := EnsureTopic(t.Context(), adm, spec); err != nil {
		t.Fatal(err)
	}

	for want, fits := range map[Cleanup]bool{"compact,delete": true, "compact, delete": true, Compact: false} {
		spec.Cleanup = want
		if err := EnsureTopic(t.Context(), adm, spec); (err == nil) != fits {
			t.Errorf("%s: got %v", want, err)
		}
	}
	if infos, err := Describe(t.Context(), adm, spec.Name); err != nil || infos[0].Cleanup != "compact,delete" {
		t.Errorf("%+v, %v", infos, err)
	}
}

func TestRefusalsKeepTheBrokersReason(t *testing.T) {
	c := refusing(t, "retention.ms")
	adm := admin(t, c)
	if err := EnsureTopics(t.Context(), adm, shop()); !strings.Contains(fmt.Sprint(err), "configuration retention.ms") {
		t.Errorf("creating: %v", err)
	}
	c.ControlKey(kmsg.CreatePartitions.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		response := r.ResponseKind().(*kmsg.CreatePartitionsResponse)
		response.Topics = []kmsg.CreatePartitionsResponseTopic{
			{Topic: "payments", ErrorCode: kerr.InvalidRequest.Code, ErrorMessage: new("quota exceeded")}}
		return response, nil, true
	})
	if err := GrowTopics(t.Context(), adm, 200, "payments"); !strings.Contains(fmt.Sprint(err), "quota exceeded") {
		t.Errorf("growing: %v", err)
	}
}

func TestDeleteRetentionMayBeUnlimited(t *testing.T) {
	adm := admin(t, cluster(t))
	for ms, want := range map[string]time.Duration{
		"-1": math.MaxInt64, "9223372036854775807": math.MaxInt64, "0": 0, "60000": time.Minute,
	} {
		topic := "table" + ms
		if _, err := adm.CreateTopic(t.Context(), 1, 1, map[string]*string{"delete.retention.ms": &ms}, topic); err != nil {
			t.Fatal(err)
		}
		if got, err := DeleteRetention(t.Context(), adm, topic); got != want || err != nil {
			t.Errorf("%s: %v, %v", ms, got, err)
		}
	}
}

func TestProducersRespectCodecAndRequestSize(t *testing.T) {
	const limit = 1_046_528 // the limit of Azure Event Hubs
	for name, want := range map[string]kgo.CompressionCodecType{
		"": kgo.CodecSnappy, "gzip": kgo.CodecGzip, "lz4": kgo.CodecLz4, "zstd": kgo.CodecZstd, "none": kgo.CodecNone,
	} {
		c := cluster(t, kfake.SeedTopics(4, "orders"))
		var batches atomic.Int32
		c.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
			if n := len(r.AppendTo(nil)); n > limit {
				t.Errorf("%q: a request of %d bytes", name, n)
			}
			for _, p := range r.(*kmsg.ProduceRequest).Topics[0].Partitions {
				var batch kmsg.RecordBatch
				if err := batch.ReadFrom(p.Records); err != nil || kgo.CompressionCodecType(batch.Attributes&7) != want {
					t.Errorf("%q: codec %d, %v", name, batch.Attributes&7, err)
				}
				batches.Add(1)
			}
			return nil, nil, false
		})
		cl, err := Config{Brokers: c.ListenAddrs(), Compression: name, MaxRequestBytes: limit}.Client(
			kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ManualFlushing())
		if err != nil {
			t.Fatal(err)
		}
		for p := range int32(4) {
			cl.Produce(t.Context(), &kgo.Record{Topic: "orders", Partition: p, Value: make([]byte, 600_000)}, nil)
		}
		if err := cl.Flush(t.Context()); err != nil || batches.Load() != 4 {
			t.Errorf("%q: %d batches, %v", name, batches.Load(), err)
		}
		cl.Close()
	}
}
