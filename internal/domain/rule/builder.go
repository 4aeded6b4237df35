package rule

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/window"
	"weir/internal/event"
)

// builder collects what definitions name while a document is compiled.
type builder struct {
	defaults Defaults
	cap      int
	features map[string]*feature
	lists    map[string]*list
	formed   map[formedList]*list
	models   map[string]*Model // nil for one that has an error
	kinds    map[string]*node  // nil for those of keyKinds
	series   map[uint32]*seriesSpec
	problems Problems
	warnings Problems // see Set.Warnings

	attributes bool // something names one of the shop's own fields
	sessions   bool // something names the client's session or program
}

// feature is a named feature: a reading for each window.
type feature struct {
	def      FeatureDefinition
	readings []reading
}

// seriesSpec is a Series with what group orders needs to fill it.
type seriesSpec struct {
	Series
	kind  string
	types []string
	where *node
	value *node
	kept  bool // something reads it
}

func newBuilder(d Defaults) *builder {
	b := &builder{defaults: d, cap: cmp.Or(d.Cap, defaultCap), features: map[string]*feature{}, lists: map[string]*list{}, formed: map[formedList]*list{},
		kinds: map[string]*node{}, series: map[uint32]*seriesSpec{}, models: map[string]*Model{}}
	for _, k := range keyKinds {
		b.kinds[k] = nil
	}
	return b
}

const (
	defaultCap = 256
	maxCap     = 2000
)

// kindNames returns the kinds of entity that a definition can name.
func (b *builder) kindNames() (names []string) {
	for k := range b.kinds {
		if k != ShopKind {
			names = append(names, k)
		}
	}
	slices.Sort(names)
	return names
}

func (b *builder) problem(at source, name, key string, err error) {
	b.problems = append(b.problems, problemAt(at, name, key, err))
}

func problemAt(at source, name, key string, err error) Problem {
	offset := 0
	var f *expr.Error
	if errors.As(err, &f) {
		offset = f.At
	}
	return at.problem(name, key, offset, "%s: %v", key, err)
}

var nameText = regexp.MustCompile(`^[a-z][a-z0-9_]{0,59}$`)

func (b *builder) addFeature(def *FeatureDefinition) {
	fail := func(key string, err error) { b.problem(def.at, "feature "+def.Name, key, err) }
	if !nameText.MatchString(def.Name) {
		fail("name", errors.New("use only lowercase letters, digits and _, starting with a letter"))
		return
	}
	if field.IsReserved(field.Rules, def.Name) || b.features[def.Name] != nil || aggs[def.Name].result != NoType {
		fail("name", errors.New("already used by a field, feature or function; choose another name"))
		return
	}
	if event.AttributeOf(def.Name) != nil && !def.at.accepted { // else the feature was there first, and keeps its name
		fail("name", errors.New("already used by one of your attributes; choose another name"))
		return
	}
	b.features[def.Name] = nil // until it is known to be right
	spec := readingSpec{agg: def.Agg, types: def.On, previous: def.IncludeCurrent != nil && !*def.IncludeCurrent, cap: def.Cap}
	before := len(b.problems)
	on, err := checkTypes(def.On)
	if err != nil {
		fail("on", err)
		return
	}
	c := &checker{b: b, on: on, types: def.On, accepted: def.at.accepted}
	if def.Where != "" {
		if spec.where, err = c.typed(def.Where, Bool); err != nil {
			fail("where", err)
		}
	}
	a, ok := aggs[def.Agg]
	switch {
	case !ok:
		fail("agg", fmt.Errorf("%q is not one of %s", def.Agg, strings.Join(slices.Sorted(maps.Keys(aggs)), ", ")))
		return
	case a.value && def.Value == "":
		fail("agg", fmt.Errorf(`%s requires "value"`, def.Agg))
	case !a.value && def.Value != "":
		fail("value", fmt.Errorf(`%s does not allow "value"`, def.Agg))
	case a.value:
		if spec.value, err = c.parse(def.Value); err != nil {
			fail("value", err)
		}
	}
	if def.Quantile != nil {
		spec.quantile = *def.Quantile
	}
	if spec.kind, err = b.key(c, def); err != nil {
		fail("key", err)
	}
	if spec.method, spec.step, err = parseMethod(def.Method); err != nil {
		fail("method", err)
	}
	b.checkFeatureKeys(def, spec.method)
	if len(def.Windows) == 0 || len(def.Windows) > 8 {
		fail("windows", errors.New("expected one to eight windows, such as [10m, 1h] or [all]"))
	}
	f := &feature{def: *def}
	for _, w := range def.Windows {
		if spec.window, err = parseWindow(w); err != nil {
			fail("windows", err)
			continue
		}
		if len(b.problems) > before {
			continue
		}
		r, err := b.reading(spec)
		if err != nil {
			fail("agg", err)
			continue
		}
		f.readings = append(f.readings, *r)
	}
	if len(b.problems) == before {
		b.features[def.Name] = f
		for _, r := range f.readings {
			b.keep(&r)
		}
	}
}

// key is the kind of entity of a feature.
func (b *builder) key(c *checker, def *FeatureDefinition) (string, error) {
	if slices.Contains(keyKinds, def.Key) {
		if def.Kind != "" && def.Kind != def.Key {
			return "", fmt.Errorf(`%s is a built-in key; remove "kind", which is only for expressions`, def.Key)
		}
		return def.Key, nil
	}
	if known, ok := b.kinds[def.Key]; ok && def.Kind == "" && known != nil {
		return def.Key, nil
	}
	e, err := c.typed(def.Key, Text)
	if err != nil {
		return "", err
	}
	if !nameText.MatchString(def.Kind) || slices.Contains(keyKinds, def.Kind) || def.Kind == "payment" {
		return "", errors.New(`a key that is an expression requires "kind", a new name for the entities it identifies`)
	}
	if before, ok := b.kinds[def.Kind]; ok && before.Text != e.Text {
		return "", fmt.Errorf("kind %s is already used for a different key: %s", def.Kind, before.Text)
	}
	b.kinds[def.Kind] = e
	return def.Kind, nil
}

var errLabel = errors.New("rules see labels only as order.labelled_fraud, in the `on` of a feature or rule")

var errSetup = errors.New("rules see the saving of a card as payment.attempted or payment.failed, with saves_card")

func checkTypes(names []string) (on field.Streams, err error) {
	if len(names) == 0 {
		return 0, errors.New("expected at least one event type, such as order.created")
	}
	for _, n := range names {
		t, ok := event.ParseType(n)
		if !ok {
			return 0, event.NoSuchType(n)
		}
		if t.IsLabel() && t != event.OrderLabelledFraud {
			return 0, errLabel
		}
		if t.IsSetup() {
			return 0, errSetup
		}
		on |= field.StreamOf(t)
	}
	return on, nil
}

func parseMethod(text string) (Method, time.Duration, error) {
	switch {
	case text == "" || text == "exact":
		return Exact, 0, nil
	case text == "hll":
		return HLL, 0, nil
	case strings.HasPrefix(text, "buckets(") && strings.HasSuffix(text, ")"):
		step, err := window.ParseSpan(text[len("buckets(") : len(text)-1])
		if err == nil && (step < time.Second || step > 31*24*time.Hour) {
			err = errors.New("bucket size must be between 1s and 31d")
		}
		return Buckets, step, err
	}
	return 0, 0, fmt.Errorf("%q is not one of exact, buckets(5m), hll", text)
}

// reading makes a reading and finds or makes its series.
func (b *builder) reading(spec readingSpec) (*reading, error) {
	a := aggs[spec.agg]
	r := &reading{kind: spec.kind, Reading: Reading{Agg: a.agg, Window: spec.window, Previous: spec.previous, Quantile: spec.quantile, Result: a.result}}
	typ := NoType
	if spec.value != nil {
		typ = spec.value.Type
	}
	switch a.agg {
	case Sum, Mean, Stddev, Min, Max, Percentile:
		if typ != Number && typ != Money && typ != Duration {
			return nil, fmt.Errorf("%s requires a number, amount or duration, but %s is %s", spec.agg,
				spec.value.Text, typ)
		}
		r.Result = typ
	case Last:
		if typ == Bool {
			return nil, fmt.Errorf(`last does not work on a condition; use count with "where" instead`)
		}
		r.Result = typ
	case Distinct:
		if typ == Bool {
			return nil, fmt.Errorf(`distinct does not work on a condition; use count with "where" instead`)
		}
	}
	if a.agg == Percentile && (spec.quantile <= 0 || spec.quantile > 1) {
		return nil, fmt.Errorf("quantile must be greater than 0 and at most 1")
	}
	if spec.method == HLL && a.agg != Distinct {
		return nil, fmt.Errorf("method hll only works with distinct; use exact or buckets for %s", spec.agg)
	}
	if spec.cap < 0 || spec.cap > maxCap {
		return nil, fmt.Errorf("cap is %d, but must be between 1 and %d", spec.cap, maxCap)
	}
	r.series = b.seriesOf(spec, typ)
	span := "all"
	if spec.window > 0 {
		span = window.FormatSpan(spec.window)
	}
	r.Text = fmt.Sprintf("%s(%s, %s", spec.agg, r.series.Text, span)
	if a.agg == Percentile {
		r.Text = fmt.Sprintf("%s(%s, %g, %s", spec.agg, r.series.Text, spec.quantile, span)
	}
	if spec.previous {
		r.Text += ", previous"
	}
	r.Text += ")"
	return r, nil
}

func (b *builder) seriesOf(spec readingSpec, typ ValueType) *seriesSpec {
	types := slices.Compact(slices.Sorted(slices.Values(spec.types)))
	text := strings.Join(types, ", ") + " by " + spec.kind
	if spec.value != nil {
		text = spec.value.Text + " of " + text
	}
	if spec.where != nil {
		text += " where " + spec.where.Text
	}
	identity := fmt.Sprintf("%s|%d|%d|%d", text, typ, spec.method, spec.step)
	if key := b.kinds[spec.kind]; key != nil {
		identity += "|" + key.Text
	}
	id := uint32(xxhash.Sum64String(identity))
	s := b.series[id]
	if s == nil {
		s = &seriesSpec{kind: spec.kind, types: types, where: spec.where, value: spec.value,
			Series: Series{ID: id, Text: text, Type: typ, Method: spec.method, Step: spec.step, Horizon: -1}}
		s.ReadsSession = readsSession(spec.where) || readsSession(spec.value) || readsSession(b.kinds[spec.kind])
		b.series[id] = s
	}
	s.Cap = max(s.Cap, cmp.Or(spec.cap, b.cap))
	return s
}

// keep makes a reading's series one that is kept, for as long as the reading's window.
func (b *builder) keep(r *reading) {
	s := r.series
	s.kept = true
	switch {
	case r.Window == 0 || s.Horizon == 0:
		s.Horizon = 0
	default:
		s.Horizon = max(s.Horizon, r.Window)
	}
}
