package definitions

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/internal/domain/access"
	"weir/internal/domain/expr"
	"weir/internal/domain/metric"
	"weir/internal/event"
	"weir/topology/rulebook"
	"weir/views/query"
	"weir/views/route"
	"weir/views/route/bodies"
	"weir/views/route/personal"
)

// Routes serves the definitions of metrics.
type Routes struct {
	*route.Server
	Book  Book                          // may be nil
	Check func(rulebook.Document) error // what Book refuses to store; may be nil
}

// Feature returns what the feature adds to a view server.
func (s *Routes) Feature() route.Feature {
	return route.Feature{Name: "metric definitions", Routes: s.routes, Masks: masks,
		Exports: []route.Export{route.Exports(definitionTable), route.Exports(revisionTable)},
		Tasks:   []route.Task{{Name: "outdated metrics", Run: s.restartOutdated}}}
}

var masks = []route.Mask{
	route.Impersonal[metricSourcesOutput](),
	route.Impersonal[RuleEffect](),
	route.Impersonal[checkRulesOutput](),
	route.Shows[RevisionList](""),
	route.Edits("Author Comment", func(_ *personal.Mask, r *Revision) { bodies.HideComment(&r.Comment) }),
	route.Edits("Author Comment Change State Text", func(_ *personal.Mask, r *RuleRevision) {
		bodies.HideComment(&r.Comment)
		bodies.HideRule(&r.Text)
	}),
	route.Shows[definitionsOutput]("ETag"),
	route.Shows[definitionOutput]("ETag"),
	route.Edits("Author Comment Problem", func(_ *personal.Mask, d *Definitions) { bodies.HideComment(&d.Comment) }),
	route.Edits("Name Description Kind Unit On Labels Windows Text Author",
		func(_ *personal.Mask, d *Definition) { bodies.HideRule(&d.Text) }),
	route.Edits("Name Topic Metrics Text Author",
		func(_ *personal.Mask, d *OutputDefinition) { bodies.HideDefinition(&d.Text) }),
}

func (s *Routes) routes(r route.Router) {
	b := &Handlers[definitionsOutput, definitionOutput]{Server: s.Server, Of: rulebook.Metrics, Book: s.Book,
		PutNote: "The metric is then backfilled from the orders that weir already has. " +
			"To add an output instead, send a document that lists it under outputs.",
		All: s.allDefinitions, Page: (*definitionsOutput).page, One: (*definitionsOutput).one, Parse: s.parse}
	withBook := Register[definitionInput, putDefinitionInput](r, b)
	route.Add(withBook, access.Admin, route.Op{ID: "delete-metric-definition",
		Path: "DELETE /v1/metric-definitions/{name}",
		Tag:  "metrics", Summary: "Remove a metric", Errors: []int{404, 409, 412, 422, 503}, Refusal: Refusal{}},
		func(ctx context.Context, in *deleteDefinitionInput) (*definitionsOutput, error) {
			return b.remove(ctx, in.Name, in.Removal)
		})
	route.Add(r, access.Viewer, route.Op{ID: "list-metric-sources", Path: "GET /v1/metric-sources", Tag: "metrics",
		Summary: "List the events and labels that metrics can use"}, s.listMetricSources)
}

// Definitions lists the metric definitions of one revision.
type Definitions struct {
	Revision int64        `json:"revision" doc:"0 if the built-in or configured metrics have never been changed"`
	At       *time.Time   `json:"at" doc:"when the revision was created; null for revision 0"`
	Author   string       `json:"author"`
	Comment  string       `json:"comment"`
	Problem  string       `json:"problem" doc:"why this server still uses an earlier revision; empty if it uses this one"`
	Metrics  []Definition `json:"metrics"`
	Next     string       `json:"next" doc:"cursor for the next page; empty on the last page"`

	Outputs []OutputDefinition `json:"outputs,omitempty" doc:"all outputs, on every page"`
}

// Definition is the current definition of one metric.
type Definition struct {
	Name        string      `json:"name"`
	Description string      `json:"description"`
	Kind        metric.Kind `json:"kind"`
	Unit        string      `json:"unit"`
	On          string      `json:"on" doc:"the event that it counts; empty for ratios" example:"order.created"`
	Labels      []string    `json:"labels"`
	Windows     []string    `json:"windows"`
	Version     int64       `json:"version" doc:"starts at 1, and increases whenever what the metric counts changes"`
	Text        string      `json:"text" doc:"the definition as YAML"`
	Author      string      `json:"author" doc:"author of the last change"`
	ChangedAt   *time.Time  `json:"changed_at" doc:"null if the built-in or configured metric has never been changed"`

	Filling      bool       `json:"filling,omitempty" doc:"the metric is new and is still being backfilled from existing orders"`
	CountedSince *time.Time `json:"counted_since,omitempty" doc:"windows starting at or after this time are complete; absent if all are"`
}

// DescribeDefinitions converts a revision of the metrics to its API representation. Fields that require a compiled
// metric are taken from the given set, and stay empty for metrics that aren't in it.
func DescribeDefinitions(book rulebook.Book, set *metric.Set, problem string) Definitions {
	out := Definitions{Revision: book.Revision, At: query.Known(book.At), Author: book.Author, Comment: book.Comment, Problem: problem,
		Metrics: []Definition{}}
	for _, r := range book.Document.Metrics {
		if r.IsOutput {
			out.Outputs = append(out.Outputs, describeOutput(r, set))
			continue
		}
		d := Definition{Name: r.ID, Labels: []string{}, Windows: []string{}, Version: r.Version, Text: r.YAML, Author: r.Author,
			ChangedAt: query.Known(r.At)}
		if m := set.Lookup(r.ID); m != nil {
			d.Description, d.Kind, d.Unit, d.On, d.Labels = m.Help, m.Kind, m.Unit, m.On, append(d.Labels, m.Labels...)
			for _, w := range m.Windows {
				d.Windows = append(d.Windows, w.Name)
			}
		}
		out.Metrics = append(out.Metrics, d)
	}
	return out
}

type definitionInput struct {
	Name string `path:"name" maxLength:"128" doc:"metric name" example:"revenue"`
}

func (in definitionInput) Identify() string { return in.Name }

type putDefinitionInput struct {
	Name string `path:"name" maxLength:"128" doc:"metric name" example:"book_revenue"`
	SentChange
}

func (in putDefinitionInput) Change() (string, SentChange) { return in.Name, in.SentChange }

type definitionsOutput struct {
	ETag string `header:"ETag" doc:"current revision, for use in If-Match"`
	Body Definitions
}

type definitionOutput struct {
	ETag string `header:"ETag" doc:"current revision of the metric definitions, for use in If-Match"`
	Body struct {
		Metric   *Definition    `json:"metric" doc:"null if the metric was removed"`
		Revision int64          `json:"revision" doc:"current revision of the metric definitions"`
		History  []RuleRevision `json:"history" doc:"changes in the retained revisions, newest first"`
	}
}

// allDefinitions returns the newest metric definitions, each with the time from which its data is complete.
func (s *Routes) allDefinitions() *definitionsOutput {
	book, problem := s.Book.Newest()
	set, history := s.Catalogue.Set(), s.Metrics.Progress().Definitions
	out := DescribeDefinitions(book, set, problem)
	for i := range out.Metrics {
		m := set.Lookup(out.Metrics[i].Name)
		if m == nil || m.Began == 0 {
			continue
		}
		var since event.UnixMilli
		for _, w := range m.Windows {
			since = max(since, history.Since(m, w.Name))
		}
		if out.Metrics[i].Filling = history.Fills(m); !out.Metrics[i].Filling && since != metric.NotYet {
			out.Metrics[i].CountedSince = bodies.Instant(int64(since))
		}
	}
	return &definitionsOutput{ETag: RevisionETag(book.Revision), Body: out}
}

func (all *definitionsOutput) page(p route.Paging) (err error) {
	all.Body.Metrics, all.Body.Next, err = route.Page(all.Body.Metrics, p, func(d Definition) string { return d.Name })
	return err
}

func (all *definitionsOutput) one(name string, history []RuleRevision) (*definitionOutput, bool) {
	out := &definitionOutput{ETag: all.ETag}
	out.Body.Revision, out.Body.History = all.Body.Revision, history
	if i := slices.IndexFunc(all.Body.Metrics, func(d Definition) bool { return d.Name == name }); i >= 0 {
		out.Body.Metric = &all.Body.Metrics[i]
	}
	return out, out.Body.Metric != nil
}

func (s *Routes) parse(file string, yaml []byte) (names []string, apply Edit, err error) {
	d, err := rulebook.ParseMetrics(file, yaml)
	if err != nil {
		return nil, nil, err
	}
	for _, m := range d.Metrics {
		names = append(names, m.Name)
	}
	for _, o := range d.Outputs {
		names = append(names, o.Name)
	}
	return names, s.checked(func(b rulebook.Book) (rulebook.Document, error) { return b.OverMetrics(d, false) }), nil
}

type deleteDefinitionInput struct {
	Name string `path:"name" maxLength:"128" doc:"metric name" example:"book_revenue"`
	Removal
}

// MetricSource is a kind of event that metrics can count.
type MetricSource struct {
	On     string   `json:"on" example:"order.created"`
	Each   string   `json:"each" enum:",item,seller" doc:"count once per order line or seller; empty: once per event"`
	Labels []string `json:"labels" doc:"labels available to metrics on this source, including custom fields"`
	Fields []int    `json:"fields" doc:"what its expressions can read, as indexes into terms"`
}

// MetricTerm is a name that a metric's expressions can use.
type MetricTerm struct {
	Kind string `json:"kind" enum:"field,function,operator,aggregate"`
	Name string `json:"name"`
	Type string `json:"type,omitempty" doc:"number, money, string, condition, time or duration"`
	Help string `json:"help,omitempty"`
}

type metricSourcesOutput struct {
	Body struct {
		Sources []MetricSource `json:"sources"`
		Terms   []MetricTerm   `json:"terms"`
	}
}

func (s *Routes) listMetricSources(context.Context, *struct{}) (*metricSourcesOutput, error) {
	out := &metricSourcesOutput{}
	indexOf := func(t MetricTerm) int {
		if !slices.Contains(out.Body.Terms, t) {
			out.Body.Terms = append(out.Body.Terms, t)
		}
		return slices.Index(out.Body.Terms, t)
	}
	for _, source := range metric.Sources() {
		one := MetricSource{On: source.On, Each: source.Each, Labels: source.Labels}
		for _, f := range source.Fields {
			one.Fields = append(one.Fields, indexOf(MetricTerm{"field", f.Name, f.Type.Name(), f.Help}))
		}
		out.Body.Sources = append(out.Body.Sources, one)
	}

	for _, name := range slices.Sorted(maps.Keys(expr.Functions)) {
		indexOf(MetricTerm{"function", name, expr.Functions[name].Gives.Name(), expr.Functions[name].Help})
	}
	for _, o := range expr.Operators {
		indexOf(MetricTerm{Kind: "operator", Name: o.Name, Help: o.Help})
	}
	for _, form := range metric.ValueForms {
		indexOf(MetricTerm{Kind: "aggregate", Name: form.Text, Help: form.Help})
	}
	return out, nil
}

var definitionColumns = []string{"name", "description", "kind", "unit", "on", "labels", "windows", "version", "author",
	"changed_at", "text"}

func definitionCells(d *Definition) []any {
	return []any{d.Name, d.Description, string(d.Kind), d.Unit, d.On, strings.Join(d.Labels, ","),
		strings.Join(d.Windows, ","), d.Version, d.Author, d.ChangedAt, d.Text}
}

func definitionTable(l Definitions) *route.Table {
	return route.List(l.Next, definitionColumns, l.Metrics, definitionCells)
}
