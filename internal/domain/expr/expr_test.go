package expr_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"weir/internal/domain/expr"
)

// order has the values of fields. One that it lacks is unknown.
type order map[string]any

type node = expr.Node[string]

var types = map[string]expr.Type{"total": expr.Money, "refund": expr.Money, "units": expr.Number, "score": expr.Number,
	"country": expr.Text, "coupon": expr.Text, "card.brand": expr.Text, "paid": expr.Bool, "loyal": expr.Bool,
	"at": expr.Time, "paid_at": expr.Time, "shipped_at": expr.Time}

// The order was placed on a Sunday, and has no refund, score, coupon, loyal or shipped_at.
var (
	noon  = float64(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC).UnixMilli())
	usual = order{"decimals": 2, "total": 1999.0, "units": 3.0, "country": "DE", "card.brand": "visa", "paid": 1.0,
		"at": noon, "paid_at": noon + 90*60_000}
)

func parse(source string) (*node, error) {
	checker := expr.Checker[string]{Bind: func(e *node) error {
		if e.Binding, e.Type = e.Str, types[e.Str]; e.Type == expr.NoType {
			return &expr.Error{At: e.At, Message: "unknown field " + e.Str, Name: e.Str}
		}
		return nil
	}}
	return checker.Parse(source)
}

func mustParse(t *testing.T, source string) *node {
	t.Helper()
	e, err := parse(source)
	if err != nil {
		t.Fatalf("%s: %v", source, err)
	}
	return e
}

func getter[T any](name string) func(order) (T, bool) {
	return func(o order) (T, bool) {
		value, ok := o[name].(T)
		return value, ok
	}
}

var filter = expr.Filter[string, order]{
	NumberField: getter[float64],
	TextField: func(name string) func(order) string {
		return func(o order) string {
			text, _ := o[name].(string)
			return text
		}
	},
	Exponent: func() func(order) (int, bool) { return getter[int]("decimals") },
}

// valueOf returns a label, or a number as aggregates take it. An unknown value is "".
func valueOf(e *node, o order) string {
	if e.Type == expr.Text || e.Type == expr.Bool {
		return filter.Label(e)(o)
	}
	scale := 1.0
	if e.Type == expr.Number {
		scale = 10_000
	}
	if n, ok := filter.Integer(e, scale)(o); ok {
		return fmt.Sprint(float64(n) / scale)
	}
	return ""
}

func TestMeaning(t *testing.T) {
	for want, sources := range map[string][]string{
		"true": {"total == 19.99", "total > 19.989", "total + 0.01 == 20", "units * 2 + 1 == 7", "units % 2 == 1",
			"units % 0.1 == 0", "units % 0.7 == 0.2",
			`country in ["FR", "DE"]`, "units not in [1, 2]", `lower(country) + "-" + card.brand == "de-visa"`,
			`card.brand startsWith "vi" && card.brand endsWith "sa"`, `card.brand contains "is"`,
			`country matches "^[A-Z]{2}$"`, "paid_at - at == 1h30m", "at + 2h > paid_at", "at - at == 0s",
			`at >= "2026-03-01"`, `at == "2026-03-01T13:00:00+01:00"`, "paid or loyal and not paid", "known(total)",
			// With unknown values, a condition and its negation still cover all rows.
			`coupon != "X"`, `not (coupon == "X")`, `coupon not in ["X"]`, "score != score", "not (refund > 0)",
			"not loyal", "loyal != true", "loyal != false", "not known(units / 0)", "known(score > 1)"},
		"false": {"total > 19.99", "total != 19.99", `country == "de"`, "(paid or loyal) and not paid",
			`coupon == "X"`, `coupon in ["X"]`, `coupon contains "X"`, `coupon matches ".*"`, "score == score",
			"refund > 0", "refund <= 0", "shipped_at - paid_at < 1d", "loyal", "loyal == false", "known(loyal)"},
		"": {"refund + total", "total / 0", "units % 0", "-score", "abs(score)", "hour(shipped_at)", "lower(coupon)",
			`coupon + "x"`, "paid ? refund : total", "total * 999999999999999"},
		"1000": {"total / 2", "loyal ? total : 10"}, "-1000": {"-total / 2"}, "0.3333": {"1 / units"},
		"0.6667": {"2 / units"}, "1.5": {"(paid_at - at) / 1h"}, "-1": {"-7 % units"}, "12": {"hour(at)"},
		"7": {"weekday(at)"}, "1": {"weekday(at + 12h)", "abs(2 - units)", "total / total"},
		"small": {`total > 100 ? "large" : refund > 0 ? "refunded" : "small"`},
	} {
		for _, source := range sources {
			if got := valueOf(mustParse(t, source), usual); got != want {
				t.Errorf("%s is %q, want %q", source, got, want)
			}
		}
	}
}

func TestAnAmountIsInTheCurrencyAtHand(t *testing.T) {
	e := mustParse(t, "total + 12.5")
	for decimals, want := range map[any]string{0: "13", 2: "1250", 3: "12500", nil: ""} {
		if got := valueOf(e, order{"decimals": decimals, "total": 0.0}); got != want {
			t.Errorf("with %v decimals, it is %q, want %q", decimals, got, want)
		}
	}
}

func errorOf(t *testing.T, source string) *expr.Error {
	t.Helper()
	_, err := parse(source)
	wrong, ok := errors.AsType[*expr.Error](err)
	if !ok {
		t.Fatalf("%.80s: got %v, want an *Error", source, err)
	}
	return wrong
}

// A ^ marks the position of each error.
func TestErrorsSayWhereAndWhy(t *testing.T) {
	for marked, want := range map[string]string{
		`^ `:                           "missing expression",
		`paid and ^totl > 5`:           "unknown field totl",
		`country == "Ü" and ^card.typ`: "unknown field card.typ",
		`country == ^DE`:               `if you meant a string, write "DE"`,
		`country ^= "DE"`:              "write ==",
		`paid ^AND loyal`:              "write and",
		`country in ("DE"^, "FR")`:     `write in ["DE", "FR"]`,
		`total > 1^,000`:               "write 1000",
		`paid_at - at > 15 ^minutes`:   "a duration like 30s",
		`paid_at - at ^> 15`:           "add a unit",
		`coupon == ^null`:              "write not known(…)",
		`coupon ^== ""`:                "write known(coupon)",
		`country == ^49`:               `write "49" with quotes`,
		`total ^> units`:               "cannot be compared",
		`country ^< "DE"`:              "does not support <",
		`units ^contains 1`:            "only works on strings",
		`1 ^== 1`:                      "compares two constants",
		`total ^* total`:               "not defined for an amount of money and an amount of money",
		`at ^+ at`:                     "not defined for a time and a time",
		`paid and ^units`:              "requires a condition on each side",
		`not ^units`:                   "requires a condition",
		`-^country`:                    "cannot be negated",
		`at > ^"yesterday"`:            "invalid time",
		`country matches ^"("`:         "missing closing )",
		`country matches ^coupon`:      "requires a constant pattern",
		`units in [1, ^"a"]`:           "either all strings or all numbers",
		`units in ^[]`:                 "the list is empty",
		`^[1, 2]`:                      `only appear after "in"`,
		`^units ? 1 : 2`:               "must follow a condition",
		`paid ? total : ^country`:      "need the same type",
		`^len(country)`:                "unknown function len; use one of abs, hour, known, lower, weekday",
		`^hour(total)`:                 "requires exactly one argument: a time",
		`units > ^1234567890123456`:    "use 1 to 15 digits",
		`units ^** 2`:                  "** is not part of the expression language",
	} {
		before, after, _ := strings.Cut(marked, "^")
		if got := errorOf(t, before+after); got.At != utf8.RuneCountInString(before) ||
			!strings.Contains(got.Message, want) {
			t.Errorf("%s: got %q at %d, want %q", marked, got.Message, got.At, want)
		}
	}

	const source = "paid and totl > 5"
	want := `unknown field totl (at character 10 of "paid and totl > 5")`
	if got := expr.Located(source, errorOf(t, source)).Error(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestLimits(t *testing.T) {
	nested := func(n int) string { return strings.Repeat("(", n) + "paid" + strings.Repeat(")", n) }
	long := func(n int) string { return "paid" + strings.Repeat(" ", n-4) }
	negated := func(n int) string { return strings.Repeat("!", n-1) + "paid" }
	for _, source := range []string{nested(expr.MaxDepth), long(expr.MaxBytes), negated(expr.MaxNodes),
		`coupon == "` + strings.Repeat("(", 1000) + `"`} {
		mustParse(t, source)
	}

	for _, c := range []struct {
		source, want string
		at           int
	}{
		{nested(expr.MaxDepth + 1), "nested too deeply", expr.MaxDepth},
		{"units in " + strings.Repeat("[", 100), "nested too deeply", 9 + expr.MaxDepth},
		{long(expr.MaxBytes + 1), "too long", expr.MaxBytes},
		{negated(expr.MaxNodes + 1), "too complex", expr.MaxNodes},
	} {
		if got := errorOf(t, c.source); got.At != c.at || !strings.Contains(got.Message, c.want) {
			t.Errorf("%.80s: got %q at %d, want %q at %d", c.source, got.Message, got.At, c.want, c.at)
		}
	}
}

// Quadratic work on a megabyte would outlast the test's timeout.
func TestAMegabyteIsRefusedAtOnce(t *testing.T) {
	for _, piece := range []string{"(", "[", "()", `"`, ` '\`, "!", "a,", "sum(", "paid and "} {
		source := strings.Repeat(piece, 1<<20/len(piece))
		if got := errorOf(t, source); !strings.Contains(got.Message, "too long") || got.At != expr.MaxBytes {
			t.Errorf("of %q: %v", piece, got)
		}
		if allocations := testing.AllocsPerRun(1, func() { _ = expr.CheckSyntax(source) }); allocations > 20 {
			t.Errorf("refusing %q takes %v allocations", piece, allocations)
		}
		if _, err := expr.Aggregates(source); err == nil {
			t.Errorf("%q is accepted in having", piece)
		}
		if got := expr.SplitWhere([]string{source}, asWritten); !slices.Contains(got, expr.TooMany) {
			t.Errorf("%q is accepted in where", piece)
		}
		expr.Split(source+",", ",")
	}
}

// The hashes of stored metrics depend on these spellings. If one changes, those metrics lose their history.
func TestFormatNeverChanges(t *testing.T) {
	for want, sources := range map[string][]string{
		`total > 19.9`:                           {"total>19.90", " ( total ) > +19.9 "},
		`units == -1000`:                         {"units == -1_000", "units == -1e3", "units == -(1000)"},
		`(paid and loyal) and (not paid)`:        {"paid && loyal && !paid"},
		`paid or (loyal and (units >= 2))`:       {"paid || loyal and units>=2"},
		`(units + (score * 2)) - (units % 3)`:    {"units + score*2 - units%3"},
		`-(total / 2)`:                           {"-(total/2)"},
		`country in ["DE", "it's \"é\""]`:        {"country in ['DE',`it's \"é\"`]"},
		`not (units in [1, 2.5])`:                {"units not in [1,2.50]"},
		`(paid_at - at) <= 5400000ms`:            {"paid_at-at <= 1h30m", "paid_at - at <= 90m"},
		`at < "2026-03-01T00:00:00.000Z"`:        {`at < "2026-03-01"`, `at < "2026-03-01T01:00:00+01:00"`},
		`abs(units - 1) != hour(at)`:             {"abs ((units-1)) != hour( at )"},
		`lower(card.brand) matches "^v\\d"`:      {"lower(card.brand) matches `^v\\d`"},
		`(loyal == true) ? 1 : (paid ? 0.5 : 0)`: {"loyal==true ? 1 : paid ? 0.5 : 0"},
	} {
		for _, source := range append(sources, want) {
			if got := mustParse(t, source).String(); got != want {
				t.Errorf("%s is written as %s, want %s", source, got, want)
			}
		}
	}
}

func TestNamesAreAllThatAnExpressionReads(t *testing.T) {
	for source, want := range map[string]string{
		"total": "total", "1h": "", "total >": "", `coupon == "total"`: "coupon",
		`paid ? lower(card.brand) in ["a"] : -units > abs(score) and at + 1h > at`: "paid card.brand units score at",
	} {
		if got := strings.Join(expr.Names(source), " "); got != want {
			t.Errorf("%s reads %q, want %q", source, got, want)
		}
	}

	got, err := expr.Aggregates(`count(if coupon == ")") / count > 0.1 and p99.9(abs(total)) > mine`)
	if want := []string{`count(if coupon == ")")`, "count", "p99.9(abs(total))", "mine"}; !slices.Equal(got, want) {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

// FuzzExpressions checks that any text is refused with a position, or else means the same as its canonical spelling,
// which is how a metric reaches the facts. Names must also have each field that it reads, because masks rely on that.
func FuzzExpressions(f *testing.F) {
	for _, source := range []string{"total > 19.99 and not paid", `country in ["DE", 'é'] ? units % 2 : -1e3`,
		`lower(card.brand) + "x" matches "^v"`, `paid_at - at > 1h30m || at < "2026-03-01"`, "p95(total if paid)",
		`country:DE,coupon != "a,b"`, "known(loyal) == (score / 0 >= .5)", "@list", "((", `"\`, "1 < units < 5"} {
		f.Add(source)
	}
	f.Fuzz(func(t *testing.T, source string) {
		expr.ParseAggregate(source)
		expr.SplitWhere([]string{source}, asWritten)
		_, _ = expr.Aggregates(source)
		if joined := strings.Join(expr.Split(source, ","), ","); utf8.ValidString(source) && joined != source {
			t.Errorf("its parts make %q", joined)
		}

		e, err := parse(source)
		if err != nil {
			if at := errorOf(t, source).At; at < 0 || at > utf8.RuneCountInString(source) {
				t.Errorf("%v is at %d", err, at)
			}
			return
		}
		for part := range e.All {
			if part.Op == expr.OpField && !slices.Contains(expr.Names(source), part.Str) {
				t.Errorf("Names lacks %s", part.Str)
			}
		}

		again, err := parse(e.String())
		switch {
		case err != nil && len(source) > 2*expr.MaxDepth: // the canonical brackets may be past a limit
		case err != nil:
			t.Errorf("%s: %v", e, err)
		case again.String() != e.String() || valueOf(again, usual) != valueOf(e, usual):
			t.Errorf("%s is %q, but %s is %q", e, valueOf(e, usual), again, valueOf(again, usual))
		}
	})
}
