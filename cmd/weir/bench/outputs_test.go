package bench

import (
	"fmt"
	"testing"

	"weir/configs"
	"weir/internal/domain/metric"
	"weir/topology/rulebook"
)

func TestTheOutputsOfWCompileWithItsMetrics(t *testing.T) {
	metrics, err := configs.EmbeddedMetrics(configs.MetricsReference)
	if err != nil {
		t.Fatal(err)
	}
	set, err := metric.Load("W", fmt.Appendf(metrics, wOutputs, windowsTopic))
	if err == nil {
		err = rulebook.CheckOutputs(set, nil)
	}
	if err != nil {
		t.Fatal(err)
	}

	if n := len(set.Outputs()); n != wOutputCount {
		t.Errorf("%d outputs, want %d", n, wOutputCount)
	}
}
