package expr

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Aggregate is a function of many rows, such as count or p95(total if paid).
type Aggregate struct {
	Function     string
	Argument, If string // "" if there is none
	// ArgumentAt and IfAt are the runes of the source at which those start.
	ArgumentAt, IfAt int
}

// AggregateNames lists the functions that both metrics and questions have, with two examples of percentiles.
var AggregateNames = []string{"count", "sum", "avg", "min", "max", "distinct", "p50", "p95"}

var (
	aggregateSyntax  = regexp.MustCompile(`(?s)^\s*([\w.]+)\s*(?:\((.*)\))?\s*$`)
	percentileSyntax = regexp.MustCompile(`^p(100|\d\d?(\.\d+)?)$`)
	nameSyntax       = regexp.MustCompile(`(?s)^\s*(\w+)\s*=([^=].*)$`)
)

// ParseAggregate splits an aggregate into its parts, without checking them. It returns false for any other text.
func ParseAggregate(source string) (a Aggregate, ok bool) {
	at := aggregateSyntax.FindStringSubmatchIndex(source)
	if at == nil {
		return a, false
	}
	a.Function = source[at[2]:at[3]]
	if at[4] < 0 {
		return a, true
	}

	a.ArgumentAt = utf8.RuneCountInString(source[:at[4]])
	inner := source[at[4]:at[5]]
	if end := closingBracket([]rune(source)); end >= 0 && end < a.ArgumentAt+utf8.RuneCountInString(inner) {
		return a, false // as in sum(a) + sum(b)
	}
	argument, condition, _ := Cut(" "+inner, " if ")
	a.Argument, a.If = strings.TrimSpace(argument), condition
	if a.Function == "count" && a.Argument == "*" { // as in SQL
		a.Argument = ""
	}
	a.IfAt = a.ArgumentAt + utf8.RuneCountInString(inner) - utf8.RuneCountInString(condition)
	a.ArgumentAt += len(inner) - len(strings.TrimLeft(inner, " "))
	return a, true
}

// Percentile returns the quantile of a function such as p95, or false for any other.
func Percentile(function string) (quantile float64, ok bool) {
	if !percentileSyntax.MatchString(function) {
		return 0, false
	}
	quantile, err := strconv.ParseFloat(function[1:]+"e-2", 64)
	return quantile, err == nil
}

// callsAggregate reports whether a text starts with an aggregate that has brackets.
func callsAggregate(text []rune) bool {
	bracket := slices.Index(text, '(')
	if bracket < 0 {
		return false
	}
	function := strings.TrimSpace(string(text[:bracket]))
	_, isPercentile := Percentile(function)
	return (isPercentile || slices.Contains(AggregateNames, function)) && closingBracket(text) > 0
}

// CutName splits name=expression. A text without a name is its own.
func CutName(text string) (name, expression string) {
	if m := nameSyntax.FindStringSubmatch(text); m != nil {
		return m[1], strings.TrimSpace(m[2])
	}
	text = strings.TrimSpace(text)
	return text, text
}
