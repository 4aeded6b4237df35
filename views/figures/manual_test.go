package figures_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"weir/configs"
	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/event"
	"weir/internal/testkit/manualtest"
	"weir/views/figures"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/metrics.md")

func TestManualListsTheMetrics(t *testing.T) {
	builtIn, set := embeddedMetrics(t, configs.MetricsDefault)
	accounts, _ := embeddedMetrics(t, "metrics-accounts.yaml")
	products, _ := embeddedMetrics(t, "metrics-products.yaml")

	var values [][]string
	for _, form := range metric.ValueForms {
		values = append(values, []string{manualtest.Code(form.Text), form.Help})
	}

	page := "# Built-in metrics and their definitions\n\n" +
		"This page lists every built-in metric, and what the definition of a windowed metric can have.\n" +
		"[Metrics](../metrics.md) explains how to add one, and [Questions](../questions.md) how to ask for one.\n" +
		"This page is generated from the code by `make rewrite`.\n" +
		"\n## Windowed metrics\n" + windowedTable(builtIn) +
		"\nWith `topics.accounts`, weir also has these:\n" + windowedTable(accounts) +
		"\nWith `topics.products`, weir also has these:\n" + windowedTable(products) +
		"\n## Ratios of windowed metrics\n\nA ratio exists if its metrics do.\n" +
		ratiosTable(slices.Concat(builtIn.Metrics, accounts.Metrics, products.Metrics)) +
		"\n## Metrics computed from the facts\n\n" +
		"Each definition names a table and [columns](facts.md) of the facts. `sales` is another name for `" +
		figures.Sales + "`.\n" + computedTable(t, set) +
		"\n## Keys of a definition\n\n" +
		"A file lists its definitions under `metrics`. Its `defaults` can set `windows`, `grace` and `max_series` for all\n" +
		"of them.\n" + manualtest.Keys[metric.Definition](t, definitionDefaults(builtIn.Defaults), "ratio.under") +
		"\n## Keys of an output\n\nA file lists its [outputs](../outputs.md) under `outputs`.\n" +
		manualtest.Keys[metric.OutputDefinition](t, nil) +
		"\n## Values\n" + manualtest.Table([]string{"`value`", "computes"}, values) +
		"\n## Labels\n\n" +
		"Your own fields are labels too. A missing value is `" + metric.None + "`.\n" + labelsTable() +
		"\n## Fields\n\n" +
		"[Expressions](../expressions.md) can read the labels, your own fields, and these.\n" + fieldsTable()
	manualtest.Reference(t, "metrics.md", page, *rewrite)
}

func embeddedMetrics(t *testing.T, name string) (*metric.Document, *metric.Set) {
	data, err := configs.EmbeddedMetrics(name)
	if err != nil {
		t.Fatal(err)
	}
	document, set, err := metric.LoadDocument(name, data)
	if err != nil {
		t.Fatal(err)
	}
	return document, set
}

// definitionDefaults formats the defaults of the built-in metrics, which also apply to a file that has none.
func definitionDefaults(d metric.Defaults) map[string]string {
	var windows []string
	for _, w := range d.Windows {
		windows = append(windows, fmt.Sprintf("`%s` kept for `%s`", w.Every, w.Keep))
	}
	return map[string]string{"windows": strings.Join(windows, ", "), "grace": manualtest.Code(d.Grace),
		"max_series": fmt.Sprintf("`%d`", d.MaxSeries)}
}

func windowedTable(document *metric.Document) string {
	var rows [][]string
	for _, d := range document.Metrics {
		if d.Ratio != nil {
			continue
		}
		on := manualtest.Code(d.On)
		if d.Each != "" {
			on += ", each " + d.Each
		}
		if d.Where != "" {
			on += ", where " + manualtest.Code(d.Where)
		}
		if d.Session != nil {
			on += fmt.Sprintf(", in sessions by `%s`", d.Session.By)
		}
		if d.Grace != "" && d.Grace != document.Defaults.Grace {
			on += ", with a grace of " + manualtest.Code(d.Grace)
		}
		rows = append(rows, []string{manualtest.Code(d.Name), figures.Title(d.Name), d.Help, on, manualtest.Code(d.Value),
			manualtest.Code(d.Labels...)})
	}
	return manualtest.Table([]string{"metric", "title", "meaning", "on", "value", "labels"}, rows)
}

func ratiosTable(definitions []metric.Definition) string {
	sum := func(parts []metric.PartDefinition) string {
		var terms []string
		for _, p := range parts {
			term := manualtest.Code(p.Metric)
			if p.Of != "" {
				term = "the " + p.Of + " of " + term
			}
			if p.Where != "" {
				term += " where " + manualtest.Code(p.Where)
			}
			terms = append(terms, term)
		}
		return strings.Join(terms, " + ")
	}

	var rows [][]string
	for _, d := range definitions {
		if d.Ratio != nil {
			rows = append(rows,
				[]string{manualtest.Code(d.Name), figures.Title(d.Name), d.Help, sum(d.Ratio.Over), sum(d.Ratio.Under)})
		}
	}
	return manualtest.Table([]string{"metric", "title", "meaning", "numerator", "denominator"}, rows)
}

func computedTable(t *testing.T, set *metric.Set) string {
	var rows [][]string
	for _, f := range figures.All(set) {
		if set.Lookup(f.Name) != nil {
			continue
		}
		if f.Help == "" {
			t.Errorf("%s has no help", f.Name)
		}
		definition := sumOfTerms(f.Over)
		if f.Under != nil {
			definition += ", divided by " + sumOfTerms(f.Under)
		}
		rows = append(rows, []string{manualtest.Code(f.Name), figures.Title(f.Name), f.Help, definition})
	}
	return manualtest.Table([]string{"metric", "title", "meaning", "definition"}, rows)
}

// sumOfTerms formats terms with the conditions of the query language.
func sumOfTerms(terms []figures.Term) string {
	var sum string
	for _, term := range terms {
		sign, value := " + ", string(term.Function)
		if term.IsSubtracted {
			sign = " − "
		}
		if term.Field != "" {
			value += "(" + term.Field + ")"
		}
		sum += fmt.Sprintf("%s`%s` of %s", sign, value, term.Table)

		var conditions []string
		for _, c := range term.Where {
			for _, value := range c.Values {
				conditions = append(conditions, c.Field+string(c.Operator)+value)
			}
		}
		if conditions != nil {
			sum += " where " + manualtest.Code(conditions...)
		}
	}
	return strings.TrimPrefix(sum, " + ")
}

// places has one source for each kind of field.
var places = []struct{ title, on, each string }{
	{"all events of an order", "order.created", ""}, {"items", "order.created", "item"},
	{"cancellations", "order.cancelled", ""}, {"payments", "payment.captured", ""},
	{"items of payments", "payment.captured", "item"}, {"shipments", "shipment.delivered", ""},
	{"the funnel", "funnel", ""},
}

// eachField calls a function once for each field of metrics, with the events that have it.
func eachField(visit func(f *field.Field, on string)) {
	sources := metric.Sources()
	fieldsOn := func(on, each string) []*field.Field {
		return sources[slices.IndexFunc(sources,
			func(s metric.Source) bool { return s.On == on && s.Each == each })].Fields
	}

	var listed []*field.Field
	for _, place := range places {
		for _, f := range fieldsOn(place.on, place.each) {
			if slices.Contains(listed, f) {
				continue
			}
			on := place.title
			if slices.Contains(fieldsOn("account.created", ""), f) {
				on += ", and account events"
			}
			listed = append(listed, f)
			visit(f, on)
		}
	}
}

func labelsTable() string {
	var rows [][]string
	eachField(func(f *field.Field, on string) {
		if f.Label != 0 {
			rows = append(rows, []string{manualtest.Code(f.Name), on, meaningOf(f)})
		}
	})
	return manualtest.Table([]string{"label", "on", "meaning"}, rows)
}

func fieldsTable() string {
	var rows [][]string
	eachField(func(f *field.Field, on string) {
		if f.Label == 0 {
			rows = append(rows, []string{manualtest.Code(f.Name), f.Type.Name(), on, meaningOf(f)})
		}
	})
	return manualtest.Table([]string{"field", "type", "on", "meaning"}, rows)
}

func meaningOf(f *field.Field) string {
	meaning := f.Help
	if choices := event.Choices(f.Input); f.Label != 0 && len(choices) > 0 {
		meaning += "; one of " + manualtest.Code(choices...)
	}
	if f.Privacy() == event.Personal {
		meaning += "; [personal](../expressions.md#personal-fields)"
	}
	return meaning
}
