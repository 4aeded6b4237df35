package metric

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/window"
	"weir/internal/event"
	"weir/internal/lib/spelling"
)

// Kind is how the contributions of a metric are put together.
type Kind string

// The kinds of metrics.
const (
	Count     Kind = "count"
	Sum       Kind = "sum" // and count
	Distinct  Kind = "distinct"
	Quantiles Kind = "quantiles"
	Top       Kind = "top"
	Ratio     Kind = "ratio" // derived at query time; it has no rows
)

// Kinds is all of them, as the API describes them.
var Kinds = []any{Count, Sum, Distinct, Quantiles, Top, Ratio}

// Units that mean something to weir; others are for people.
const (
	Money   = "money"   // minor units of the currency in the label currency
	Seconds = "seconds" // cells hold milliseconds
)

// Window is one way in which a metric's time is cut, and how long its rows are kept.
type Window struct {
	window.Window
	Name      string // canonical text, as in keys
	Retention time.Duration
}

// expiry returns when the rows of the window that begins at start are deleted.
func (w *Window) expiry(start event.UnixMilli) event.UnixMilli { return w.End(start).Add(w.Retention) }

// Metric is a compiled definition. It does not change.
type Metric struct {
	Name, Help string
	Kind       Kind
	Unit       string
	On         string // what it counts, for people; "" for derived ones
	Labels     []string
	Windows    []Window // finest first
	Grace      time.Duration
	MaxSeries  int
	Session    *Session // nil unless it counts sessions
	Derived    *Derived // nil unless it is a ratio

	Hash  uint32 // of what is counted, and how
	Began int64  // see Definition

	Of string // the field that distinct and top are of; "" for others

	Written  string   // the value as the definition has it
	Decimals int      // of the unit, in the integers of its cells
	Quantile *float64 // if set, the one that is a Quantiles metric's value: 0 for min, and 1 for max

	value
	where    *condition
	labels   []field.TextFunc
	computed []computedLabel
	reads    []*field.Field
	average  *Metric // see shown
	source   source
	shape    Shape
	former   []period
	feed     *feed // nil unless it is a hidden metric of an output

	isOutdated bool // see Set.Outdated
	hasTests   bool
}

// CountsRows reports whether a metric that is new counts the orders that are known. Sessions, and events without an
// order, can't be read from their rows: it counts them from then on.
func (m *Metric) CountsRows() bool { return m.Session == nil && m.source.event.HasOrder() }

// Addable returns the windows from which longer periods can be added up, finest first. Those are the tumbling ones or,
// if there are none, the hopping ones. Of these, only the rows that start at a multiple of their length may be added.
// A metric with neither has the slices of its sliding windows; see IsSliced.
func (m *Metric) Addable() []Window {
	for _, kind := range []window.Kind{window.Tumbling, window.Hopping} {
		all := slices.DeleteFunc(slices.Clone(m.Windows), func(w Window) bool {
			return w.Kind != kind || w.Size%w.Advance != 0
		})
		if len(all) > 0 {
			return all
		}
	}

	var all []Window
	for _, w := range m.Windows {
		if w.Kind == window.Sliding {
			slice := window.Window{Kind: window.Tumbling, Size: w.Advance, Advance: w.Advance}
			all = append(all, Window{slice, w.Name, w.Size + w.Retention})
		}
	}
	slices.SortStableFunc(all, func(a, b Window) int { return compareInts(int64(a.Size), int64(b.Size)) })
	return all
}

// IsSliced reports whether a window from Addable stands for the slices of a sliding window. They follow each other like
// tumbling windows, but are all stored in the sliding window's row.
func (w Window) IsSliced() bool {
	return w.Kind == window.Tumbling && window.Trails(w.Name)
}

// Overlaps reports whether the metric has only hopping and sliding windows.
func (m *Metric) Overlaps() bool {
	return !slices.ContainsFunc(m.Windows, func(w Window) bool { return w.Kind == window.Tumbling })
}

// period is a Period, and the meaning that its rows have.
type period struct {
	Period
	meaning uint32
}

// Session tells how a metric's sessions are cut. Open sessions are kept in rows of their own, whose window is Window.
type Session struct {
	By     string
	Gap    time.Duration
	Window string // its name in keys: session-30m
}

// Derived is how a ratio is made of other metrics' cells.
type Derived struct{ Over, Under []Part }

// Part is one term: the counts, or sums, of a metric's rows whose Label is Value (of all rows where Label is "").
type Part struct {
	Metric       *Metric
	Sum          bool
	Distinct     bool // it is their number of distinct values instead
	Label, Value string
}

// Set is the metrics that run together. It does not change, and any number of goroutines may use it.
type Set struct {
	Revision int64 // of the book; 0: they are those of the configuration
	At       int64 // Unix milliseconds of when that revision was made

	metrics    []*Metric // in order of declaration
	byName     map[string]*Metric
	plans      [256]*plan // by event type
	funnel     *plan
	unanswered *plan
	bundles    []*bundle
	outputs    []output
	never      []error
	warnings   []error
	changing   Changing
	attributes []string // see ReadsAttributes
	covered    []event.Type

	// IsPartial is set if the revision has further definitions, which this process can't compile.
	IsPartial   bool
	published   []*Output
	withOutputs func() *Set // nil if there are no hidden metrics
}

// Limits of a set.
const (
	MaxMetrics = 500
	maxLabels  = 8
	maxWindows = 8
)

// Compile checks definitions and makes them ready to run. Errors are *DefinitionError.
func Compile(defs []Definition) (*Set, error) {
	s := &Set{byName: make(map[string]*Metric, len(defs))}
	if len(defs) > MaxMetrics {
		return nil, defs[MaxMetrics].wrong(MaxMetrics, "name", fmt.Errorf("too many metrics (maximum %d)", MaxMetrics))
	}
	for i := range defs {
		m, field, err := compile(&defs[i])
		if err == nil && s.byName[m.Name] != nil {
			field, err = "name", errors.New("duplicate metric name")
		}
		if err != nil {
			return nil, defs[i].wrong(i, field, err)
		}
		if m.where != nil && m.where.never != nil {
			s.never = append(s.never, defs[i].wrong(i, "where", m.where.never))
		}
		if m.where != nil && m.where.warning != "" {
			s.warnings = append(s.warnings, defs[i].wrong(i, "where", errors.New(m.where.warning)))
		}
		s.metrics = append(s.metrics, m)
		s.byName[m.Name] = m
	}
	for i, m := range s.metrics {
		if m.Kind != Ratio {
			continue
		}
		if field, err := s.derive(m, defs[i].Ratio); err != nil {
			return nil, defs[i].wrong(i, field, err)
		}
	}
	s.bundle()
	s.listOutputs()
	return s, nil
}

// NeverTrue tells which conditions compare with what no event can have, such as the country "Germany". They are taken, and count nothing.
func (s *Set) NeverTrue() []error { return s.never }

// Warnings returns the conditions that may not mean what they seem to. They are of type *DefinitionError.
func (s *Set) Warnings() []error { return s.warnings }

// Lookup returns the metric of that name, nil where there is none.
func (s *Set) Lookup(name string) *Metric { return s.byName[name].shown() }

// Metrics returns all metrics in order of declaration.
func (s *Set) Metrics() []*Metric {
	all := make([]*Metric, len(s.metrics))
	for i, m := range s.metrics {
		all[i] = m.shown()
	}
	return all
}

func compile(d *Definition) (m *Metric, key string, err error) {
	if !validName(d.Name) {
		return nil, "name", fmt.Errorf("%q: use up to 64 lowercase letters, digits and _, starting with a letter", d.Name)
	}
	d = new(*d)
	d.complete(usualDefaults)
	m = &Metric{Name: d.Name, Help: d.Help, Unit: d.Unit, MaxSeries: d.MaxSeries, Began: d.Began,
		hasTests: len(d.Tests) > 0}
	if d.Ratio != nil {
		if d.On != "" || d.Value != "" || d.Labels != nil || d.Windows != nil {
			return nil, "ratio", errors.New("a ratio inherits labels and windows from its parts; " +
				"remove on, value, labels and windows")
		}
		m.Kind, m.Hash = Ratio, hashOf(fmt.Sprint(*d.Ratio))
		return m, "", nil
	}
	if m.source, err = parseSource(d.On, d.Each); err != nil {
		if d.Each != "" && d.Each != eachItem && d.Each != eachSeller {
			return nil, "each", err
		}
		return nil, "on", err
	}
	m.On = m.source.String()
	if key, err := m.compileCounted(d); err != nil {
		return nil, key, err
	}
	if err := m.compileLabels(d.Labels); err != nil {
		return nil, "labels", err
	}
	if d.Session != nil {
		if field, err := m.compileSession(d.Session); err != nil {
			return nil, field, err
		}
	}
	m.reads = append(m.reads, m.fieldsOf(m.expressions())...)
	m.Hash = hashOf(m.identity())
	m.isOutdated = m.sharesOut() && d.StoredHash != 0 && d.StoredHash != m.Hash
	m.shape = shapeOf(m.Labels, m.since(d.Began))
	for _, p := range d.Former {
		m.former = append(m.former, period{p, hashOf(m.since(p.Began))})
	}
	if err := m.compileWindows(d.Windows); err != nil {
		return nil, "windows", err
	}
	if m.Grace, err = window.ParseSpan(d.Grace); err != nil {
		return nil, "grace", err
	}
	if d.MaxSeries < 1 || d.MaxSeries > 10_000_000 {
		return nil, "max_series", fmt.Errorf("%d is not between 1 and 10,000,000", d.MaxSeries)
	}
	if m.isAverage {
		m.addAverage()
	}
	return m, "", nil
}

// compileCounted compiles the value and the condition. One after `if` in the value joins that in where.
func (m *Metric) compileCounted(d *Definition) (key string, err error) {
	m.Written = d.Value
	only, err := m.compileValue(d.Value, d.Session != nil)
	if err != nil {
		return "value", expr.Located(d.Value, err)
	}
	if d.Where != "" {
		if m.where, err = m.source.parseCondition(d.Where); err != nil {
			return "where", expr.Located(d.Where, err)
		}
	}

	if only != nil {
		m.where = cmp.Or(m.where, new(condition))
		m.where.text, m.where.isShort = m.where.text+" if "+only.String(), false
		m.where.add(only)
		m.where.compile()
	}
	return "", nil
}

// identity names what a metric counts and how. Where it changes, earlier rows are those of another metric. What only
// says how rows are cut, kept or called (labels, windows, a noun for the unit) is not in it.
func (m *Metric) identity() string {
	where := ""
	if m.where != nil {
		where = m.where.text
	}
	text := fmt.Sprintf("%s|%s|%s%s", m.source, where, m.meaning, m.computedText())
	if m.sharesOut() {
		text += "|shared"
	}
	if m.Session != nil {
		text += fmt.Sprintf("|%s|%s", m.Session.By, m.Session.Window)
	}
	return text
}

// since is the metric's meaning, apart from that of any metric with the same that was in force before. Its orders are counted anew, and
// must not meet in a row with what was counted then.
func (m *Metric) since(began int64) string {
	if began == 0 {
		return m.identity()
	}
	return fmt.Sprintf("%s|began %d", m.identity(), began)
}

func (m *Metric) compileSession(d *SessionDefinition) (key string, err error) {
	if m.source.funnel || m.source.unanswered || m.source.each {
		return "session", errors.New(`sessions cannot be combined with funnel, payment.unanswered or "each"`)
	}
	by, err := m.source.label(d.By)
	if err != nil {
		return "session.by", err
	}
	m.text, m.reads = by.Labelled(), append(m.reads, by)
	gap, err := window.ParseSpan(d.Gap)
	if err != nil {
		return "session.gap", err
	}
	w, err := window.MakeSession(gap)
	if err != nil {
		return "session.gap", err
	}
	m.Session = &Session{By: d.By, Gap: gap, Window: w.String()}
	return "", nil
}

func (m *Metric) compileWindows(defs []WindowDefinition) error {
	if len(defs) == 0 || len(defs) > maxWindows {
		return fmt.Errorf("found %d windows; declare between 1 and %d, here or in defaults", len(defs), maxWindows)
	}
	for _, d := range defs {
		w, err := window.Parse(d.Every)
		if err != nil {
			return err
		}
		keep, err := window.ParseSpan(d.Keep)
		if err != nil {
			return fmt.Errorf("invalid keep for window %s: %w", d.Every, err)
		}
		switch {
		case w.Kind == window.Session:
			return fmt.Errorf(`%s: declare sessions under "session"; `+
				`"windows" sets the periods in which finished sessions are counted`, d.Every)
		case w.Kind == window.Sliding && m.Session != nil:
			return fmt.Errorf("%s: sessions require tumbling or hopping windows", d.Every)
		case w.Size%time.Second != 0 || w.Advance%time.Second != 0:
			return fmt.Errorf("%s: use whole seconds", d.Every)
		case keep < w.Size:
			return fmt.Errorf("window %s is longer than its keep of %s", d.Every, d.Keep)
		case w.Kind == window.Sliding && (w.Size+keep)/w.Advance > window.MaxPieces:
			return fmt.Errorf("keeping %s for %s needs more than %d slices; use longer slices or a shorter keep",
				d.Every, d.Keep, window.MaxPieces)
		case slices.ContainsFunc(m.Windows, func(o Window) bool { return o.Window == w }):
			return fmt.Errorf("duplicate window %s", w)
		}
		m.Windows = append(m.Windows, Window{w, w.String(), keep})
	}
	slices.SortStableFunc(m.Windows, func(a, b Window) int { return int(a.Size.Seconds() - b.Size.Seconds()) })
	return nil
}

// derive completes a ratio from its parts: its labels and windows are those that all of them have.
func (s *Set) derive(m *Metric, d *RatioDefinition) (field string, err error) {
	m.Derived = new(Derived)
	var fixed []string
	for _, side := range []struct {
		name string
		defs []PartDefinition
		into *[]Part
	}{{"over", d.Over, &m.Derived.Over}, {"under", d.Under, &m.Derived.Under}} {
		if len(side.defs) == 0 {
			return "ratio", fmt.Errorf("%q must list at least one metric", side.name)
		}
		for i := range side.defs {
			p, err := s.part(&side.defs[i])
			if err != nil {
				return fmt.Sprintf("ratio.%s[%d]", side.name, i), err
			}
			*side.into = append(*side.into, p)
			fixed = append(fixed, p.Label)
		}
	}
	money := false
	parts := append(slices.Clone(m.Derived.Over), m.Derived.Under...)
	m.Labels, m.Windows = slices.Clone(parts[0].Metric.Labels), slices.Clone(parts[0].Metric.Windows)
	for _, p := range parts {
		m.Grace = max(m.Grace, p.Metric.Grace)
		m.MaxSeries = max(m.MaxSeries, p.Metric.MaxSeries)
		money = money || p.Sum && p.Metric.Unit == Money
		m.Labels = slices.DeleteFunc(m.Labels, func(l string) bool {
			return slices.Contains(fixed, l) || !slices.Contains(p.Metric.Labels, l)
		})
		m.Windows = slices.DeleteFunc(m.Windows, func(w Window) bool {
			return !slices.ContainsFunc(p.Metric.Windows, func(o Window) bool { return o.Window == w.Window })
		})
	}
	switch {
	case len(m.Windows) == 0:
		return "ratio", errors.New("the metrics in the ratio have no window in common")
	case slices.ContainsFunc(m.Derived.Over, differsFrom(m.Derived.Over[0])),
		slices.ContainsFunc(m.Derived.Under, differsFrom(m.Derived.Under[0])):
		return "ratio", errors.New("the terms on one side must all be durations, all have decimals, or all be whole")
	case money && !slices.Contains(m.Labels, "currency"):
		return "ratio", errors.New("the ratio uses money, so all its metrics need the currency label")
	}
	m.Unit = cmp.Or(m.Unit, m.Derived.unit())
	return "", nil
}

// unit returns the unit of a ratio that declares none. Money or time for each counted thing keeps its unit.
func (d *Derived) unit() string {
	unitOf := func(p Part) string {
		if p.Sum && (p.Metric.Unit == Money || p.Metric.Unit == Seconds) {
			return p.Metric.Unit
		}
		return ""
	}
	if over := unitOf(d.Over[0]); over != "" && unitOf(d.Under[0]) == "" {
		return over
	}
	return "ratio"
}

func differsFrom(first Part) func(Part) bool {
	return func(p Part) bool { return p.Decimals() != first.Decimals() }
}

// Decimals returns how many decimals the integers from Number have.
func (p Part) Decimals() int {
	if p.Sum {
		return p.Metric.Decimals
	}
	return 0
}

// Scale returns what the quotient of the sides' integers must be divided by.
func (d *Derived) Scale() float64 { return math.Pow10(d.Over[0].Decimals() - d.Under[0].Decimals()) }

func (s *Set) part(d *PartDefinition) (Part, error) {
	m := s.byName[d.Metric]
	if m == nil || m.Kind == Ratio {
		return Part{}, fmt.Errorf("%q is unknown or is itself a ratio%s", d.Metric,
			spelling.Suggest(d.Metric, s.stored()))
	}
	p := Part{Metric: m, Sum: m.Kind == Sum, Distinct: m.Kind == Distinct}
	switch d.Of {
	case "":
		if m.isAverage || m.Quantile != nil {
			return p, fmt.Errorf(`the value of %s can't be added up; add "of: count", or for an average, "of: sum"`,
				m.Name)
		}
	case "count":
		p.Sum, p.Distinct = false, false
	case "sum":
		if m.Kind != Sum {
			return p, fmt.Errorf("%s is not a sum", m.Name)
		}
	default:
		return p, fmt.Errorf(`invalid value %q for "of"; use count or sum`, d.Of)
	}
	if d.Where != "" {
		c, ok := parseShort(d.Where)
		if !ok || c.negate || len(c.values) != 1 || !slices.Contains(m.Labels, c.name) {
			return p, fmt.Errorf("condition %q: expected label == value, using one of the labels of %s (%s)",
				d.Where, m.Name, strings.Join(m.Labels, ", "))
		}
		if never := c.normalize(); never != nil {
			s.never = append(s.never, never)
		}
		p.Label, p.Value = c.name, c.values[0]
	}
	return p, nil
}

// Groups is how many groups of metrics there are that count the same events under the same labels in the same windows. An event costs by
// the group.
func (s *Set) Groups() int { return len(s.bundles) }

// stored names the metrics that have rows.
func (s *Set) stored() (names []string) {
	for _, m := range s.metrics {
		if m.Kind != Ratio {
			names = append(names, m.Name)
		}
	}
	return names
}

// row finds what a key belongs to.
func (s *Set) row(key string) (m *Metric, w *Window, start event.UnixMilli, ok bool) {
	name, win, text, _, ok := cutKey(key)
	if !ok {
		return nil, nil, 0, false
	}
	if m = s.byName[name]; m == nil || m.Kind == Ratio {
		return nil, nil, 0, false
	}
	if start, ok = parseStart(text); !ok {
		return nil, nil, 0, false
	}
	for i := range m.Windows {
		if m.Windows[i].Name == win {
			return m, &m.Windows[i], start, true
		}
	}
	return m, nil, start, m.Session != nil && m.Session.Window == win
}

// MetricOf returns the metric that a row's key belongs to, nil if the set has none.
func (s *Set) MetricOf(key string) *Metric {
	m, _, _, ok := s.row(key)
	if !ok {
		return nil
	}
	return m
}

// Expiry returns the watermark at which a row is to be deleted: its window's end + retention. It is false for rows that are kept
// for all time, whose cells tell (CellExpiry), and for keys that the set does not know.
func (s *Set) Expiry(key string) (event.UnixMilli, bool) {
	_, w, start, ok := s.row(key)
	if !ok || w == nil || !w.Fixed() {
		return 0, false
	}
	return w.expiry(start), true
}

// LateAfter returns the watermark beyond which a row takes no more updates: its window's end + grace. It is false where
// Expiry is.
func (s *Set) LateAfter(key string) (event.UnixMilli, bool) {
	m, w, start, ok := s.row(key)
	if !ok || w == nil || !w.Fixed() {
		return 0, false
	}
	return w.End(start).Add(m.Grace), true
}

// OtherKey returns the key of the row that takes in the series beyond max_series of rows of that shape: every label is Other, but for the
// currency, so that money never mixes currencies. It is false where there is no such row.
func (s *Set) OtherKey(key string, of Shape) (string, bool) {
	if _, ok := WindowPrefix(key); !ok || of.Labels == 0 {
		return "", false
	}
	plain, _ := CutShape(key)
	k, err := ParseKey(plain)
	if err != nil || len(k.Labels) != of.count() {
		return "", false
	}
	for i := range k.Labels {
		if i != of.index("currency") {
			k.Labels[i] = Other
		}
	}
	return k.String(), true
}
