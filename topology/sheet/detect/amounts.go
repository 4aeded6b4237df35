package detect

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"

	"weir/topology/vocabulary"
)

// amounts holds a table's columns of money, by what their names say.
type amounts struct {
	totals []*column // of an order or of a line, best name first
	prices []*column // of one unit, best name first
	costs  []*column // probably the shop's own

	discount, tax, shipping, tip, paid, refunded *column

	scores map[*column]float64 // among the columns of one sort
}

// Words in the names of numeric columns.
var (
	notMoney   = numberWords + " " + vocabulary.List("not money")
	notSales   = vocabulary.List("money that is no sale")
	totalWords = vocabulary.List("totals")
)

// nameOfMoney returns what a column holds, to judge by its name, and a score among the columns of that sort.
func nameOfMoney(w words) (sort string, score float64) {
	// "Total (inc tax)" is a total, and not a tax.
	if i := slices.IndexFunc(w, func(word string) bool {
		return in(word, "inc incl including inkl with after setelah ex excl excluding exkl without before pre")
	}); i > 0 {
		score = when(w[i:].has("inc incl including inkl with after setelah"), 0.08) - 0.04
		w = w[:i]
	}
	score -= 0.005*float64(len(w)) + when(w.has("base original awal"), 0.1)
	switch {
	case w.has(notMoney) && !(w.has("items") && w.has("price amount value subtotal")):
		return "", 0
	case w.has("discount coupon promo promotion voucher") && (!w.has("price") || w.has("percent rate") ||
		w[len(w)-1] == "discount"):
		return "discount", 0.8 + score + when(w.has("amount total value"), 0.1)
	case w.has("reduction reductions deduction deductions") && !w.has("tax price"):
		return "discount", 0.6 + score
	case w.has("addition additions surcharge surcharges") && !w.has("tax"): // it is added as a tax is
		return "tax", 0.6 + score
	case w.has("tax"):
		return "tax", when(!w.has("rate percent"), 0.3) + 0.55 + score + when(w.has("amount total"), 0.1)
	case w.has("shipping delivery ship handling"):
		return "shipping", 0.8 + score
	case w.has("refund refunded refunds"):
		return "refunded", 0.8 + score
	case w.has("tip tips gratuity"):
		return "tip", 0.8 + score
	case w.has(notSales), w.has("per") && w.has("customer user"), w.has("due") && !w.has("total"):
		return "", 0
	case w.has("cost"):
		return "cost", 0.6 + score + when(w.has("total"), 0.2)
	case w.has("unit each per") && w.has("price amount value rate"):
		return "price", 1 + score
	case w.has("price") && !w.has("total subtotal extended line sum order"), w.only("sold for") && len(w) == 2:
		return "price", 0.9 + score - when(w.has("list retail regular compare msrp purchase buy buying"), 0.25) +
			when(w.has("selling sale sales deal discounted discount final net"), 0.12)
	case w.only("rate"), w.only("mrp msrp"):
		return "price", 0.6 + score - when(!w.has("rate"), 0.05)
	case w.has("paid payment collected received") && !w.has("total"):
		return "paid", 0.8 + score
	case w.has(totalWords), w.has("price"):
		return "total", totalScore(w) + score
	}
	return "", 0
}

// Meaning returns what a column of numbers holds, to judge by its name: total, price, paid, discount, tax, shipping,
// tip, refunded or cost. It returns "other" for any other name that it knows, and "" for an unknown one.
func Meaning(name string) string { return wordsOf(name).meaning() }

func (w words) meaning() string {
	sort, _ := nameOfMoney(w)
	if sort == "" && w.has(notMoney+" "+notSales+` lat latitude lon lng longitude hour minute day week weekday quarter
		index row line unnamed size table percent due per`) {
		return "other"
	}
	return sort
}

func totalScore(w words) float64 {
	switch {
	case w.has("subtotal sub"):
		return 0.65
	case w.has("grand final collected due payment paid"), w.has("total") && w.has("order invoice"):
		return 1
	case w.has("total") && !w.has("net"):
		return 0.9
	case w.has("order invoice bill") && w.has("amount value"):
		return 0.86
	case w.only("value sum"):
		return 0.7
	}
	return 0.8
}

// findAmounts sorts the numeric columns that no other field has.
func (t *table) findAmounts() {
	scores, sorts := map[*column]float64{}, map[string][]*column{}
	for _, c := range t.columns {
		sort, score := nameOfMoney(c.words)
		if c.numbers.isUsual() && !t.isTaken(c) && score > minScore && (sort != "shipping" || !c.mostly(IsSerial)) {
			scores[c] = score*min(1, 0.7+float64(c.filled)/float64(t.Rows)) - when(c.mostly(isZero), 0.3)
			sorts[sort] = append(sorts[sort], c)
		}
	}
	if c := t.namedByCurrency(); c != nil && len(sorts["total"])+len(sorts["price"])+len(sorts["paid"]) == 0 {
		sorts["total"], scores[c] = []*column{c}, 0.6
	}
	for _, list := range sorts {
		slices.SortStableFunc(list, func(a, b *column) int { return cmp.Compare(scores[b], scores[a]) })
	}
	first := func(sort string) *column { return cmp.Or(sorts[sort]...) }
	t.money = amounts{
		totals: sorts["total"], prices: sorts["price"], costs: sorts["cost"], discount: first("discount"), tax: first("tax"),
		scores: scores, shipping: first("shipping"), tip: first("tip"), paid: first("paid"), refunded: first("refunded"),
	}
	t.findTotalAmongTaxes()
	t.findQuantityAmongTotals()
}

var serial = regexp.MustCompile(`^\+?\d{9,}$`)

// IsSerial reports whether a cell looks like a phone or tracking number. No shipping costs that much, in any currency.
func IsSerial(cell string) bool { return serial.MatchString(strings.ReplaceAll(cell, " ", "")) }

// namedByCurrency returns the only numeric column whose whole name is a currency, such as MXN, or nil. Several would be
// exchange rates.
func (t *table) namedByCurrency() *column {
	found := slices.DeleteFunc(slices.Clone(t.columns), func(c *column) bool {
		return len(c.words) > 1 || !c.numbers.isUsual() || t.isTaken(c) || CurrenciesIn(c.name) == nil
	})
	if len(found) != 1 {
		return nil
	}
	return found[0]
}

// findTotalAmongTaxes takes a column such as "Amount VAT" for a line's amount with tax, if it is quantity × price.
func (t *table) findTotalAmongTaxes() {
	m := &t.money
	c := m.tax
	if c == nil || !c.words.has(totalWords) {
		return
	}
	m.tax = nil // so that it doesn't explain itself
	if slices.ContainsFunc(m.prices, func(p *column) bool {
		return t.explain(c, func(row []string) float64 { return t.quantity(row) * p.number(row) }).holds
	}) {
		m.totals, m.scores[c] = append(m.totals, c), totalScore(c.words)
	} else {
		m.tax = c
	}
}

// excludesTax reports whether the name says that the amount is without tax.
func (c *column) excludesTax() bool {
	return c.words.has("untaxed") || c.words.has("tax") && c.words.has("ex excl excluding exkl without before pre")
}

// includesTax reports whether the name of a total says that the amount is with tax.
func (c *column) includesTax() bool { return c.words.has("tax") && !c.excludesTax() }

// findQuantityAmongTotals takes a column such as "amount" or "sales" for the quantity, if it has small whole numbers
// that are less than the price beside them.
func (t *table) findQuantityAmongTotals() {
	m := &t.money
	if t.fields["items.quantity"] != nil || len(m.prices) == 0 {
		return
	}
	for i, c := range m.totals {
		isCount := func(row []string) bool { n := c.number(row); return n == math.Trunc(n) && n < 1000 }
		isLess := func(row []string) bool { return c.number(row) < m.prices[0].number(row)/2 }
		if c.words.only("amount sales") && len(c.currencies) == 0 && share(t.sample, isCount) == 1 &&
			share(t.sample, isLess) > 0.2 {
			t.fields["items.quantity"], m.totals = c, slices.Delete(m.totals, i, i+1)
			return
		}
	}
}

// hasAmounts reports whether the table has anything that could be the value of a sale.
func (t *table) hasAmounts() bool {
	return len(t.money.totals)+len(t.money.prices) > 0 || t.money.paid != nil ||
		t.isGiven("total items.total items.price amount")
}

// isGiven reports whether the user has named a source for one of the fields.
func (t *table) isGiven(fields string) bool {
	for field, source := range t.given {
		if source != "" && in(field, fields) {
			return true
		}
	}
	return false
}

// formula is a way to compute one column of a row from others.
type formula struct {
	holds    bool
	discount string // the field that the discount is read as, or "" if it isn't subtracted
	extras   bool   // whether tax, shipping or a tip is added
}

// discountFields are the ways to read a discount.
var discountFields = []string{"items.discount", "items.discount_rate", "items.discount_percent"}

// explain returns the simplest formula that gives a column's values from a base, with the table's discount, tax,
// shipping and tip.
func (t *table) explain(c *column, base func(row []string) float64) formula {
	m := t.money
	type sum struct{ value, base, off, tax, shipping, tip float64 }
	var sums []sum
	for _, row := range t.sample {
		if n := c.number(row); n != 0 {
			sums = append(sums, sum{n, base(row), math.Abs(m.discount.number(row)), m.tax.number(row),
				m.shipping.number(row), m.tip.number(row)})
		}
		if len(sums) == 300 {
			break
		}
	}
	best, most := formula{}, 0.85
	for extras := range 1 << 4 { // a bit each for tax, shipping, tip, and tax in percent
		for i, discount := range append([]string{""}, discountFields...) {
			fits := share(sums, func(s sum) bool {
				want := s.base - [...]float64{0, s.off, s.base * s.off, s.base * s.off / 100}[i]
				for bit, extra := range [...]float64{s.tax, s.shipping, s.tip, want * s.tax / 100} {
					want += when(extras&(1<<bit) != 0, extra)
				}
				return math.Abs(s.value-want) <= 0.011+0.002*min(math.Abs(want), 2*math.Abs(s.base))
			})
			if fits > most {
				best, most = formula{true, discount, extras != 0}, fits+0.01
			}
		}
	}
	return best
}
