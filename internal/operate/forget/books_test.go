package forget

import (
	"slices"
	"testing"

	"weir/configs"
	"weir/topology/erasure"
	"weir/topology/rule"
	"weir/topology/rulebook"
)

func TestExamplesInBuiltInRulesMentionNobody(t *testing.T) {
	name, text, err := new(configs.Config).RulesFile()
	if err != nil {
		t.Fatal(err)
	}
	d, err := rule.Parse(name, append(text, `
  - id: own
    when: total > 1
    tests:
      - name: from a real order
        events: 12:00 order.created o1 total=5 EUR ip=203.0.113.9
        alerts: order:o1 hits 1
`...))
	if err != nil {
		t.Fatal(err)
	}
	set, err := rule.Compile(d)
	if err != nil {
		t.Fatal(err)
	}
	r := (&erasure.Request{Customer: "c1", Stand: "NAME"}).With(nil, []string{"card:card1", "ip:203.0.113.9"})
	named := mentionsIn(&rulebook.Book{Document: rulebook.Keep(d, set)}, rulebook.Rules, r.Search())
	if !slices.Equal(named, []string{"rule own"}) {
		t.Errorf("receipt lists %q", named)
	}
}
