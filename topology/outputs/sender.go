package outputs

import (
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"

	"weir/internal/domain/flat"
	"weir/internal/domain/metric"
	"weir/topology"
	"weir/topology/logic"
)

// Exact counters of a group. The name of an output follows each.
const (
	CounterSent   = "output_sent:"   // records
	CounterUnsent = "output_unsent:" // rows that wait for a pause to end
	CounterLate   = "output_late:"   // events that came too late to be in a record
)

// Topics says which outputs can be written at the moment. It is safe for concurrent use.
type Topics interface {
	// Open returns where an output's records go, or false while it is paused.
	Open(o *metric.Output) (Target, bool)
	// Version changes whenever an answer of Open does.
	Version() uint64
}

// Target is an output's topic, for one transaction.
type Target struct {
	Topic    string
	Identity uint32      // differs if the topic is another one, even under the same name
	Failed   func(error) // for records that Kafka doesn't take
}

// Source turns a group's rows into records.
type Source interface {
	// Sends reports whether the group sends the output.
	Sends(o *metric.Output) bool
	// Prefix returns how the keys of an output's own rows start, or "" if all outputs send the group's ordinary rows.
	Prefix(id string) string
	// Render returns a row's record. A damaged row is held.
	Render(p logic.Partition, out *Output, at *Progress, key string, row []byte) Record
	// Prepare is called for each row that a scan visits, before Render. The output's timing may have changed.
	Prepare(p logic.Partition, out *Output, key string) error
	// HasExpired reports whether an ordinary row was deleted because of its age. The topic then keeps its value.
	HasExpired(p logic.Partition, row []byte) bool
	// Drop deletes a removed output's own row.
	Drop(p logic.Partition, key string) error
}

// Record is what a row has to say.
type Record struct {
	Key    string
	Fields []byte // from a flat.Format; nil if the key has no value
	IsHeld bool   // it must not be sent, or not yet
}

func (r Record) hash() uint64 {
	if r.Fields == nil {
		return 0
	}
	return max(1, xxhash.Sum64(r.Fields))
}

// Output is an output that a group sends.
type Output struct {
	*metric.Output
	Format *flat.Format

	prefix       string
	stampID      uint32
	sent, unsent string // names of counters

	target Target // as of the current call to Publish
	isOpen bool
}

// Sender sends the outputs of one group on one instance. The group passes on the calls of the same names, which come
// between records.
type Sender struct {
	source Source
	topics Topics

	set     *metric.Set
	outputs []*Output
	states  [topology.MaxPartitions]*state

	transaction int64
	version     uint64 // of topics, as of the last call to Publish
	isStale     bool   // outputs or partitions have changed since then
	hasMore     bool   // a scan is under way
}

// NewSender returns a Sender. If topics is nil, it sends nothing.
func NewSender(source Source, topics Topics) *Sender { return &Sender{source: source, topics: topics} }

// Begin takes up the definitions for a new transaction.
func (s *Sender) Begin(set *metric.Set) {
	s.transaction++
	if set == s.set {
		return
	}
	s.set, s.outputs, s.isStale = set, nil, true
	for _, o := range set.Outputs() {
		// An output with invalid fields can only come from a later version. The Watcher reports it.
		if format, wrong := flat.FormatOf(o); wrong == nil && s.topics != nil && o.ID != "" && s.source.Sends(o) {
			s.outputs = append(s.outputs, &Output{Output: o, Format: format, prefix: s.source.Prefix(o.ID),
				stampID: uint32(xxhash.Sum64String(o.ID)), sent: CounterSent + o.Name, unsent: CounterUnsent + o.Name})
		}
	}
}

// Assigned is for new partitions, and after an abort. Both may leave work that the Sender doesn't know about.
func (s *Sender) Assigned() {
	s.transaction++
	s.isStale = true
}

// Busy reports whether Publish has work to do, even if no row changes.
func (s *Sender) Busy() bool {
	return s.hasMore || len(s.outputs) > 0 && (s.isStale || s.topics.Version() != s.version)
}

// Publish sends the rows that the transaction has changed, and some of those that are behind.
func (s *Sender) Publish(tx logic.Ending) error {
	if s.topics == nil || len(s.outputs) == 0 && !s.isStale && !s.hasMore {
		return nil
	}
	s.version, s.isStale, s.hasMore = s.topics.Version(), false, false
	for _, out := range s.outputs {
		out.target, out.isOpen = s.topics.Open(out.Output)
	}

	if tx.IsAtomic() {
		return s.publish(tx, tx.Changes())
	}
	return s.publishAtLeastOnce(tx)
}

func (s *Sender) publish(tx logic.Ending, partitions []logic.Changes) error {
	left := budget{scanRows, scanBytes}
	for _, p := range partitions {
		st, err := s.load(p)
		if err != nil {
			return err
		}
		r := &run{Sender: s, tx: tx, p: p, state: st, left: &left}
		r.checkSetups()
		for _, step := range []func() error{r.dropRemoved, r.sendChanges, r.catchUp} {
			if err := step(); err != nil {
				return err
			}
		}
		if err := st.store(p); err != nil {
			return err
		}
	}
	return nil
}

// run is one partition's part in a call to Publish.
type run struct {
	*Sender
	tx    logic.Ending
	p     logic.Changes
	state *state
	left  *budget
	gone  map[*Output][]string // keys that need a tombstone after the pause
}

func (r *run) progress(out *Output) *Progress { return r.state.of(out.ID, out.Name) }

// checkSetups starts a scan for each output that is new, or has another topic or timing. So does a repartitioning,
// which moves rows without their progress.
func (r *run) checkSetups() {
	for _, out := range r.outputs {
		at := r.progress(out)
		setup := fmt.Sprintf("%x/%s/%s/%d", out.target.Identity, out.Emit, out.Wait, r.p.Partitions())
		if out.isOpen && at.Setup != setup {
			at.Setup = setup
			at.startScan()
		}
	}
}

// IsSettled reports whether the topic has all that one of an output's own rows has to say, so that it may be deleted.
func (s *Sender) IsSettled(p logic.Partition, id, key string, row []byte) (bool, error) {
	i := slices.IndexFunc(s.outputs, func(out *Output) bool { return out.ID == id })
	at, err := s.Progress(p, id)
	if i < 0 || err != nil {
		return false, err
	}
	body, stamps := cutStamps(row)
	record, last := s.source.Render(p, s.outputs[i], &at, key, body), s.outputs[i].stampIn(stamps)
	return !last.IsUnsent && (record.IsHeld && at.IsComplete || !record.IsHeld && record.hash() == last.Hash), nil
}

// stampIn returns the output's stamp, which is blank if the row has none yet.
func (out *Output) stampIn(stamps []stamp) stamp {
	if i := slices.IndexFunc(stamps, func(s stamp) bool { return s.Output == out.stampID }); i >= 0 {
		return stamps[i]
	}
	return stamp{}
}
