package main

import (
	"cmp"
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/cmd/weir/env"
	"weir/cmd/weir/inspect"
	"weir/internal/domain/expr"
	"weir/internal/domain/metric"
	"weir/internal/event"
	"weir/internal/lib/csvtext"
	"weir/internal/lib/zones"
	"weir/views/figures"
	"weir/views/figures/questions"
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
	{"by", "", "group by these comma-separated `fields`, or expressions such as 'large=total > 100'"},
	{"where", "", "filter by a `condition` such as country:DE or 'total >= 100 and not paid'; can be repeated"},
	{"from", "", "start of the range: a date, a `time`, or now-30d"},
	{"to", "", "end of the range, exclusive: a date or a `time`"},
	{"window", "", "also group by this `unit`: hour, day, week, month, quarter or year"},
	{"tz", "", "time `zone` for dates and windows (default: the shop's)"},
	{"value", "table", "for a table: a `column` such as 'sum(total)'; can be repeated (default count)"},
	{"having", "table", "for a table: keep the groups that meet a `condition` such as 'count >= 20'"},
	{"time", "table", "for a table: the `field` that the range and window apply to"},
	{"sort", "table", "for a table: sort by these `columns`; -count sorts in descending order"},
	{"limit", "table", "for a table: maximum `number` of rows (default 1000)"},
	{"top", "figure", "for a metric: show this `number` of the largest groups, and merge the rest"},
	{"compare", "figure", "for a metric: compare with an earlier `period`: previous, week, year or its first date"},
	{"quantiles", "figure", "for a distribution: comma-separated `numbers` from 0 to 1"},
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
		Short: "Ask a question about a metric or the facts",
		Long: long(`Splits and filters a metric (FIGURE) such as sales by any field, or computes your own values
from the facts: the tables orders, items and events. Without an argument, it lists the metrics.`,
			`It asks the view server (--server). Money is in major units, except in JSON. If the answer may be
incomplete, a warning on standard error says why. docs/questions.md has more examples.`),
		Example: `  weir query sales --window month --from 2026-01-01 --compare year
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
	c.Flags().BoolVar(&q.why, "why", false, "explain how the metric changed against the earlier period; needs --from")
	c.Flags().BoolVar(&q.fields, "fields", false, "list the fields of the metric or table")
	c.Flags().StringVar(&q.format, formatFlag, "text", "output format")
	offerChoices(c, c.Flags().Lookup(formatFlag), queryFormats)
	return c
}

func (q *queryCommand) run(ctx context.Context, name string) error {
	if err := q.moveWindow(ctx); err != nil {
		return err
	}
	for i, condition := range q.params["where"] {
		q.params["where"][i] = inCapitals(condition)
	}
	if err := q.check(name); err != nil {
		return env.Usage(err)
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
	rows, err := askQuery[questions.FactRows](ctx, q.Env, "/v1/facts/"+name+"?"+q.params.Encode())
	if err != nil {
		return err
	}
	q.printZone(rows.Zone)
	q.noteNoMatch(name, len(rows.Rows))
	return q.print(rows, rowsGrid(&rows, q.format), rows.Warnings)
}

// moveWindow reads --by day as --window day, unless there is a field of that name.
func (q *queryCommand) moveWindow(ctx context.Context) error {
	by := figures.Names(q.params["by"])
	i := slices.IndexFunc(by, func(name string) bool {
		return slices.Contains([]string{"hour", "day", "week", "quarter", "year"}, name)
	})
	if i < 0 || q.params.Has("window") {
		return nil
	}
	all, err := askQuery[questions.FactCatalogue](ctx, q.Env, "/v1/facts")
	for _, t := range all.Tables {
		if slices.ContainsFunc(t.Fields, func(f questions.FactField) bool { return f.Name == by[i] }) {
			return nil
		}
	}
	q.params.Set("window", by[i])
	if q.params.Del("by"); len(by) > 1 {
		q.params.Set("by", strings.Join(slices.Delete(by, i, i+1), ","))
	}
	return err
}

// codeCondition matches a condition on countries or currencies, whose codes are in capitals.
var codeCondition = regexp.MustCompile(`\b(?:(?:billing_|shipping_|card_|ip_)?country|currency)!?:[a-zA-Z]{2,3}(?:,|$)`)

// inCapitals turns country:br into country:BR.
func inCapitals(where string) string {
	return codeCondition.ReplaceAllStringFunc(where, func(condition string) string {
		field, code, _ := strings.Cut(condition, ":")
		return field + ":" + strings.ToUpper(code)
	})
}

// noteNoMatch says how to check a filter that has left no rows.
func (q *queryCommand) noteNoMatch(name string, rows int) {
	if short, _ := expr.ParseShort(q.params.Get("where")); strings.HasSuffix(short.Operator, ":") && rows == 0 {
		fmt.Fprintf(q.err, "note: nothing matches. Values are case-sensitive; `weir query %s --by %s` lists them\n", name,
			short.Field)
	}
}

// isTable reports whether the name means a table. orders is also a figure, which a figure's flags select.
func (q *queryCommand) isTable(name string) bool {
	if name == "orders" && !slices.ContainsFunc([]string{"value", "having", "time", "sort", "limit"}, q.params.Has) {
		return !q.params.Has("compare") && !q.params.Has("top")
	}
	return slices.Contains(queryTables, name)
}

func (q *queryCommand) check(name string) error {
	if !slices.Contains(queryFormats, q.format) {
		return fmt.Errorf("unknown format %q; use text, csv or json", q.format)
	}
	if name == "" && (len(q.params) > 0 || q.fields || q.why) {
		return errors.New("missing metric or table; `weir query` lists them")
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

func askQuery[T any](ctx context.Context, e *env.Env, path string) (T, error) {
	answer, err := inspect.Get[T](ctx, e, path)
	if err != nil && asQueryFlags.Replace(err.Error()) != err.Error() {
		err = errors.New(asQueryFlags.Replace(err.Error()))
	}
	return answer, err
}

func (q *queryCommand) askFigure(ctx context.Context, name string) error {
	q.params.Set("source", "auto") // so that a window without --from reaches back to the first order
	q.params.Set("window", cmp.Or(q.params.Get("window"), query.WindowAll))
	answer, err := askQuery[query.Answer](ctx, q.Env, "/v1/metrics/"+url.PathEscape(name)+"?"+q.params.Encode())
	if err != nil {
		return err
	}
	q.printZone(answer.Zone)
	q.printCompared(answer.Compared)
	q.noteNoMatch(name, len(answer.Series))
	if q.params.Has("top") && answer.Window != query.WindowAll && answer.Kind != metric.Top && q.format != "json" {
		fmt.Fprintln(q.err, "note: --top ranks over the whole range; for the top of one window, query only that window")
	}
	cells := answerGrid(&answer, q.format)
	if len(cells) == 1 && q.format == "text" {
		cells = append(cells, []any{emptyCell(&answer)})
	}
	return q.print(answer, cells, answer.Warnings)
}

// emptyCell says what an answer without points means. After a warning, 0 could be wrong.
func emptyCell(a *query.Answer) string {
	switch {
	case len(a.Warnings) > 0:
		return "none known; see the warning"
	case a.Kind == metric.Sum || a.Kind == metric.Count || a.Kind == metric.Distinct:
		return "0"
	}
	return "no value, because nothing in this range counts"
}

// printZone names the time zone on standard error, so that programs can read the table. JSON has it in the field tz.
func (q *queryCommand) printZone(zone string) {
	if zone != "" && q.format != "json" {
		fmt.Fprintln(q.err, "note: the time zone is", env.Printable(zone))
	}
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
	body, err := askQuery[json.RawMessage](ctx, q.Env, "/v1/metrics/"+url.PathEscape(name)+"/why?"+q.params.Encode())
	if err != nil {
		return err
	}
	var why struct {
		Sentence string
		Zone     string `json:"tz"`
		Compared *query.Compared
		Warnings []string
	}
	if err := json.Unmarshal(body, &why); err != nil {
		return err
	}
	q.printZone(why.Zone)
	q.printCompared(why.Compared)
	return q.print(body, grid{{why.Sentence}}, why.Warnings)
}

// list prints the tables and figures, or the fields of one of them.
func (q *queryCommand) list(ctx context.Context, name string) error {
	all, err := askQuery[questions.FactCatalogue](ctx, q.Env, "/v1/facts")
	if err != nil {
		return err
	}
	if name == "" {
		return q.print(all, figuresGrid(&all), nil)
	}
	figure := questions.FigureInfo{Table: name}
	isNamed := func(f questions.FigureInfo) bool { return f.Name == name || name == "sales" && f.Name == "total_sales" }
	if i := slices.IndexFunc(all.Figures, isNamed); i >= 0 {
		figure = all.Figures[i]
	}
	i := slices.IndexFunc(all.Tables, func(t questions.FactTable) bool { return t.Name == figure.Table })
	if i < 0 {
		return fmt.Errorf("there is no metric or table %q; `weir query` lists them", name)
	}
	fields := slices.DeleteFunc(all.Tables[i].Fields, func(f questions.FactField) bool {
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
		fmt.Fprintln(q.err, "warning:", env.Printable(text))
	}
	switch q.format {
	case "json":
		return printJSON(q.app, body)
	case "csv":
		return cells.writeCSV(q.out)
	}
	return cells.writeText(q.out)
}

// grid is a header followed by rows. A cell is a string, a gridValue, or nil if it is unknown.
type grid [][]any

// gridValue is a number or a time, formatted for programs and for people.
type gridValue struct{ exact, readable string }

func (g grid) writeCSV(out io.Writer) error {
	lines := make([][]string, len(g))
	for i, row := range g {
		for _, cell := range row {
			text, _ := cell.(string)
			value, _ := cell.(gridValue)
			lines[i] = append(lines[i], cmp.Or(value.exact, csvtext.Harmless(text)))
		}
	}
	return csv.NewWriter(out).WriteAll(lines)
}

// writeText prints the grid in columns, with numbers aligned to the right.
func (g grid) writeText(out io.Writer) error {
	widths := make([]int, len(g[0]))
	for _, row := range g {
		for i, cell := range row {
			if value, ok := cell.(gridValue); ok {
				widths[i] = max(widths[i], len(value.readable), len(fmt.Sprint(g[0][i])))
			}
		}
	}
	w := aligned(out)
	for _, row := range g {
		line := make([]string, len(row))
		for i, cell := range row {
			text, _ := cell.(string)
			value, _ := cell.(gridValue)
			line[i] = fmt.Sprintf("%*s", widths[i], cmp.Or(value.readable, plainLine(text), "-"))
		}
		fmt.Fprintln(w, strings.Join(line, "\t"))
	}
	return w.Flush()
}

// gridCell formats a value of a response by its unit or kind.
func gridCell(v any, unit string, exponent *int) any {
	if text, ok := v.(string); ok {
		if seconds, err := strconv.ParseFloat(text, 64); err == nil && unit == metric.Seconds {
			return gridCell(seconds, unit, nil)
		}
		if minor, err := strconv.ParseInt(text, 10, 64); err == nil && unit == metric.Money && exponent != nil {
			text = string(event.AppendMajor(nil, minor, *exponent))
		}
		return gridValue{text, text}
	}
	n, ok := v.(float64)
	if !ok {
		return nil
	}
	if unit == metric.Money { // a quantile
		return gridCell(figures.Integer(n), unit, exponent)
	}
	readable := strconv.FormatFloat(math.Round(n*1e4)/1e4, 'f', -1, 64)
	switch isDuration := unit == metric.Seconds || unit == "duration"; {
	case unit == "ratio":
		readable = fmt.Sprintf("%.2f%%", 100*n)
	case isDuration && n >= 48*3600:
		readable = fmt.Sprintf("%.1fd", n/(24*3600))
	case isDuration:
		readable = (time.Duration(math.Round(n)) * time.Second).String()
	}
	return gridValue{strconv.FormatFloat(n, 'f', -1, 64), readable}
}

// roughIf puts a tilde before a value that is an estimate. CSV has a column for that instead.
func roughIf(isEstimate bool, cell any) any {
	if value, ok := cell.(gridValue); ok && isEstimate {
		return gridValue{value.exact, "~" + value.readable}
	}
	return cell
}

// zoneNamed returns the time zone of an answer.
func zoneNamed(name string) *time.Location {
	zone, _ := zones.Parse(name)
	return cmp.Or(zone, time.UTC)
}

// startCell shows a time in a zone. It adds the offset if the clocks show that time twice, because they are put back.
func startCell(t time.Time, zone *time.Location) any {
	const layout = "2006-01-02 15:04"
	t = t.In(zone)
	readable := t.Format(layout)
	if slices.ContainsFunc([]time.Duration{-120, -60, -30, 30, 60, 120}, func(minutes time.Duration) bool {
		return t.Add(minutes*time.Minute).Format(layout) == readable
	}) {
		readable += t.Format(" -07:00")
	}
	return gridValue{t.Format(time.RFC3339), readable}
}

// gridRow collects a row together with the names of its cells.
type gridRow struct{ names, cells []any }

func (r *gridRow) add(name string, cell any) {
	r.names, r.cells = append(r.names, name), append(r.cells, cell)
}

func rowsGrid(result *questions.FactRows, format string) grid {
	converted := slices.ContainsFunc(result.Rows, func(r questions.FactRow) bool { return r.Currency != r.Labels["currency"] })
	zone := zoneNamed(result.Zone)
	marks := format == "csv" && slices.ContainsFunc(result.Rows, func(r questions.FactRow) bool { return r.Estimate })
	rowOf := func(from questions.FactRow) (r gridRow) {
		for _, c := range result.Columns {
			switch {
			case c.Role == "start" && from.Start != nil:
				r.add(c.Name, startCell(*from.Start, zone))
			case c.Role == "label":
				r.add(c.Name, from.Labels[c.Name])
			case c.Kind == "ratio": // may be units per order, which isn't a percentage
				r.add(c.Name, roughIf(from.Estimate, gridCell(from.Values[c.Name], "", nil)))
			default:
				r.add(c.Name, roughIf(from.Estimate, gridCell(from.Values[c.Name], c.Kind, from.Exponent)))
			}
		}
		if converted {
			r.add("converted_to", from.Currency)
		}
		if marks {
			r.add("estimate", strconv.FormatBool(from.Estimate))
		}
		return r
	}
	g := grid{rowOf(questions.FactRow{}).names}
	for _, row := range result.Rows {
		g = append(g, rowOf(row).cells)
	}
	return g
}

// answerGrid returns a row for each point, or for each entry of a top list. Totals are sorted largest first.
func answerGrid(a *query.Answer, format string) grid {
	series, quantiles := slices.Clone(a.Series), map[string]float64{}
	zone, marks := zoneNamed(a.Zone), format == "csv" && a.HasEstimates()
	if a.Window == query.WindowAll {
		slices.SortStableFunc(series, func(x, y query.Series) int {
			return cmp.Or(strings.Compare(x.Labels["currency"], y.Labels["currency"]), cmp.Compare(rankOf(y), rankOf(x)))
		})
	}
	if a.Converted != nil && format == "text" { // a program would add them to the converted total
		series = append(series, ownTotals(a.Converted)...)
	}
	for _, s := range series {
		for _, p := range s.Points {
			maps.Copy(quantiles, p.Quantiles)
		}
	}
	if isExtreme(quantiles) {
		clear(quantiles)
	}
	g := grid{{a.Metric}}
	for _, s := range series {
		for _, p := range s.Points {
			for _, r := range pointRows(a, s, p, slices.Sorted(maps.Keys(quantiles)), zone) {
				if marks {
					r.add("estimate", strconv.FormatBool(p.HasEstimate()))
				}
				g[0] = r.names
				g = append(g, r.cells)
			}
		}
	}
	return g
}

// isExtreme reports whether the only quantile is the minimum or maximum. It is then the value, and needs no column.
func isExtreme(quantiles map[string]float64) bool {
	names := sortedNames(quantiles)
	return len(names) == 1 && (names[0] == "0" || names[0] == "1")
}

// ownTotals returns a series for each currency that has no exchange rate.
func ownTotals(c *query.Converted) (series []query.Series) {
	for _, t := range c.Totals {
		series = append(series, query.Series{Labels: map[string]string{"currency": t.Currency}, Exponent: t.Exponent,
			Points: []query.Point{{Value: t.Value, Estimate: t.Estimate}}})
	}
	return series
}

// rankOf returns the value of a series with one point. (other) and the unknown customer rank last.
func rankOf(s query.Series) float64 {
	value, err := strconv.ParseFloat(fmt.Sprint(s.Points[0].Value), 64)
	if err != nil || s.Labels["customer"] == metric.None ||
		slices.Contains(slices.Collect(maps.Values(s.Labels)), metric.Other) {
		return math.Inf(-1)
	}
	return value
}

func pointRows(a *query.Answer, s query.Series, p query.Point, quantiles []string, zone *time.Location,
) (rows []gridRow) {
	labels := func() (r gridRow) {
		if a.Window != query.WindowAll {
			r.add("start", startCell(p.Start, zone))
		}
		for _, name := range slices.Sorted(maps.Keys(s.Labels)) {
			r.add(name, s.Labels[name])
		}
		return r
	}
	if a.Kind == metric.Top {
		for _, e := range p.Top {
			r := labels()
			r.add("entry", e.Value)
			r.add("name", e.Name)
			r.add(a.Metric, roughIf(p.Estimate, gridCell(float64(e.Count), "", nil)))
			rows = append(rows, r)
		}
		return rows
	}
	r := labels()
	r.add(a.Metric, roughIf(p.Estimate, gridCell(p.Value, a.Unit, s.Exponent)))
	for _, q := range quantiles {
		var value any
		if p.Quantiles != nil {
			value = p.Quantiles[q]
		}
		r.add("q"+q, roughIf(p.Estimate, gridCell(value, a.Unit, s.Exponent)))
	}
	if a.Compared != nil {
		previous, change := cmp.Or(p.Previous, &query.Previous{}), any(nil)
		if previous.Change != nil {
			change = *previous.Change
		}
		r.add("previous", roughIf(previous.Estimate, gridCell(previous.Value, a.Unit, s.Exponent)))
		r.add("change", roughIf(p.HasEstimate(), gridCell(change, "ratio", nil)))
	}
	return []gridRow{r}
}

func figuresGrid(all *questions.FactCatalogue) grid {
	g := grid{{"name", "kind", "description"}}
	for _, t := range all.Tables {
		g = append(g, []any{t.Name, "table", "See weir query " + t.Name + " --fields."})
	}
	for _, f := range all.Figures {
		if f.ReplacedBy != "" {
			f.Description += " See also " + f.ReplacedBy + "."
		}
		if !slices.Contains(queryTables, f.Name) {
			g = append(g, []any{f.Name, string(f.Kind), f.Description})
		}
	}
	return g
}
