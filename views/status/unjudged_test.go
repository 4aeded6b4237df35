package status

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestOnlyLongDelaysAreReported(t *testing.T) {
	var d delays
	start := time.Now()
	for _, step := range []struct {
		minute, caughtUp     time.Duration
		group, verdict, want string
		err                  error
	}{
		{0, -1440, "orders", "stuck", "", nil}, // a start after a day of downtime
		{2, -1440, "orders", "catches_up", "", nil},
		{3, 3, "metrics", "stuck", "", nil},
		{5, 5, "metrics", "stuck", "", nil},
		{6, 5, "entities", "stuck", "", nil},
		{7, 5, "entities", "stuck", "group weir-entities", nil},
		{8, 5, "", "", "Kafka", errors.New("refused")},
		{9, 5, "entities", "catches_up", "", nil},
		{20, 5, "entities", "catches_up", "15 minutes", nil},
		{600, 600, "entities", "keeps_up", "", nil},
		{601, 600, "orders", "", "", nil}, // without an instance
		{602, 600, "orders", "", "group weir-orders", nil},
	} {
		st := &Status{Groups: []GroupStatus{{Name: "weir-" + step.group, Verdict: step.verdict}}}
		if step.verdict != "" {
			st.Groups[0].Instances = 1
		}
		got := d.note(st, step.err, start.Add(step.caughtUp*time.Minute), start.Add(step.minute*time.Minute))
		if (got == "") != (step.want == "") || !strings.Contains(got, step.want) {
			t.Errorf("minute %d: got %q, want %q", step.minute, got, step.want)
		}
	}
}
