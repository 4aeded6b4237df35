package rule

import (
	"math"
	"slices"
	"strconv"
	"time"

	"weir/internal/domain/expr"
	"weir/internal/domain/table"
	"weir/internal/domain/window"
	"weir/internal/event"
)

// atom is one comparison of a rule, ready to be explained.
type atom struct {
	text    string
	sign    string
	left    showFn
	right   showFn // nil: a plain condition
	reading int    // what left is read from, index in Part.Readings; -1: no feature by itself
	others  []other
	cond    condFn // of an alternative: told only where it holds; nil: it holds wherever the part does
}

// other is a reading inside a comparison that is more than it: its value is told by itself.
type other struct {
	text  string
	index int
	typ   ValueType
}

type showFn func(*frame) string

// explainer makes atoms in the context of a maker.
type explainer struct{ m *maker }

// atoms are the comparisons of a condition.
func (x explainer) atoms(e *node) []atom { return x.under(e, false) }

func (x explainer) under(e *node, alternative bool) (all []atom) {
	if e.Op == expr.OpAnd || e.Op == expr.OpOr {
		for _, k := range e.Kids {
			all = append(all, x.under(k, alternative || e.Op == expr.OpOr)...)
		}
		return all
	}
	all = x.leaf(e)
	if alternative {
		for i := range all {
			all[i].cond = x.m.Condition(e)
		}
	}
	return all
}

func (x explainer) leaf(e *node) []atom {
	if e.Op == expr.OpCompare || e.Op == expr.OpIn {
		a := atom{text: e.Text, sign: e.Sign, reading: -1, left: x.show(e.Kids[0]), right: x.show(e.Kids[1])}
		if e.Op == expr.OpCompare {
			x.showThresholds(e, &a)
		}
		if comparesItems(e) && !x.m.carried(e) {
			a.left, a.right = x.showDecidingItem(e, a.left), x.showDecidingItem(e, a.right)
		}
		x.readings(e, &a)
		return []atom{a}
	}
	a := atom{text: e.Text, reading: -1, left: x.show(e)}
	x.readings(e, &a)
	return []atom{a}
}

// showThresholds shows a constant as money if it is compared with a converted amount.
func (x explainer) showThresholds(e *node, a *atom) {
	for i, side := range []*showFn{&a.left, &a.right} {
		if currency := approxCurrency(e.Kids[1-i]); currency != "" && e.Kids[i].IsConstant() {
			*side = showMajor("", x.m.Number(e.Kids[i]), currency)
		}
	}
}

// showMajor shows a number of major units as money, after a prefix.
func showMajor(prefix string, n numFn, currency string) showFn {
	unit := minorPerMajor(currency)
	return func(f *frame) string {
		v, ok := n(f)
		if !ok {
			return Show(Value{}, currency)
		}
		return prefix + Show(Value{Money, true, v * unit, ""}, currency)
	}
}

// readings finds the features of a comparison.
func (x explainer) readings(e *node, a *atom) {
	if e.Binding.kind == "" || e.Binding.isUncited {
		return
	}
	if len(e.Kids) > 0 && e.Kids[0].Op == opReading {
		a.reading = x.m.local(e.Kids[0].Binding.reading)
	}
	var walk func(*node)
	walk = func(k *node) {
		if k.Op == opReading {
			i := x.m.local(k.Binding.reading)
			if i != a.reading && !slices.ContainsFunc(a.others, func(o other) bool { return o.index == i }) {
				a.others = append(a.others, other{k.Binding.reading.Text, i, k.Type})
			}
		}
		for _, kid := range k.Kids {
			walk(kid)
		}
	}
	walk(e)
}

func (x explainer) show(e *node) showFn {
	switch {
	case e.Op == expr.OpList:
		text := e.Text
		return func(*frame) string { return text }
	case e.Type == Text:
		t := x.m.Text(e)
		return func(f *frame) string {
			s, ok := t(f)
			return Show(Value{Text, ok, 0, s}, f.currency)
		}
	case e.Type == Bool:
		c := x.m.Condition(e)
		return func(f *frame) string { return [...]string{"false", "unknown", "true"}[c(f)+1] }
	}
	if currency := approxCurrency(e); currency != "" {
		return showMajor("about ", x.m.Number(e), currency)
	}
	n, typ := x.m.Number(e), e.Type
	return func(f *frame) string {
		v, ok := n(f)
		return Show(Value{typ, ok, v, ""}, f.currency)
	}
}

// Show is a value for a person.
func Show(v Value, currency string) string {
	if !v.Known {
		return "unknown"
	}
	switch v.Type {
	case Text:
		return v.Text
	case Money:
		return event.FormatMoney(int64(math.Round(v.Num)), currency)
	case Time:
		return time.UnixMilli(int64(v.Num)).UTC().Format("2006-01-02T15:04:05.999Z07:00")
	case Duration:
		return duration(time.Duration(v.Num) * time.Millisecond)
	}
	if v.Num == math.Trunc(v.Num) && math.Abs(v.Num) < 1e15 {
		return strconv.FormatInt(int64(v.Num), 10)
	}
	return strconv.FormatFloat(v.Num, 'g', 6, 64)
}

func duration(d time.Duration) string {
	switch {
	case d < 0:
		return "-" + duration(-d)
	case d%time.Minute == 0:
		return window.FormatSpan(d)
	}
	return d.String()
}

// predicates explains atoms over a frame.
func predicates(atoms []atom, f *frame, texts func(i int) string) (out []*table.Predicate, feature []int) {
	for i := range atoms {
		a := &atoms[i]
		if a.cond != nil && a.cond(f) != True {
			continue
		}
		p := &table.Predicate{Text: a.text, Observed: a.left(f), Operator: a.sign}
		if a.right != nil {
			p.Threshold = a.right(f)
		}
		if a.reading >= 0 {
			p.Feature = texts(a.reading)
		}
		out, feature = append(out, p), append(feature, a.reading)
		for _, o := range a.others {
			v := f.readings[o.index]
			v.Type = o.typ
			out = append(out, &table.Predicate{Text: o.text, Observed: Show(v, f.currency), Feature: o.text})
			feature = append(feature, o.index)
		}
	}
	return out, feature
}

func (p *Part) explain(e *Evidence) (explained []*table.Predicate, feature []int) {
	defer p.Rule.contain(nil)
	return predicates(p.atoms, &e.frame, func(i int) string { return p.texts[i] })
}

func (p *Part) score(e *Evidence, gate uint8) (score int64, reason string) {
	defer p.Rule.contain(nil)
	score, reason = p.Rule.Score, p.Rule.Reason
	if g := int64(gate); g > score {
		score, reason = g, p.Rule.bandReason(g)
	}
	for i := range p.bands {
		if b := &p.bands[i]; b.score > score && b.cond(&e.frame) == True {
			score, reason = b.score, b.reason
		}
	}
	if reason == "" {
		reason = p.Rule.Reason
	}
	return score, reason
}

// bandReason is the reason of a band that the event alone decided.
func (r *Rule) bandReason(score int64) string {
	for _, b := range r.bands {
		if b.score == score {
			return b.reason
		}
	}
	return ""
}
