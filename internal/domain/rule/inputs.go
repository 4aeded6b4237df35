package rule

import (
	"fmt"
	"math"

	"github.com/cespare/xxhash/v2"

	"weir/internal/domain/table"
)

// A model's inputs are evaluated where their data is, and sent as findings with the clause number
// table.InputsClause + n. Part 0 comes from the event, and names the entities that will send the other parts. Once all
// are there, score.go turns them into one ordinary part of clause n.

// scorer is the part of a clause that a model decides.
type scorer struct {
	model     *Model
	condition *Part                 // evaluated with the score as its only reading
	own       []numFn               // the inputs that the event has by itself
	keys      []func(*Facts) string // for each part after the first
}

// addScorer compiles the part of a clause that a model decides, and the parts that collect the model's inputs.
func (c *compiler) addScorer(cl *clausePlan, condition *Part, m *Model) []*Part {
	s, r, plain := &scorer{model: m, condition: condition}, cl.rule, &maker{}
	for _, column := range m.sources[0].columns {
		s.own = append(s.own, plain.input(m.inputs[column].node))
	}
	var parts []*Part
	for i, source := range m.sources[1:] {
		p := &Part{Rule: r, Clause: table.InputsClause + cl.number, Index: i + 1, Of: len(m.sources), Kind: source.kind,
			clause: cl, ID: uint32(xxhash.Sum64String(fmt.Sprint(condition.ID, " ", source.kind)))}
		atEntity := c.makerFor(p)
		for _, column := range source.columns {
			p.inputs = append(p.inputs, atEntity.input(m.inputs[column].node))
		}
		parts, s.keys = append(parts, p), append(s.keys, c.inputKeyOf(source.kind))
	}
	cl.scorer = s
	if r.scorers == nil {
		r.scorers = map[uint32]*scorer{}
	}
	r.scorers[uint32(table.InputsClause+cl.number)] = s
	return parts
}

// inputKeyOf returns the function that finds the entity whose features a model reads. Of several sellers or products,
// that is the one of the most expensive line.
func (b *builder) inputKeyOf(kind string) func(*Facts) string {
	if !isMulti(kind) {
		return b.keyOf(kind)
	}
	return func(f *Facts) (id string) {
		most := math.Inf(-1)
		for _, item := range f.Order.Items {
			amount := float64(item.AmountMinor)
			if amount == 0 {
				amount = float64(item.Quantity) * float64(item.PriceMinor)
			}
			if key := multiKey(kind, item); key != "" && amount > most {
				id, most = key, amount
			}
		}
		return id
	}
}

// input compiles an expression to the number that a model gets.
func (m *maker) input(e *node) numFn {
	if e.Type == Bool {
		holds := m.Condition(e)
		return func(f *frame) (float64, bool) {
			t := holds(f)
			return float64(max(t, 0)), t != Unknown
		}
	}
	n, typ := m.Number(e), e.Type
	return func(f *frame) (float64, bool) {
		v, known := n(f)
		return v / inputUnit(typ, f), known
	}
}

// inputUnit returns the unit in which a model gets values of a type.
func inputUnit(typ ValueType, f *frame) float64 {
	switch typ {
	case Money:
		return math.Pow10(f.digits)
	case Duration, Time:
		return 1000
	}
	return 1
}

func appendInputs(values []float64, inputs []numFn, f *frame) []float64 {
	for _, evaluate := range inputs {
		v, known := evaluate(f)
		if !known {
			v = math.NaN()
		}
		values = append(values, v)
	}
	return values
}

// HasInputs reports whether the part collects inputs for a model, instead of deciding a condition.
func (p *Part) HasInputs() bool { return p.inputs != nil }

// Inputs evaluates the model's inputs that an entity has. It returns nil after a defect.
func (p *Part) Inputs(e *Evidence) []float64 {
	defer p.Rule.contain(e)
	return appendInputs(make([]float64, 0, len(p.inputs)), p.inputs, &e.frame)
}

// InputSource returns the number by which table.Inputs names the entity with the given key. It is never 0.
func InputSource(key string) uint32 { return uint32(xxhash.Sum64String(key)) | 1 }

// requestInputs sends the event's own inputs, and opens a gate at each entity that has others.
func (o *observing) requestInputs(cl *clausePlan) {
	s, f := cl.scorer, o.finding(cl)
	in := &table.Inputs{Values: appendInputs(make([]float64, 0, len(s.own)+len(s.condition.operands)), s.own, &o.fr),
		Sources: make([]uint32, len(s.keys))}
	for _, operand := range s.condition.operands { // they follow the inputs
		v := math.NaN()
		if x := operand(&o.fr); x.Kind != table.OperandUnknown {
			v = x.Number()
		}
		in.Values = append(in.Values, v)
	}
	for _, p := range cl.parts {
		if !p.HasInputs() {
			continue
		}
		if id := s.keys[p.Index-1](o.f); id != "" {
			in.Sources[p.Index-1] = InputSource(EntityKey(p.Kind, id))
			o.openGate(p, id, table.Gate{About: f.Entity})
		}
	}
	f.Clause, f.Parts, f.Inputs, f.Reason = table.InputsClause+f.Clause, uint32(len(s.model.sources)), in, ""
	o.out.Findings = append(o.out.Findings, f)
}

// Fill copies the inputs that a finding has to their columns. The other values stay as they are.
func (m *Model) Fill(values []float64, f *table.Finding) {
	if int(f.Part) >= len(m.sources) {
		return
	}
	sent := f.Inputs.GetValues()
	for i, column := range m.sources[f.Part].columns {
		if i < len(sent) {
			values[column] = sent[i]
		}
	}
}
