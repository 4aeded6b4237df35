// Package questions is the home of figures in the API. It answers from streaming metrics with views/query, and from the
// stored orders with views/facts.
package questions

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/internal/domain/access"
	"weir/internal/domain/metric"
	"weir/internal/event"
	"weir/internal/lib/fair"
	"weir/views/facts/scan"
	"weir/views/figures"
	"weir/views/figures/normal"
	"weir/views/query"
	"weir/views/route"
	"weir/views/route/bodies"
	"weir/views/route/personal"
)

// Routes serves metrics, figures and queries on the facts.
type Routes struct {
	*route.Server
	Ranges         *normal.Ranges
	Facts          OpenFacts                // nil: only streaming metrics are answered
	DisputeLimits  map[string]float64       // by card brand
	ArchivedBefore func() event.UnixMilli   // a time after all orders that only the archive has
	WaitingEvents  func() int64             // the number of stored events whose order is unknown
	Unchecked      func() figures.Unchecked // may be nil
	Demo           bool

	overview overviewCache
	recent   queryCache
	results  scan.Cache
}

// Feature returns what the feature adds to a view server.
func (s *Routes) Feature() route.Feature {
	return route.Feature{Name: "questions", Routes: s.routes, Masks: masks,
		Exports: []route.Export{route.Exports(tableOfMetric), route.Exports(FactRows.table)}}
}

var masks = []route.Mask{
	route.Impersonal[metricsOutput](),
	route.Impersonal[query.Point](), // MayQuery rejects top lists of personal data
	route.Impersonal[query.Converted](),
	route.Impersonal[query.Caveat](),
	route.Impersonal[Shop](),
	route.Shows[query.Answer]("Metric Kind Unit Window Zone Source Warnings"),
	route.Impersonal[factCatalogueOutput](),
	route.Impersonal[factRowsOutput](), // MayAsk rejects queries that would show personal data
	route.Impersonal[whyOutput](),      // no slice is by a personal field
	route.Impersonal[liveOutput](),     // proposeMetric rejects conditions on personal data
	route.Edits("Labels Name", func(m *personal.Mask, s *query.Series) { s.Labels = maskLabels(m, s.Labels) }),
	route.Edits("Labels", func(m *personal.Mask, r *query.Row) { r.Labels = maskLabels(m, r.Labels) }),
}

func (s *Routes) routes(r route.Router) {
	route.Add(r, access.Viewer, route.Op{ID: "list-metrics", Path: "GET /v1/metrics", Tag: "metrics",
		Summary: "List the available metrics and suggested dashboard defaults", Errors: []int{503}}, s.listMetrics)
	route.Add(r, access.Viewer, route.Op{ID: "query-metric", Path: "GET /v1/metrics/{name}", Tag: "metrics",
		Reveals: "where",
		Follows: route.OnMetrics | route.OnOrders,
		Queued:  true, Summary: "Query a metric", Errors: []int{404, 422, 503},
		Description: "Each point is a window of event time, identified by its start. from is inclusive and to is " +
			"exclusive. Windows without data have no point. Results are grouped by the labels in by; money is always " +
			"grouped by currency too."}, s.queryMetric)
	for _, name := range []string{"Answer", "MetricInfo"} {
		r.Schemas().Map()[name].Properties["kind"].Enum = metric.Kinds
	}
	s.registerFacts(r)
	s.registerShop(r)
}

type metricInput struct {
	Name      string   `path:"name" maxLength:"128" pattern:"^[a-z][a-z0-9_]*$" doc:"metric name" example:"revenue"`
	Window    string   `query:"window" maxLength:"32" doc:"a stored window such as 1m, 1h or 1d. Use 'all' to get one point for the whole range. The calendar windows 15m, hour, day, week (from Monday), month, quarter and year use the 'tz' parameter. Defaults to the finest stored window" example:"1m"`
	Zone      string   `query:"tz" maxLength:"64" doc:"IANA time zone for dates, for now/1d, and for the start of day, week, month, quarter, year and 1d windows; defaults to the shop's" example:"Europe/Madrid"`
	From      string   `query:"from" doc:"RFC 3339, a date, now-1h (now is the metric's watermark, so ranges follow the data) or wall-1h (the server's clock); now-6d/1d rounds down to a whole day in tz" example:"now-1h"`
	To        string   `query:"to" doc:"same formats as from; by default the range has no end"`
	By        []string `query:"by,explode" doc:"comma-separated labels to group by" example:"region"`
	Where     []string `query:"where,explode" doc:"label:value filter; repeat it to match any of several values of one label, or to filter on several labels" example:"region:eu-west"`
	Quantiles string   `query:"quantiles" doc:"for quantiles metrics: comma-separated numbers from 0 to 1" example:"0.5,0.95"`
	Top       string   `query:"top" doc:"for top metrics: the number of entries, 1 to 100. For other metrics: how many of the largest series to return; the rest are merged into (other)"`
	Compare   string   `query:"compare" doc:"adds an earlier period's points: previous, week, year, or its first date"`
	Source    string   `query:"source" enum:"auto,facts,stream" doc:"facts allows any metric and field in GET /v1/facts, any window, and top up to 1000. auto, the default, uses the windowed metric (stream) if that is exact, and otherwise the facts"`
	Convert   bool     `query:"convert" doc:"adds up money of all currencies in the base currency, at each day's rate. Money without a rate is left out, and 'converted' says how much. Has no effect on other metrics"`
	Normal    bool     `query:"normal" doc:"adds its normal range to each point, and adds the windows and series without events, including those after the watermark. Has no effect until there are 14 days of history"`
	route.Formats
	route.Freshness
}

func (in *metricInput) params() url.Values {
	v := url.Values{}
	for name, value := range map[string]string{"window": in.Window, "from": in.From, "to": in.To, "tz": in.Zone, "compare": in.Compare, "quantiles": in.Quantiles, "top": in.Top} {
		if value != "" {
			v.Set(name, value)
		}
	}
	if in.Convert {
		v.Set("convert", "true")
	}
	if len(in.By) > 0 {
		v["by"] = in.By
	}
	if len(in.Where) > 0 {
		v["where"] = in.Where
	}
	return v
}

type metricOutput struct{ Body *query.Answer }

// valueBytes is the memory of a point, or of an entry of a top list.
const valueBytes = 250

func (s *Routes) queryMetric(ctx context.Context, in *metricInput) (*metricOutput, error) {
	// A normal range needs all earlier weeks, which the demo loads after the recent days.
	in.Normal = in.Normal && !(s.Demo && s.IsLoading(&url.URL{Path: "/v1/metrics/" + in.Name}))
	ctx, done := s.recordReads(ctx)
	defer done()
	out, err := s.answerMetric(ctx, in)
	if err != nil {
		return nil, err
	}
	// A client that reads an export slowly keeps the answer for that long.
	if err := fair.Reserve(ctx, valuesIn(out.Body)*valueBytes); err != nil {
		return nil, s.Problem(err)
	}

	if a := out.Body; len(a.Warnings) > 0 {
		a.Notes = figures.Notes(a.Warnings, a.Notes)
	}
	return out, nil
}

// inUTC is the warning for an answer that isn't in the shop's time zone, although its request names no other.
const inUTC = "These dates and windows are in UTC, because weir can't count that far back in the shop's time zone."

// answerMetric answers in the shop's time zone, unless the request names one. If only the metric's UTC days are left
// for the range, those are better than no answer.
func (s *Routes) answerMetric(ctx context.Context, in *metricInput) (*metricOutput, error) {
	zoned := *in
	zoned.Zone = cmp.Or(in.Zone, s.Catalogue.CurrentShop().Location().String())
	out, refusal := s.queryFigure(ctx, &zoned)
	if in.Zone != "" || zoned.Zone == "UTC" || !isRefusal(refusal) {
		return out, refusal
	}
	zoned.Zone = "UTC"
	out, err := s.queryFigure(ctx, &zoned)
	if err != nil {
		return nil, refusal
	}
	out.Body.Warnings = append(slices.Clip(out.Body.Warnings), inUTC)
	return out, nil
}

// isRefusal reports whether a problem is about a request's name or parameters.
func isRefusal(err error) bool {
	p, ok := errors.AsType[huma.StatusError](err)
	return ok && (p.GetStatus() == http.StatusNotFound || p.GetStatus() == http.StatusUnprocessableEntity)
}

// MetricInfo describes one metric.
type MetricInfo struct {
	Name        string       `json:"name"`
	Title       string       `json:"title" doc:"what people call it"`
	Description string       `json:"description"`
	Kind        metric.Kind  `json:"kind"`
	Unit        string       `json:"unit"`
	Quantile    *float64     `json:"quantile,omitempty" doc:"of a minimum (0), percentile or maximum (1): the one that is its value"`
	Labels      []string     `json:"labels"`
	Windows     []WindowInfo `json:"windows"`
	Derived     bool         `json:"derived" doc:"computed from other metrics at query time"`
}

// WindowInfo describes one resolution of a metric.
type WindowInfo struct {
	Name          string `json:"name"`
	Kind          string `json:"kind" enum:"tumbling,hopping,sliding"`
	LengthSeconds int64  `json:"length_seconds"`
	EverySeconds  int64  `json:"every_seconds" doc:"time between window starts"`
	KeptSeconds   int64  `json:"kept_seconds" doc:"retention, counted back from the watermark"`

	CountedSince *time.Time `json:"counted_since,omitempty" doc:"when the metric or window was added, if that is within its retention; earlier values are missing or too low"`
}

// Overview is what a dashboard should show first: where this shop's data is.
type Overview struct {
	Currency   string          `json:"currency" doc:"the most common order currency; empty if there are no orders yet"`
	Currencies []CurrencyCount `json:"currencies" doc:"all currencies, most orders first"`
	Range      string          `json:"range" doc:"the shortest standard range, ending at the watermark, that contains enough orders"`
	Window     string          `json:"window" doc:"the resolution for that range"`
	Since      *time.Time      `json:"since,omitempty" doc:"start of the first window with orders; periods that start earlier are incomplete"`
	Demo       bool            `json:"demo,omitempty" doc:"the data comes from the demo shop of weir up"`
}

// CurrencyCount is how many orders a currency has.
type CurrencyCount struct {
	Currency string `json:"currency"`
	Exponent *int   `json:"exponent,omitempty"`
	Orders   int64  `json:"orders"`
}

type metricsOutput struct {
	Body struct {
		Metrics  []MetricInfo `json:"metrics"`
		Figures  []string     `json:"figures,omitempty" doc:"further names for GET /v1/metrics/{name}; GET /v1/facts describes them"`
		Overview Overview     `json:"overview"`
		Meta     query.Meta   `json:"meta"`
	}
}

func (s *Routes) listMetrics(ctx context.Context, in *route.Freshness) (*metricsOutput, error) {
	out := &metricsOutput{}
	progress := s.Metrics.Progress()
	for _, name := range s.Catalogue.Names() {
		d := s.Catalogue.Get(name)
		info := MetricInfo{Name: d.Name, Title: figures.Title(d.Name), Description: d.Help, Kind: d.Kind, Unit: d.Unit,
			Labels: slices.Clone(d.Labels), Derived: d.Rows() == nil, Quantile: d.Quantile}
		for _, w := range d.Windows {
			window := WindowInfo{Name: w.Name, Kind: w.Kind.String(), LengthSeconds: int64(w.Size / time.Second),
				EverySeconds: int64(w.Advance / time.Second), KeptSeconds: int64(w.Retention / time.Second)}
			if !info.Derived {
				window.CountedSince = bodies.Instant(int64(progress.CountedSince(d.Rows(), w, s.Now())))
			}
			info.Windows = append(info.Windows, window)
		}
		out.Body.Metrics = append(out.Body.Metrics, info)
	}
	for _, f := range figures.All(s.Catalogue.Set()) {
		if s.Facts != nil && s.Catalogue.Get(f.Name) == nil {
			out.Body.Figures = append(out.Body.Figures, f.Name)
		}
	}
	if err := in.Check(progress, s.Now()); err != nil {
		return nil, err
	}
	out.Body.Meta = progress.Meta()
	var err error
	out.Body.Overview, err = s.Overview(ctx, progress)
	if err != nil {
		return nil, s.Problem(err)
	}
	if s.Demo { // its past is what there is to see
		out.Body.Overview.Demo, out.Body.Overview.Range, out.Body.Overview.Window = true, "7d", "1h"
	}
	return out, nil
}

// usualRanges are what a dashboard offers, each with the window that gives it a readable number of points.
var usualRanges = []struct {
	name, window string
	length       time.Duration
}{
	{"1h", "1m", time.Hour},
	{"6h", "1m", 6 * time.Hour},
	{"24h", "1h", 24 * time.Hour},
	{"7d", "1h", 7 * 24 * time.Hour},
	{"30d", "1d", 30 * 24 * time.Hour},
	{"90d", "1d", 90 * 24 * time.Hour},
	{"365d", "1d", 365 * 24 * time.Hour},
	{"1095d", "1d", 1095 * 24 * time.Hour},
}

// enoughOrders is how many orders make a chart worth looking at.
const enoughOrders = 60

// overviewCache remembers its answer for a moment: many dashboards open at once when a server comes back.
type overviewCache struct {
	mu   sync.Mutex
	at   time.Time
	last Overview

	first     atomic.Pointer[time.Time] // what firstOrders last found
	described atomic.Pointer[described] // what describe last returned
}

// Overview returns the shop's currencies, its first order, and the range that a dashboard should show first.
func (s *Routes) Overview(ctx context.Context, progress query.Progress) (Overview, error) {
	o, src := &s.overview, s.metrics(ctx)
	o.mu.Lock()
	defer o.mu.Unlock()
	if s.Now().Sub(o.at) < time.Second {
		return o.last, nil
	}
	out := Overview{Range: usualRanges[0].name, Window: usualRanges[0].window, Currencies: []CurrencyCount{}}
	if s.Catalogue.Get("orders") == nil {
		return out, nil
	}
	counts, err := s.ordersBy(src, "currency", "")
	if err != nil {
		return out, err
	}
	for code, n := range counts {
		out.Currencies = append(out.Currencies, CurrencyCount{code, query.Exponent(code), n})
	}
	slices.SortFunc(out.Currencies, func(a, b CurrencyCount) int {
		if a.Orders != b.Orders {
			return int(min(1, max(-1, b.Orders-a.Orders)))
		}
		if a.Currency < b.Currency {
			return -1
		}
		return 1
	})
	if len(out.Currencies) > 0 {
		out.Currency = out.Currencies[0].Currency
	}
	if out.Since, err = s.firstOrders(src); err != nil {
		return out, err
	}
	if err := s.chooseRange(src, &out, progress); err != nil {
		return out, err
	}
	o.last, o.at = out, s.Now()
	return out, nil
}

// chooseRange takes the shortest usual range with enough orders, else the shortest with the most.
func (s *Routes) chooseRange(src query.Metrics, out *Overview, progress query.Progress) error {
	var most int64
	for _, r := range usualRanges {
		if progress.Watermark == 0 {
			return nil
		}
		from := "now-" + strconv.Itoa(int(r.length/time.Second)) + "s"
		if end := progress.Now(); end != progress.Watermark { // pages already count back from the import's end
			from = end.Time().Add(-r.length).UTC().Truncate(min(r.length, 24*time.Hour)).Format(time.RFC3339)
		}
		counts, err := s.ordersBy(src, "", from)
		if _, unkept := query.IsParam(err); unkept {
			continue
		} else if err != nil {
			return err
		}
		if n := counts[""]; n > most {
			most, out.Range, out.Window = n, r.name, r.window
			if n >= enoughOrders {
				return nil
			}
		}
	}
	return nil
}

// firstOrders returns the start of the first window with orders, or nil if there are none. Every comparison needs it,
// so it first looks only up to its last result.
func (s *Routes) firstOrders(src query.Metrics) (first *time.Time, err error) {
	if s.Catalogue.Get("orders") == nil {
		return nil, nil
	}
	if last := s.overview.first.Load(); last != nil {
		first, err = s.firstOrdersIn(src, url.Values{"to": {last.Add(time.Minute).Format(time.RFC3339)}})
	}
	if first == nil && err == nil {
		first, err = s.firstOrdersIn(src, url.Values{})
	}
	s.overview.first.Store(first)
	return first, err
}

// firstOrdersIn finds the first of the longest windows with orders in a range, and then the first of the shorter ones
// in it, as far as those are kept.
func (s *Routes) firstOrdersIn(src query.Metrics, params url.Values) (*time.Time, error) {
	var first *time.Time
	for _, w := range slices.Backward(s.Catalogue.Get("orders").Windows) {
		if w.Overlaps() {
			continue
		}
		params.Set("window", w.Name)
		answer, err := s.orders(src, params)
		if _, unkept := query.IsParam(err); unkept {
			break
		} else if err != nil {
			return nil, err
		}
		if len(answer.Series) == 0 {
			break
		}
		start := answer.Series[0].Points[0].Start
		first = &start
		params.Set("from", start.Format(time.RFC3339))
		params.Set("to", start.Add(w.Size).Format(time.RFC3339))
	}
	return first, nil
}

func (s *Routes) ordersBy(src query.Metrics, label, from string) (map[string]int64, error) {
	params := url.Values{"window": {query.WindowAll}}
	if label != "" {
		if !slices.Contains(s.Catalogue.Get("orders").Labels, label) {
			return nil, nil
		}
		params.Set("by", label)
	}
	if from != "" {
		params.Set("from", from)
	}
	answer, err := s.orders(src, params)
	if err != nil {
		return nil, err
	}
	out := map[string]int64{}
	for _, series := range answer.Series {
		for _, p := range series.Points {
			out[series.Labels[label]] += p.Count
		}
	}
	return out, nil
}

// orders asks for the metric of that name.
func (s *Routes) orders(src query.Metrics, params url.Values) (*query.Answer, error) {
	q, err := s.Catalogue.Parse("orders", params)
	if err != nil {
		return nil, err
	}
	return query.Run(q, src, s.Now())
}

// Shop is the response body of GET /v1/shop.
type Shop struct {
	TimeZone     string `json:"time_zone" doc:"the IANA time zone in shop.time_zone; it is the default for tz"`
	BaseCurrency string `json:"base_currency" doc:"the currency of converted totals: enrich.base_currency if there are exchange rates, or else the one with the most orders lately. Empty if there is neither"`
	Rates        bool   `json:"rates" doc:"exchange rates are configured"`
	Payments     bool   `json:"payments" doc:"false while the shop has sent no payments"`
	ImportsOnly  bool   `json:"imports_only,omitempty" doc:"orders were imported, and no live event has arrived yet"`
	Loading      bool   `json:"loading,omitempty" doc:"weir is still loading, so only time_zone and rates are certain"`

	ImportedTo *time.Time `json:"imported_to,omitempty" doc:"the newest imported event's time, rounded up to the hour"`
}

type shopOutput struct{ Body Shop }

func (s *Routes) registerShop(r route.Router) {
	route.Add(r, access.Viewer, route.Op{ID: "get-shop", Path: "GET /v1/shop", Tag: "metrics",
		Summary: "Get the shop's time zone and base currency", Errors: []int{503}}, s.getShop)
}

func (s *Routes) getShop(ctx context.Context, _ *struct{}) (*shopOutput, error) {
	isLoading := s.IsLoading(&url.URL{Path: "/v1/shop"})
	exchange, err := s.Catalogue.Exchange(s.metrics(ctx), s.Now())
	if err != nil {
		return nil, s.Problem(err)
	}
	payments, err := s.Catalogue.HasPayments(s.Metrics)
	if err != nil {
		return nil, s.Problem(err)
	}
	imports := s.Metrics.Progress().Imports
	return &shopOutput{Shop{TimeZone: s.Catalogue.CurrentShop().Location().String(), BaseCurrency: exchange.Base,
		Rates: exchange.Rate != nil, Payments: payments, Loading: isLoading,
		ImportsOnly: imports != nil && imports.LiveMs == 0, ImportedTo: bodies.Instant(imports.GetImportedToMs())}}, nil
}
