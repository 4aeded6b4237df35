package imports

import (
	"strings"
	"testing"
)

func TestAnUnreadFraudColumnPointsToLabels(t *testing.T) {
	for column, want := range map[string]bool{"has_cbk": true, "Is Fraud": true, "fraud_score": false, "status": false,
		"dispute_reason": false, "order_id": false} {
		var out strings.Builder
		printTables(&out, []Table{{Name: "a.csv", Unread: []string{"note", column}}})
		if strings.Contains(out.String(), column+" marks fraud, pass this file to `weir labels upload`") != want {
			t.Errorf("%s: got %q", column, out.String())
		}
	}
}
