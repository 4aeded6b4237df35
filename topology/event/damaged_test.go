package event

import (
	"strings"
	"testing"
)

func TestADamagedDetailNeverCostsTheEvent(t *testing.T) {
	for _, note := range []string{`"Happy birthday \ud83c"`, `"\udf82 cake"`, "\"cut \xf0\x9f\"", "[\"M\xfcller\"]"} {
		record := []byte(with("note", note))
		if e := parsed(t, Canonical(), record); e.AmountMinor != 1250 {
			t.Errorf("%q: the amount is %d", note, e.AmountMinor)
		}
		if stored := string(Canonical().Pruned(record)); strings.Contains(stored, "note") {
			t.Errorf("%q: the note is stored: %q", note, stored)
		}
	}

	e := parsed(t, Canonical(), []byte(order(`"items":[{"name":"Cake \ud83c"}]`)))
	if e.Items[0].Name != "Cake \uFFFD" {
		t.Errorf("the name is %q", e.Items[0].Name)
	}
}

func TestDebeziumsPlaceholderIsNoValue(t *testing.T) {
	p := mapped(t, placedOrder+"fields: {total: total, items: lines, coupon: details.coupon, channel: channel}")
	const lost = `"__debezium_unavailable_value"`
	e := parsed(t, p, []byte(`{"total":5,"lines":`+lost+`,"details":`+lost+`,"channel":`+lost+`,"note":`+lost+`}`))
	if e.AmountMinor != 500 || e.Channel != "" || len(e.Omitted) != 3 {
		t.Fatalf("got %+v", e)
	}
	for _, m := range e.Omitted {
		if !strings.Contains(m.Detail, "REPLICA IDENTITY FULL") {
			t.Errorf("%v doesn't name the fix", m)
		}
	}
}
