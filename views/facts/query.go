package facts

import (
	"time"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
)

// Operator is the comparison in a Condition.
type Operator string

// The operators, as a where parameter writes them.
const (
	Is       Operator = ":"  // any of the values
	IsNot    Operator = "!:" // none of the values
	Less     Operator = "<"
	AtMost   Operator = "<="
	Greater  Operator = ">"
	AtLeast  Operator = ">="
	Contains Operator = "~"
	// Holds makes the Field an expression that must be true. The only value is then "true".
	Holds Operator = "holds"
)

// Condition selects rows. Its values are written as a Group's labels are: money in major units, durations in seconds,
// times in RFC 3339, and (none) for an unknown value.
type Condition struct {
	Field    string
	Operator Operator
	Values   []string
}

// FieldsIn returns the fields that a query reads for entries of By, or the Field of conditions or aggregates. Each may
// be an expression, which can also name a column as metrics do.
func FieldsIn(texts ...string) (names []string) {
	for _, text := range texts {
		_, source := expr.CutName(text)
		for _, name := range expr.Names(source) {
			names = append(names, name)
			if column := field.ColumnFor(name, ^field.Tables(0)); column != "" && column != name &&
				!expr.IsName(source) {
				names = append(names, column)
			}
		}
	}
	return names
}

// Function combines a field's known values over the rows of a group.
type Function string

// The functions.
const (
	Count    Function = "count" // without a field, all rows
	Sum      Function = "sum"
	Average  Function = "avg"
	Min      Function = "min"
	Max      Function = "max"
	Distinct Function = "distinct"
	Quantile Function = "quantile"
	// Squares adds up the square of each order's sum or, without a field, of its number of rows. That is the variance
	// of a sum if orders arrive independently.
	Squares Function = "squares"
)

// Aggregate is a function of the rows that also pass its own conditions.
type Aggregate struct {
	Function Function
	Field    string
	Quantile float64
	Where    []Condition
}

// Value is a column of a result: an aggregate, or the ratio of two.
type Value struct {
	Name string
	Aggregate
	Under    *Aggregate
	IsHidden bool // only Having needs it, so the caller shouldn't show it
}

// Query filters, groups and sorts the rows of one table. Wherever it names a field, apart from Time, it can have an
// expression instead. One in By can have a name, as in large=total > 100.
type Query struct {
	Table   Table
	Time    string // the column that Period and Window apply to; empty for the table's default
	Period  Period
	Zone    *time.Location
	Window  string // as for metrics, such as hour, month or 1d; empty for the whole period
	Where   []Condition
	By      []string
	Values  []Value
	Having  string   // a condition on the names of Values, which selects groups before they are sorted and limited
	Sort    []string // fields of By or names of Values; a leading minus sorts in descending order
	Limit   int      // 0 returns all groups, as far as the budget allows
	Convert bool     // money is converted to the base currency; otherwise it is grouped by currency
	// RatedOnly, with Convert, leaves rows without an exchange rate out of all values. It is for a count that the money
	// of another query is divided by.
	RatedOnly bool
	Extra     bool // it may name the columns in Schema.Extra; never set for a user's query

	GuestsApart bool // customer is what each order has, even for a guest who also has an account
}

// Group is one row of a Result.
type Group struct {
	Start, End int64     // of the window, if the query has one
	Labels     []string  // one for each field of Result.By
	Values     []float64 // NaN if unknown; money in minor units, durations in seconds, times in Unix milliseconds
}

// Result is the answer to a Query.
type Result struct {
	By          []string // the query's, followed by currency if money needs it
	Kinds       []Kind   // of the values
	Groups      []Group
	Total       int         // the number of groups before the limit
	Approximate bool        // there were too many values for exact quantiles, so they are within 1%
	Converted   *Conversion // nil unless money was converted
}

// Conversion says how many of the matching rows a converted result's money includes.
type Conversion struct {
	Currency  string
	Count, Of int64
	Missing   []string // currencies without a rate on some or all days
}
