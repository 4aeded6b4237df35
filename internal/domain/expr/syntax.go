package expr

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/parser"
)

// The limits of an expression.
const (
	MaxBytes = 4 << 10
	MaxNodes = 300
	MaxDepth = 64 // of brackets
)

// Error is a mistake in an expression.
type Error struct {
	At      int // the rune of the source
	Message string
	Name    string // that is unknown, if that is the mistake
	Similar string // a suggestion for that name, if there is one
}

func (e *Error) Error() string { return e.Message }

// Errorf returns an *Error at a rune of the source.
func Errorf(at int, format string, args ...any) error {
	return &Error{At: at, Message: fmt.Sprintf(format, args...)}
}

// Located adds the position to an *Error, for a reader who has no file with lines and columns.
func Located(source string, err error) error {
	if wrong, ok := err.(*Error); ok {
		return fmt.Errorf("%w (at character %d of %.80q)", err, wrong.At+1, source)
	}
	return err
}

// sourceText is an expression as it is shown to expr-lang's parser. That has no durations and no @lists, and some names
// of features are built-in functions there. So the first letter of each of these is replaced by one that makes it a
// plain name, and what was meant is read from the original at the same place.
type sourceText struct {
	runes []rune
	shown []rune
}

var durationText = regexp.MustCompile(`^([0-9]+(ms|s|m|h|d|w|y))+$`)

// IsDuration reports whether a word is a duration, such as 1h30m.
func IsDuration(word string) bool { return durationText.MatchString(word) }

// newSourceText prepares a source. If hasAggregates is set, each aggregate is shown as one name.
func newSourceText(source string, hasAggregates bool) (*sourceText, error) {
	if len(source) > MaxBytes {
		return nil, Errorf(utf8.RuneCountInString(source[:MaxBytes]), "expression is too long: %d bytes (maximum %d)",
			len(source), MaxBytes)
	}
	t := &sourceText{runes: []rune(source)}
	t.shown = slices.Clone(t.runes)

	for i := 0; i < len(t.runes); {
		switch r := t.runes[i]; {
		case isQuote(r):
			i = t.skipString(i)
		case r == '@':
			t.shown[i] = 'L'
			i = t.skipWord(i + 1)
		case isWord(r):
			i = t.disguise(i, hasAggregates)
		default:
			i++
		}
	}
	return t, nil
}

// checkDepth returns the error for brackets past MaxDepth. It leaves a source past MaxBytes to parse.
func checkDepth(source string) error {
	if len(source) > MaxBytes {
		return nil
	}
	for i, depth := range outsideStrings([]rune(source)) {
		if depth > MaxDepth {
			return Errorf(i, "expression is nested too deeply: more than %d brackets", MaxDepth)
		}
	}
	return nil
}

// disguise makes a plain name of the word at a rune if it needs that, and returns its end.
func (t *sourceText) disguise(start int, hasAggregates bool) int {
	end := t.skipWord(start)
	word, next := string(t.runes[start:end]), t.skipSpace(end)
	isCall := next < len(t.runes) && t.runes[next] == '('

	switch {
	case IsDuration(word):
		t.shown[start] = 'D'
	case hasAggregates && callsAggregate(t.runes[start:]):
		end = start + closingBracket(t.runes[start:]) + 1
		copy(t.shown[start:end], slices.Repeat([]rune{'A'}, end-start))
	case isCall && !unicode.IsDigit(t.runes[start]) && !IsOperator(word):
		t.shown[start] = unicode.ToUpper(t.runes[start])
	}
	return end
}

// Operator is an operator that is written as a word.
type Operator struct{ Name, Help string }

// Operators lists all of them.
var Operators = []Operator{
	{"and", "both conditions are true"},
	{"or", "at least one condition is true"},
	{"not", "the condition is false"},
	{"in", "the value is on a list: country in [\"DE\", \"AT\"], or in a rule, ip not in @allow"},
	{"contains", "the string contains another"},
	{"startsWith", "the string starts with another"},
	{"endsWith", "the string ends with another"},
	{"matches", "the string matches a regular expression"},
}

// IsOperator reports whether a word is one of the Operators.
func IsOperator(word string) bool {
	return slices.ContainsFunc(Operators, func(o Operator) bool { return o.Name == word })
}

func isWord(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }

func isQuote(r rune) bool { return r == '"' || r == '\'' || r == '`' }

// nesting returns 1 for an opening bracket, and -1 for a closing one.
func nesting(r rune) int {
	switch r {
	case '(', '[', '{':
		return 1
	case ')', ']', '}':
		return -1
	}
	return 0
}

func (t *sourceText) skipWord(i int) int {
	for i < len(t.runes) && isWord(t.runes[i]) {
		i++
	}
	return i
}

func (t *sourceText) skipSpace(i int) int {
	for i < len(t.runes) && unicode.IsSpace(t.runes[i]) {
		i++
	}
	return i
}

// skipString returns the end of the string that starts at a rune. That is beyond the text if it isn't closed.
func (t *sourceText) skipString(i int) int {
	quote := t.runes[i]
	for i++; i < len(t.runes) && t.runes[i] != quote; i++ {
		if t.runes[i] == '\\' && quote != '`' {
			i++
		}
	}
	return i + 1
}

// word returns the original text of the name at a rune.
func (t *sourceText) word(at int) string {
	start := at
	if at < len(t.runes) && t.runes[at] == '@' {
		at++
	}
	return string(t.runes[start:t.skipWord(at)])
}

// name returns the name that a node is, such as total or card.country, or "" if it is something else.
func (t *sourceText) name(n ast.Node) string {
	switch v := n.(type) {
	case *ast.IdentifierNode:
		return string(t.runes[v.Location().From:min(v.Location().To, len(t.runes))])
	case *ast.MemberNode:
		base, isName := v.Node.(*ast.IdentifierNode)
		property, isText := v.Property.(*ast.StringNode)
		if isName && isText && !v.Optional && !v.Method {
			return t.name(base) + "." + property.Value
		}
	}
	return ""
}

// span returns the source of a node, with single spaces.
func (t *sourceText) span(n ast.Node) string {
	from, to := extent(n)
	from, to = max(from, 0), min(to, len(t.runes))
	for to < len(t.runes) && isOpen(t.runes[from:to]) { // the place of a node ends with its last part
		to++
	}
	return strings.Join(strings.Fields(string(t.runes[from:to])), " ")
}

func extent(n ast.Node) (from, to int) {
	from, to = n.Location().From, n.Location().To
	if _, isChoice := n.(*ast.ConditionalNode); isChoice { // the parser gives it the place of the next token
		from, to = extent(operands(n)[0])
	}
	for _, operand := range operands(n) {
		first, last := extent(operand)
		from, to = min(from, first), max(to, last)
	}
	return from, to
}

// operands returns the parts of a node of any kind that the language has.
func operands(n ast.Node) []ast.Node {
	switch v := n.(type) {
	case *ast.BinaryNode:
		return []ast.Node{v.Left, v.Right}
	case *ast.UnaryNode:
		return []ast.Node{v.Node}
	case *ast.ConditionalNode:
		return []ast.Node{v.Cond, v.Exp1, v.Exp2}
	case *ast.MemberNode:
		return []ast.Node{v.Node, v.Property}
	case *ast.CallNode:
		return append([]ast.Node{v.Callee}, v.Arguments...)
	case *ast.ArrayNode:
		return v.Nodes
	}
	return nil
}

// parse returns expr-lang's tree of a source.
func parse(source string, hasAggregates bool) (node ast.Node, text *sourceText, err error) {
	if strings.TrimSpace(source) == "" {
		return nil, nil, Errorf(0, "missing expression")
	}
	if text, err = newSourceText(source, hasAggregates); err != nil {
		return nil, nil, err
	}
	defer func() {
		if r := recover(); r != nil {
			err = Errorf(0, "cannot parse the expression: %v", r)
		}
	}()

	tree, err := parser.Parse(string(text.shown))
	if err == nil {
		return tree.Node, text, nil
	}
	at, message := 0, err.Error()
	if e, ok := err.(*file.Error); ok {
		at, message = e.From, e.Message
	}
	message, _, _ = strings.Cut(message, "\n")
	if advice := text.advice(at); advice != "" {
		message = advice
	}
	return nil, nil, Errorf(at, "%s", message)
}

// CheckSyntax returns the *Error for an expression that can't be parsed.
func CheckSyntax(source string) error {
	if err := checkDepth(source); err != nil {
		return err
	}
	_, _, err := parse(source, false)
	return err
}

// IsName reports whether a text is a plain name, such as total.
func IsName(text string) bool {
	return text != "" && !strings.ContainsFunc(text, func(r rune) bool { return !isWord(r) })
}

// Names returns the names that an expression reads, each once. They are all that a Checker would bind, so access can be
// checked by them. An expression that can't be parsed has none.
func Names(source string) []string {
	if IsName(source) && !IsDuration(source) {
		return []string{source}
	}
	names, _ := namesIn(source, false)
	return names
}

// Aggregates is like Names, for a condition on aggregates, each of which counts as one name.
func Aggregates(source string) ([]string, error) { return namesIn(source, true) }

func namesIn(source string, hasAggregates bool) (names []string, _ error) {
	root, text, err := parse(source, hasAggregates)
	if err != nil {
		return nil, err
	}

	var visit func(n ast.Node)
	visit = func(n ast.Node) {
		if name := text.name(n); name != "" {
			if !IsDuration(name) && !slices.Contains(names, name) {
				names = append(names, name)
			}
			return
		}
		parts := operands(n)
		if _, isCall := n.(*ast.CallNode); isCall {
			parts = parts[1:]
		}
		for _, part := range parts {
			visit(part)
		}
	}
	visit(root)
	return names, nil
}
