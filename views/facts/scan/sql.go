package scan

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// expression writes a column or a filter as SQL. As in blocks, an unknown value is facts.Missing or the empty string,
// and never NULL.
type expression func(*statement) string

// statement writes one SQL query on a frame. Its text has only keywords, integers and generated names.
// Users' text goes into parameters, and the Database names the stored columns.
type statement struct {
	*frame
	filters []filter // the frame's, and any that only this statement has
	db      Database
	params  map[string][]string
	aliases []string           // the expression of e0, e1 and so on
	names   map[*column]string // of the columns that were written
	rates   *rateTable         // nil unless money is converted
	key     string             // see rateKey

	currencyCodes string // see exponentOf
}

func newStatement(f *frame, db Database) *statement {
	return &statement{frame: f, filters: slices.Clip(f.filters), db: db, params: map[string][]string{},
		names: map[*column]string{}}
}

// sqlOf returns an expression that calls statement.format.
func sqlOf(format string, args ...any) expression {
	return func(s *statement) string { return s.format(format, args...) }
}

// format is fmt.Sprintf that also takes columns and expressions.
func (s *statement) format(format string, args ...any) string {
	args = slices.Clone(args)
	for i, arg := range args {
		switch arg := arg.(type) {
		case *column:
			if s.names[arg] == "" {
				s.names[arg] = s.alias(arg.sql(s))
			}
			args[i] = s.names[arg]
		case expression:
			args[i] = "(" + arg(s) + ")"
		}
	}
	return fmt.Sprintf(format, args...)
}

// alias returns a short name for an expression, so that a long one is sent only once.
func (s *statement) alias(sql string) string {
	if !strings.ContainsAny(sql, "( ") {
		return sql
	}
	if !slices.Contains(s.aliases, sql) {
		s.aliases = append(s.aliases, sql)
	}
	return fmt.Sprint("e", slices.Index(s.aliases, sql))
}

// paramBytes keeps a parameter below ClickHouse's limit of 128 KiB, even if all its bytes are escaped.
const paramBytes = 30_000

// texts returns an array of strings, which it sends as parameters.
func (s *statement) texts(values ...string) string {
	var parts []string
	for len(values) > 0 || parts == nil {
		n := 0
		for size := 0; n < len(values) && (n == 0 || size+len(values[n]) < paramBytes); n++ {
			size += len(values[n]) + 1
		}
		name := fmt.Sprint("t", len(s.params))
		s.params[name], values, parts = values[:n], values[n:], append(parts, "{"+name+":Array(String)}")
	}
	return "arrayConcat(" + strings.Join(parts, ", ") + ")"
}

// text returns a string, which it sends as parameters.
func (s *statement) text(value string) string {
	var pieces []string
	for piece := range slices.Chunk([]byte(value), paramBytes) {
		pieces = append(pieces, string(piece))
	}
	return "arrayStringConcat(" + s.texts(pieces...) + ")"
}

func integers(all []int64) string {
	var out []byte
	for _, n := range all {
		out = append(strconv.AppendInt(out, n, 10), ',')
	}
	return strings.TrimSuffix(string(out), ",")
}

// lookup returns the value for a key that is one of the keys.
func lookup(key string, keys, values []int64) string {
	return fmt.Sprintf("transform(%s, [%s]::Array(Int64), [%s]::Array(Int64), toInt64(0))", key, integers(keys),
		integers(values))
}

// roundDown returns the last of the ascending edges that isn't above a number, or else the first.
func (s *statement) roundDown(number string, edges []int64) string {
	return s.alias(fmt.Sprintf("roundDown(%s, [%s]::Array(Int64))", number, integers(edges)))
}

// all returns the condition that a row passes all filters.
func (s *statement) all(filters []filter) string {
	tests := []string{"true"}
	for _, test := range filters {
		tests = append(tests, s.format("%s", test.sql))
	}
	return strings.Join(tests[min(1, len(filters)):], " AND ")
}

// selectRows returns a query for expressions on the rows that pass the filters. Call it last, because it
// declares the aliases.
func (s *statement) selectRows(expressions ...string) (string, error) {
	tests := s.all(s.filters)
	owners, err := s.joinOwners()
	if err != nil {
		return "", err
	}
	firsts, err := s.joinFirstOrders()
	join := owners + firsts
	from, where := s.db.Rows(s.read)
	with := make([]string, len(s.aliases))
	for i, sql := range s.aliases {
		with[i] = fmt.Sprintf("%s AS e%d", sql, i)
	}
	sql := fmt.Sprintf("SELECT %s\nFROM %s%s\nWHERE %s AND %s", strings.Join(expressions, ", "), from, join, where,
		tests)
	if len(with) > 0 {
		sql = "WITH " + strings.Join(with, ",\n") + "\n" + sql
	}
	return sql, err
}

// nested returns a statement for a subquery on another frame.
func (s *statement) nested(f *frame) *statement {
	inner := newStatement(f, s.db)
	inner.params = s.params
	return inner
}

func either(alternatives [][]filter) expression {
	return func(s *statement) string {
		var tests []string
		for _, filters := range alternatives {
			tests = append(tests, "("+s.all(filters)+")")
		}
		return strings.Join(tests, " OR ")
	}
}

// membership tests whether a column's value is, or isn't, in a list of the given length.
func (s *statement) membership(c *column, want bool, length int, list string) string {
	switch {
	case length == 0:
		return strconv.FormatBool(!want)
	case want:
		return s.format("%s IN %s", c, list)
	}
	return s.format("%s NOT IN %s", c, list)
}

func integerIn(c *column, set map[int64]bool, want bool) expression {
	return func(s *statement) string {
		return s.membership(c, want, len(set), "("+integers(slices.Sorted(maps.Keys(set)))+")")
	}
}

func textIn(c *column, set map[string]bool, want bool) expression {
	return func(s *statement) string {
		return s.membership(c, want, len(set), s.texts(slices.Sorted(maps.Keys(set))...))
	}
}

// textRange selects the known strings for which the result of a comparison with the bound, -1, 0 or 1, is in a range.
func textRange(c *column, from, to int64, bound string) expression {
	operator := []string{"", "<"}[bit(from < 0)] + []string{"", ">"}[bit(to > 0)] +
		[]string{"", "="}[bit(from <= 0 && to >= 0)]
	return func(s *statement) string { return s.format("%s != '' AND %[1]s %s %s", c, operator, s.text(bound)) }
}

// textContains searches for a lower-case string in any case. ClickHouse's functions for that disagree with Go on some
// letters, so a regular expression lists the spellings of each.
func textContains(c *column, part string) expression {
	return func(s *statement) string {
		var pattern strings.Builder
		for _, lower := range part {
			pattern.WriteByte('[')
			for _, r := range spellings(lower) {
				fmt.Fprintf(&pattern, `\x{%x}`, r)
			}
			pattern.WriteByte(']')
		}
		if strings.ContainsRune(part, utf8.RuneError) { // see fold
			return s.format("match(toValidUTF8(%s), %s)", c, s.text(pattern.String()))
		}
		return s.format("match(%s, %s)", c, s.text(pattern.String()))
	}
}

// spellings returns the letters that unicode.ToLower maps to the given one.
func spellings(lower rune) []rune {
	all := []rune{lower, 'İ'} // the only letter that SimpleFold doesn't reach from its lower case
	for r := unicode.SimpleFold(lower); r != lower; r = unicode.SimpleFold(r) {
		all = append(all, r)
	}
	return slices.DeleteFunc(all, func(r rune) bool { return unicode.ToLower(r) != lower })
}
