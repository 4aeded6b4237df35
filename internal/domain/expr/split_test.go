package expr_test

import (
	"slices"
	"strings"
	"testing"

	"weir/internal/domain/expr"
)

func asWritten(_, text string) (string, bool) { return text, true }

func TestSplitIgnoresBracketsAndStrings(t *testing.T) {
	for text, want := range map[string][]string{
		"":                          {""},
		"a,,b,":                     {"a", "", "b", ""},
		"f(a, [b, c]),é":            {"f(a, [b, c])", "é"},
		`a == "x,\",(",b`:           {`a == "x,\",("`, "b"},
		"a == 'x,y',b == `\\`,c":    {"a == 'x,y'", "b == `\\`", "c"},
		"name:men's,other:women's":  {"name:men's", "other:women's"},
		`size:"12,country:DE`:       {`size:"12`, "country:DE"},
		"smiley::),country:DE,f(a,": {"smiley::)", "country:DE", "f(a", ""},
	} {
		if got := expr.Split(text, ","); !slices.Equal(got, want) {
			t.Errorf("%s gives %q, want %q", text, got, want)
		}
	}

	before, after, found := expr.Cut("sum(a / 2)/count/2", "/")
	if before != "sum(a / 2)" || after != "count/2" || !found {
		t.Errorf("got %q, %q and %t", before, after, found)
	}
	if before, after, found := expr.Cut(`a == " if "`, " if "); before != `a == " if "` || after != "" || found {
		t.Errorf("got %q, %q and %t", before, after, found)
	}
}

func TestCutName(t *testing.T) {
	for text, want := range map[string][2]string{
		" country ": {"country", "country"}, "big = total >= 5": {"big", "total >= 5"}, "a == b": {"a == b", "a == b"},
		"a != b": {"a != b", "a != b"}, "same=a==b": {"same", "a==b"},
	} {
		if name, source := expr.CutName(text); [2]string{name, source} != want {
			t.Errorf("%s gives %q and %q, want %q", text, name, source, want)
		}
	}
}

func TestParseShort(t *testing.T) {
	for text, want := range map[string]expr.Short{
		"country:DE": {"country", ":", "DE"}, "country!:(none)": {"country", "!:", "(none)"},
		"coupon:":         {"coupon", ":", ""},
		"product~red mug": {"product", "~", "red mug"}, "note:a > b": {"note", ":", "a > b"},
		"total>=100": {"total", ">=", "100"}, "total < -1.5": {"total", "<", " -1.5"}, "age>2h": {"age", ">", "2h"},
		"at>2026-03-01 12:00": {"at", ">", "2026-03-01 12:00"}, "sku<b": {"sku", "<", "b"},
		// These are expressions.
		"paid": {}, "total > refund": {}, "total > 5 and paid": {}, "total > 2 * refund": {}, `at > "2026-03-01"`: {},
		`country == "a:b"`: {}, "paid ? a : b": {}, "abs(total)>5": {}, "total>refund/2": {}, "total > 5 - 2": {},
		"units > 1+score": {}, "total > 100-refund": {}, "units > 5%score": {},
	} {
		if got, ok := expr.ParseShort(text); got != want || ok != (want != expr.Short{}) {
			t.Errorf("%s gives %+v and %t, want %+v", text, got, ok, want)
		}
	}
}

func TestSplitWhere(t *testing.T) {
	upper := func(_, text string) (string, bool) { return strings.ToUpper(text), text != "invalid" }
	for text, want := range map[string][]string{
		"":                                   nil,
		"country:de,,total>5":                {"country:de", "total>5"},
		`country == "de" and total > refund`: {"country:DE", "total > refund"},
		`paid && country in ["de", "fr"],coupon:x`: {"coupon:x", "paid", "country:DE", "country:FR"},
		`coupon != "5%, off" and not known(tier)`:  {"coupon!:5%25%2C OFF", "tier:(none)"},
		`known(coupon) and tier not in ["a", "b"]`: {"coupon!:(none)", "tier!:A", "tier!:B"},
		// A second selection would be an alternative to the first.
		`country:DE,country == "fr"`:          {"country:DE", `country == "fr"`},
		`country == "de" and country == "fr"`: {"country:DE", `country == "fr"`},
		// These stay whole.
		`paid and country == "de" or loyal`: {`paid and country == "de" or loyal`},
		"(paid and loyal)":                  {"(paid and loyal)"},
		"paid ? loyal : paid and loyal":     {"paid ? loyal : paid and loyal"},
		"paid and and":                      {"paid and and"},
		`country == "invalid"`:              {`country == "invalid"`},
		`card.brand == "visa"`:              {`card.brand == "visa"`},
		// Alone, the second part would compare with the text "refund".
		"paid and total>refund": {"paid", "(total>refund)"},
	} {
		if got := expr.SplitWhere([]string{text}, upper); !slices.Equal(got, want) {
			t.Errorf("%s gives %q, want %q", text, got, want)
		}
	}

	most := slices.Repeat([]string{"paid"}, expr.MaxExpressions)
	if slices.Contains(expr.SplitWhere(most, upper), expr.TooMany) ||
		!slices.Contains(expr.SplitWhere(append(most, "paid"), upper), expr.TooMany) {
		t.Errorf("the limit isn't %d expressions", expr.MaxExpressions)
	}
}

func TestParseAggregate(t *testing.T) {
	for text, want := range map[string][3]string{
		" count ": {"count"}, "count()": {"count"}, "count(if paid)": {"count", "", "paid"},
		"p99.9 ( abs(a - b) )":                 {"p99.9", "abs(a - b)"},
		`sum(é * 2 if coupon == " if " and b)`: {"sum", "é * 2", `coupon == " if " and b`},
		`distinct(a + ")")`:                    {"distinct", `a + ")"`},
		"":                                     {}, "sum(a) + sum(b)": {}, "sum(a": {}, "count / count": {},
	} {
		a, ok := expr.ParseAggregate(text)
		if ok != (want[0] != "") || ok && [3]string{a.Function, a.Argument, a.If} != want {
			t.Errorf("%s gives %+v and %t, want %q", text, a, ok, want)
		}
		from := func(at int) string { return string([]rune(text)[at:]) }
		if ok && !(strings.HasPrefix(from(a.ArgumentAt), a.Argument) && strings.HasPrefix(from(a.IfAt), a.If)) {
			t.Errorf("%s has the wrong positions: %+v", text, a)
		}
	}

	for function, want := range map[string]float64{"p0": 0, "p95": 0.95, "p99.9": 0.999, "p100": 1, "p101": -1,
		"p": -1} {
		if got, ok := expr.Percentile(function); ok != (want >= 0) || ok && got != want {
			t.Errorf("%s gives %v and %t", function, got, ok)
		}
	}
}
