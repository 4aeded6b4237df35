package status

import (
	"strings"
	"testing"
)

func TestStatusIsPushedInParts(t *testing.T) {
	st := &Status{Version: "1", Counters: map[string]int64{"late": 2}, Tables: []TableStatus{{Name: "weir-orders-table"}},
		Groups: []GroupStatus{{Name: "orders", LagRecords: 7, Partitions: []PartitionStatus{{Topic: "payments", Partition: 3, LagRecords: 7}}}}}
	rows, err := statusRows(st)
	if err != nil {
		t.Fatal(err)
	}
	for key, part := range map[string]string{"group/orders": `"lag_records":7`, "partition/orders/payments/3": `"lag_records":7`,
		"table/weir-orders-table": `"name":"weir-orders-table"`, "counters": `"late":2`, "version": `"1"`} {
		if !strings.Contains(string(rows[key]), part) {
			t.Errorf("row %s is %s", key, rows[key])
		}
	}
	for _, key := range []string{"time", "groups", "tables"} {
		if _, ok := rows[key]; ok {
			t.Errorf("%s is a row: it would change as a whole", key)
		}
	}
	if strings.Contains(string(rows["group/orders"]), "partitions") {
		t.Errorf("a group's row repeats its partitions: %s", rows["group/orders"])
	}
	if len(st.Groups[0].Partitions) != 1 {
		t.Error("telling the status has changed it")
	}
}
