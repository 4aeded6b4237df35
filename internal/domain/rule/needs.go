package rule

import (
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/event"
)

// Needs returns the event fields that each rule uses, directly or through features, keyed by rule id. A rule may still
// work without some of them: Set.Coverage says whether it can fire.
func (d *Document) Needs() map[string][]string {
	features := map[string]FeatureDefinition{}
	for _, f := range d.Features {
		features[f.Name] = f
	}
	inputs := map[string][]string{}
	for _, m := range d.Models {
		for _, in := range m.Inputs {
			inputs[m.Name] = append(inputs[m.Name], in.Value)
		}
	}
	all := map[string][]string{}
	for _, r := range d.Rules {
		texts := []string{r.Entity, r.When, r.Unless}
		if r.Anomaly != nil {
			texts = append(texts, r.Anomaly.Value, r.Anomaly.Of, r.Anomaly.Change)
		}
		for _, name := range ModelsIn(r.When + " " + r.Unless) {
			texts = append(texts, inputs[name]...)
		}
		fields := []string{}
		for seen := map[string]bool{}; len(texts) > 0; texts = texts[1:] {
			for _, name := range expr.Names(texts[0]) {
				if seen[name] {
					continue
				}
				seen[name] = true
				if f, ok := features[name]; ok {
					texts = append(texts, f.Where, f.Key, f.Value)
				} else if input := inputOf(name); event.IsField(input) {
					fields = append(fields, input)
				}
			}
		}
		slices.Sort(fields)
		all[r.ID] = slices.Compact(fields)
	}
	return all
}
