package boards

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	mail "weir/internal/domain/digest"
	"weir/internal/domain/metric"
	"weir/views/figures"
	"weir/views/query"
)

const (
	mailedRows = 10
	askedRows  = 500
	maxColumns = 92
)

// reading is a figure's answer for one period.
type reading struct{ query.Answer }

func (r *reading) isAverage() bool { return r.Kind == metric.Ratio || r.Kind == metric.Quantiles }

// of returns the value of one row, or NaN if it is unknown.
func (r *reading) of(by []string, labels map[string]string) float64 {
	if r == nil {
		return math.NaN()
	}
	for _, s := range r.Series {
		if len(s.Points) > 0 && hasLabels(by, labels)(s) {
			return valueOf(s.Points[0])
		}
	}
	// A row may be missing because the list was cut, and sales because no order is known to be paid.
	if r.isAverage() || len(r.Series) >= askedRows || len(r.Series) == 0 && r.caveats() != nil {
		return math.NaN()
	}
	return 0
}

// caveats returns the warnings that change the figure enough to matter.
func (r *reading) caveats() (texts []string) {
	if r.Notes == nil {
		return r.Warnings
	}
	for _, note := range r.Notes {
		if !note.Minor {
			texts = append(texts, note.Text)
		}
	}
	return texts
}

// unrated lists the currencies that are left out.
func (r *reading) unrated() string {
	if r.Converted == nil {
		return ""
	}
	return strings.Join(r.Converted.Missing, ", ")
}

func valueOf(p query.Point) float64 {
	v, err := strconv.ParseFloat(fmt.Sprint(p.Value), 64)
	if err != nil {
		return math.NaN()
	}
	return v
}

// isDistribution reports whether it is up to a panel which of a metric's quantiles it shows.
func (c *composer) isDistribution(name string) bool {
	def := c.Catalogue.Set().Lookup(name)
	return c.kindOf(name) == metric.Quantiles && (def == nil || def.Quantile == nil)
}

func (c *composer) kindOf(name string) metric.Kind {
	if def := c.Catalogue.Set().Lookup(name); def != nil {
		return def.Kind
	}
	figure, _ := figures.Lookup(c.Catalogue.Set(), name)
	return figure.Kind
}

func (c *composer) read(ctx context.Context, p boardPanel, period mail.Period, window string) (*reading, error) {
	params := c.within(url.Values{"window": {window}, "source": {"auto"}, "by": p.By}, p, period)
	currencies := strings.Count(","+strings.Join(p.Where, ","), ",currency:")
	if currencies != 1 && !slices.Contains(p.By, "currency") {
		params.Set("convert", "true")
	}
	kind := c.kindOf(p.Metric)
	if c.isDistribution(p.Metric) {
		params.Set("quantiles", cmp.Or(p.Quantile, "0.5"))
	}
	if len(p.By) > 0 && kind != metric.Top && p.Show != "funnel" {
		params.Set("top", strconv.Itoa(askedRows))
	}
	if _, isStored := figures.Lookup(c.Catalogue.Set(), p.Metric); isStored &&
		(kind == metric.Quantiles || kind == metric.Distinct) { // the stream only estimates these
		params.Set("source", figures.Facts)
	}
	r := new(reading)
	return r, c.get(ctx, "/v1/metrics/"+url.PathEscape(p.Metric), params, &r.Answer)
}

// compared reads a panel's figure. The earlier one is nil if the two can't be compared.
func (c *composer) compared(ctx context.Context, p boardPanel) (now, before *reading, err error) {
	period, earlier := c.periods(p)
	if now, err = c.read(ctx, p, period, query.WindowAll); err != nil || earlier.From.IsZero() {
		return now, nil, err
	}
	before, err = c.read(ctx, p, earlier, query.WindowAll)
	if errors.Is(err, errOnlyOnBoard) || err == nil && (before.Meta.Since != nil || before.unrated() != now.unrated()) {
		return now, nil, nil
	}
	return now, before, err
}

// lacksData reports whether the shop has never sent what a panel needs. Without declines, every payment succeeds.
func (c *composer) lacksData(ctx context.Context, p boardPanel) bool {
	r, err := c.read(ctx, p, mail.Period{}, query.WindowAll)
	if err != nil {
		return errors.Is(err, errOnlyOnBoard)
	}
	return !slices.ContainsFunc(r.Series, func(s query.Series) bool {
		v := r.of(p.By, s.Labels)
		return !math.IsNaN(v) && (p.Metric != "payment_success_rate" || v < 1) &&
			(len(p.By) == 0 || s.Labels[p.By[0]] != metric.None)
	})
}

func (c *composer) addFigure(ctx context.Context, p boardPanel) error {
	if p.Optional && c.lacksData(ctx, p) {
		return nil
	}
	section := mail.Section{Title: c.headingOf(p)}
	if p.Show == "number" || p.Show == "chart" {
		p.By = nil
	}
	if slices.ContainsFunc(p.By, func(f string) bool { return isPersonal(f) || f == "order_id" || f == "number" }) {
		return errOnlyOnBoard
	}
	now, before, err := c.compared(ctx, p)
	if err != nil {
		return err
	}
	c.noteGaps(section.Title, now)
	if len(p.By) > 0 {
		section.Rows = c.rows(p, now, before)
	} else if section.Rows = []mail.Row{c.row(p, nil, now, before)}; p.Show == "chart" && !now.isAverage() {
		section.Rows[0].Name = "Total"
		section.Chart = c.chart(ctx, p)
	} else {
		section.Title, section.Rows[0].Name = "", section.Title
	}
	c.add(section)
	return nil
}

func (c *composer) noteGaps(title string, r *reading) {
	c.note(r.caveats()...)
	if r.unrated() != "" {
		c.note("Amounts in " + r.unrated() + " are left out, because they have no exchange rate.")
	}
	if r.Meta.Since != nil {
		c.note(title + " is counted only since " + r.Meta.Since.In(c.letter.To.Location()).Format("2 Jan 15:04") + ".")
	}
}

// currencyOf returns the currency of a row, or without labels, of the total.
func (c *composer) currencyOf(p boardPanel, labels map[string]string, r *reading) string {
	if r.Converted != nil {
		return r.Converted.Currency
	}
	for _, w := range p.Where {
		if code, ok := strings.CutPrefix(w, "currency:"); ok {
			return cmp.Or(labels["currency"], code)
		}
	}
	return cmp.Or(labels["currency"], c.shop.Currency)
}

func (c *composer) row(p boardPanel, labels map[string]string, now, before *reading) mail.Row {
	value, base, currency := now.of(p.By, labels), before.of(p.By, labels), c.currencyOf(p, labels, now)
	row := mail.Row{Value: written(value, now.Unit, currency)}
	if !math.IsNaN(value + base) {
		row.Change = changeOf(value, base, now.Unit) + "vs " + written(base, now.Unit, currency)
	}
	return row
}

// listed returns the rows that have events. If the reading is compared, a row that only the earlier one has stays,
// without events.
func (r *reading) listed(by []string, before *reading) (all []query.Series) {
	isEmpty := func(s query.Series) bool {
		return len(s.Points) == 0 || s.Points[0].Count == 0 || s.Labels[by[0]] == metric.Other
	}
	all = slices.DeleteFunc(slices.Clone(r.Series), isEmpty)
	if before == nil || len(r.Series) >= askedRows { // a row may be missing because the list was cut
		return all
	}

	for _, s := range before.Series {
		if !isEmpty(s) && !slices.ContainsFunc(all, hasLabels(by, s.Labels)) {
			s.Points = []query.Point{{Value: 0}}
			all = append(all, s)
		}
	}
	return all
}

// hasLabels returns a function that reports whether a series has the given values in the fields of by.
func hasLabels(by []string, labels map[string]string) func(query.Series) bool {
	return func(s query.Series) bool {
		return !slices.ContainsFunc(by, func(f string) bool { return s.Labels[f] != labels[f] })
	}
}

// rows returns the largest rows of a split. The highest averages are those of few events, so those go by their events.
func (c *composer) rows(p boardPanel, now, before *reading) (rows []mail.Row) {
	all := now.listed(p.By, before)
	if len(all) == 0 {
		return []mail.Row{{Name: "None in this period"}}
	}
	hasBars := !now.isAverage() && !slices.Contains(p.By, "currency")
	size := func(s query.Series) float64 {
		if stage, ok := s.Labels["stage"]; ok {
			return -float64(slices.Index([]string{"created", "paid", "dispatched", "delivered"}, stage))
		} else if hasBars {
			return valueOf(s.Points[0])
		}
		return float64(s.Points[0].Count)
	}
	slices.SortStableFunc(all, func(a, b query.Series) int { return cmp.Compare(size(b), size(a)) })
	for _, s := range all[:min(len(all), mailedRows)] {
		row := c.row(p, s.Labels, now, before)
		if row.Name = rowName(p.By, s); hasBars {
			row.Bar = percentOf(valueOf(s.Points[0]), valueOf(all[0].Points[0]))
		}
		rows = append(rows, row)
	}
	if len(all) > mailedRows {
		rows = append(rows, mail.Row{Name: "The board has more rows."})
	}
	return rows
}

// chart returns a total by hour or by day. Without it, the mail still has the total.
func (c *composer) chart(ctx context.Context, p boardPanel) *mail.Chart {
	period, _ := c.periods(p)
	window, layout, next := "day", "Mon 2 Jan", func(t time.Time) time.Time { return mail.Day(t, 1) }
	if daysIn(period) <= 1 {
		window, layout, next = "hour", "15:04", func(t time.Time) time.Time { return t.Add(time.Hour) }
	}
	if period.From.IsZero() || daysIn(period) > maxColumns {
		return nil
	}
	r, err := c.read(ctx, p, period, window)
	if err != nil || len(r.Series) != 1 || len(r.Series[0].Points) == 0 {
		return nil
	}
	points := r.Series[0].Points
	peak := slices.MaxFunc(points, func(a, b query.Point) int { return cmp.Compare(valueOf(a), valueOf(b)) })
	chart := &mail.Chart{First: period.From.Format(layout), Highest: written(valueOf(peak), r.Unit,
		c.currencyOf(p, nil, r)) + ", " + peak.Start.In(period.From.Location()).Format(layout)}
	heights := map[int64]int{}
	for _, point := range points {
		heights[point.Start.Unix()] = percentOf(valueOf(point), valueOf(peak))
	}
	for t := period.From; t.Before(period.To); t = next(t) {
		chart.Heights, chart.Last = append(chart.Heights, heights[t.Unix()]), t.Format(layout)
	}
	return chart
}

func percentOf(value, most float64) int {
	if value > 0 && most > 0 {
		return int(math.Ceil(100 * min(1, value/most)))
	}
	return 0
}
