package scan

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"weir/internal/event"
	"weir/views/facts"
)

// exponents returns all currencies, and the number of decimals of each.
var exponents = sync.OnceValues(func() (codes []string, decimals []int64) {
	for i := range 26 * 26 * 26 {
		code := string([]byte{'A' + byte(i/26/26), 'A' + byte(i/26%26), 'A' + byte(i%26)})
		if exponent, ok := event.Exponent(code); ok {
			codes, decimals = append(codes, code), append(decimals, int64(exponent))
		}
	}
	return codes, decimals
})

func inMajorUnits(amount, currency *column) expression {
	return func(s *statement) string {
		exponent := s.exponentOf(s.format("%s", currency))
		factor := s.alias(fmt.Sprintf("toInt64(intExp10(%d - greatest(%s, 0)))", majorDecimals, exponent))
		limit := s.alias(fmt.Sprintf("intDiv(toInt64(%d), %s)", highest, factor))
		return s.format("if(%s, least(greatest(%s, -%s), %[3]s) * %s, %[2]s)", known(amount).sql, amount, limit, factor)
	}
}

const (
	dayMillis = 24 * 3_600_000
	dayKeys   = 1 << 32 // for each currency

	// Prices that aren't a rate. Without a rate, a price is facts.Missing.
	inBaseCurrency, notLookedUp = 0, -1
)

// rateTable has the exchange rates that a statement sends along. It can only guess which currencies and days the
// rows have, so a query reports those that the table lacks, and is then repeated.
type rateTable struct {
	*converter
	currencies []string
	from, to   int64 // the first and the last UTC day

	// Each price applies from its key, which combines a currency and a day, up to the next key.
	keys, prices []int64
}

// newRateTable returns a table for the currencies that earlier queries saw, and the last ten years of orders.
func newRateTable(x *converter, db Database) *rateTable {
	t, extent := &rateTable{converter: x}, db.Extent()
	if seen := db.Currencies().Load(); seen != nil && x.Rate != nil {
		t.extend(*seen, max(extent.First/dayMillis, extent.Last/dayMillis-3660), extent.Last/dayMillis)
	}
	return t
}

// extend looks up the rates of more currencies and days. It adds a margin for orders that arrive before the next try.
func (t *rateTable) extend(currencies []string, from, to int64) {
	const margin = 100
	if t.currencies == nil {
		t.from, t.to = from, to
	}
	t.from, t.to = min(t.from, from-margin), max(t.to, to+margin)
	period := t.f.read.Period
	t.from, t.to = max(t.from, cmp.Or(period.From, lowest)/dayMillis-1), min(t.to, cmp.Or(period.To, highest)/dayMillis)
	t.currencies = slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.currencies, currencies))))
	t.keys, t.prices = []int64{lowest}, []int64{notLookedUp}
	for i, code := range t.currencies {
		for day := t.from; day <= t.to+1; day++ {
			price := int64(notLookedUp)
			if day <= t.to {
				price = t.priceOf(code, day)
			}
			if price != t.prices[len(t.prices)-1] {
				t.keys, t.prices = append(t.keys, int64(i+1)*dayKeys+day), append(t.prices, price)
			}
		}
	}
}

// priceOf returns the number that event.Rate.Exchange divides by: the rate, times the currency's minor units.
func (t *rateTable) priceOf(currency string, day int64) int64 {
	rate, ok := t.lookUp(currency, event.UnixMilli(day*dayMillis))
	if _, isValid := rate.Exchange(0, currency, t.Base); !ok || !isValid {
		return facts.Missing
	}
	exponent, _ := event.Exponent(currency)
	return int64(rate) * int64(math.Pow10(exponent))
}

func (s *statement) day() string {
	return s.alias(s.format("intDiv(%s - positiveModulo(%[1]s, %d), %[2]d)", s.time(), dayMillis))
}

// rateKey returns a number for the row's currency and day.
func (s *statement) rateKey() string {
	if s.key == "" {
		s.key = s.alias(s.format("toInt64(indexOf(%s, %s)) * %d + %s", s.texts(s.rates.currencies...),
			s.stored(facts.Currency), int64(dayKeys), s.day()))
	}
	return s.key
}

// price is the SQL equivalent of the converter's rate ids.
func (s *statement) price() string {
	t, foreign := s.rates, fmt.Sprint(int64(facts.Missing))
	switch {
	case t.currencies != nil:
		foreign = lookup(s.roundDown(s.rateKey(), t.keys), t.keys, t.prices)
	case t.Rate != nil:
		foreign = fmt.Sprint(notLookedUp)
	}
	return s.format("toInt64(if(%s = %s, %d, %s))", s.stored(facts.Currency), s.text(t.Base), inBaseCurrency, foreign)
}

// exchange converts an amount at a price, and rounds half away from zero. Its 128 bits can't overflow.
func (x *converter) exchange(amount, price string) string {
	one, _ := event.ParseRate("1")
	exponent, _ := event.Exponent(x.Base)
	// Rows that have no price are computed too, although they don't count, so they must not divide by 0.
	return fmt.Sprintf("intDiv(toInt128(%s) * %d + sign(%[1]s) * toInt128(%[3]s), 2 * toInt128(greatest(%[3]s, 1)))",
		amount, 2*int64(one)*int64(math.Pow10(exponent)), price)
}

func (x *converter) convertedRows(amount *column) expression {
	return func(s *statement) string {
		minor, price := s.format("%s", amount), s.format("%s", x.rateIDs)
		return s.format("multiIf(NOT (%s AND %s), toInt128(%d), %s = %d, toInt128(%s), %s)", known(amount).sql,
			known(x.rateIDs).sql, int64(facts.Missing), price, inBaseCurrency, minor, x.exchange(minor, price))
	}
}

// convertedSum adds up the amounts of each currency and day, and then converts them. The keys of those sums have the
// price in their upper half.
func (a *aggregation) convertedSum(amount *column, where string) string {
	x := a.rates.converter
	price := a.format("%s", x.rateIDs)
	sum := a.call("sum", a.format("toInt128(%s)", amount), a.format("%s AND %s = %d", where, price, inBaseCurrency))
	if a.rates.currencies == nil {
		return sum
	}
	entry := a.format("[bitShiftLeft(toInt128(%s), 64) + %s], [toInt128(%s)]", price, a.rateKey(), amount)
	sums := a.call("sumMap", entry, a.format("%s AND %s > 0", where, price))
	return fmt.Sprintf("%s + arraySum(arrayMap((key, minor) -> %s, %s.1, %[3]s.2))", sum,
		x.exchange("minor", "toInt64(bitShiftRight(key, 64))"), sums)
}

// conversionTotals returns the columns that readConversion reads. They are the same in all groups.
func (a *aggregation) conversionTotals() []string {
	x := a.rates.converter
	var hasMoney [][]filter
	for _, c := range x.amounts {
		hasMoney = append(hasMoney, []filter{known(c), {sql: sqlOf("%s != 0", c)}})
	}
	leftOut, isNew := a.format("NOT %s", known(x.rateIDs).sql), a.format("%s = %d", x.rateIDs, notLookedUp)
	if hasMoney != nil {
		leftOut += a.format(" AND %s", either(hasMoney))
	}
	total := func(function, of string) string { return fmt.Sprintf("toInt64(%s(%s) OVER ())", function, of) }
	ifNew := func(of string, otherwise int64) string { return fmt.Sprintf("if(%s, %s, %d)", isNew, of, otherwise) }
	currencies := a.call("groupUniqArray", a.format("toString(%s)", a.stored(facts.Currency)), leftOut+" OR "+isNew)
	return []string{total("sum", a.call("count", "", "true")), total("sum", a.call("count", "", leftOut)),
		total("sum", a.call("count", "", isNew)),
		total("min", a.call("min", ifNew(a.day(), dayKeys), "true")),
		total("max", a.call("max", ifNew(a.day(), -dayKeys), "true")),
		fmt.Sprintf("arrayStringConcat(arrayMap(code -> code || ',', groupUniqArrayArray(%s) OVER ()))", currencies)}
}

// conversion says how a query's rows were converted.
type conversion struct {
	rows, leftOut, notLookedUp int64
	from, to                   int64    // the days of the rows whose rate wasn't looked up
	currencies                 []string // of those rows, and of the ones that were left out
}

func readConversion(row []facts.Cell) conversion {
	codes := strings.Split(row[5].Text, ",") // each ends with a comma, because one may be empty
	return conversion{row[0].Number, row[1].Number, row[2].Number, row[3].Number, row[4].Number, codes[:len(codes)-1]}
}
