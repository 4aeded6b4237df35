package broker

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const intentFile = "endtxn"

// intent is the write-ahead record of the transaction that is being committed. kfake ends a transaction by writing one
// marker after another and then the groups' positions; killed in between it would have committed half. It handles one
// request at a time, so at most one commit is under way, and one slot, overwritten in place, holds it.
type intent struct {
	f interface {
		io.WriterAt
		io.Closer
	}
	log *slog.Logger

	mu     sync.Mutex
	filled bool
	staged map[producerEpoch]*stagedOffsets
}

// producerEpoch is a producer between two of its starts, ends of transactions (KIP-890) or timeouts. A commit with an
// earlier epoch is refused.
type producerEpoch struct {
	producer int64
	epoch    int16
}

// stagedOffsets are positions that the commit of a transaction will set.
type stagedOffsets struct {
	txn  string // transactional id
	byID map[stagedKey]stagedOffset
}

type stagedKey struct {
	group     string
	topic     string
	partition int32
}

type stagedOffset struct {
	Group     string  `json:"group"`
	Topic     string  `json:"topic,omitempty"`
	TopicID   string  `json:"topic_id,omitempty"` // hex; earlier versions wrote it instead of Topic
	Partition int32   `json:"partition"`
	Offset    int64   `json:"offset"`
	Epoch     int32   `json:"epoch"`
	Metadata  *string `json:"metadata,omitempty"`
}

// commitIntent is what the slot holds: the producer's transaction is committed, wherever its markers are.
type commitIntent struct {
	Producer int64          `json:"producer"`
	Epoch    int16          `json:"epoch"`
	Bumps    bool           `json:"bumps"` // the end gives the producer a new epoch (KIP-890)
	Offsets  []stagedOffset `json:"offsets,omitempty"`
}

// openIntent starts with an empty slot: what it held was finished by recovery.
func openIntent(dir string, j *journal, log *slog.Logger) (*intent, error) {
	f, err := os.OpenFile(filepath.Join(dir, intentFile), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return nil, err
	}
	in := &intent{f: f, log: log, staged: map[producerEpoch]*stagedOffsets{}}
	if j != nil {
		if in.f, err = j.track(f); err != nil {
			return nil, err
		}
	}
	return in, nil
}

func (in *intent) close() { in.f.Close() }

// watch sees the requests that matter before kfake handles them.
func (in *intent) watch(h *handlers, e *epochs) {
	see := func(key kmsg.Key, f func(kmsg.Request) error) {
		h.add(key, func(req kmsg.Request) (kmsg.Response, error) {
			in.mu.Lock()
			defer in.mu.Unlock()
			if err := f(req); err != nil {
				in.log.Error("embedded broker: cannot record which transaction is being committed; refusing the request", "request", key.Name(), "error", err)
				return refused(req, err)
			}
			return nil, nil
		})
	}
	see(kmsg.EndTxn, func(req kmsg.Request) error {
		if req.(*kmsg.EndTxnRequest).Commit && !e.isEnding {
			return nil // a retry, or a commit that kfake refuses: recovery must not carry it out
		}
		return in.end(req)
	})
	see(kmsg.TxnOffsetCommit, func(req kmsg.Request) error { return in.stage(h.cluster, req) })
	see(kmsg.InitProducerID, func(req kmsg.Request) error {
		if id := req.(*kmsg.InitProducerIDRequest).TransactionalID; id != nil {
			maps.DeleteFunc(in.staged, func(_ producerEpoch, s *stagedOffsets) bool { return s.txn == *id }) // its transaction is aborted
		}
		return in.clear()
	})
	// Whatever starts the next transaction of a producer, or moves a group's position, comes after a commit that is done.
	for _, key := range []kmsg.Key{kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.OffsetCommit, kmsg.OffsetDelete, kmsg.DeleteGroups, kmsg.DeleteTopics} {
		see(key, func(kmsg.Request) error { return in.clear() })
	}
}

func (in *intent) stage(cluster *kfake.Cluster, req kmsg.Request) error {
	r := req.(*kmsg.TxnOffsetCommitRequest)
	by := producerEpoch{r.ProducerID, r.ProducerEpoch}
	staged := in.staged[by]
	if staged == nil {
		staged = &stagedOffsets{txn: r.TransactionalID, byID: map[stagedKey]stagedOffset{}}
		in.staged[by] = staged
	}
	for _, t := range r.Topics {
		o := stagedOffset{Group: r.Group, Topic: t.Topic}
		if t.TopicID != [16]byte{} {
			known := cluster.TopicIDInfo(t.TopicID)
			if known == nil {
				continue // kfake refuses it
			}
			o.Topic = known.Topic
		}
		for _, p := range t.Partitions {
			o.Partition, o.Offset, o.Epoch, o.Metadata = p.Partition, p.Offset, p.LeaderEpoch, p.Metadata
			staged.byID[stagedKey{o.Group, o.Topic, o.Partition}] = o
		}
	}
	return in.clear()
}

// resume restores the positions of a transaction that was open before the start.
func (in *intent) resume(s *txnState) {
	staged := &stagedOffsets{txn: s.Name, byID: map[stagedKey]stagedOffset{}}
	for _, o := range s.Open.Offsets {
		staged.byID[stagedKey{o.Group, o.Topic, o.Partition}] = o
	}
	in.staged[s.producerEpoch()] = staged
}

func (in *intent) end(req kmsg.Request) error {
	r := req.(*kmsg.EndTxnRequest)
	by := producerEpoch{r.ProducerID, r.ProducerEpoch}
	staged := in.staged[by]
	if !r.Commit {
		delete(in.staged, by)
		return in.clear()
	}
	c := commitIntent{Producer: r.ProducerID, Epoch: r.ProducerEpoch, Bumps: r.Version >= 5}
	if staged != nil {
		c.Offsets = slices.Collect(maps.Values(staged.byID))
	}
	data, err := json.Marshal(c)
	if err != nil {
		return err
	}
	slot := binary.LittleEndian.AppendUint32(nil, uint32(len(data)))
	slot = binary.LittleEndian.AppendUint32(slot, crc32.Checksum(data, castagnoli))
	if _, err := in.f.WriteAt(append(slot, data...), 0); err != nil {
		return err
	}
	in.filled = true
	delete(in.staged, by)
	return nil
}

// clear empties the slot: the commit in it is done.
func (in *intent) clear() error {
	if !in.filled {
		return nil
	}
	if _, err := in.f.WriteAt(make([]byte, 8), 0); err != nil {
		return err
	}
	in.filled = false
	return nil
}

// readIntent returns the commit that was under way, or nil. A slot that was being written is none: its transaction had
// not begun to end.
func readIntent(dir string) (*commitIntent, error) {
	raw, err := os.ReadFile(filepath.Join(dir, intentFile))
	if os.IsNotExist(err) || err == nil && len(raw) < 8 {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	n, sum := binary.LittleEndian.Uint32(raw), binary.LittleEndian.Uint32(raw[4:])
	if n == 0 || uint64(n) > uint64(len(raw)-8) || crc32.Checksum(raw[8:8+n], castagnoli) != sum {
		return nil, nil
	}
	var c commitIntent
	if err := json.Unmarshal(raw[8:8+n], &c); err != nil {
		return nil, fmt.Errorf("%s: %w", intentFile, err)
	}
	return &c, nil
}
