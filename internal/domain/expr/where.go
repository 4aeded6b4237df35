package expr

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// Short is a condition in the short form, such as country:DE or total>=100.
type Short struct {
	Field, Operator string
	Value           string // percent-encoded
}

var (
	shortSyntax = regexp.MustCompile(`(?s)^\s*([\w.]+)\s*(!:|<=|>=|[:<>~])(.*)$`)
	// shortBound matches what may follow <, <=, > or >= in the short form: a number, a time, or a word without a space
	// before it. So total > amount is an expression.
	shortBound = regexp.MustCompile(`^\s*-?\d[\w.:+%-]*( \d[\w.:+%-]*)?\s*$|^[^\s*/+"'(]*$|^\(none\)$`)
	// addsField matches what looks like a bound, but ends a comparison such as total > 100-refund.
	addsField       = regexp.MustCompile(`^\s.*([+-][a-z_]|%[a-z_]\w\w)`)
	startsWithDigit = regexp.MustCompile(`^\s*\d`)

	escaper = strings.NewReplacer("%", "%25", ",", "%2C")
)

// ParseShort returns the parts of a condition in the short form, or false if it is an expression.
func ParseShort(condition string) (Short, bool) {
	m := shortSyntax.FindStringSubmatch(condition)
	if m == nil || strings.ContainsAny(m[2], "<>") && (!shortBound.MatchString(m[3]) || addsField.MatchString(m[3])) {
		return Short{}, false
	}
	return Short{m[1], m[2], m[3]}, true
}

// Escape encodes a value for the short form.
func Escape(value string) string { return escaper.Replace(value) }

// MaxExpressions limits the expressions in a list of conditions.
const MaxExpressions = 64

// TooMany is the last condition that SplitWhere returns for a list that is past that limit. It is no valid condition.
const TooMany = "…"

// SplitWhere returns the conditions of a question one by one. All must hold, except that several field:value for the
// same field are alternatives.
//
// It writes the tests for equality at the top of an expression in the short form, so country == "DE" and total > cost
// becomes two conditions. Windowed metrics, masks and the audit log then see the same as if the user had written
// country:DE. The callback returns a field's constant as events have it, or false to leave the test as it is.
func SplitWhere(list []string, constant func(field, text string) (string, bool)) (conditions []string) {
	var expressions []string
	isSelected := map[string]bool{}
	for _, rest := range list {
		for rest != "" {
			first, after, _ := strings.Cut(rest, ",")
			short, isShort := ParseShort(first)
			switch {
			case isShort:
				conditions = append(conditions, first)
				isSelected[short.Field] = isSelected[short.Field] || short.Operator == ":"
			case first == "":
			case len(expressions) == MaxExpressions || len(rest) > MaxExpressions*MaxBytes:
				return append(conditions, TooMany)
			default:
				first, after, _ = Cut(rest, ",")
				expressions = append(expressions, first)
			}
			rest = after
		}
	}

	for _, source := range expressions {
		for _, part := range conjuncts(source) {
			conditions = append(conditions, shorten(part, isSelected, constant)...)
		}
	}
	return conditions
}

// conjuncts splits an expression at each `and` at its top. It leaves one alone that has a mistake or is too large, so
// that the error has the right position.
func conjuncts(source string) []string {
	root, text, err := parse(source, false)
	if err != nil || size(root) > MaxNodes {
		return []string{strings.TrimSpace(source)}
	}

	var parts []string
	end := len(text.runes)
	for {
		and, ok := root.(*ast.BinaryNode)
		if !ok || and.Operator != "and" && and.Operator != "&&" || isOpen(text.runes[:and.Location().From]) {
			break
		}
		if at := and.Location(); string(text.runes[at.From:at.To]) != and.Operator { // the parser made it of a < b < c
			break
		}
		parts = append(parts, strings.TrimSpace(string(text.runes[and.Location().To:end])))
		root, end = and.Left, and.Location().From
	}
	parts = append(parts, strings.TrimSpace(string(text.runes[:end])))
	slices.Reverse(parts)
	return parts
}

func size(n ast.Node) int {
	total := 1
	for _, operand := range operands(n) {
		total += size(operand)
	}
	return total
}

// shorten returns the short forms of a test for equality, or else the expression itself. It doesn't select a field a
// second time, which would add alternatives.
func shorten(source string, isSelected map[string]bool, constant func(field, text string) (string, bool)) []string {
	asIs := []string{source}
	if short, ok := ParseShort(source); ok && !startsWithDigit.MatchString(short.Value) {
		asIs[0] = "(" + source + ")" // in the short form, a>b would compare with the text "b"
	}

	checker := Checker[struct{}]{Bind: func(field *Node[struct{}]) error {
		field.Type = Text
		return nil
	}}
	e, err := checker.Parse(source)
	if err != nil {
		return asIs
	}
	q, ok := e.Equality()
	if !ok || !q.Negate && isSelected[q.Field.Str] || strings.Contains(q.Field.Str, ".") {
		return asIs
	}

	var short []string
	for _, value := range q.Values {
		if value != "" {
			value, ok = constant(q.Field.Str, value)
			if !ok {
				return asIs
			}
		}
		short = append(short, q.Field.Str+map[bool]string{false: ":", true: "!:"}[q.Negate]+Escape(cmp.Or(value, None)))
	}
	isSelected[q.Field.Str] = isSelected[q.Field.Str] || !q.Negate
	return short
}
