package scan

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"weir/views/facts"
)

// Footprint collects the periods that some queries are about. It shows that changes leave their results the same, for
// less than it takes to repeat them. The zero value is empty.
type Footprint struct {
	periods  map[timeColumn][]facts.Period
	isGlobal bool // any change may matter
}

type timeColumn struct {
	table facts.Table
	name  string
}

// Add notes a query. If its period hasn't ended by the given time, nearly every change matters, so none is looked at.
func (f *Footprint) Add(q facts.Query, now int64) {
	if q.Period.To == 0 || q.Period.To > now || needsOtherOrders(q) {
		f.isGlobal = true
		return
	}
	if f.periods == nil {
		f.periods = map[timeColumn][]facts.Period{}
	}
	if c := (timeColumn{q.Table, cmp.Or(q.Time, DefaultTime(q.Table))}); !slices.Contains(f.periods[c], q.Period) {
		f.periods[c] = append(f.periods[c], q.Period)
	}
}

// IsGlobal reports whether any change may matter.
func (f *Footprint) IsGlobal() bool { return f.isGlobal }

// needsOtherOrders reports whether a query has a field that depends on a customer's orders outside its period.
func needsOtherOrders(q facts.Query) bool {
	needs := func(text string) bool {
		return slices.ContainsFunc(facts.FieldsIn(text), func(name string) bool {
			return name == customerType || name == firstOrderMonth || name == monthsSinceFirst || name == customerField
		})
	}
	tests := func(c facts.Condition) bool { return c.Field != customerField && needs(c.Field) || namesCustomers(c) }
	reads := func(a facts.Aggregate) bool {
		countsCustomers := a.Function == facts.Count && a.Field == customerField
		return needs(a.Field) && !countsCustomers || slices.ContainsFunc(a.Where, tests)
	}
	return slices.ContainsFunc(q.By, needs) || slices.ContainsFunc(q.Where, tests) ||
		slices.ContainsFunc(q.Values, func(v facts.Value) bool { return slices.ContainsFunc(aggregates(v), reads) })
}

var errTouched = errors.New("a changed row is in the period")

// IsUntouched reports whether no row in the queries' periods differs between two versions of the facts.
func (f *Footprint) IsUntouched(ctx context.Context, before, after facts.Versioned) bool {
	if f.isGlobal {
		return false
	}
	removed, added := after.Since(before)
	for c, periods := range f.periods {
		read := facts.Read{Table: c.table, Columns: []string{c.name}, Time: c.name, Period: periods[0]}
		for _, p := range periods {
			read.Period = facts.Period{From: min(read.Period.From, p.From), To: max(read.Period.To, p.To)}
		}
		look := func(b *facts.Block) error {
			for _, row := range b.Rows {
				at := b.Vectors[0].Numbers[row]
				if slices.ContainsFunc(periods, func(p facts.Period) bool {
					return at != facts.Missing && (p.From == 0 || p.From <= at) && at < p.To
				}) {
					return errTouched
				}
			}
			return nil
		}
		if removed.Scan(ctx, read, look) != nil || added.Scan(ctx, read, look) != nil {
			return false
		}
	}
	return true
}
