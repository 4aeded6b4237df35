package metric

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/table"
)

// condition is a metric's where. Its tests of labels are kept apart from the rest, because an index of orders can run
// them, and because they are the fastest.
type condition struct {
	text  string // canonical; the metric's hash depends on it
	tests []labelTest
	rest  []*Expression
	holds func(*Facts, *table.Item) bool

	isShort bool   // it is a single test in the short form
	never   error  // it compares with a value that no event can have
	warning string // it may not mean what it seems to
}

// labelTest holds if a label has one of the values or, with negate, none of them.
type labelTest struct {
	field  *field.Field
	values []string // as labels have them
	negate bool
}

// parseCondition compiles a where. A single test of a label may be in the short form, as in region == SP.
func (s source) parseCondition(text string) (*condition, error) {
	short, isShort := parseShort(text)
	if isShort && isLabel(s.field(short.name)) {
		c := s.shortCondition(short)
		if c.never == nil || c.warning == "" { // otherwise it is like country != shipping_country
			return c.compile(), nil
		}
	}

	e, err := s.parse(text, 0)
	if err == nil {
		err = e.Require(expr.Bool)
	}
	if err != nil {
		return nil, err
	}

	c := &condition{text: e.String()}
	c.add(e)
	return c.compile(), nil
}

// add adds the parts of a checked condition.
func (c *condition) add(e *Expression) {
	for _, part := range e.Conjuncts() {
		q, isTest := part.Equality()
		if !isTest || !isLabel(q.Field.Binding) {
			c.rest = append(c.rest, part)
			continue
		}
		test := labelTest{field: q.Field.Binding, negate: q.Negate}
		for _, value := range q.Values {
			test.values = append(test.values, LabelValue(value))
		}
		c.tests = append(c.tests, test)
	}
}

func (c *condition) compile() *condition {
	var parts []func(*Facts, *table.Item) bool
	for _, test := range c.tests {
		get := test.field.Labelled()
		parts = append(parts, func(f *Facts, item *table.Item) bool {
			return slices.Contains(test.values, LabelValue(get(f, item))) != test.negate
		})
	}
	for _, e := range c.rest {
		holds := compiler.Condition(e)
		parts = append(parts, func(f *Facts, item *table.Item) bool { return holds(subject{f, item}) == expr.True })
	}

	c.holds = parts[0]
	for _, next := range parts[1:] {
		before := c.holds
		c.holds = func(f *Facts, item *table.Item) bool { return before(f, item) && next(f, item) }
	}
	return c
}

// shortTest is name == value, name != value or name in (value, value). Its values need no quotes.
type shortTest struct {
	text, name string
	negate     bool
	values     []string
	word       string // its only value, if that has no quotes
}

var (
	shortSyntax = regexp.MustCompile(`(?s)^\s*(\S+) \s*(?:([=!]=)(.*)|in\s*\((.*)\)\s*)$`)
	// joinsStrings matches the middle of a == 'x' and b == 'y', which isn't one value.
	joinsStrings = regexp.MustCompile(`'\s+(and|or|&&|\|\|)\s.*'`)
)

func parseShort(text string) (t shortTest, ok bool) {
	m := shortSyntax.FindStringSubmatch(text)
	if m == nil {
		return t, false
	}
	t = shortTest{text: text, name: m[1], negate: m[2] == "!=", values: []string{m[3]}}
	if m[2] == "" {
		t.values = strings.Split(m[4], ",")
	}

	for i, written := range t.values {
		value, isQuoted := unquote(strings.TrimSpace(written))
		if strings.Contains(value, `"`) || joinsStrings.MatchString(value) ||
			!isQuoted && (value == "" || strings.ContainsAny(value, `=!(), `)) {
			return t, false
		}
		t.values[i] = value
		if !isQuoted && m[2] != "" {
			t.word = value
		}
	}
	return t, true
}

// unquote takes single quotes, which mean the same in rules, and those of documents too.
func unquote(text string) (inner string, quoted bool) {
	for _, q := range []string{`""`, "''", "“”", "„“", "‘’"} {
		marks := []rune(q)
		if inner, ok := strings.CutPrefix(text, string(marks[0])); ok {
			if inner, ok = strings.CutSuffix(inner, string(marks[1])); ok {
				return inner, true
			}
		}
	}
	return text, false
}

// normalize gives the values the spelling of labels. It returns an error if no event can have one of them.
func (t *shortTest) normalize() (never error) {
	for i, value := range t.values {
		if value != "" && value != None && value != Other {
			if constant, err := field.Constant(field.InputOf(t.name), value); err != nil {
				never = cmp.Or(never, fmt.Errorf("condition %q: %w", t.text, err))
			} else {
				value = constant
			}
		}
		t.values[i] = LabelValue(value) // "" means that it is missing
	}
	slices.Sort(t.values)
	return never
}

func (s source) shortCondition(t shortTest) *condition {
	c := &condition{never: t.normalize(), isShort: true}
	c.text = fmt.Sprintf("%s %v %q", t.name, t.negate, t.values)
	c.tests = []labelTest{{s.field(t.name), t.values, t.negate}}
	if slices.Contains([]string{"null", "nil"}, strings.ToLower(t.word)) {
		c.never = fmt.Errorf("%s would be read as text; write known(%s) or not known(%[2]s)", t.word, t.name)
	}
	if s.field(t.word) != nil {
		c.warning = fmt.Sprintf("this compares %s with the text %q; put that in quotes, or to compare with the "+
			"field %[2]s, write (%s)", t.name, t.word, strings.TrimSpace(t.text))
	}
	return c
}

// Where returns the tests of labels in the metric's condition, and its other parts. All must hold.
func (m *Metric) Where() (tests []Test, rest []*Expression) {
	if m.where == nil {
		return nil, nil
	}
	for _, t := range m.where.tests {
		tests = append(tests, Test{t.field.Name, t.field.Scope, t.values, t.negate})
	}
	return tests, m.where.rest
}

// Stage returns the funnel stage that the metric's condition selects, or "" if it doesn't select exactly one.
func (m *Metric) Stage() string {
	tests, _ := m.Where()
	for _, t := range tests {
		if t.Name == "stage" && !t.Negate && len(t.Values) == 1 {
			return t.Values[0]
		}
	}
	return ""
}
