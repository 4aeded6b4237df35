package query

import (
	"maps"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/event"
)

// Answer is the body of GET /v1/metrics/{name}.
type Answer struct {
	Metric string      `json:"metric"`
	Kind   metric.Kind `json:"kind"`
	Unit   string      `json:"unit" doc:"money (minor units of the currency label), seconds, or ratio (0 to 1); otherwise a plain number"`
	Window string      `json:"window"`
	Zone   string      `json:"tz,omitempty" doc:"time zone of the request's dates, and of calendar windows"`
	Series []Series    `json:"series"`
	Meta   Meta        `json:"meta"`

	Converted *Converted `json:"converted,omitempty" doc:"with convert: the base currency, and how many events had a rate"`

	Source    string     `json:"source,omitempty" doc:"what answered, stream or facts"`
	KeptSince *time.Time `json:"kept_since,omitempty" doc:"if facts answered: older orders may have been deleted"`
	Compared  *Compared  `json:"compared,omitempty" doc:"with compare: the earlier period"`
	Warnings  []string   `json:"warnings,omitempty" doc:"reasons why the values may be incomplete or inexact"`
	Notes     []Caveat   `json:"notes,omitempty" doc:"one for each warning but meta.warning, in the same order"`

	// Unsplit means that some rows were counted before the metric had a label that the query uses.
	Unsplit bool `json:"-"`
	// Begins is where a series without a start begins, because the windows before it aren't kept.
	Begins event.UnixMilli `json:"-"`
	// IsRounded means that the range had to be moved to the bounds of stored windows.
	IsRounded bool `json:"-"`
}

// HasEstimates reports whether any point has an estimate.
func (a *Answer) HasEstimates() bool {
	return slices.ContainsFunc(a.Series, func(s Series) bool { return slices.ContainsFunc(s.Points, Point.HasEstimate) })
}

// Caveat says what kind of warning an answer has, and how much it matters.
type Caveat struct {
	Code  string `json:"code,omitempty" doc:"such as unpaid, no_rate or unchecked_import; rare warnings have none"`
	Text  string `json:"text" doc:"the warning for somebody who doesn't know the API"`
	Minor bool   `json:"minor,omitempty" doc:"it hardly changes the numbers"`
	// Warning is the warning that the note is about, if its place in the list doesn't say so yet.
	Warning string `json:"-"`
}

// Series is the points of one label set, oldest first.
type Series struct {
	Labels   map[string]string `json:"labels"`
	Exponent *int              `json:"exponent,omitempty" doc:"decimal places of the currency, for money"`
	Points   []Point           `json:"points"`
	Name     string            `json:"name,omitempty" doc:"if facts answered by product_id: the product's name"`
}

// Point is the value of one window.
type Point struct {
	Start     time.Time          `json:"start"`
	End       time.Time          `json:"end"`
	Value     any                `json:"value" doc:"a string for sums and money, which can exceed 2^53 or have decimals, and otherwise a number; null if a ratio's denominator is zero"`
	Estimate  bool               `json:"estimate,omitempty" doc:"value, quantiles and top are estimates"`
	Count     int64              `json:"count" doc:"events counted"`
	Final     bool               `json:"final" doc:"the watermark is past the window's end and grace period, so the value shouldn't change"`
	Revised   int64              `json:"revised,omitempty" doc:"events that arrived after the window was final, but are included in the other numbers"`
	Late      int64              `json:"late,omitempty" doc:"events that arrived too late to count; not included in any other number"`
	Quantiles map[string]float64 `json:"quantiles,omitempty"`
	Top       []TopEntry         `json:"top,omitempty"`
	Min       any                `json:"min,omitempty"`
	Max       any                `json:"max,omitempty"`
	Previous  *Previous          `json:"previous,omitempty" doc:"with compare: the matching point in the previous period, if there is one"`
	Normal    *NormalRange       `json:"normal,omitempty" doc:"with normal: the point's normal range, in the unit of value; absent while weir is learning"`
}

// ZeroOf returns the value of a window without events, which is nil for ratios and quantiles.
func ZeroOf(kind metric.Kind) any {
	switch kind {
	case metric.Sum:
		return "0"
	case metric.Count, metric.Distinct, metric.Top:
		return int64(0)
	}
	return nil
}

// HasEstimate reports whether the point's value or that of its counterpart is an estimate.
func (p Point) HasEstimate() bool { return p.Estimate || p.Previous != nil && p.Previous.Estimate }

// NormalRange is the range in which about eight values in ten fall.
type NormalRange struct {
	Low  float64 `json:"low"`
	Mid  float64 `json:"mid"`
	High float64 `json:"high"`
}

// TopEntry is one value of a top-k metric. Its true count is between Count − Error and Count.
type TopEntry struct {
	Value string `json:"value"`
	Name  string `json:"name,omitempty" doc:"product name, if the shop provided one"`
	Count int64  `json:"count"`
	Error int64  `json:"error"`
}

// Meta says how fresh and how complete an answer is.
type Meta struct {
	Watermark  *time.Time `json:"watermark" doc:"all events before this time have been counted; null until known"`
	AsOf       *time.Time `json:"as_of" doc:"when the newest record in this response was written"`
	CaughtUpAt *time.Time `json:"caught_up_at" doc:"the response includes everything sent before this time. Checked every 2 s; null until known. If it stops advancing, records are queued or Kafka is unreachable"`
	LagRecords int64      `json:"lag_records" doc:"unread records that will affect this response: events, records derived from them, and table rows. Checked every 2 s"`
	Partitions Partitions `json:"partitions"`
	Missed     int64      `json:"missed_records,omitempty" doc:"records that were deleted by Kafka or skipped before weir read them, since the tables were created. Totals for those periods are too low; /v1/status lists the topics"`
	Partial    bool       `json:"partial" doc:"data is missing: still being recovered, rebuilt or loaded, or limited"`
	Limited    bool       `json:"limited,omitempty" doc:"partial because of max_series, so waiting won't help"`
	RebuiltAt  *time.Time `json:"rebuilt_at,omitempty" doc:"when the table was rebuilt; earlier data may be missing"`
	Since      *time.Time `json:"counted_since,omitempty" doc:"when the metric or window started counting, if the range begins earlier; earlier values are missing or too low"`
	Skipped    int        `json:"skipped_rows,omitempty" doc:"number of damaged rows omitted from this response; see the server log for their keys"`
	Warning    string     `json:"warning,omitempty" doc:"why events are missing, such as a backlog or a limit"`
	Loading    bool       `json:"loading,omitempty" doc:"its store is still being filled, so don't show its numbers"`

	AwaitingOrder int64 `json:"awaiting_order,omitempty" doc:"events that aren't counted until their order is known"`
}

// Partitions says how many of the table's partitions stand behind an answer.
type Partitions struct {
	Present  int `json:"present"`
	Expected int `json:"expected"`
}

// Meta puts the progress into an answer's form.
func (p Progress) Meta() Meta {
	m := Meta{LagRecords: p.LagRecords + p.Waiting, Partitions: Partitions{p.Present, p.Expected},
		Partial: p.Present < p.Expected || p.Rebuilding, Missed: p.Missed, AwaitingOrder: p.AwaitingOrder}
	if p.RebuiltAt != 0 {
		m.RebuiltAt = Known(p.RebuiltAt.Time())
	}
	if p.Watermark != 0 {
		t := p.Watermark.Time()
		m.Watermark = &t
	}
	m.AsOf, m.CaughtUpAt = Known(p.AsOf), Known(p.CaughtUpAt)
	return m
}

// TooManySeries is the warning for an answer that is Limited.
const TooManySeries = "The metric has more series than its max_series, so some are merged into (other)."

// Limit notes that a filter or split has met the row of the series beyond max_series.
func (m *Meta) Limit() { m.Partial, m.Limited, m.Warning = true, true, TooManySeries }

// IsFilling reports whether the answer lacks data that is on its way.
func (m Meta) IsFilling() bool { return m.Loading || m.Partial && !m.Limited }

// Known is a time in UTC; nil for none.
func Known(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC()
	return &t
}

// CurrentAt is like Progress.CurrentAt, but returns nil while the time is unknown.
func (m Meta) CurrentAt() *time.Time { return Known(m.progress().CurrentAt()) }

// Delay is like Progress.Delay.
func (m Meta) Delay(now time.Time) string { return m.progress().Delay(now) }

func (m Meta) progress() Progress {
	p := Progress{LagRecords: m.LagRecords}
	if m.AsOf != nil {
		p.AsOf = *m.AsOf
	}
	if m.CaughtUpAt != nil {
		p.CaughtUpAt = *m.CaughtUpAt
	}
	return p
}

// Run answers a query from src.
func Run(q *Query, src Metrics, now time.Time) (*Answer, error) {
	src, release, err := Hold(src)
	if err != nil {
		return nil, err
	}
	defer release()
	if kept, ok := src.(keptRows); ok {
		kept.shop = q.catalogue.CurrentShop()
		src = kept
	}
	progress := src.Progress() // before the rows: an answer is at least as fresh as it says
	if q, err = q.closed(src, progress, now); err != nil {
		return nil, err
	}
	if q, err = q.withExchange(src, now); err != nil {
		return nil, err
	}
	plan, err := q.planWithCuts(progress, now)
	if err != nil {
		return nil, err
	}
	a := &Answer{Metric: q.Def.Name, Kind: q.Def.Kind, Unit: q.Def.Unit, Window: q.Window, Meta: progress.Meta()}
	if since := q.CountedSince(plan, progress, now); since != 0 {
		a.Meta.Since = Known(since.Time())
	}
	if q.unit != nil {
		a.Zone = q.zone.String()
	}
	var earlier Plan
	var counterpart func(Point) time.Time
	if q.Compare {
		if earlier, counterpart, err = q.before(plan, progress, now); err != nil {
			return nil, err
		}
	}
	var kept []string
	if a.Series, kept, err = q.read(src, plan, nil, a); err != nil || !q.Compare {
		return a, err
	}
	before, _, err := q.read(src, earlier, kept, a)
	if w, ok := q.def.window(q.Window); ok && w.HasOverlappingRows() {
		a.Series = q.withFallen(a.Series, before, earlier)
	}
	compare(a.Series, before, q.By, counterpart, q.Window == WindowAll)
	return a, err
}

// read answers one plan. Of the greatest series those of only are kept, or where that is nil those that are the greatest now.
func (q *Query) read(src Metrics, plan Plan, only []string, a *Answer) (series []Series, kept []string, err error) {
	var t *Table
	if rows, ok := src.(keptRows); ok {
		t, err = rows.load(q, plan)
	} else {
		t, err = Load(q, src, plan)
	}
	if err != nil {
		return nil, nil, err
	}
	defer t.memory.Release()
	a.Meta.Skipped += t.skipped
	a.Unsplit, a.Begins = a.Unsplit || t.unsplit, max(a.Begins, q.begins(t.plan))
	a.IsRounded = a.IsRounded || plan.isRounded
	if t.isLimited {
		a.Meta.Limit()
	}
	if q.converts {
		a.Converted = t.coverage.addTo(a.Converted, q.exchange.Base)
	}
	if q.SeriesN > 0 {
		if kept, err = t.keepGreatest(q.SeriesN, only); err != nil {
			return nil, nil, err
		}
	}
	if err := t.reserveRows(); err != nil {
		return nil, nil, err
	}
	series, err = t.series()
	return series, kept, err
}

func (t *Table) series() ([]Series, error) {
	byLabel := map[string]*Series{}
	collect := func(rows []Keyed, err error) error {
		for _, r := range rows {
			_, label, _ := strings.Cut(r.Key, "/")
			s := byLabel[label]
			if s == nil {
				s = &Series{Labels: r.Row.Labels, Exponent: r.Row.Exponent}
				byLabel[label] = s
			}
			s.Points = append(s.Points, r.Row.Point)
		}
		return err
	}
	switch {
	case t.q.unit != nil:
		if err := collect(t.units()); err != nil {
			return nil, err
		}
	case t.q.Window == WindowAll:
		if err := collect(t.All()); err != nil {
			return nil, err
		}
	default:
		for _, b := range t.Buckets() {
			if err := collect(t.Rows(b)); err != nil {
				return nil, err
			}
		}
	}
	out := make([]Series, 0, len(byLabel))
	for _, label := range slices.Sorted(maps.Keys(byLabel)) {
		out = append(out, *byLabel[label])
	}
	return out, nil
}

func (q *Query) labels(label string) (map[string]string, error) {
	out := make(map[string]string, len(q.By))
	if len(q.By) == 0 {
		return out, nil
	}
	for i, token := range strings.Split(label, ",") {
		plain, err := plainLabel(token)
		if err != nil {
			return nil, err
		}
		out[q.By[i]] = plain
	}
	return out, nil
}

// exponent is that of the series' currency, for money.
func (q *Query) exponent(labels map[string]string) *int {
	if q.Def.Unit != metric.Money {
		return nil
	}
	return Exponent(labels[currencyLabel])
}

// Exponent is the decimal places of a currency, nil for codes that ISO 4217 does not know.
func Exponent(code string) *int {
	n, ok := event.Exponent(code)
	if !ok {
		return nil
	}
	return &n
}

func (q *Query) point(g *group, start, end event.UnixMilli, plan *Plan) (Point, error) {
	p := Point{Start: start.Time().In(q.shown()), End: end.Time().In(q.shown()),
		Final:    plan.Watermark != 0 && end.Add(q.Def.Grace) <= plan.Watermark,
		Estimate: plan.isRounded || q.Def.IsEstimated()}
	g, err := q.inBase(g)
	if err != nil {
		return p, err
	}
	for i, c := range g.cells {
		if q.terms[i].again {
			continue
		}
		p.Late += c.GetLate()
		p.Revised += c.GetRevised()
	}
	if q.Def.Derived != nil {
		q.ratio(&p, g)
		return p, nil
	}
	return p, q.fill(&p, g.cells[0])
}

// shown is the zone in which starts and ends are told.
func (q *Query) shown() *time.Location {
	if q.unit != nil {
		return q.zone
	}
	return time.UTC
}

// ratio divides in whole numbers: money stays exact to the last minor unit (halves away from zero).
func (q *Query) ratio(p *Point, g *group) {
	var over, under, weight int64
	for i, c := range g.cells {
		v := q.terms[i].part.Number(c)
		if q.terms[i].under {
			under += v
			weight += c.GetCount()
		} else {
			over += v
		}
	}
	p.Count = weight
	switch {
	case under == 0:
		p.Value = nil
	case q.Def.Unit != metric.Money:
		p.Value = float64(over) / float64(under) / q.Def.Derived.Scale()
	case q.Def.Derived.Scale() == 1:
		p.Value = roundedQuotient(over, under)
	default:
		p.Value = integer(int64(math.Round(float64(over) / float64(under) / q.Def.Derived.Scale())))
	}
}

func roundedQuotient(a, b int64) string {
	num, den := big.NewInt(a), big.NewInt(b)
	if den.Sign() < 0 {
		num.Neg(num)
		den.Neg(den)
	}
	negative := num.Sign() < 0
	num.Abs(num)
	num.Add(num.Lsh(num, 1), den).Quo(num, den.Lsh(den, 1)) // (2a + b) / 2b
	if negative {
		num.Neg(num)
	}
	return num.String()
}

func integer(v int64) string { return strconv.FormatInt(v, 10) }
