package rule

import (
	"cmp"
	"math"
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/table"
)

type (
	numFn  = expr.NumberFunc[*frame]
	textFn = expr.TextFunc[*frame]
	condFn = expr.ConditionFunc[*frame]
)

// maker compiles expressions to closures. Where an event is evaluated hoist is nil; where an entity answers, what only the event can
// tell is an operand that came with the gate, and hoist gives its place.
type maker struct {
	hoist func(*node) int
	local func(*reading) int

	shared sharedConditions // may be nil, and must be if hoist is set
}

// carried reports whether e comes with the gate.
func (m *maker) carried(e *node) bool {
	return m.hoist != nil && e.Binding.kind == "" && !e.IsConstant() && e.Op != expr.OpList
}

// Number implements expr.Compiler.
func (m *maker) Number(e *node) numFn {
	if m.carried(e) {
		i := m.hoist(e)
		return func(f *frame) (float64, bool) {
			if i >= len(f.operands) {
				return 0, false
			}
			o := &f.operands[i]
			return o.Number(), o.Kind != table.OperandUnknown
		}
	}
	switch {
	case e.IsLiteral() && e.Type == Money:
		minor := e.MinorUnits()
		return func(f *frame) (float64, bool) {
			if f.currency == "" || f.digits >= len(minor) {
				return 0, false
			}
			return minor[f.digits], true
		}
	case e.Op == expr.OpField && e.Sign != "": // the rate of approx, which the frame remembers
		to := e.Sign
		return func(f *frame) (float64, bool) { return f.rateTo(to) }
	case e.Op == expr.OpField:
		return numberOf(e.Binding.field)
	case e.Op == opReading:
		i := m.local(e.Binding.reading)
		return func(f *frame) (float64, bool) { return f.readings[i].Num, f.readings[i].Known }
	case e.Op == opModel:
		return func(f *frame) (float64, bool) { return f.readings[0].Num, f.readings[0].Known }
	case e.Op == opApprox:
		return m.approx(e)
	}
	return expr.CompileNumber[binding, *frame](m, e)
}

func numberOf(of *field.Field) numFn {
	get := of.Number()
	return func(f *frame) (float64, bool) { return get(f.facts, nil) }
}

// Text implements expr.Compiler.
func (m *maker) Text(e *node) textFn {
	if m.carried(e) {
		i := m.hoist(e)
		return func(f *frame) (string, bool) {
			if i >= len(f.operands) {
				return "", false
			}
			return f.operands[i].Text, f.operands[i].Kind == table.OperandText
		}
	}
	switch e.Op {
	case expr.OpField:
		return textOf(e.Binding.field)
	case opReading:
		i := m.local(e.Binding.reading)
		return func(f *frame) (string, bool) { return f.readings[i].Text, f.readings[i].Known }
	}
	return expr.CompileText[binding, *frame](m, e)
}

func textOf(of *field.Field) textFn {
	get := of.Text
	switch {
	case of.Scope == field.OfItem:
		get = itemOrAll(get)
	case of.Otherwise != "":
		return func(f *frame) (string, bool) { return cmp.Or(get(f.facts, nil), of.Otherwise), true }
	}
	return func(f *frame) (string, bool) {
		s := get(f.facts, f.item)
		return s, s != ""
	}
}

// packed makes a text comparable with one that was read from an entity.
func (m *maker) packed(e *node) textFn {
	t := m.Text(e)
	switch {
	case e.Op == opReading:
		return t
	case e.Binding.kind == "":
		return func(f *frame) (string, bool) {
			s, ok := t(f)
			if hash := clippedHash(s); hash != "" {
				return hash, ok
			}
			return table.UnpackText(table.PackText(s)), ok
		}
	}
	return func(f *frame) (string, bool) {
		s, ok := t(f)
		if len(s) > 7 && s[0] != '#' {
			s = table.UnpackText(table.PackText(s))
		}
		return s, ok
	}
}

// Condition implements expr.Compiler.
func (m *maker) Condition(e *node) condFn {
	if m.shared != nil {
		return m.shared.of(e, m.compileCond)
	}
	return m.compileCond(e)
}

func (m *maker) compileCond(e *node) condFn {
	if m.carried(e) {
		i := m.hoist(e)
		return func(f *frame) Tri {
			if i >= len(f.operands) || f.operands[i].Kind == table.OperandUnknown {
				return Unknown
			}
			return expr.TruthOf(f.operands[i].Bits != 0)
		}
	}
	if e.Binding.orUnknown {
		only := *e
		only.Binding.orUnknown = false
		k := m.compileCond(&only)
		return func(f *frame) Tri { return expr.TruthOf(k(f) != False) }
	}
	if comparesItems(e) {
		k := m.overItems(e)
		return func(f *frame) Tri { t, _ := k(f); return t }
	}

	switch {
	case e.Op == expr.OpIn:
		return m.in(e)
	case e.Op == expr.OpCompare && e.Kids[0].Type == Text:
		return m.compareTexts(e)
	case e.Op == expr.OpCall && hasDefault(e.Kids[0]): // known(): a default says nothing about what the shop has sent
		get := e.Kids[0].Binding.field.Text
		return func(f *frame) Tri { return expr.TruthOf(get(f.facts, nil) != "") }
	}
	return expr.CompileCondition[binding, *frame](m, e)
}

func hasDefault(e *node) bool { return e.Op == expr.OpField && e.Binding.field.Otherwise != "" }

func (m *maker) compareTexts(e *node) condFn {
	if e.ComparesParts() {
		return expr.CompileCondition[binding, *frame](m, e)
	}

	l, r := m.Text(e.Kids[0]), m.Text(e.Kids[1])
	if hasFeature(e) {
		l, r = m.packed(e.Kids[0]), m.packed(e.Kids[1])
	}
	l, r = orAlias(l, e.Kids[0], e.Kids[1]), orAlias(r, e.Kids[1], e.Kids[0])
	equal := equality(e)
	if e.Sign == "!=" {
		return expr.Compare(l, r, func(a, b string) bool { return !equal(a, b) })
	}
	return expr.Compare(l, r, equal)
}

// aliasOf returns the alias of a field, or nil if the expression isn't a field that has one.
func aliasOf(e *node) field.TextFunc {
	if e.Op != expr.OpField {
		return nil
	}
	return e.Binding.field.Alias
}

// orAlias makes a field equal to the constant that it is compared with, if that constant is its alias.
func orAlias(value textFn, of, constant *node) textFn {
	alias := aliasOf(of)
	if alias == nil || !constant.IsLiteral() || constant.Str == "" {
		return value
	}
	return func(f *frame) (string, bool) {
		if alias(f.facts, nil) == constant.Str {
			return constant.Str, true
		}
		return value(f)
	}
}

func (m *maker) in(e *node) condFn {
	yes := expr.TruthOf(e.Sign != expr.NotIn)
	l := e.Kids[1].Binding.list
	if e.Kids[0].Type == Number {
		n := m.Number(e.Kids[0])
		return func(f *frame) Tri {
			v, ok := n(f)
			switch {
			case !ok:
				return Unknown
			case slices.Contains(l.numbers, v):
				return yes
			}
			return -yes
		}
	}
	t, alias := m.Text(e.Kids[0]), aliasOf(e.Kids[0])
	if e.Binding.kind != "" {
		known := &list{texts: map[string]int64{}}
		for s := range l.texts {
			known.texts[table.UnpackText(table.PackText(s))] = 0
		}
		l, t = known, m.packed(e.Kids[0])
	}
	return func(f *frame) Tri {
		s, ok := t(f)
		switch {
		case !ok:
			return Unknown
		case l.has(s, f.at()):
			return yes
		case alias != nil && alias(f.facts, nil) != "" && l.has(alias(f.facts, nil), f.at()):
			return yes
		}
		return -yes
	}
}

func (f *frame) at() int64 {
	if f.facts == nil {
		return 0
	}
	return int64(f.facts.At)
}

// operandFn evaluates what a gate carries.
type operandFn func(*frame) table.Operand

func (m *maker) operand(e *node) operandFn {
	kind := map[ValueType]table.OperandKind{Number: table.OperandNumber, Money: table.OperandMoney, Text: table.OperandText, Bool: table.OperandBool,
		Time: table.OperandTime, Duration: table.OperandDuration}[e.Type]
	switch e.Type {
	case Text:
		t := m.Text(e)
		return func(f *frame) table.Operand {
			s, ok := t(f)
			if !ok {
				return table.Operand{}
			}
			return table.Operand{Kind: kind, Text: Clip(s)}
		}
	case Bool:
		c := m.Condition(e)
		return func(f *frame) table.Operand {
			switch c(f) {
			case True:
				return table.Operand{Kind: kind, Bits: 1}
			case False:
				return table.Operand{Kind: kind}
			}
			return table.Operand{}
		}
	}
	n := m.Number(e)
	return func(f *frame) table.Operand {
		v, ok := n(f)
		if !ok {
			return table.Operand{}
		}
		return table.Operand{Kind: kind, Bits: math.Float64bits(v)}
	}
}
