package expressions

import (
	"fmt"
	"strings"
	"testing"

	"weir/internal/domain/metric"
	"weir/internal/testkit/factstest"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/figures"
)

func TestAnotherTablesFieldIsNeverTakenForAColumnOfTheSameName(t *testing.T) {
	for table, names := range map[facts.Table][]string{
		facts.Items:  {"order.dispatched_at", "order.carrier", "order.total"},
		facts.Events: {"order.method", "item.amount"},
	} {
		for _, name := range names {
			q := facts.Query{Table: table, Where: must(scan.ParseWhere([]string{"known(" + name + ")"}))}
			if _, err := (scan.Engine{}).Run(t.Context(), factstest.Rows{}.Source(), q); err == nil {
				t.Errorf("%s has %s", table, name)
			}
		}
	}
}

// The canonical spelling of a long chain has more brackets than a question may have.
func TestAMetricThatTheFactsWouldRefuseIsLeftToTheStream(t *testing.T) {
	for terms, want := range map[int]bool{10: true, 100: false} {
		file := fmt.Sprintf("metrics: [{name: long, on: order.created, value: count, where: %s paid}]",
			strings.Repeat("paid or ", terms))
		if _, got := figures.Lookup(must(metric.Load("metrics.yaml", []byte(file))), "long"); got != want {
			t.Errorf("with %d terms, the facts have it: %t", terms, got)
		}
	}
}
