package orders

import (
	"encoding/json"
	"testing"
	"time"

	"weir/topology/table"
	"weir/views/query"
	"weir/views/route"
)

// An order is pushed as the query API answers, without the meta that would change with every record.
func TestPushedOrderIsTheAnswerWithoutMeta(t *testing.T) {
	row := &table.Order{Created: true, CreatedAtMs: 1_767_268_800_000, Currency: "EUR", TotalMinor: 1999, CustomerId: "c-1"}
	s := &Routes{Server: &route.Server{Now: time.Now}}
	answer, err := json.Marshal(s.orderOf("o-1", 3, row, query.Meta{}))
	if err != nil {
		t.Fatal(err)
	}
	pushed, err := json.Marshal(liveOrder{Order: s.orderOf("o-1", 3, row, query.Meta{})})
	if err != nil {
		t.Fatal(err)
	}
	var want, got map[string]json.RawMessage
	for data, into := range map[string]*map[string]json.RawMessage{string(answer): &want, string(pushed): &got} {
		if err := json.Unmarshal([]byte(data), into); err != nil {
			t.Fatal(err)
		}
	}
	if _, ok := want["meta"]; !ok {
		t.Fatal("the answer has no meta any more: nothing has to be taken off")
	}
	delete(want, "meta")
	if len(got) != len(want) {
		t.Errorf("pushed: %s\nanswer: %s", pushed, answer)
	}
	for name, value := range want {
		if string(got[name]) != string(value) {
			t.Errorf("%s is pushed as %s, and answered as %s", name, got[name], value)
		}
	}
}
