package boards_test

import (
	"reflect"
	"strings"
	"testing"

	"weir/internal/domain/metric"
	"weir/topology/rulebook"
	"weir/views/query"
	"weir/views/sales/boards"
)

func parse(t *testing.T, lines ...string) (rulebook.Document, error) {
	t.Helper()
	set, err := metric.Compile([]metric.Definition{{Name: "sales", On: "order.created", Value: "count",
		Labels:  []string{"country", "channel", "region", "customer_id"},
		Windows: []metric.WindowDefinition{{Every: "1h", Keep: "90d"}}, Grace: "1h", MaxSeries: 100}})
	if err != nil {
		t.Fatal(err)
	}
	file := "panels:\n  - id: p\n    " + strings.Join(lines, "\n    ") + "\n"
	return boards.Parse("panels.yaml", []byte(file), query.NewCatalogue(set))
}

func TestPanelIsReadBackAsWritten(t *testing.T) {
	d, err := parse(t, `title: "Sales: #1 \"<b>\""`, "metric: sales", `where: ["channel:a%2Cb"]`, "worse: up")
	if err != nil {
		t.Fatal(err)
	}
	want := []boards.Panel{{ID: "p", Title: `Sales: #1 "<b>"`, Metric: "sales", Where: []string{"channel:a%2Cb"},
		By: []string{}, Worse: "up"}}
	if got := boards.List(&d); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestInvalidPanelsAreRefused(t *testing.T) {
	const valid = "title: T|metric: sales|"
	for lines, want := range map[string]string{
		"metric: sales": "title: must have 1 to 80",
		"metric: sales|title: " + strings.Repeat("é", 81): "title: must have 1 to 80",
		"title: T|metric: gone":                           `metric: there is no metric "gone"`,
		valid + "where: [carrier:dhl]":                    `where: sales has no label "carrier"`,
		valid + "where: [country == 'DE']":                "must be one label:value",
		valid + "where: [customer_id:c-1]":                "where: customer_id is personal data",
		valid + `where: ["country:FR,customer_id:c-1"]`:   "where: each filter must be one label:value",
		valid + "by: [carrier]":                           `by: sales has no label "carrier"`,
		valid + "by: [country, channel, region]":          "by: must list at most 2",
		valid + `by: ["country,channel,region"]`:          "by: must list at most 2",
		valid + "compare: yesterday":                      "compare: must be one of",
		valid + "quantile: 0.9":                           "quantile: sales has no quantiles",
		valid + "worse: left":                             "worse: must be one of",
	} {
		if _, err := parse(t, strings.Split(lines, "|")...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", lines, err, want)
		}
	}
}
