package rule

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/domain/table"
)

// AddInputs applies a finding for which IsInputs is true to the inputs that its hit has so far. It returns the ordinary
// finding or withdrawal that follows, or nil. The result doesn't depend on the order in which the senders' findings
// arrive.
func (r *Rule) AddInputs(hit *table.Pending, f *table.Finding) *table.Finding {
	defer r.contain(nil)
	s := r.scorers[f.Clause]
	if s == nil || f.RuleHash != r.Hash {
		return nil
	}
	// An event may move from one entity to another, whose finding may overtake the first one's withdrawal.
	i, found := slices.BinarySearchFunc(hit.Parts, f, func(a, b *table.Finding) int {
		return cmp.Or(cmp.Compare(a.Part, b.Part), cmp.Compare(a.Inputs.GetSource(), b.Inputs.GetSource()))
	})
	if found {
		hit.Parts = slices.Delete(hit.Parts, i, i+1)
	}
	if !f.Withdrawn {
		hit.Parts, hit.AtMs = slices.Insert(hit.Parts, i, f), f.AtMs
	}
	held := hit.Holds
	var match *table.Finding
	if values := s.join(hit.Parts); values != nil {
		match = s.match(hit.Parts[0], values, s.model.trees.Score(values))
	}
	if hit.Holds = match != nil; held && !hit.Holds {
		return r.WithdrawScore(f)
	}
	return match
}

// WithdrawScore returns the withdrawal of the ordinary part that follows from a finding with inputs. It returns nil if
// the finding is for another version of the rule.
func (r *Rule) WithdrawScore(f *table.Finding) *table.Finding {
	s := r.scorers[f.Clause]
	if s == nil || f.RuleHash != r.Hash {
		return nil
	}
	w := f.Withdrawal()
	s.address(w)
	return w
}

// address makes a finding the model's part of its clause.
func (s *scorer) address(f *table.Finding) {
	p := s.condition
	f.Clause, f.Part, f.Parts = uint32(p.Clause), uint32(p.Index), uint32(p.Of)
}

// join returns all inputs, or nil while the event or one of its entities hasn't sent its own. The event's part comes
// first. Entities that the event doesn't have leave their inputs unknown.
func (s *scorer) join(parts []*table.Finding) []float64 {
	if len(parts) == 0 || parts[0].Part != 0 {
		return nil
	}
	values := slices.Repeat([]float64{math.NaN()}, len(s.model.inputs))
	s.model.Fill(values, parts[0])
	for i, source := range parts[0].Inputs.GetSources() {
		if source == 0 {
			continue
		}
		k := slices.IndexFunc(parts, func(f *table.Finding) bool {
			return int(f.Part) == i+1 && f.Inputs.GetSource() == source
		})
		if k < 0 || len(parts[k].Inputs.Values) != len(s.model.sources[i+1].columns) {
			return nil
		}
		s.model.Fill(values, parts[k])
	}
	return values
}

// match returns the finding for a score that meets the rule's condition, or nil.
func (s *scorer) match(ofEvent *table.Finding, values []float64, score float64) *table.Finding {
	var operands []table.Operand
	for _, v := range ofEvent.Inputs.Values[len(s.own):] {
		operand := table.Operand{Kind: table.OperandNumber, Bits: math.Float64bits(v)}
		if math.IsNaN(v) {
			operand = table.Operand{}
		}
		operands = append(operands, operand)
	}
	p, e := s.condition, new(Evidence).Of(operands, []Value{{Number, !math.IsNaN(score), score, ""}}, ofEvent.Currency)
	if p.Holds(e) != True {
		return nil
	}
	f := ofEvent.CloneVT()
	s.address(f)
	f.Score, f.Reason = p.Score(e, uint8(f.Score))
	comparisons, _ := p.Explain(e)
	f.Inputs, f.Predicates = nil, slices.Concat(comparisons, s.model.drivers(values, &e.frame), f.Predicates)
	return f
}

// maxDrivers is how many inputs an explanation names.
const maxDrivers = 3

// drivers describes the inputs that raised a score most, the strongest first.
func (m *Model) drivers(values []float64, f *frame) (drivers []*table.Predicate) {
	raised := m.trees.Contributions(values)
	for len(drivers) < maxDrivers && len(raised) > 0 {
		i := slices.Index(raised, slices.Max(raised))
		if i < 0 || raised[i] <= 0 {
			break
		}
		raised[i] = 0
		in := &m.inputs[i]
		p := &table.Predicate{Text: cmp.Or(in.words, in.Text), Observed: in.show(values[i], f),
			Feature: fmt.Sprintf("%s(%q)", modelScoreName, m.Name)}
		if namesPerson(in.node) { // the words may name that person too, and masks only understand expressions
			p.Text, p.Feature = in.Text, ""
		}
		drivers = append(drivers, p)
	}
	return drivers
}

// DrivenModel returns the model's name if a predicate with this feature is one of the inputs that raised a model's
// score, and otherwise "".
func DrivenModel(feature string) string {
	if at := modelCall.FindStringSubmatchIndex(feature); at != nil && at[0] == 0 {
		return feature[at[2]:at[3]]
	}
	return ""
}

// namesPerson reports whether the expression compares personal data with a constant or a list.
func namesPerson(e *node) bool {
	if (e.Op == expr.OpCompare || e.Op == expr.OpIn) && e.Kids[0].Type == Text {
		isConstant := func(k *node) bool { return k.IsConstant() || k.Op == expr.OpList }
		return slices.ContainsFunc(e.Kids, isConstant) && ReadsPersonal(e.Text, false)
	}
	return slices.ContainsFunc(e.Kids, namesPerson)
}

// show formats a value of the input for display.
func (in *input) show(v float64, f *frame) string {
	converted := approxCurrency(in.node)
	switch {
	case math.IsNaN(v):
		return Show(Value{}, "")
	case in.Type == Bool:
		return fmt.Sprint(v != 0)
	case converted != "":
		return "about " + Show(Value{Money, true, v * minorPerMajor(converted), ""}, converted)
	case in.Type == Number:
		return Show(Value{Number, true, v, ""}, "")
	}
	return Show(Value{in.Type, true, math.Round(v * inputUnit(in.Type, f)), ""}, f.currency)
}

// Scored is a model's score for one event.
type Scored struct {
	Model   string
	Score   float64 // NaN if an entity hasn't sent its inputs, such as while its features warm up
	Drivers []*table.Predicate
}

// ScoreEvent takes all findings of one event, and replaces those that have inputs with the ordinary findings that
// follow from them. It also returns each model's score, whether or not a rule matches. It modifies the slice.
func (s *Set) ScoreEvent(found []*table.Finding) (_ []*table.Finding, scores []Scored) {
	var inputs []*table.Finding
	found = slices.DeleteFunc(found, func(f *table.Finding) bool {
		if f.IsInputs() {
			inputs = append(inputs, f)
		}
		return f.IsInputs()
	})
	for _, ofEvent := range inputs {
		if ofEvent.Part != 0 {
			continue
		}
		parts := []*table.Finding{ofEvent}
		for _, f := range inputs {
			if f.Part != 0 && f.Rule == ofEvent.Rule && f.Clause == ofEvent.Clause {
				parts = append(parts, f)
			}
		}
		one := s.byID[ofEvent.Rule].scorers[ofEvent.Clause]
		m, values := one.model, one.join(parts)
		i := slices.IndexFunc(scores, func(x Scored) bool { return x.Model == m.Name })
		if i < 0 {
			i, scores = len(scores), append(scores, Scored{Model: m.Name, Score: math.NaN()})
		}
		if values == nil {
			continue
		}
		if x := &scores[i]; math.IsNaN(x.Score) {
			x.Score, x.Drivers = m.trees.Score(values), m.drivers(values, &new(Evidence).Of(nil, nil, ofEvent.Currency).frame)
		}
		if f := one.match(ofEvent, values, scores[i].Score); f != nil {
			found = append(found, f)
		}
	}
	return found, scores
}
