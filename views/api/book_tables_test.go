package api

import (
	"encoding/csv"
	"strings"
	"testing"

	"weir/topology/metric"
	"weir/topology/monitor"
	"weir/views/panels"
)

func TestMetricsMonitorsAndPanelsAreTables(t *testing.T) {
	for want, body := range map[string]any{
		"gmv||sum|":       Definitions{Metrics: []Definition{{Name: "gmv", Kind: metric.Sum}}},
		"few||orders|":    Monitors{Monitors: []CurrentMonitor{{Monitor: monitor.Monitor{ID: "few", Metric: "orders"}}}},
		"p||gmv|a:b,c:d|": PanelList{Panels: []panels.Panel{{ID: "p", Metric: "gmv", Where: []string{"a:b", "c:d"}}}},
	} {
		var out strings.Builder
		writeCSV(&out, tableOf(body), false)
		rows, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
		if err != nil || len(rows) != 2 || !strings.HasPrefix(strings.Join(rows[1], "|"), want) {
			t.Errorf("%T: got %q, %v", body, rows, err)
		}
	}
}
