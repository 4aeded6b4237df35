package rule

import (
	"errors"
	"fmt"
	"slices"

	"weir/internal/domain/field"
)

// Warnings returns the keys that have no effect, but that didn't prevent the document from compiling.
func (s *Set) Warnings() Problems { return s.warnings }

// ignored reports a key that has no effect. That is an error, except in a definition that is already in force.
func (b *builder) ignored(at source, name, key string, err error) {
	if at.accepted {
		b.warn(at, name, key, err)
	} else {
		b.problem(at, name, key, err)
	}
}

func (b *builder) warn(at source, name, key string, err error) {
	b.warnings = append(b.warnings, problemAt(at, name, key, err))
}

func onlyFor(what string) error { return fmt.Errorf("only applies to %s; remove it", what) }

func (b *builder) checkFeatureKeys(def *FeatureDefinition, method Method) {
	if def.Quantile != nil && def.Agg != "percentile" {
		b.ignored(def.at, "feature "+def.Name, "quantile", onlyFor("agg: percentile"))
	}
	if def.Cap != 0 && method != Exact {
		b.ignored(def.at, "feature "+def.Name, "cap", onlyFor("method: exact"))
	}
}

func (b *builder) checkAnomalyKeys(def *Definition) {
	a := def.Anomaly
	report := func(isIgnored bool, key, form string) {
		if isIgnored {
			b.ignored(def.at, "rule "+def.ID, "anomaly."+key, onlyFor("anomaly."+form))
		}
	}
	report(a.Change == "" && a.Within != "", "within", "change")
	report(a.Change != "" && a.Window != "", "window", "value")
	report(a.Change != "" && a.Sigma != 0, "sigma", "value")
	report(a.Change != "" && a.Least != 0, "least", "value")
	report(a.Change != "" && a.Floor != "", "floor", "value")
}

// checkConditionKeys warns about keys that are valid for the kind of rule, but make no difference in this one.
func (b *builder) checkConditionKeys(r *Rule, def *Definition, on field.Streams, alternatives []clause) {
	if r.Late != Revise && !slices.ContainsFunc(alternatives, clause.usesFeatures) {
		b.warn(def.at, "rule "+def.ID, "late", onlyFor("rules that use features"))
	}
	if r.Entity == "card" && on&field.Payments == 0 {
		b.warn(def.at, "rule "+def.ID, "entity", errNoPayment)
	}
}

var errNoPayment = errors.New("the rule doesn't evaluate payment events, so it can't name a card or payment; " +
	"choose another entity")

func (b *builder) checkOrderKeys(o *orderRule, def *Definition) {
	name := "rule " + def.ID
	if len(def.On) > 0 {
		b.ignored(def.at, name, "on", onlyFor("when and anomaly"))
	}
	if len(def.Bands) > 0 {
		b.ignored(def.at, name, "bands", onlyFor("when and anomaly"))
	}
	isOnPayment := def.Reconcile != nil || def.Sequence != nil && o.event.stream() == Payments ||
		def.Expect != nil && o.other.stream() == Payments
	if (def.Entity == "card" || def.Entity == "payment") && !isOnPayment {
		b.warn(def.at, name, "entity", errNoPayment)
	}
}
