package api

import (
	"maps"
	"testing"

	"weir/topology/alert"
	"weir/views/backtest"
	"weir/views/cases"
	"weir/views/queue"
)

func TestADecisionCoversOnlyTheOrdersPlacedBeforeACaseReopened(t *testing.T) {
	of := func(orders ...cases.Order) *cases.Case { return &cases.Case{Orders: orders} }
	got := decisionsByOrder([]*queue.Entry{
		{Case: of(cases.Order{ID: "before", Placed: 1}, cases.Order{ID: "after", Placed: 3}), Status: alert.Open,
			Reopened: true, Decisions: []queue.Decision{{Action: "confirm", At: 2}}},
		{Case: of(cases.Order{ID: "cleared"}, cases.Order{ID: "in both"}), Status: alert.FalsePositive},
		{Case: of(cases.Order{ID: "in both"}), Status: alert.Snoozed},
		{Case: of(cases.Order{ID: "closed"}), Status: alert.Closed},
	})
	want := map[string]backtest.Decision{"before": backtest.Fraud, "after": backtest.Undecided,
		"cleared": backtest.NotFraud, "in both": backtest.Undecided, "closed": backtest.Dismissed}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
