package engine

import (
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"weir/topology/client"
)

func TestAnOwnerDoesNotCommitOnTopOfLostRows(t *testing.T) {
	s, kafka := testStore(t, t.TempDir(), nil), &promised{offset: 10, sent: map[string][]byte{}}
	write := func() error {
		if err := s.Set("a", []byte("1")); err != nil {
			t.Fatal(err)
		}
		s.produceChangelog(kafka)
		return s.db.failed()
	}
	if err := write(); err != nil {
		t.Fatal(err)
	}
	s.committed(time.Now(), 0)
	if err := s.flushAll(); err != nil {
		t.Fatal(err)
	}
	if proof, err := storedProof(s.db.DB); err != nil || proof.Offset() != 11 {
		t.Errorf("the stored proof is of offset %d (%v), want 11", proof.Offset(), err)
	}

	kafka.offset = 10
	if err := write(); !errors.Is(err, client.ErrHistoryLost) {
		t.Errorf("after Kafka gave out offset 11 again: %v", err)
	}
}

// The broker has no topic ids here, so a new one on the same port looks exactly like a restored disk.
func TestAFollowerNoticesAnotherHistoryAfterReconnecting(t *testing.T) {
	written := time.Now().Add(-time.Second)
	for name, c := range map[string]struct {
		records int
		at      time.Time
		want    error
	}{
		"the same log has grown":              {5, written, nil},
		"another log has grown past the copy": {5, time.Now(), client.ErrHistoryLost},
		"the log is shorter":                  {2, written, client.ErrHistoryLost},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first := brokerWith(t, 3, written)
			tables, err := newTableConsumer(client.Config{Brokers: first.ListenAddrs()},
				slog.New(slog.DiscardHandler), newStats(nil, "g"), nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer tables.Close()
			reading, err := tables.follow("g-table", 0, 1)
			if err != nil {
				t.Fatal(err)
			}
			if err := readUpTo(reading, 2); err != nil {
				t.Fatal(err)
			}

			address := netip.MustParseAddrPort(first.ListenAddrs()[0])
			first.Close()
			brokerWith(t, c.records, c.at, kfake.Ports(int(address.Port())))
			if err := readUpTo(reading, 4); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}

// brokerWith starts a broker whose table has a number of records, all written at one time.
func brokerWith(t *testing.T, records int, at time.Time, opts ...kfake.Opt) *kfake.Cluster {
	k, err := kfake.NewCluster(append(opts, kfake.NumBrokers(1), kfake.MaxVersions(kversion.V2_7_0()),
		kfake.SeedTopics(1, "g-table"))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(k.Close)
	cl := newClient(t, k.ListenAddrs())
	defer cl.Close()
	var rows []*kgo.Record
	for range records {
		rows = append(rows, &kgo.Record{Topic: "g-table", Value: []byte("row"), Timestamp: at})
	}
	if err := cl.ProduceSync(t.Context(), rows...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	return k
}

func readUpTo(reading sarama.PartitionConsumer, offset int64) error {
	for timeout := time.After(time.Minute); ; {
		select {
		case m := <-reading.Messages():
			if m.Offset == offset {
				return nil
			}
		case e := <-reading.Errors():
			return e.Err
		case <-timeout:
			return fmt.Errorf("offset %d didn't arrive", offset)
		}
	}
}
