package expr

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"github.com/expr-lang/expr/ast"
)

// signs maps operators and quotes that people often type to the ones the language expects. Longer ones come first, so
// that they match before their prefixes.
var signs = []struct{ written, meant string }{
	{"===", "=="}, {"<>", "!="}, {"=<", "<="}, {"=>", ">="}, {"≥", ">="}, {"≤", "<="}, {"≠", "!="}, {"=", "=="},
	{"&", "and"}, {"|", "or"},
	{"“", `"`}, {"”", `"`}, {"„", `"`}, {"‘", "'"}, {"’", "'"},
}

// listInParens matches the start of a SQL-style list, such as "in (a".
var listInParens = regexp.MustCompile(`\bin\s*\(([^()]*)$`)

// spelledDuration matches a duration whose unit is spelled out or follows a space, such as "15 minutes".
var spelledDuration = regexp.MustCompile(`(?i)^[0-9]+(\s*(sec|second|min|minute|hr|hour|day|week)s?|\s+[smhdw])\b`)

// sqlWords has what to write instead of some words and functions of SQL.
var sqlWords = map[string]string{
	"is":       "known(x) or not known(x)",
	"between":  "x >= 10 and x <= 20",
	"like":     `x contains "text", or startsWith, endsWith or matches`,
	"case":     "condition ? a : b",
	"interval": "a duration like 30s, 15m, 2h or 7d",
	"distinct": "distinct(x) for the number of different values",
	"coalesce": "known(x) ? x : 0",
	"ifnull":   "known(x) ? x : 0",
}

// insteadOfSQL returns the advice for such a word, or "" for any other.
func insteadOfSQL(word string) string {
	if meant := sqlWords[strings.ToLower(word)]; meant != "" {
		return instead(word, meant)
	}
	return ""
}

func instead(written, meant string) string {
	return fmt.Sprintf("%s is not part of the expression language; write %s", written, meant)
}

// advice suggests a fix for a syntax error at the given rune offset. It returns "" unless the error is a common
// mistake.
func (t *sourceText) advice(at int) string {
	at = min(max(at, 0), len(t.runes))
	before, rest := string(t.runes[:at]), string(t.runes[at:])
	if strings.HasPrefix(rest, ",") {
		if number := numberAround(before, rest); number != "" {
			return instead(number, plainNumber(number))
		}
		if list := listInParens.FindStringSubmatch(before); list != nil {
			last, _, _ := strings.Cut(rest, ")")
			return fmt.Sprintf("a list needs square brackets; write in [%s]", quoted(list[1]+last))
		}
	}
	start := at
	for start > 0 && unicode.IsSpace(t.runes[start-1]) {
		start--
	}
	for start > 0 && isWord(t.runes[start-1]) {
		start--
	}
	for _, from := range []string{rest, string(t.runes[start:])} {
		if written := spelledDuration.FindString(from); written != "" {
			return instead(written, "a duration like 30s, 15m, 2h or 7d")
		}
	}
	for _, word := range []string{t.word(at), t.word(start)} {
		if meant := operatorWord(word); meant != "" {
			return instead(word, meant)
		}
		if advice := insteadOfSQL(word); advice != "" {
			return advice
		}
	}
	for _, s := range signs {
		if strings.HasPrefix(rest, s.written) || at > 0 && len(s.written) > 1 &&
			strings.HasPrefix(string(t.runes[at-1:]), s.written) {
			return instead(s.written, s.meant)
		}
	}
	return ""
}

// operatorWord returns the correct spelling of an operator written in the wrong case, such as AND, or "" for any other
// word.
func operatorWord(word string) string {
	for _, known := range Operators {
		if strings.EqualFold(known.Name, word) && known.Name != word {
			return known.Name
		}
	}
	return ""
}

const digitsAndMarks = "0123456789.,"

func numberAround(before, rest string) string {
	left := before[len(strings.TrimRight(before, digitsAndMarks)):]
	right := rest[:len(rest)-len(strings.TrimLeft(rest, digitsAndMarks))]
	if left == "" || len(right) < 2 {
		return ""
	}
	return left + right
}

// plainNumber removes thousands separators from a number and turns a decimal comma into a point. A single comma counts
// as a decimal comma unless exactly three digits follow it.
func plainNumber(text string) string {
	comma, point := strings.LastIndexByte(text, ','), strings.LastIndexByte(text, '.')
	if point > comma || point < 0 && (strings.Count(text, ",") > 1 || len(text)-comma == 4) {
		return strings.ReplaceAll(text, ",", "")
	}
	return strings.ReplaceAll(strings.ReplaceAll(text, ".", ""), ",", ".")
}

// quoted adds quotes to the items of a comma-separated list, except to numbers and items that already have them.
func quoted(list string) string {
	items := strings.Split(list, ",")
	for i, item := range items {
		items[i] = strings.TrimSpace(item)
		if strings.Trim(items[i], "0123456789.") != "" &&
			!strings.ContainsAny(items[i], `"'`) {
			items[i] = fmt.Sprintf("%q", items[i])
		}
	}
	return strings.Join(items, ", ")
}

// withoutQuotes improves the error for an unknown name if a string is compared with it. The user probably forgot the
// quotes, which the short forms of conditions don't need.
func withoutQuotes(left Type, right ast.Node, err error) error {
	unknown, ok := err.(*Error)
	if !ok || unknown.Name == "" || left != Text {
		return err
	}
	switch right.(type) {
	case *ast.IdentifierNode, *ast.ArrayNode:
		if unknown.Similar != "" {
			return Errorf(unknown.At, "%s (if you meant a string, write %q)", unknown.Message, unknown.Name)
		}
		return Errorf(unknown.At, "%s is not a field; if you meant a string, write %q", unknown.Name, unknown.Name)
	}
	return err
}
