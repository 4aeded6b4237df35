package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/views/api"
	"weir/views/query"
)

// queryWithin leaves room for a figure that needs several scans, each with the server's own deadline.
const queryWithin = 3 * time.Minute

var (
	queryTables  = []string{"orders", "items", "events"}
	queryFormats = []string{"text", "csv", "json"}
)

// queryFlags are passed on as the parameters of the same name. Some apply only to a table or only to a figure.
var queryFlags = []struct{ name, only, help string }{
	{"by", "", "group by these comma-separated `fields`"},
	{"where", "", "filter by a `condition` such as country:DE or 'total>=100'; can be repeated"},
	{"from", "", "start of the range: a date, a `time`, or now-30d"},
	{"to", "", "end of the range, exclusive: a date or a `time`"},
	{"window", "", "also group by this `unit`: hour, day, week, month, quarter or year"},
	{"tz", "", "time `zone` for dates and windows (default: the shop's)"},
	{"value", "table", "for a table: a `column` such as 'sum(total)'; can be repeated (default count)"},
	{"time", "table", "for a table: the `field` that the range and window apply to"},
	{"sort", "table", "for a table: sort by these `columns`; -count sorts in descending order"},
	{"limit", "table", "for a table: maximum `number` of rows (default 1000)"},
	{"top", "figure", "for a figure: show this `number` of the largest groups, and merge the rest"},
	{"compare", "figure", "for a figure: compare with an earlier `period`: previous or year"},
	{"quantiles", "figure", "for a figure of durations: comma-separated `numbers` from 0 to 1"},
}

// queryCommand holds the flags of weir query.
type queryCommand struct {
	*app
	params               url.Values
	format               string
	fields, convert, why bool
}

func newQuery(sys system) *cobra.Command {
	q := queryCommand{params: url.Values{}}
	c := command(sys, &cobra.Command{
		Use:   "query [FIGURE | TABLE]",
		Short: "Ask a question about the stored orders",
		Long: long(`Splits and filters a figure such as net_sales by any field, or computes your own values from the
tables orders, items and events. Without an argument, it lists the figures.`,
			`It asks the view server (--server). Money is in major units, except in JSON. If the answer may be
incomplete, a warning on standard error says why. docs/questions.md has more examples.`),
		Example: `  weir query net_sales --window month --from 2026-01-01 --compare year
  weir query product_sales --by product --top 10
  weir query orders --by country --value count --value 'avg(total)' --sort -count
  weir query items --fields`,
		Args: cobra.MaximumNArgs(1),
	}, func(ctx context.Context, a *app, args []string) error {
		ctx, cancel := context.WithTimeout(ctx, queryWithin)
		defer cancel()
		q.app = a
		return q.run(ctx, append(args, "")[0])
	})
	for _, f := range queryFlags {
		c.Flags().Func(f.name, f.help, func(text string) error { q.params.Add(f.name, text); return nil })
	}
	c.Flags().BoolVar(&q.convert, "convert", false, "convert money to the base currency")
	c.Flags().BoolVar(&q.why, "why", false, "explain how the figure changed against the earlier period; needs --from")
	c.Flags().BoolVar(&q.fields, "fields", false, "list the fields of the figure or table")
	c.Flags().StringVar(&q.format, formatFlag, "text", "output format")
	offerChoices(c, c.Flags().Lookup(formatFlag), queryFormats)
	return c
}

func (q *queryCommand) run(ctx context.Context, name string) error {
	if err := q.check(name); err != nil {
		return &usageError{err}
	}
	if q.convert {
		q.params.Set("convert", "true")
	}
	switch {
	case name == "" || q.fields:
		return q.list(ctx, name)
	case q.why:
		return q.explain(ctx, name)
	case !q.isTable(name):
		return q.askFigure(ctx, name)
	}
	var rows api.FactRows
	if err := q.get(ctx, "/v1/facts/"+name+"?"+q.params.Encode(), &rows); err != nil {
		return err
	}
	return q.print(rows, rowsGrid(&rows), rows.Warnings)
}

// isTable reports whether the name means a table. orders is also a figure, which a figure's flags select.
func (q *queryCommand) isTable(name string) bool {
	if name == "orders" && !slices.ContainsFunc([]string{"value", "time", "sort", "limit"}, q.params.Has) {
		return !q.params.Has("compare") && !q.params.Has("top")
	}
	return slices.Contains(queryTables, name)
}

func (q *queryCommand) check(name string) error {
	if !slices.Contains(queryFormats, q.format) {
		return fmt.Errorf("unknown format %q; use text, csv or json", q.format)
	}
	if name == "" && (len(q.params) > 0 || q.fields || q.why) {
		return errors.New("missing figure or table; `weir query` lists them")
	}
	for _, f := range queryFlags {
		switch {
		case !q.params.Has(f.name):
		case q.why && !slices.Contains([]string{"where", "from", "to", "tz", "compare"}, f.name):
			return fmt.Errorf("--why can't be combined with --%s", f.name)
		case !q.why && f.only != "" && (f.only == "table") != q.isTable(name):
			return fmt.Errorf("--%s applies only to a %s; orders, items and events are the tables", f.name, f.only)
		}
	}
	return nil
}

// asQueryFlags rewrites the server's advice for the command line.
var asQueryFlags = strings.NewReplacer(" convert=true", " --convert", " where=", " --where ")

func (q *queryCommand) get(ctx context.Context, path string, into any) error {
	body, err := q.getFromServer(ctx, path, "or pass its address with --server")
	if err != nil {
		if text := asQueryFlags.Replace(err.Error()); text != err.Error() {
			return errors.New(text)
		}
		return err
	}
	if err := json.Unmarshal(body, into); err != nil {
		return fmt.Errorf("invalid response: %w; check that the server runs the same version of weir", err)
	}
	return nil
}

func (q *queryCommand) askFigure(ctx context.Context, name string) error {
	var shop api.Shop
	if err := q.get(ctx, "/v1/shop", &shop); err != nil {
		return err
	}
	for param, usual := range map[string]string{"source": "auto", "window": query.WindowAll, "tz": shop.TimeZone} {
		q.params.Set(param, cmp.Or(q.params.Get(param), usual))
	}
	var answer query.Answer
	if err := q.get(ctx, "/v1/metrics/"+url.PathEscape(name)+"?"+q.params.Encode(), &answer); err != nil {
		return err
	}
	q.printCompared(answer.Compared)
	return q.print(answer, answerGrid(&answer), answer.Warnings)
}

// printCompared names the earlier period, which may be only part of a month, or several months back.
func (q *queryCommand) printCompared(c *query.Compared) {
	if c != nil && c.From.Before(c.To) && q.format != "json" {
		const layout = "2006-01-02 15:04"
		fmt.Fprintf(q.err, "note: the earlier period is from %s to %s\n", c.From.Format(layout), c.To.Format(layout))
	}
}

// explain prints the sentence that says why a figure changed, or in JSON the whole explanation.
func (q *queryCommand) explain(ctx context.Context, name string) error {
	var body json.RawMessage
	if err := q.get(ctx, "/v1/metrics/"+url.PathEscape(name)+"/why?"+q.params.Encode(), &body); err != nil {
		return err
	}
	var why struct {
		Sentence string
		Compared *query.Compared
		Warnings []string
	}
	if err := json.Unmarshal(body, &why); err != nil {
		return err
	}
	q.printCompared(why.Compared)
	return q.print(body, grid{{why.Sentence}}, why.Warnings)
}

// list prints the tables and figures, or the fields of one of them.
func (q *queryCommand) list(ctx context.Context, name string) error {
	var all api.FactCatalogue
	if err := q.get(ctx, "/v1/facts", &all); err != nil {
		return err
	}
	if name == "" {
		return q.print(all, figuresGrid(&all), nil)
	}
	figure := api.FigureInfo{Table: name}
	if i := slices.IndexFunc(all.Figures, func(f api.FigureInfo) bool { return f.Name == name }); i >= 0 {
		figure = all.Figures[i]
	}
	i := slices.IndexFunc(all.Tables, func(t api.FactTable) bool { return t.Name == figure.Table })
	if i < 0 {
		return fmt.Errorf("there is no figure or table %q; `weir query` lists them", name)
	}
	fields := slices.DeleteFunc(all.Tables[i].Fields, func(f api.FactField) bool {
		return figure.Fields != nil && !slices.Contains(figure.Fields, f.Name)
	})
	cells := grid{{"field", "kind", "description"}}
	for _, f := range fields {
		cells = append(cells, []any{f.Name, f.Kind, f.Help})
	}
	return q.print(fields, cells, nil)
}

func (q *queryCommand) print(body any, cells grid, warnings []string) error {
	for _, text := range warnings {
		fmt.Fprintln(q.err, "warning:", printable(text))
	}
	switch q.format {
	case "json":
		return printJSON(q.app, body)
	case "csv":
		return cells.writeCSV(q.out)
	}
	return cells.writeText(q.out)
}
