package query

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"weir/internal/domain/metric"
)

// Limits of one query.
const (
	MaxPoints    = 11_000
	MaxRows      = 1_000_000 // rows of the table that one query may read
	MaxTop       = 100
	maxExactTop  = 1000
	maxQuantiles = 16
	maxWhere     = 32
	// WindowAll merges the whole range into one point.
	WindowAll = "all"
)

// ParamError says which parameter is wrong and how to mend it.
type ParamError struct {
	Param  string
	Detail string
	Status int // HTTP status: 404 for an unknown metric, else 422
}

func (e *ParamError) Error() string { return e.Param + ": " + e.Detail }

// IsParam tells whether an error is the asker's to mend.
func IsParam(err error) (*ParamError, bool) {
	var p *ParamError
	ok := errors.As(err, &p)
	return p, ok
}

func wrong(param, format string, args ...any) *ParamError {
	return &ParamError{Param: param, Detail: fmt.Sprintf(format, args...), Status: 422}
}

// parameters are the names that Parse knows.
var parameters = []string{"window", "from", "to", "tz", "by", "where", "quantiles", "top", "compare", "convert"}

// Parse checks the parameters of a query over one metric. Errors are *ParamError.
//
//	window     1m, 1h, 1d (what the metric keeps), all, or 15m, hour, day, week, month, quarter, year; default the finest
//	from, to   RFC 3339, a date, or now-1h / wall-1h; now is the metric's watermark (the wall clock until there is one);
//	           now-6d/1d is cut to whole days of tz
//	tz         zone of dates and of day, week, month, quarter, year and 1d; default UTC
//	by         labels to keep, by commas; money always keeps currency
//	where      label:value, repeatable; values of one label are alternatives, different labels must all hold
//	quantiles  0.5,0.95 …
//	top        how many entries of a top-k metric; of others how many series are kept apart, the rest is (other)
//	compare    previous: each point with its counterpart in the period of the same length before
//	convert    true: money of all currencies in the base currency, at each day's rate
func (c *Catalogue) Parse(name string, params url.Values) (*Query, error) {
	def := c.load().defs[name]
	if def == nil {
		return nil, &ParamError{Param: "name", Status: 404, Detail: fmt.Sprintf("there is no metric %q; GET /v1/metrics lists them", name)}
	}
	for p := range params {
		if !slices.Contains(parameters, p) {
			return nil, wrong(p, "unknown parameter for a metric query; use %s", strings.Join(parameters, ", "))
		}
	}
	q := &Query{Def: def.Metric, def: def, catalogue: c}
	if def.Of == "product_id" {
		q.nameOf = c.ProductName
	}
	steps := []func(url.Values) error{once("tz", q.parseZone), once("window", q.parseWindow), q.parseRange, q.parseBy, q.parseQuantiles, once("top", q.parseTop),
		once("compare", q.parseCompare), once("convert", q.parseConvert)}
	for _, step := range steps {
		if err := step(params); err != nil {
			return nil, err
		}
	}
	where, err := ParseLabels(params["where"])
	if err != nil {
		return nil, err
	}
	if err := q.bind(where); err != nil {
		return nil, err
	}
	q.key = q.canonical(where)
	return q, nil
}

// ParseShape reads the parameters quantiles and top for a metric that isn't in a catalogue, split by the given labels.
// The result only carries these settings, and can't be run. Errors are *ParamError.
func ParseShape(m *metric.Metric, by []string, params url.Values) (*Query, error) {
	q := &Query{Def: m, By: by}
	if err := q.parseQuantiles(params); err != nil {
		return nil, err
	}
	return q, once("top", q.parseTop)(params)
}

func one(params url.Values, name string) (string, error) {
	v := params[name]
	if len(v) > 1 {
		return "", wrong(name, "appears %d times; pass it only once", len(v))
	}
	if len(v) == 0 {
		return "", nil
	}
	return v[0], nil
}

// once reads a parameter that may be given once; "" where it is not.
func once(name string, parse func(text string) error) func(url.Values) error {
	return func(params url.Values) error {
		text, err := one(params, name)
		if err != nil {
			return err
		}
		return parse(text)
	}
}

func (q *Query) parseWindow(w string) error {
	switch w = cmp.Or(w, q.Def.Windows[0].Name); {
	case w == WindowAll, q.calendar(w):
		if len(q.def.tiles) == 0 {
			return wrong("window", "the windows of %s overlap, so they cannot be merged; use %s", q.Def.Name, strings.Join(q.def.windowNames(), ", "))
		}
	default:
		stored, ok := StoredWindow(q.Def, w)
		if !ok {
			return wrong("window", "%s has no %q window; use %s, %s or a calendar window: %s", q.Def.Name, w,
				strings.Join(q.def.windowNames(), ", "), WindowAll, unitNames())
		}
		w = stored.Name
	}
	q.Window = w
	return nil
}

func (q *Query) parseRange(params url.Values) error {
	for _, b := range []struct {
		name string
		into *instant
	}{{"from", &q.from}, {"to", &q.to}} {
		text, err := one(params, b.name)
		if err != nil {
			return err
		}
		if *b.into, err = parseInstant(b.name, text, q.zone); err != nil {
			return err
		}
	}
	if q.from.kind == 'a' && q.to.kind == 'a' && q.from.at >= q.to.at {
		return wrong("to", "must be after from")
	}
	return nil
}

func (q *Query) parseBy(params url.Values) error {
	asked := map[string]bool{}
	for _, list := range params["by"] {
		for l := range strings.SplitSeq(list, ",") {
			if l = strings.TrimSpace(l); l == "" {
				continue
			}
			if !slices.Contains(q.Def.Labels, l) {
				return wrong("by", "%s has no label %q; it has %s", q.Def.Name, l, strings.Join(q.Def.Labels, ", "))
			}
			asked[l] = true
		}
	}
	for _, l := range q.Def.Labels { // in the declared order
		if asked[l] || q.def.money && l == currencyLabel {
			q.By = append(q.By, l)
		}
	}
	return nil
}

func (q *Query) parseQuantiles(params url.Values) error {
	if q.Def.Kind != metric.Quantiles {
		if len(params["quantiles"]) > 0 {
			return wrong("quantiles", "%s is a %s metric; only quantiles metrics support this parameter", q.Def.Name, q.Def.Kind)
		}
		return nil
	}
	for _, list := range params["quantiles"] {
		for text := range strings.SplitSeq(list, ",") {
			v, err := strconv.ParseFloat(text, 64)
			if err != nil || !(v >= 0 && v <= 1) {
				return wrong("quantiles", "%q is not a number from 0 to 1", text)
			}
			q.Quantiles = append(q.Quantiles, v)
		}
	}
	if own := q.Def.Quantile; own != nil && len(q.Quantiles) == 0 {
		q.Quantiles = []float64{*own}
	}
	if len(q.Quantiles) == 0 {
		q.Quantiles = []float64{0.5, 0.9, 0.95, 0.99}
	}
	slices.Sort(q.Quantiles)
	q.Quantiles = slices.Compact(q.Quantiles)
	if len(q.Quantiles) > maxQuantiles {
		return wrong("quantiles", "at most %d quantiles are allowed", maxQuantiles)
	}
	return nil
}

func (q *Query) parseTop(text string) error {
	if text == "" {
		if q.Def.Kind == metric.Top {
			q.TopN = 10
		}
		return nil
	}
	n, err := strconv.Atoi(text)
	limit := MaxTop
	if q.catalogue == nil { // see ParseShape; no sketch limits it
		limit = maxExactTop
	}
	switch {
	case err != nil || n < 1 || n > limit:
		return wrong("top", "must be a number from 1 to %d", limit)
	case q.Def.Kind == metric.Top:
		q.TopN = n
	case len(q.Def.Labels) == 0:
		return wrong("top", "requires a metric with labels, but this one has none")
	case len(q.By) == 0 || len(q.By) == 1 && q.By[0] == currencyLabel:
		return wrong("top", "requires by, to choose the label whose largest series to return, such as by=%s", q.Def.Labels[0])
	default:
		q.SeriesN = n
	}
	return nil
}
