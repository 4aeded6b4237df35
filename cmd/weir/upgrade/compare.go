package upgrade

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sync/errgroup"

	"weir/processors/alerts"
	"weir/topology/client"
	"weir/topology/rulebook"
	"weir/views/sinks"
)

// Comparison describes how two installations differ.
type Comparison struct {
	// Since is the start of the compared period. It is nil if all rows were compared.
	Since       *time.Time   `json:"since,omitempty"`
	Definitions []Definition `json:"definitions"`
	Tables      []Compared   `json:"tables"`
}

// Definition is a rule or metric that differs between the installations.
type Definition struct {
	Kind   string `json:"kind"`
	ID     string `json:"id"`
	Change string `json:"change"` // from the old installation to the new one
}

// Compared summarizes the comparison of one table.
type Compared struct {
	Table     string         `json:"table"`
	Equal     int            `json:"equal"`
	Different int            `json:"different"`
	LeftOut   map[string]int `json:"not_comparable"` // by reason
	Kinds     []*Kind        `json:"differences"`    // most frequent first
}

// Kind groups the rows of one metric or rule that differ in the same fields.
type Kind struct {
	What     string       `json:"what"`
	Rows     int          `json:"rows"`
	Examples []Difference `json:"examples"` // from the rows with the lowest keys
}

// Difference is one value that differs. Field is empty if the whole row is missing from one installation.
type Difference struct {
	Key   string `json:"key"`
	Field string `json:"field,omitempty"`
	Old   string `json:"old"`
	New   string `json:"new"`
}

// The reasons for excluding a row from the comparison.
const (
	changing = "changed meanwhile"
	lost     = "older than the source topics"
	expired  = "expired"
	onlyOne  = "of a rule or metric that only one has"
)

const (
	maxExamples = 3      // per kind
	maxSuspects = 20_000 // limit on the rows that are compared field by field
	missing     = "missing"
	exists      = "exists"
	// expiresWithin is the margin before a row's retention ends in which one installation may already have deleted it.
	expiresWithin = 2 * time.Hour
)

// comparison describes how to compare the rows of one table.
type comparison struct {
	table *sinks.Table
	key   []string // the columns that identify a row in both installations
	// leave lists the columns to ignore, because they depend on when and how the row was written, or on users' actions.
	leave  []string
	begins string // the column with the row's start time
	// ends returns when the row's retention period starts, and how long it lasts.
	ends func(i *Installation, row sinks.Row) (time.Time, time.Duration)
	// definition is the column that names the row's rule or metric.
	definition string
	of         rulebook.Subject
}

var comparisons = []comparison{
	{
		table: sinks.Orders, key: []string{"order_id"}, begins: "created_at",
		leave: []string{"updated_at", "risk_status", "outcome"}, // analysts decide in only one of the installations
		ends: func(i *Installation, row sinks.Row) (time.Time, time.Duration) {
			return timeIn(sinks.Orders, row, "last_event_at"), i.OrderRetention
		},
	},
	{
		table: sinks.Metrics, key: []string{"row_key"}, leave: []string{"updated_at", "details"}, begins: "starts_at",
		definition: "metric", of: rulebook.Metrics,
		ends: func(i *Installation, row sinks.Row) (time.Time, time.Duration) {
			end := timeIn(sinks.Metrics, row, "ends_at")
			if m := i.Metrics.Lookup(text(row[sinks.Metrics.Index("metric")])).Rows(); m != nil {
				for _, w := range m.Windows {
					if w.Name == row[sinks.Metrics.Index("time_window")] {
						return end, w.Retention
					}
				}
			}
			return end, 0
		},
	},
	{
		table: sinks.Alerts, key: []string{"rule", "entity", "started_at"}, begins: "started_at",
		leave:      []string{"alert_id", "revision", "status", "snoozed_until", "assignee", "episode", "updated_at"},
		definition: "rule", of: rulebook.Rules,
		ends: func(_ *Installation, row sinks.Row) (time.Time, time.Duration) {
			return timeIn(sinks.Alerts, row, "last_hit_at"), alerts.DefaultRetention
		},
	},
}

func timeIn(t *sinks.Table, row sinks.Row, column string) time.Time {
	at, _ := row[t.Index(column)].(time.Time)
	return at
}

func text(v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case string:
		return v
	case time.Time:
		return v.Format(time.RFC3339Nano)
	}
	return fmt.Sprint(v)
}

func (c *comparison) keyOf(row sinks.Row) string {
	parts := make([]string, len(c.key))
	for i, column := range c.key {
		parts[i] = text(row[c.table.Index(column)])
	}
	return strings.Join(parts, " ")
}

// sum hashes the compared columns of a row. The result is never 0.
func (c *comparison) sum(row sinks.Row) uint64 {
	var d xxhash.Digest
	d.Reset()
	for i, column := range c.table.Columns {
		if !slices.Contains(c.leave, column.Name) {
			_, _ = d.WriteString(text(row[i]) + "\x00") // never fails
		}
	}
	return max(d.Sum64(), 1)
}

// fields returns the values that differ between two rows.
func (c *comparison) fields(old, row sinks.Row) (all []Difference) {
	for i, column := range c.table.Columns {
		if a, b := text(old[i]), text(row[i]); a != b && !slices.Contains(c.leave, column.Name) {
			all = append(all, Difference{c.keyOf(row), column.Name, a, b})
		}
	}
	return all
}

// differ records a row that differs. d is empty if the row wasn't compared field by field.
func (c *comparison) differ(out *Compared, row sinks.Row, d ...Difference) {
	what := []string{}
	if c.definition != "" {
		what = append(what, text(row[c.table.Index(c.definition)]))
	}
	for _, one := range d {
		switch {
		case one.Field != "":
			what = append(what, one.Field)
		case one.Old == missing:
			what = append(what, "only in the new installation")
		default:
			what = append(what, "only in the old installation")
		}
	}
	name := strings.Join(what, " ")
	out.Different++
	i := slices.IndexFunc(out.Kinds, func(k *Kind) bool { return k.What == name })
	if i < 0 {
		i = len(out.Kinds)
		out.Kinds = append(out.Kinds, &Kind{What: name})
	}
	k := out.Kinds[i]
	k.Rows++
	k.Examples = append(k.Examples, d...)
	slices.SortStableFunc(k.Examples, func(a, b Difference) int { return cmp.Compare(a.Key, b.Key) })
	k.Examples = k.Examples[:min(len(k.Examples), maxExamples*max(len(d), 1))]
}

// Compare waits until both installations have caught up, and then compares their tables while events keep arriving.
// Rows that change during the comparison are excluded, so the remaining rows are based on the same events. Rows older
// than the given time are excluded too. If that time is zero, it is chosen from what the source topics still contain.
// The orders of an undone import differ, because the source topics still have their events.
func (p *Pair) Compare(ctx context.Context, since time.Time) (*Comparison, error) {
	out := &Comparison{Definitions: []Definition{}}
	for _, of := range []rulebook.Subject{rulebook.Rules, rulebook.Metrics} {
		before, next := p.Old.Books[of], p.New.Books[of]
		for _, e := range rulebook.Compare(&before, &next) {
			out.Definitions = append(out.Definitions, Definition{e.Kind, e.ID, e.Change})
		}
	}
	if since.IsZero() {
		var err error
		if since, err = p.complete(ctx); err != nil {
			return nil, err
		}
	}
	if !since.IsZero() {
		out.Since = &since
	}
	var groups []string
	for _, i := range []*Installation{p.Old, p.New} {
		own, err := p.groups(ctx, i)
		if err != nil {
			return nil, err
		}
		groups = append(groups, own...)
	}
	if err := p.caughtUp(ctx, groups); err != nil {
		return nil, err
	}
	sides := map[*Installation]*side{}
	for _, i := range []*Installation{p.Old, p.New} {
		s := &side{Installation: i, scanner: func() *sinks.Scanner { return p.scanner(i) }, since: since,
			ends: map[string]int64{}}
		for _, c := range comparisons {
			partitions, err := s.scanner().Partitions(ctx, c.table)
			if err != nil {
				return nil, client.Diagnose(i.Kafka, err)
			}
			for _, at := range partitions {
				s.ends[fmt.Sprint(c.table.Name, at.Partition)] = at.End
			}
		}
		sides[i] = s
	}
	if err := p.caughtUp(ctx, groups); err != nil {
		return nil, err
	}
	for i := range comparisons {
		p.Logger.Info("comparing", "table", comparisons[i].table.Name)
		t, err := comparisons[i].compare(ctx, sides[p.Old], sides[p.New])
		if err != nil {
			return nil, client.Diagnose(p.New.Kafka, err)
		}
		out.Tables = append(out.Tables, *t)
	}
	return out, nil
}

// complete returns the time from which both installations should have the same rows, or zero if the source topics have
// never deleted a record. If an order began before the oldest record, the new installation has only some of its events,
// which also affects the metrics for its later payments and shipments. The older half of the retained period is
// therefore skipped.
func (p *Pair) complete(ctx context.Context) (time.Time, error) {
	topics := p.New.Sources
	starts, err := p.Admin.ListStartOffsets(ctx, topics...)
	if err == nil {
		err = starts.Error()
	}
	if err != nil {
		return time.Time{}, client.Diagnose(p.New.Kafka, err)
	}
	first, err := p.Admin.ListOffsetsAfterMilli(ctx, 0, topics...)
	if err == nil {
		err = first.Error()
	}
	if err != nil {
		return time.Time{}, client.Diagnose(p.New.Kafka, err)
	}
	newest := int64(0)
	for topic, partitions := range starts {
		for n, start := range partitions {
			if at, ok := first.Lookup(topic, n); ok && start.Offset > 0 {
				newest = max(newest, at.Timestamp)
			}
		}
	}
	if newest == 0 {
		return time.Time{}, nil
	}
	at := time.UnixMilli(newest).UTC()
	return at.Add(time.Since(at) / 2).Truncate(time.Second), nil
}

// side is one installation during a comparison.
type side struct {
	*Installation
	scanner func() *sinks.Scanner
	since   time.Time
	ends    map[string]int64 // end offset of each table partition; later rows changed during the comparison
}

// parallelReads is how many partitions are read concurrently.
const parallelReads = 4

// each calls fn for every row of a table. The calls never overlap.
func (s *side) each(ctx context.Context, t *sinks.Table, fn func(*sinks.Found)) error {
	partitions, err := s.scanner().Partitions(ctx, t)
	if err != nil {
		return err
	}
	var one sync.Mutex
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(parallelReads)
	for _, at := range partitions {
		g.Go(func() error {
			return s.scanner().Read(ctx, t, at, at.Start, func(f *sinks.Found) error {
				one.Lock()
				defer one.Unlock()
				fn(f)
				return nil
			})
		})
	}
	return g.Wait()
}

// leftOut returns the reason why a row can't be compared, or "" if it can.
func (s *side) leftOut(c *comparison, f *sinks.Found, other *side) string {
	if f.Offset >= s.ends[fmt.Sprint(c.table.Name, f.Partition)] {
		return changing
	}
	if !s.since.IsZero() && timeIn(c.table, f.Row, c.begins).Before(s.since) {
		return lost
	}
	if c.definition != "" {
		book := other.Books[c.of]
		if _, ok := book.Rule(text(f.Row[c.table.Index(c.definition)])); !ok {
			return onlyOne
		}
	}
	return ""
}

// isExpiring reports whether a row is close enough to expiry that one installation may already have deleted it.
func (s *side) isExpiring(c *comparison, row sinks.Row) bool {
	at, keep := c.ends(s.Installation, row)
	return keep > 0 && time.Since(at) > keep-expiresWithin
}

// compare reads the old installation's rows, then the new one's, and finally the old one's again to describe the
// differences. It keeps two hashes per row in memory, plus up to maxSuspects differing rows.
func (c *comparison) compare(ctx context.Context, old, next *side) (*Compared, error) {
	out := &Compared{Table: c.table.Name, LeftOut: map[string]int{}, Kinds: []*Kind{}}
	rows := map[uint64]uint64{} // key hash → row hash, or 0 if the row isn't comparable
	if err := old.each(ctx, c.table, func(f *sinks.Found) {
		why, sum := old.leftOut(c, f, next), uint64(0)
		if why == "" {
			sum = c.sum(f.Row)
		} else {
			out.LeftOut[why]++
		}
		rows[xxhash.Sum64String(c.keyOf(f.Row))] = sum
	}); err != nil {
		return nil, err
	}
	suspects := map[uint64]sinks.Row{}
	if err := next.each(ctx, c.table, func(f *sinks.Found) {
		key := xxhash.Sum64String(c.keyOf(f.Row))
		sum, known := rows[key]
		delete(rows, key)
		why := next.leftOut(c, f, old)
		switch {
		case known && sum == 0: // already counted as excluded
		case why != "":
			out.LeftOut[why]++
		case !known && old.isExpiring(c, f.Row):
			out.LeftOut[expired]++
		case !known:
			c.differ(out, f.Row, Difference{c.keyOf(f.Row), "", missing, exists})
		case sum == c.sum(f.Row):
			out.Equal++
		case len(suspects) < maxSuspects:
			suspects[key] = f.Row
		default:
			c.differ(out, f.Row)
		}
	}); err != nil {
		return nil, err
	}
	maps.DeleteFunc(rows, func(_, sum uint64) bool { return sum == 0 })
	if len(rows)+len(suspects) > 0 {
		if err := old.each(ctx, c.table, func(f *sinks.Found) {
			key := xxhash.Sum64String(c.keyOf(f.Row))
			if row, ok := suspects[key]; ok {
				if fields := c.fields(f.Row, row); len(fields) > 0 && old.leftOut(c, f, next) == "" {
					c.differ(out, row, fields...)
				} else {
					out.LeftOut[changing]++
				}
			} else if _, ok := rows[key]; !ok {
				return
			} else if next.isExpiring(c, f.Row) {
				out.LeftOut[expired]++
			} else {
				c.differ(out, f.Row, Difference{c.keyOf(f.Row), "", exists, missing})
			}
		}); err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(out.Kinds, func(a, b *Kind) int { return cmp.Compare(b.Rows, a.Rows) })
	return out, nil
}

// Reasons returns the reasons why rows were excluded, most frequent first.
func (c *Compared) Reasons() []string {
	reasons := slices.Collect(maps.Keys(c.LeftOut))
	slices.SortFunc(reasons, func(a, b string) int {
		return cmp.Or(cmp.Compare(c.LeftOut[b], c.LeftOut[a]), cmp.Compare(a, b))
	})
	return reasons
}
