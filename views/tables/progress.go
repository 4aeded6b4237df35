package tables

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lovoo/goka"

	"weir/internal/domain/metric"
	rows "weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/lib/tasks"
	"weir/processors/aliases"
	"weir/topology/engine"
	"weir/views/query"
)

// PartitionState is how one partition of the copy stands.
type PartitionState struct {
	Partition int32
	Recovered bool
	Next      int64 // offset after the last record that was read
	Lag       int64 // records behind the newest end of the topic that is known
}

// look reads goka's state of the partitions.
func (v *view) look() {
	v.mu.RLock()
	if v.goka == nil {
		v.mu.RUnlock()
		return
	}
	stats := v.goka.Stats(context.Background())
	v.mu.RUnlock()
	ends, isPolled := v.knownEnds(), v.deps.Copies.IsPolled(v.table)
	states := make([]PartitionState, len(stats.Partitions))
	for p, s := range stats.Partitions {
		if int(p) >= len(states) {
			continue
		}
		st := PartitionState{Partition: p, Recovered: s.Status == goka.PartitionRunning || s.Status == goka.PartitionConnecting && v.wasRecovered(p)}
		var end int64
		if s.Recovery != nil {
			st.Next, end = max(0, s.Recovery.Offset), s.Recovery.Hwm
		}
		if s.Input != nil && s.Input.Count > 0 {
			st.Next = s.Input.LastOffset + 1
		}
		if next, ok := v.visible.Load(p); ok && isPolled {
			st.Next = next.(int64)
		}
		if int(p) < len(ends) && ends[p] >= 0 {
			end = ends[p] // goka's own look at the end is up to a minute old
		}
		st.Lag = max(0, end-st.Next)
		states[p] = st
	}
	unreachable, _ := v.deps.Copies.Unreachable(v.table)
	v.progressMu.Lock()
	changed := !slices.EqualFunc(states, v.partitions, func(a, b PartitionState) bool { return a.Recovered == b.Recovered })
	hasMore := present(states)-unreachable > present(v.partitions)-v.unreachable
	changed, v.unreachable = changed || unreachable != v.unreachable, unreachable
	if changed { // who asked before the copies were open found no marks, and on a quiet table none follow for long
		v.definedAnew.Store(true)
		v.marksMoved.Store(true)
	}
	v.partitions, v.failure, v.missing = states, nil, false
	v.progressMu.Unlock()
	if changed {
		tasks.Wake(v.toUndos)
	}
	if l, ok := v.listen(); ok && changed {
		if hasMore { // the rows that were already on the disk have become readable without arriving
			l.Resync()
		}
		l.ProgressChanged()
	}
}

// NoteEnds tells the view where its topic ends, by partition; −1 is unknown.
func (v *view) NoteEnds(ends []int64) {
	v.progressMu.Lock()
	defer v.progressMu.Unlock()
	v.ends = ends
}

func (v *view) knownEnds() []int64 {
	v.progressMu.Lock()
	defer v.progressMu.Unlock()
	return v.ends
}

// NoteCaughtUp tells the view that everything sent until then is in it.
func (v *view) NoteCaughtUp(at time.Time) { v.caughtUpAt.Store(at.UnixMilli()) }

// NoteWaiting tells the view how many records wait on the way to its table.
func (v *view) NoteWaiting(records int64) { v.waiting.Store(records) }

// NoteWaitingSince tells the view the time of the oldest event that was on its way to the table at the server's
// start. Without such an event, that is the time of the check.
func (v *view) NoteWaitingSince(at time.Time) { v.waitingSince.Store(max(at.UnixMilli(), 1)) }

// WaitingSince returns the time given to NoteWaitingSince, or zero.
func (v *view) WaitingSince() time.Time {
	if ms := v.waitingSince.Load(); ms != 0 {
		return time.UnixMilli(ms)
	}
	return time.Time{}
}

// wasRecovered keeps a partition present while it only reconnects.
func (v *view) wasRecovered(p int32) bool {
	v.progressMu.Lock()
	defer v.progressMu.Unlock()
	return int(p) < len(v.partitions) && v.partitions[p].Recovered
}

func present(states []PartitionState) int {
	n := 0
	for _, s := range states {
		if s.Recovered {
			n++
		}
	}
	return n
}

// Progress implements query.Metrics.
func (v *view) Progress() query.Progress {
	p := v.copyProgress()
	if v.aliases != nil {
		p.AwaitingOrder = v.aliases.counter(aliases.CounterWaiting)
	}
	rebuiltAt, isBlank := v.origin()
	p.RebuiltAt, p.Rebuilding = rebuiltAt, v.recounts && isBlank
	if v.recounts && rebuiltAt > 0 {
		ordersRebuiltAt, _ := v.before[0].origin()
		noteRecount(&p, v.before[0].filled(), ordersRebuiltAt, time.Now())
	}
	return p
}

// copyProgress returns the progress without regard to rebuilds.
func (v *view) copyProgress() query.Progress {
	missed := v.missedRecords()
	var fills []*rows.MetricFill
	imports := v.imported() // only the orders table has the record
	undoneAt, newest := v.undoneAt.Load(), v.newestEvent()
	for _, b := range v.before {
		missed, undoneAt = missed+b.missedRecords(), max(undoneAt, b.undoneAt.Load())
		fills, imports = append(fills, b.filled()...), cmp.Or(imports, b.imported())
		newest = max(newest, b.newestEvent())
	}
	unreachable, _ := v.deps.Copies.Unreachable(v.table)
	v.progressMu.Lock()
	defer v.progressMu.Unlock()
	p := query.Progress{Watermark: v.watermark, Expected: len(v.partitions), Present: present(v.partitions), Missed: missed, Definitions: v.definitions.Filled(fills),
		Waiting: v.waiting.Load(), Changes: v.changes.Load(), Imports: imports, Newest: newest}
	p.Present = max(0, p.Present-unreachable)
	for _, s := range v.partitions {
		p.LagRecords += s.Lag
	}
	if undoneAt != 0 {
		p.UndoneAt = time.UnixMilli(undoneAt).UTC()
	}
	if ms := v.asOf.Load(); ms != 0 {
		p.AsOf = time.UnixMilli(ms).UTC()
	}
	if ms := v.caughtUpAt.Load(); ms != 0 {
		p.CaughtUpAt = time.UnixMilli(ms).UTC()
	}
	return p
}

// imported returns the table's record of imported history, or nil if it has none.
func (v *view) imported() *rows.Imports {
	v.progressMu.Lock()
	defer v.progressMu.Unlock()
	return v.imports
}

// newestEvent returns the latest event time that a source of the table's group has reached.
func (v *view) newestEvent() event.UnixMilli {
	v.progressMu.Lock()
	defer v.progressMu.Unlock()
	return v.newest
}

// filled is how far the orders of each partition are counted in new metrics.
func (v *view) filled() []*rows.MetricFill {
	v.progressMu.Lock()
	defer v.progressMu.Unlock()
	return v.fills
}

// missedRecords are those that the table's own group could not read.
func (v *view) missedRecords() int64 {
	v.renewMarks()
	v.progressMu.Lock()
	defer v.progressMu.Unlock()
	return v.missed
}

// OlderUntil returns the time at which a version before format 8 last wrote the table, or 0 if none has.
func (v *view) OlderUntil() event.UnixMilli {
	v.renewMarks()
	v.progressMu.Lock()
	defer v.progressMu.Unlock()
	return v.olderUntil
}

// counter returns one of Counters.
func (v *view) counter(name string) int64 {
	v.renewMarks()
	v.progressMu.Lock()
	defer v.progressMu.Unlock()
	return v.counters[name]
}

// renewMarks reads the marks if they moved. Invariant: whoever was told that they moved sees them after this, also if another asked
// first and is still reading.
func (v *view) renewMarks() {
	v.marksMu.Lock()
	defer v.marksMu.Unlock()
	if !v.marksMoved.Swap(false) {
		return
	}
	if err := v.readMarks(); err != nil {
		v.marksMoved.Store(true) // again next time
		var starting *query.NotReadyError
		if !errors.As(err, &starting) {
			v.log.Warn("cannot read the table's watermarks", "error", err)
		}
	}
}

// Partitions are the states of all partitions, and the error that keeps the view from running, if there is one.
func (v *view) Partitions() ([]PartitionState, error) {
	v.progressMu.Lock()
	defer v.progressMu.Unlock()
	return append([]PartitionState(nil), v.partitions...), v.failure
}

// Counters are the exact counts that the group keeps with its rows, summed over partitions.
func (v *view) Counters() map[string]int64 {
	v.Progress()
	v.progressMu.Lock()
	defer v.progressMu.Unlock()
	out := make(map[string]int64, len(v.counters))
	for name, n := range v.counters {
		out[name] = n
	}
	return out
}

// readMarks takes the least watermark and the sum of counters of the partitions' reserved rows.
func (v *view) readMarks() error {
	var watermark, newest, rebuiltAt, olderUntil event.UnixMilli
	hasMarks := false
	counters := map[string]int64{}
	if err := v.readDefinitions(); err != nil {
		return err
	}
	err := v.eachPartition(engine.MarksKey, func(value []byte) error {
		var m rows.Marks
		if err := m.UnmarshalVT(value); err != nil {
			return fmt.Errorf("marks row: %w", err)
		}
		if at := event.UnixMilli(m.WatermarkMs); at != 0 && (watermark == 0 || at < watermark) {
			watermark = at
		}
		for _, source := range m.Sources {
			newest = max(newest, event.UnixMilli(source.WatermarkMs))
		}
		hasMarks, rebuiltAt = true, max(rebuiltAt, event.UnixMilli(m.RebuiltMs))
		olderUntil = max(olderUntil, event.UnixMilli(m.OlderUntil()))
		for name, n := range m.Counters {
			counters[name] += n
		}
		return nil
	})
	if err != nil {
		return err
	}
	v.progressMu.Lock()
	v.watermark, v.counters, v.missed = watermark, counters, engine.Missed(counters)
	v.hasMarks, v.rebuiltAt, v.newest, v.olderUntil = hasMarks, rebuiltAt, newest, olderUntil
	v.progressMu.Unlock()
	return nil
}

// readDefinitions reads what metrics have been, if that changed.
func (v *view) readDefinitions() error {
	if !v.definedAnew.Swap(false) {
		return nil
	}
	var known []*rows.Definitions
	err := v.eachPartition(metric.DefinitionsKey, func(value []byte) error {
		d := new(rows.Definitions)
		if err := d.UnmarshalVT(value); err != nil {
			v.NoteDamaged(metric.DefinitionsKey, err) // the group writes it anew
			return nil
		}
		known = append(known, d)
		return nil
	})
	var fills []*rows.MetricFill
	if err == nil {
		err = v.eachPartition(metric.FillKey, func(value []byte) error {
			f := new(rows.MetricFill)
			fills = append(fills, f)
			return f.UnmarshalVT(value)
		})
	}
	imports, hadImports := new(rows.Imports), false
	if err == nil {
		err = v.eachPartition(rows.ImportsKey, func(value []byte) error {
			if one := new(rows.Imports); one.UnmarshalVT(value) == nil { // the group replaces a corrupt one
				imports.Add(one)
				hadImports = hadImports || one.ImportedToMs != 0 || len(one.Reaches) > 0
			}
			return nil
		})
	}
	if err != nil {
		v.definedAnew.Store(true)
		return err
	}
	v.progressMu.Lock()
	if len(fills) < len(v.partitions) { // some have counted nothing yet
		fills = append(fills, new(rows.MetricFill))
	}
	if v.fills, v.imports = fills, imports; !hadImports {
		v.imports = nil
	}
	v.progressMu.Unlock()
	if len(known) > 0 {
		v.progressMu.Lock()
		v.definitions = metric.NewHistory(known...)
		v.progressMu.Unlock()
	}
	return nil
}

// eachPartition reads a reserved row of each partition by its key: a scan would write all copies to disk first.
func (v *view) eachPartition(key string, fn func(row []byte) error) error {
	v.mu.RLock()
	defer v.mu.RUnlock()
	states, _ := v.Partitions()
	if v.goka == nil || len(states) == 0 || v.deps.Copies == nil {
		return v.notReady()
	}
	for p := range int32(len(states)) {
		row, err := v.rowAt(p, key)
		if err == nil && row != nil {
			err = fn(row)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
