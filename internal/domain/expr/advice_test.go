package expr

import (
	"strings"
	"testing"
)

func TestHabitsFromSQLGetAdvice(t *testing.T) {
	for source, want := range map[string]string{
		"coupon IS NOT NULL":                 "write known(x)",
		"total BETWEEN 1 AND 2":              "write x >= 10 and",
		"coupon LIKE 'X%'":                   "write x contains",
		"case when paid then 1 else 0 end":   "write condition ? a : b",
		"paid_at - at > INTERVAL '1' SECOND": "write a duration",
		"distinct customer":                  "write distinct(x)",
	} {
		if err := CheckSyntax(source); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", source, err, want)
		}
	}
}

func TestAChainOfComparisonsStaysWhole(t *testing.T) {
	if got := conjuncts("10 < total < 500"); len(got) != 1 {
		t.Errorf("got %q", got)
	}
}
