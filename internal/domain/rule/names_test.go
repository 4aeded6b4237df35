package rule

import (
	"os"
	"regexp"
	"testing"

	"weir/internal/domain/field"
)

// A custom field of the same name would change such a rule, or keep weir from starting after an upgrade.
func TestBuiltInRulesReadNoNewFieldThatAShopMayHaveDeclared(t *testing.T) {
	text, err := os.ReadFile("../../../configs/rules.yaml")
	if err != nil {
		t.Fatal(err)
	}
	// Comments, the names and events of tests, and WooCommerce's channel aren't fields.
	text = regexp.MustCompile(`(?m)^\s*(#|- name: \S+ ).*$|store-api| \w+=\w`).ReplaceAll(text, nil)
	released := map[string]bool{"order_cards": true, "promised_at": true, "refund_id": true}
	for _, f := range field.BuiltIn(field.Rules) {
		name := f.Name
		if f.IsUnreserved && !released[name] && regexp.MustCompile(`\b`+name+`\b`).Match(text) {
			t.Errorf("give %s a name with a dot", name)
		}
	}
}
