package scan

import (
	"math"
	"math/big"
	"regexp"
	"slices"
	"strings"
	"time"

	"weir/internal/domain/expr"
	"weir/internal/domain/window"
	"weir/internal/event"
	"weir/views/facts"
)

// The range of known integers.
const lowest, highest int64 = facts.Missing + 1, math.MaxInt64

// naming translates between the integers of a computed field and their names.
type naming struct {
	format   func(int64) string
	parse    func(string) (int64, bool)
	examples string
	sql      func(s *statement, integer string) string // does what format does
}

func listed(names ...string) *naming {
	return &naming{
		format: func(n int64) string { return names[n] },
		parse: func(text string) (int64, bool) {
			i := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, text) })
			return int64(i), i >= 0
		},
		examples: strings.Join(names, ", "),
		sql:      func(s *statement, n string) string { return s.texts(names...) + "[greatest(" + n + ", 0) + 1]" },
	}
}

// decimals returns how many digits of the column's integers come after the decimal point.
func (c *column) decimals() int {
	if c.Kind == facts.Duration {
		return 3
	}
	return c.Decimals
}

// format writes a known integer as a label, which parse reads back.
func (c *column) format(n int64, zone *time.Location) string {
	switch {
	case c.names != nil:
		return c.names.format(n)
	case c.Kind == facts.Time:
		return time.UnixMilli(n).In(zone).Format(time.RFC3339Nano)
	}
	text := new(big.Rat).Quo(big.NewRat(n, 1), c.scale()).FloatString(c.decimals() + 1)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}

func (c *column) scale() *big.Rat { return new(big.Rat).SetFloat64(math.Pow10(c.decimals())) }

var numberSyntax = regexp.MustCompile(`^-?\d{1,20}(\.\d{1,20})?$`)

// parse reads a condition's value, and returns the column's nearest integers on both sides. They differ if the value
// has more decimals than the column.
func (c *column) parse(param, text string, zone *time.Location) (floor, ceiling int64, err error) {
	text = strings.TrimSpace(text)
	ok, fraction, examples := false, false, "100, 19.99"
	switch {
	case c.names != nil:
		floor, ok = c.names.parse(text)
		examples = c.names.examples
	case c.Kind == facts.Time:
		at, valid := event.ParseTime(text, event.Zone{Location: zone})
		floor, ok, examples = int64(at), valid, "2026-01-31, 2026-01-31T12:00:00Z"
	case numberSyntax.MatchString(text):
		exact, _ := new(big.Rat).SetString(text)
		exact.Mul(exact, c.scale())
		n := new(big.Int).Div(exact.Num(), exact.Denom())
		floor, ok, fraction = n.Int64(), n.BitLen() < 63, !exact.IsInt()
	case c.Kind == facts.Duration:
		d, err := window.ParseDuration(text)
		floor, ok, examples = d.Milliseconds(), err == nil, "90, 12h, 2d"
	}
	if !ok && expr.IsName(text) && !numberSyntax.MatchString(text[:1]) {
		examples += "; to compare two fields, put spaces around the operator"
	}
	if !ok {
		return 0, 0, invalid(param, "invalid value %.64q for %s (examples: %s)", text, c.Name, examples)
	}
	return floor, floor + int64(bit(fraction)), nil
}
