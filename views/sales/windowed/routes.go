package windowed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/internal/domain/access"
	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/topology/books"
	"weir/topology/rulebook"
	"weir/views/figures"
	"weir/views/figures/definitions"
	"weir/views/query"
	"weir/views/route"
	"weir/views/route/personal"
	"weir/views/server"
)

const (
	// scanWithin is the time limit for reading orders. A preview that reaches it is based on the orders read so far.
	scanWithin = 10 * time.Second
	// previewsAtOnce limits the previews of all clients, because each keeps a core busy.
	previewsAtOnce = 2
	// unnamed is the name of a draft that has none yet.
	unnamed = "new_metric"
)

type routes struct {
	*route.Server
	book       definitions.Book
	eachOrder  func(context.Context, func(id string, row *table.Order)) error
	retention  time.Duration // of orders
	scanWithin time.Duration
	turns      chan struct{}
}

// NewFeature returns the feature that previews and adds a metric without YAML.
func NewFeature(c *server.Server) route.Feature {
	s := &routes{Server: c.Routes, book: c.MetricBook, eachOrder: c.Tables.Orders.Each, scanWithin: scanWithin,
		retention: c.Config.Orders.Retention, turns: make(chan struct{}, previewsAtOnce)}
	register := func(r route.Router) {
		route.Add(r, access.Analyst, route.Op{ID: "preview-metric", Path: "POST /v1/metric-definitions/preview",
			Tag: "metrics", Audit: route.Unaudited, Queued: true, Errors: []int{403, 422, 429, 503},
			Summary: "Preview a windowed metric on the facts",
			Description: "Returns the metric's YAML and its newest windows, as a query will return them once the " +
				"metric is added. Nothing is stored."}, s.preview)
		route.Add(r.Needs(c.MetricBook != nil, definitions.NotHere(rulebook.Metrics)), access.Admin, route.Op{
			ID: "add-metric", Path: "POST /v1/metric-definitions", Tag: "metrics", Errors: []int{409, 422, 503},
			Summary: "Add a windowed metric without YAML",
			Description: "The metric also counts the orders that weir already has. A name that is taken is refused; " +
				"PUT /v1/metric-definitions/{name} changes a metric."}, s.add)
	}
	// The strings only repeat the request. The series are masked like those of any query.
	return route.Feature{Name: "windowed metrics", Routes: register,
		Masks: []route.Mask{route.Shows[MetricPreview]("YAML Query Warnings"), route.Shows[AddedMetric]("Name YAML")}}
}

// MetricPreview is what a metric would have counted.
type MetricPreview struct {
	YAML     string        `json:"yaml" doc:"the definition"`
	Query    string        `json:"query" doc:"the query that gives the same answer once the metric is added"`
	Answer   *query.Answer `json:"answer"`
	Orders   int64         `json:"orders" doc:"how many orders were read"`
	Partial  bool          `json:"partial" doc:"there was no time to read all orders, so the values are too low"`
	Series   int           `json:"series" doc:"the number of series in the fullest window"`
	Warnings []string      `json:"warnings" doc:"why the added metric's values may differ"`
}

type previewInput struct{ Body MetricDraft }

type previewOutput struct{ Body MetricPreview }

// compile checks a draft. Errors are problems that name the wrong field.
func compile(draft MetricDraft) (*metric.Document, *metric.Set, error) {
	def, err := draft.definition()
	if err != nil {
		return nil, nil, route.WrongField("body.window", err.Error(), nil)
	}
	document, set, err := parse(def.Text)
	if wrong, ok := errors.AsType[*metric.DefinitionError](err); ok {
		field := strings.Replace(wrong.Field, "windows", "window", 1)
		return nil, nil, route.WrongField("body."+field, wrong.Err.Error(), nil)
	}
	if err != nil {
		return nil, nil, huma.Error422UnprocessableEntity("invalid metric: " + err.Error())
	}
	return document, set, nil
}

func (s *routes) preview(ctx context.Context, in *previewInput) (*previewOutput, error) {
	in.Body.Name = cmp.Or(in.Body.Name, unnamed)
	document, set, err := compile(in.Body)
	if err != nil {
		return nil, err
	}
	def, m := document.Metrics[0], set.Metrics()[0].Rows()
	// A filter on a personal field would confirm a guess of its value.
	if personal.Names(m) || m.ComparesPersonal() {
		if err := s.NeedsPersonalData(ctx); err != nil {
			return nil, err
		}
	}

	p := newPreview(set, s.Metrics.Progress(), s.Now())
	out := MetricPreview{YAML: def.Text, Query: "/v1/metrics/" + m.Name + "?" + p.params().Encode()}
	if m.CountsRows() {
		out.Orders, out.Partial, err = s.scan(ctx, p)
	}
	if err == nil {
		out.Answer, err = p.answer(s.Now())
	}
	if errors.Is(err, errTooLarge) {
		return nil, route.WrongField("body.labels", err.Error(), nil)
	}
	if _, isProblem := errors.AsType[huma.StatusError](err); isProblem {
		return nil, err
	}
	if err != nil {
		return nil, s.Problem(err)
	}

	if mark := p.progress.Watermark; mark != 0 && mark.Add(-s.retention) > p.from { // older orders have been deleted
		out.Answer.Meta.Since = query.Known(mark.Add(-s.retention).Time())
	}
	out.Series = p.mostSeries()
	out.Warnings = warningsOf(m, &out)
	for _, doubt := range set.Warnings() {
		out.Warnings = append(out.Warnings, doubt.Error())
	}
	return &previewOutput{out}, nil
}

// scan adds the stored orders to a preview, for as long as there is time.
func (s *routes) scan(request context.Context, p *preview) (orders int64, isPartial bool, err error) {
	ctx, cancel := context.WithTimeout(request, s.scanWithin)
	defer cancel()
	select {
	case s.turns <- struct{}{}:
		defer func() { <-s.turns }()
	case <-ctx.Done():
		return 0, false, route.TryAgain(huma.Error429TooManyRequests("other previews are still running; try again"))
	}

	var failed error
	err = s.eachOrder(ctx, func(_ string, row *table.Order) {
		if failed != nil {
			return
		}
		orders++
		failed = p.add(row)
		if failed != nil {
			cancel()
		}
	})
	if failed == nil && err != nil && ctx.Err() != nil && request.Err() == nil {
		return orders, true, nil
	}
	return orders, false, cmp.Or(failed, err)
}

// warningsOf says why a preview may differ from the added metric.
func warningsOf(m *metric.Metric, p *MetricPreview) []string {
	warnings := []string{}
	if !m.CountsRows() {
		warnings = append(warnings, "weir doesn't store these events, so there is nothing to preview. "+
			"The metric counts them from the time when you add it.")
	}
	if p.Partial {
		warnings = append(warnings, fmt.Sprintf("The preview had time for only %d of the orders, "+
			"so its values are too low. The metric will count all of them.", p.Orders))
	}
	if 2*p.Series > m.MaxSeries { // each partition has its share of the limit, so it can apply early
		warnings = append(warnings, fmt.Sprintf("One window has %d series. The metric keeps at most %d, "+
			"and merges the rest into %s.", p.Series, m.MaxSeries, metric.Other))
	}
	return warnings
}

// NewMetric is a draft to add.
type NewMetric struct {
	MetricDraft
	Author  string `json:"author,omitempty" maxLength:"200" doc:"required without sign-in" example:"ann"`
	Comment string `json:"comment,omitempty" maxLength:"2000" doc:"reason for the change"`
}

// AddedMetric is a metric that has just been added.
type AddedMetric struct {
	Name     string `json:"name"`
	YAML     string `json:"yaml" doc:"the definition"`
	Revision int64  `json:"revision" doc:"current revision of the metric definitions"`
}

type addInput struct{ Body NewMetric }

type addOutput struct{ Body AddedMetric }

var errTaken = errors.New("the name is taken")

func (s *routes) add(ctx context.Context, in *addInput) (*addOutput, error) {
	name := in.Body.Name
	document, _, err := compile(in.Body.MetricDraft)
	if err != nil {
		return nil, err
	}
	change := books.RuleChange{Author: route.Author(ctx, in.Body.Author), Comment: in.Body.Comment, On: -1}
	if change.Author == "" {
		return nil, route.WrongField("body.author", "missing; the history needs the author of each change", nil)
	}

	// A metric with a figure's name would replace that figure in reports.
	_, isFigure := figures.Lookup(s.Catalogue.Set(), name)
	err = s.book.Change(ctx, change, func(newest rulebook.Book) (rulebook.Document, error) {
		if _, exists := newest.Document.Rule(name); exists || isFigure {
			return rulebook.Document{}, errTaken
		}
		return newest.OverMetrics(document, false)
	})
	if errors.Is(err, errTaken) {
		return nil, huma.Error409Conflict(fmt.Sprintf("there already is a metric named %s; choose another name", name))
	}
	if err != nil {
		return nil, definitions.Problem(s.Logger, err, definitions.Sent{Of: rulebook.Metrics, Name: "metric"}, false)
	}

	newest, _ := s.book.Newest()
	return &addOutput{AddedMetric{Name: name, YAML: document.Metrics[0].Text, Revision: newest.Revision}}, nil
}
