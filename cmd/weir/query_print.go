package main

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/topology/event"
	"weir/topology/metric"
	"weir/views/api"
	"weir/views/csvtext"
	"weir/views/query"
)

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
			line[i] = fmt.Sprintf("%*s", widths[i], cmp.Or(value.readable, oneLine(printable(text)), "-"))
		}
		fmt.Fprintln(w, strings.Join(line, "\t"))
	}
	return w.Flush()
}

// gridCell formats a value of a response by its unit or kind.
func gridCell(v any, unit string, exponent *int) any {
	if text, ok := v.(string); ok {
		if minor, err := strconv.ParseInt(text, 10, 64); err == nil && unit == metric.Money && exponent != nil {
			text = string(event.AppendMajor(nil, minor, *exponent))
		}
		return gridValue{text, text}
	}
	n, ok := v.(float64)
	if !ok {
		return nil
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

func startCell(t time.Time) any {
	return gridValue{t.Format(time.RFC3339), t.Format("2006-01-02 15:04")}
}

// gridRow collects a row together with the names of its cells.
type gridRow struct{ names, cells []any }

func (r *gridRow) add(name string, cell any) {
	r.names, r.cells = append(r.names, name), append(r.cells, cell)
}

func rowsGrid(result *api.FactRows) grid {
	converted := slices.ContainsFunc(result.Rows, func(r api.FactRow) bool { return r.Currency != r.Labels["currency"] })
	rowOf := func(from api.FactRow) (r gridRow) {
		for _, c := range result.Columns {
			switch {
			case c.Role == "start" && from.Start != nil:
				r.add(c.Name, startCell(*from.Start))
			case c.Role == "label":
				r.add(c.Name, from.Labels[c.Name])
			case c.Kind == "ratio": // may be units per order, which isn't a percentage
				r.add(c.Name, gridCell(from.Values[c.Name], "", nil))
			default:
				r.add(c.Name, gridCell(from.Values[c.Name], c.Kind, from.Exponent))
			}
		}
		if converted {
			r.add("converted_to", from.Currency)
		}
		return r
	}
	g := grid{rowOf(api.FactRow{}).names}
	for _, row := range result.Rows {
		g = append(g, rowOf(row).cells)
	}
	return g
}

// answerGrid returns a row for each point, or for each entry of a top list. Totals are sorted largest first.
func answerGrid(a *query.Answer) grid {
	series, quantiles := slices.Clone(a.Series), map[string]float64{}
	if a.Window == query.WindowAll {
		slices.SortStableFunc(series, func(x, y query.Series) int {
			return cmp.Or(strings.Compare(x.Labels["currency"], y.Labels["currency"]), cmp.Compare(rankOf(y), rankOf(x)))
		})
	}
	for _, s := range series {
		for _, p := range s.Points {
			maps.Copy(quantiles, p.Quantiles)
		}
	}
	g := grid{{a.Metric}}
	for _, s := range series {
		for _, p := range s.Points {
			for _, r := range pointRows(a, s, p, slices.Sorted(maps.Keys(quantiles))) {
				g[0] = r.names
				g = append(g, r.cells)
			}
		}
	}
	return g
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

func pointRows(a *query.Answer, s query.Series, p query.Point, quantiles []string) (rows []gridRow) {
	labels := func() (r gridRow) {
		if a.Window != query.WindowAll {
			r.add("start", startCell(p.Start))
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
			r.add(a.Metric, gridCell(float64(e.Count), "", nil))
			rows = append(rows, r)
		}
		return rows
	}
	r := labels()
	r.add(a.Metric, gridCell(p.Value, a.Unit, s.Exponent))
	for _, q := range quantiles {
		var value any
		if p.Quantiles != nil {
			value = p.Quantiles[q]
		}
		r.add("q"+q, gridCell(value, a.Unit, nil))
	}
	if a.Compared != nil {
		previous, change := cmp.Or(p.Previous, &query.Previous{}), any(nil)
		if previous.Change != nil {
			change = *previous.Change
		}
		r.add("previous", gridCell(previous.Value, a.Unit, s.Exponent))
		r.add("change", gridCell(change, "ratio", nil))
	}
	return []gridRow{r}
}

func figuresGrid(all *api.FactCatalogue) grid {
	g := grid{{"name", "kind", "description"}}
	for _, t := range all.Tables {
		g = append(g, []any{t.Name, "table", "See weir query " + t.Name + " --fields."})
	}
	for _, f := range all.Figures {
		if !slices.Contains(queryTables, f.Name) {
			g = append(g, []any{f.Name, string(f.Kind), f.Description})
		}
	}
	return g
}
