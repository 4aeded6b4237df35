package boards

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"
	"golang.org/x/text/language"
	"golang.org/x/text/language/display"

	"weir/internal/domain/declines"
	"weir/internal/domain/metric"
	"weir/internal/lib/spelling"
	"weir/views/figures"
	"weir/views/query"
)

const (
	maxRowName = 100 // bytes
	// wholeFrom is the amount from which figures have no cents, as on the dashboard.
	wholeFrom = 10_000
)

func titleOfField(name string) string { return figures.Title(cmp.Or(name, "unknown")) }

// titleOf returns a panel's title, as the board shows it.
func (c *composer) titleOf(p boardPanel) string {
	if p.Title != "" || !p.showsFigure() {
		return cmp.Or(p.Title, map[string]string{"stuck": "Stuck orders"}[p.Show], titleOfField(p.Show))
	}
	if p.Show == "table" && p.Metric == "product_sales" && slices.Equal(p.By, []string{"base_product"}) {
		return "Top products"
	}
	title := titleOfField(p.Metric)
	if c.isDistribution(p.Metric) {
		quantile := map[string]string{"0.9": "p90", "0.95": "p95", "0.99": "p99"}[p.Quantile]
		title = cmp.Or(quantile, "Median") + " " + strings.ToLower(title)
	}
	for i, field := range p.By {
		if p.Show == "table" {
			title += []string{" by ", " and "}[min(i, 1)] + strings.ToLower(titleOfField(strings.TrimPrefix(field, "base_")))
		}
	}
	return title
}

var operators = map[string]string{":": ": ", "!:": " is not ", "~": " contains ", ">=": " is at least ",
	">": " is above ", "<=": " is at most ", "<": " is below "}

// headingOf returns a panel's title with its own range and filters.
func (c *composer) headingOf(p boardPanel) string {
	var scope []string
	if period, _ := c.periods(p); p.Range != "" {
		scope = append(scope, spanOf(period))
	}
	for _, text := range p.Where {
		if m := condition.FindStringSubmatch(text); m != nil {
			value := strings.NewReplacer("%2C", ",", "%25", "%").Replace(m[2])
			scope = append(scope, titleOfField(m[1])+operators[text[len(m[1]):len(text)-len(m[2])]]+nameOf(m[1], value))
		}
	}
	if scope == nil {
		return c.titleOf(p)
	}
	return c.titleOf(p) + " (" + strings.Join(scope, ", ") + ")"
}

// codeFields have values such as apple_pay. Those of other fields stay as the shop has sent them.
var codeFields = []string{"method", "card_brand", "customer_type", "decline_reason", "decline_code", "stage", "channel",
	"carrier", "category", "main_category"}

// nameOf returns a field's value as people say it.
func nameOf(field, value string) string {
	if region, err := language.ParseRegion(value); field == "country" && err == nil {
		return cmp.Or(display.English.Regions().Name(region), value)
	}
	switch {
	case value == metric.None && field == "coupon":
		return "No coupon"
	case field == "hour_of_day":
		return value + ":00"
	case value == metric.None || value == "":
		return "Unknown"
	case slices.Contains(codeFields, field) && plainWord.MatchString(value):
		return cmp.Or(map[string]string{"dispatched": "Shipped", "paypal": "PayPal"}[value],
			strings.ToUpper(value[:1])+declines.Name(value)[1:])
	}
	return spelling.Shorten(value, maxRowName)
}

func rowName(by []string, s query.Series) string {
	var names []string
	for _, field := range by {
		if field != "product_id" {
			names = append(names, nameOf(field, s.Labels[field]))
		} else if !slices.Contains(by, "product") {
			names = append(names, nameOf(field, cmp.Or(s.Name, s.Labels[field])))
		}
	}
	return strings.Join(names, " · ")
}

// written formats a figure's value.
func written(v float64, unit, currency string) string {
	switch {
	case math.IsNaN(v):
		return "–"
	case unit == metric.Money:
		digits := *cmp.Or(query.Exponent(currency), new(2))
		if v = math.Round(v) / math.Pow10(digits); math.Abs(v) >= wholeFrom {
			v, digits = math.Round(v), 0
		}
		return fmt.Sprintf("%.*f %s", digits, v, currency)
	case unit == "ratio":
		return fmt.Sprintf("%.1f%%", 100*v)
	case unit == metric.Seconds:
		return duration(int(v))
	case math.Abs(v) < 10 && v != math.Round(v):
		return fmt.Sprintf("%.1f", v)
	}
	return humanize.Comma(int64(math.Round(v)))
}

// duration formats seconds in their two largest units.
func duration(seconds int) string {
	words, sizes := []string{"d", "h", "min", "s"}, []int{86400, 3600, 60, 1}
	for i, size := range sizes[:3] {
		if seconds >= size {
			text := fmt.Sprintf("%d %s %d %s", seconds/size, words[i], seconds%size/sizes[i+1], words[i+1])
			return strings.TrimSuffix(text, " 0 "+words[i+1])
		}
	}
	return fmt.Sprintf("%d s", seconds)
}

// changeOf returns the start of a comparison, such as "↑ 21.9% ". Rates change by percentage points.
func changeOf(value, base float64, unit string) string {
	change, suffix := 100*(value-base), " pp"
	if unit != "ratio" {
		change, suffix = change/math.Abs(base), "%"
	}
	switch {
	case value == base || math.IsInf(change, 0) || math.Abs(change) < 0.05:
		return ""
	case change < 0:
		return fmt.Sprintf("↓ %.1f%s ", -change, suffix)
	}
	return fmt.Sprintf("↑ %.1f%s ", change, suffix)
}
