package api

import (
	"slices"
	"testing"

	"weir/topology/rule"
)

func TestActionsOfIncludesTheBands(t *testing.T) {
	doc, err := rule.Parse("rules.yaml", []byte(`rules:
  - id: many
    entity: customer
    when: count(1h) >= 5
    severity: medium
    score: 50
    action: review
    reason: Many orders in an hour
    bands:
      - {when: count(1h) >= 9, score: 70}
      - {when: count(1h) >= 20, score: 100, action: block}
`))
	if err != nil {
		t.Fatal(err)
	}
	set, err := rule.Compile(doc)
	if err != nil {
		t.Fatal(err)
	}
	if own, others := actionsOf(set.Rule("many")); own != "review" || !slices.Equal(others, []string{"block"}) {
		t.Errorf("got %q and %q, want review and [block]", own, others)
	}
}
