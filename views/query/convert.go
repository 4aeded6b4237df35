package query

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/domain/window"
	"weir/internal/event"
)

// Converted says how much of a metric a converted response includes.
type Converted struct {
	Currency string   `json:"currency" doc:"the base currency"`
	Count    int64    `json:"count" doc:"events included; for a ratio, those of its denominator"`
	Of       int64    `json:"of" doc:"events in the range, including those without an exchange rate"`
	Missing  []string `json:"missing" doc:"currencies that are left out on some or all days, because they have no rate"`

	Totals []OwnTotal `json:"totals,omitempty" doc:"with window=all and no by: each missing currency's own total"`
}

// OwnTotal is a figure's value for the money in one currency.
type OwnTotal struct {
	Currency string `json:"currency"`
	Exponent *int   `json:"exponent,omitempty"`
	Value    any    `json:"value" doc:"same format as a point's value"`
	Estimate bool   `json:"estimate,omitempty"`
}

func (q *Query) parseConvert(text string) error {
	if text == "" {
		return nil
	}
	on, err := strconv.ParseBool(text)
	if err != nil {
		return wrong("convert", "unknown value %q; use true or false", text)
	}
	q.converts = on && q.def.money
	return nil
}

// withExchange returns the query with the shop's current base currency and rates, if it needs them.
func (q *Query) withExchange(src Metrics, now time.Time) (*Query, error) {
	if !q.converts {
		return q, nil
	}
	out := *q
	var err error
	out.exchange, err = q.catalogue.Exchange(src, now)
	return &out, err
}

// foreignKey identifies money that is added up before it is converted. Rounding once per currency and day makes a total
// independent of the windows and labels that it is read from.
type foreignKey struct {
	term     int
	currency string
	day      event.UnixMilli
	rate     event.Rate
}

// coverage counts the events that a converted table includes.
type coverage struct {
	count, of int64
	missing   map[string]bool
}

// addTo adds the coverage to that of a response, which may be nil. A previous period adds only its missing
// currencies, because they distort the change.
func (c *coverage) addTo(to *Converted, base string) *Converted {
	if to == nil {
		to = &Converted{Currency: base, Count: c.count, Of: c.of, Missing: []string{}}
	}
	to.Missing = slices.AppendSeq(to.Missing, maps.Keys(c.missing))
	slices.Sort(to.Missing)
	to.Missing = slices.Compact(to.Missing)
	return to
}

// convert prepares the current row for conversion: it relabels it with the base currency and finds its rate. The key is
// zero for the base currency. It returns false if there is no rate, so that the row must be left out.
func (in *scan) convert(row *table.Cell, at event.UnixMilli) (key foreignKey, ok bool) {
	x, cover, label := in.table.q.exchange, &in.table.coverage, slices.Index(in.term.def.Labels, currencyLabel)
	if label < 0 {
		return key, true
	}
	currency := in.values[label]
	if !in.window.Fixed() {
		at = in.table.plan.Watermark
	}
	if ok = currency == x.Base; !ok && x.Rate != nil && in.term.def.Kind != metric.Quantiles { // a sketch has no days
		key = foreignKey{term: in.i, currency: in.table.keep(currency), day: window.Floor(at, 24*time.Hour)}
		key.rate, ok = x.Rate(currency, key.day)
	}
	if in.term.under || in.table.q.Def.Derived == nil {
		cover.of += row.Count
		if ok {
			cover.count += row.Count
		}
	}
	if !ok && (row.Count != 0 || row.Sum != 0) {
		name, _ := plainLabel(in.table.keep(currency))
		cover.missing[name] = true
	}
	in.values[label] = x.Base
	if in.term.def.Unit != metric.Money { // a count that money is divided by
		key = foreignKey{}
	}
	return key, ok
}

// addForeign adds an amount that has yet to be converted.
func (g *group) addForeign(key foreignKey, minor int64) {
	if g.foreign == nil {
		g.foreign = map[foreignKey]int64{}
	}
	g.foreign[key] += minor
}

// inBase returns the group with its foreign money converted and added to the sums. It leaves g as it is.
func (q *Query) inBase(g *group) (*group, error) {
	if len(g.foreign) == 0 {
		return g, nil
	}
	out := &group{cells: make([]*table.Cell, len(g.cells))}
	for i, c := range g.cells {
		out.cells[i] = c.CloneVT()
	}
	for key, minor := range g.foreign {
		base, ok := key.rate.Exchange(minor, key.currency, q.exchange.Base)
		c := out.cells[key.term]
		if !ok || (c.Sum+base > c.Sum) != (base > 0) {
			return g, fmt.Errorf("the total in %s is too large to convert to %s", key.currency, q.exchange.Base)
		}
		c.Sum += base
	}
	return out, nil
}
