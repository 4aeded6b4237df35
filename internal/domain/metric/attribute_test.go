package metric

import (
	"strings"
	"testing"

	"weir/internal/domain/table"
	"weir/internal/event"
)

// seriesKeys returns the keys of the rows that one event adds to.
func seriesKeys(t *testing.T, metrics string, f *Facts) string {
	t.Helper()
	set, err := Load("shop", []byte("defaults: {windows: [{every: 1d, keep: 3y}], grace: 1h, max_series: 10}\n"+metrics))
	if err != nil {
		t.Fatal(err)
	}
	acc := set.NewAccumulator()
	acc.Add(f, 1)
	var keys []string
	if err := acc.Drain(func(key string, _ *table.Cell) error {
		parsed, err := ParseKey(key)
		keys = append(keys, parsed.Metric+":"+strings.Join(parsed.Labels, ","))
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return strings.Join(keys, " ")
}

func TestCustomFieldPrecedesANewerLabel(t *testing.T) {
	const metrics = `
metrics: [{name: declines, on: payment.failed, value: count, labels: [origin, payment_terms, decline_reason]}]`
	e := &table.Entry{DeclineReason: "expired_card", Attributes: []*table.Attribute{{Name: "origin", Value: "app"}}}
	f := &Facts{Type: event.PaymentFailed, At: 1767268800000, Entry: e,
		Order: &table.Order{Created: true, Terms: &table.Terms{Origin: event.OriginTill}, Entries: []*table.Entry{e}}}
	if got, want := seriesKeys(t, metrics, f), "declines:till,prepaid,expired_card"; got != want {
		t.Errorf("built-in labels: got %s, want %s", got, want)
	}

	if IsReserved("origin") || !IsReserved("has_cost") {
		t.Error("only the labels that are older than custom fields must be reserved")
	}
	declared := event.Attributes()
	t.Cleanup(func() { _ = event.DeclareAttributes(declared) }) // they were valid before
	if err := event.DeclareAttributes([]event.Attribute{{Name: "origin"}}); err != nil {
		t.Fatal(err)
	}
	if got, want := seriesKeys(t, metrics, f), "declines:app,prepaid,expired_card"; got != want {
		t.Errorf("with a custom field: got %s, want %s", got, want)
	}
	if shape := shapeOf([]string{"origin"}, ""); shape.Own != "origin" {
		t.Errorf("rows of the custom field changed their shape: %+v", shape)
	}
}

func TestSummaryCountsAsACaptureAndAsItself(t *testing.T) {
	const metrics = `
metrics:
  - {name: captures, on: payment.captured, value: count}
  - {name: summaries, on: payment.summary, value: count}`
	for summary, want := range map[bool]string{false: "captures:", true: "captures: summaries:"} {
		f := &Facts{Type: event.PaymentCaptured, At: 1767268800000, Order: new(table.Order),
			Entry: &table.Entry{Summary: summary}}
		if got := seriesKeys(t, metrics, f); got != want {
			t.Errorf("summary %t: got %s, want %s", summary, got, want)
		}
	}
}
