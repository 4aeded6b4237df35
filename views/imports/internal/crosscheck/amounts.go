package crosscheck

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"weir/topology/sheet/detect"
	"weir/topology/sheet/join"
)

// amountFields are the fields that can give an order or a payment its value, the one that counts first.
var amountFields = []string{"amount", "total", "items.total", "items.price"}

const searchMisses = 100 // orders that don't fit, after which a sum of columns is no longer tried

// amountField returns the field that gives the table's rows their value, or would if it had a column.
func (t *table) amountField() string {
	for _, field := range amountFields {
		if t.m.Columns[field] != "" {
			return field
		}
	}
	return cmp.Or(map[string]string{join.Orders: "total", join.Lines: "items.total"}[t.m.Rows], "amount")
}

// isMoney reports whether the column has numbers, and a name that says what kind of money they are.
func (c *column) isMoney() bool { return c.meaning != "" && c.meaning != "other" && c.isNumeric() }

// ledgerWords mark an amount whose name says nothing about sales, such as Gross Credit.
const ledgerWords = "amount gross net credit debit"

// amounts returns the columns that could be amounts of any kind, those most like a total first.
func (t *table) amounts() []*column {
	if t.allAmounts != nil {
		return t.allAmounts
	}
	found := t.matching(func(c *column) bool {
		if !c.isNumeric() || c == t.field("items.quantity") || c.isTime() ||
			!slices.ContainsFunc(c.parsed(), func(n float64) bool { return n > 0 || n < 0 }) {
			return false
		}
		return c.isMoney() || !c.isRead && !c.says("id no number reference code count rate zip") &&
			(c.meaning == "" && !c.looksLikeIDs() || c.hasFractions || c.says(ledgerWords))
	})
	rank := func(c *column) int {
		if c.meaning == "other" && c.says(ledgerWords) {
			return -3 // like a price
		}
		return -slices.Index([]string{"other", "cost", "", "price", "paid", "total"}, c.meaning)
	}
	strangeness := func(c *column) int { // the words that don't belong in the name of a sale's amount
		return count(c.words, func(word string) bool {
			return !c.says("plus") && !hasAny([]string{word}, plainWords) && detect.CurrenciesIn(strings.ToUpper(word)) == nil
		})
	}
	slices.SortStableFunc(found, func(a, b *column) int { return cmp.Or(rank(a)-rank(b), strangeness(a)-strangeness(b)) })
	t.allAmounts = found
	return found
}

// looksLikeIDs reports whether the numbers are too long, or too close together, for amounts.
func (c *column) looksLikeIDs() bool {
	low, high := math.Inf(1), 0.0
	for _, n := range c.parsed() {
		if !math.IsNaN(n) {
			low, high = min(low, n), max(high, n)
		}
	}
	return !c.hasFractions && (low >= 1e9 || high-low < float64(c.t.total) && high < 10+2*float64(c.t.total) ||
		high-low < 0.01*high)
}

func (t *table) quantity(row int) float64 {
	if c := t.field("items.quantity"); c.cell(row) != "" {
		return c.number(row)
	}
	return 1
}

// valueAs returns what a column makes of an order's rows, if it is read as a field.
func (t *table) valueAs(field string, c *column, rows []int) (sum float64) {
	for _, i := range rows {
		switch n := c.number(i); {
		case field == "items.price":
			sum += n * t.quantity(i)
		case field == "amount" || strings.HasPrefix(field, "items."):
			sum += n
		case sum == 0:
			sum = n
		}
	}
	return sum
}

// fieldFor returns the field that suits an amount: the order's total, unless it differs within orders.
func (t *table) fieldFor(c *column) string {
	switch {
	case t.m.Rows == join.Payments || t.m.Rows == join.Refunds:
		return "amount"
	case c.meaning == "price" && t.field("items.quantity") != nil:
		return "items.price"
	case t.m.Rows == join.Lines || count(t.orders, c.varies)*10 > count(t.orders, hasSeveral):
		return "items.total"
	}
	return "total"
}

func hasSeveral(rows []int) bool { return len(rows) > 1 }

// valueOf returns what a column makes of an order's rows, in the field that suits it.
func (t *table) valueOf(c *column) []float64 {
	field, values := t.fieldFor(c), make([]float64, len(t.orders))
	for i, rows := range t.orders {
		values[i] = t.valueAs(field, c, rows)
	}
	return values
}

// values returns about what the mapping makes of each order. It leaves out discounts that are rates.
func (t *table) values() []float64 {
	values, main := make([]float64, len(t.orders)), t.amountField()
	signs := map[string]float64{main: 1}
	if strings.HasPrefix(main, "items.") {
		signs = map[string]float64{main: 1, "shipping": 1, "tax": 1, "items.shipping": 1, "items.tax": 1, "discount": -1,
			"items.discount": -1}
	}
	for field, sign := range signs {
		for _, c := range t.sources(field) {
			for i, rows := range t.orders {
				if n := t.valueAs(field, c, rows); sign < 0 || strings.Contains(t.m.Columns[field], "- {"+c.name+"}") {
					values[i] -= math.Abs(n)
				} else {
					values[i] += n
				}
			}
		}
	}
	return values
}

// notAmounts are words in the names of numbers that are no money.
const notAmounts = `percent percentage pct terms pin pincode zip postal postcode phone year month days weight quantity
	qty`

// couldBeCharged reports whether an amount is worth offering as what the customer was charged.
func (c *column) couldBeCharged() bool {
	return !c.says(notAmounts) && (c.meaning != "other" || c.says(ledgerWords) && !c.says("id no number code")) &&
		!c.mostly(func(cell string) bool { return strings.HasSuffix(cell, "%") })
}

// amountOptions returns an option for each column that could have what the customer was charged.
func (t *table) amountOptions(first ...*column) (options []Option) {
	for _, c := range append(first, t.amounts()...) {
		if !slices.Contains(first, c) && !c.couldBeCharged() {
			continue
		}
		if slices.Contains([]string{"discount", "tip", "refunded", "shipping", "tax"}, c.meaning) &&
			!(c.says("total amount") && slices.Max(t.valueOf(c)) > slices.Max(t.values())) {
			continue
		}
		options = with(options, t.option(t.fieldFor(c), c))
	}
	return options
}

// checkAmounts asks for the orders' amount if the values speak against the column that is read.
func (t *table) checkAmounts() (string, []Option) {
	amount, isAnswered := t.chosen(t.amountField()), t.isAnswered(amountFields...)
	if amount == nil && (isAnswered || t.m.Columns[t.amountField()] != "" || t.hasAmountsElsewhere()) {
		return "", nil
	}
	values := t.values()
	text, rivals := t.missingAmounts(amount, values, isAnswered), []*column(nil)
	if text == "" && amount != nil {
		text = t.farFromLines(amount, values, isAnswered)
	}
	if text == "" && amount != nil && !isAnswered {
		if text = cmp.Or(t.differingTotals(), t.totalOfLine(), t.belowTotalsRow()); text != "" {
			return text + ". Is it the amount of a line?",
				with([]Option{t.option("items.total", amount)}, t.otherAmounts(amount)...)
		}
		text = t.belowRefunds(amount, values)
	}
	if text == "" && amount != nil && !isAnswered {
		if text = t.repeatedTotal(amount); text != "" {
			return text + ". Is it the order's total?", with([]Option{t.option("total", amount)}, t.amountOptions()...)
		}
		text, rivals = t.outdone(amount, values)
	}
	if text == "" {
		return "", nil
	}
	if amount != nil {
		text += ". As it is read, the table has the " + t.sumOf(values, 1)
	}
	return text + ". Which column has what the customer was charged?", t.otherAmounts(amount, rivals...)
}

// otherAmounts returns the amountOptions that would change the reading.
func (t *table) otherAmounts(amount *column, first ...*column) []Option {
	return slices.DeleteFunc(t.amountOptions(first...), func(o Option) bool {
		field, name := splitAnswer(o.Answer)
		return amount != nil && t.m.Columns[field] == name && field == t.amountField()
	})
}

// differingTotals describes the orders whose rows have different totals, unless they are a trace. They are refused.
func (t *table) differingTotals() string {
	for _, c := range t.sources("total") {
		n := count(t.orders, func(rows []int) bool {
			return c.varies(rows) && !slices.ContainsFunc(rows, func(i int) bool { return c.number(i) < 0 })
		})
		if n > 0 && n*traceOf > count(t.orders, hasSeveral) {
			return fmt.Sprintf("%s counts once for an order, but differs between the rows of %s", c.name,
				t.outOf(n, count(t.orders, hasSeveral), "orders with several rows"))
		}
	}
	return ""
}

// totalOfLine describes a total that counts once for several rows that aren't copies, although it is named like a
// line's amount. If its name says neither, a few orders may repeat it by chance.
func (t *table) totalOfLine() string {
	const fewOrders = 10
	c := t.field("total")
	if c == nil || t.m.Columns["items.total"]+t.m.Columns["items.price"] != "" {
		return ""
	}
	n := count(t.orders, func(rows []int) bool {
		return count(rows, func(i int) bool { return c.number(i) > 0 }) > 1 &&
			slices.ContainsFunc(t.columns, func(other *column) bool { return other.varies(rows) })
	})
	isOfLine := c.says("line unit") || c.says("price item") && !c.says("total grand invoice")
	if n == 0 || !isOfLine && (n >= fewOrders || c.says("total grand invoice order bill")) {
		return ""
	}
	return fmt.Sprintf("%s counts once for the rows of %s, but isn't named like an order's total", c.name,
		t.outOf(n, len(t.orders), "orders"))
}

// belowTotalsRow describes a total that counts once for several rows, although the table's own totals row adds it up.
func (t *table) belowTotalsRow() string {
	c := t.field("total")
	if c == nil || c.index >= len(t.totalsRow) || t.totalsRow[c.index] == "" {
		return ""
	}
	n := count(t.orders, func(rows []int) bool { return count(rows, func(i int) bool { return c.number(i) > 0 }) > 1 })
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%s counts once for the rows of %s, so its sum will differ from the table's totals row", c.name,
		t.outOf(n, len(t.orders), "orders"))
}

// belowRefunds describes an amount from which the refunds seem to be deducted already.
func (t *table) belowRefunds(amount *column, values []float64) string {
	c, refunded, below := t.field("refunded"), 0, 0
	for i, rows := range t.orders {
		if back := math.Abs(t.valueAs("refunded", c, rows)); back > 0 && values[i] >= 0 {
			if refunded++; values[i] < back/2 {
				below++
			}
		}
	}
	if below < 2 || below*2 <= refunded {
		return ""
	}
	return fmt.Sprintf("%s is far less than %s in %s, as if refunds were deducted", amount.name, c.name,
		t.outOf(below, refunded, "refunded orders"))
}

// repeatedTotal describes a line's amount that is the same on the different products of most orders.
func (t *table) repeatedTotal(amount *column) string {
	product := cmp.Or(t.field("items.product_id"), t.field("items.name"), t.field("items.category"))
	mixed := slices.DeleteFunc(slices.Clone(t.orders), func(rows []int) bool { return !product.varies(rows) })
	same := count(mixed, func(rows []int) bool { return !amount.varies(rows) })
	if t.m.Rows != join.Orders || t.amountField() != "items.total" || !areMost(same, len(mixed)) ||
		len(amount.values(same)) < same {
		return ""
	}
	return fmt.Sprintf("%s is added up over an order's rows, but it is the same on all rows of %s", amount.name,
		t.outOf(same, len(mixed), "orders with several products"))
}

// hasAmountsElsewhere reports whether another table can give the table's rows their amounts.
func (t *table) hasAmountsElsewhere() bool {
	return t.m.Rows != join.Orders || slices.ContainsFunc(t.set.all, func(other *table) bool {
		return other.m.Rows == join.Lines
	}) || t.set.hasPrices
}

// missingAmounts describes the orders without an amount, if they are many and another column has one for them.
func (t *table) missingAmounts(amount *column, values []float64, isAnswered bool) string {
	var missing [][]int
	lines := cmp.Or(t.field("items.total"), t.field("items.price"))
	for i, rows := range t.orders {
		isEmpty := !slices.ContainsFunc(rows, func(row int) bool { return amount.cell(row)+lines.cell(row) != "" })
		if values[i] == 0 && (isEmpty || !isAnswered && amount.cell(rows[0]) != "") && !t.isCalledOff(rows[0]) &&
			!t.continuesSale(rows[0]) {
			missing = append(missing, rows)
		}
	}
	hasOther := slices.ContainsFunc(t.amounts(), func(c *column) bool {
		switch {
		case count(missing, func(rows []int) bool { return c.number(rows[0]) != 0 })*2 <= len(missing):
			return false
		case c.meaning == "other":
			return c.says(ledgerWords)
		}
		return c.meaning == "total" || slices.Contains([]string{"paid", "price", "cost", ""}, c.meaning) &&
			amount.cell(missing[0][0]) == ""
	})
	switch {
	case amount == nil && hasOther:
		return "no column is read as an amount, so the orders have no value"
	case amount == nil, t.amountField() == "total" && t.hasAmountsElsewhere():
	case areMost(len(missing), len(t.orders)) && (t.IsGuess || hasOther),
		!isAnswered && hasOther && areMany(len(missing), len(t.orders)):
		return t.outOf(len(missing), len(t.orders), "orders") + " have no amount in " + amount.name
	}
	return ""
}

// isCalledOff reports whether a row's status says that no money was due.
func (t *table) isCalledOff(row int) bool {
	return slices.ContainsFunc(t.steps(row), func(step string) bool {
		return slices.Contains([]string{join.Cancelled, join.Failed, join.Voided, join.Ignored, join.Refunded}, step)
	})
}

// farFromLines describes the totals that are far from their lines, if most are. Shipping, tax and discounts can halve
// or double an order. A column that the user has named must be further off, and not by an exchange rate.
func (t *table) farFromLines(amount *column, values []float64, isAnswered bool) (text string) {
	limit := 2.0
	if isAnswered {
		limit = 5
	}
	extras := t.extras()
	for _, lines := range t.lineSums(amount) {
		var ratios []float64
		far := 0
		for i, sum := range lines.sums {
			if sum <= 0 || values[i] <= 0 {
				continue
			}
			ratios = append(ratios, values[i]/sum)
			if values[i] > limit*(sum+extras.added[i]) || values[i]*limit < sum-extras.off[i] {
				far++
			}
		}
		slices.Sort(ratios)
		switch n := len(ratios); {
		case n < manyCount:
		case !areMost(far, n), isAnswered && ratios[n-1-n/10] < 1.2*ratios[n/10]:
			return ""
		case text == "":
			text = fmt.Sprintf("%s is far from %s in %s", amount.name, lines.name, t.outOf(far, n, "orders"))
		}
	}
	return text
}

// lineSum is one way to add up the lines of each order.
type lineSum struct {
	name string
	sums []float64
}

// lineSums returns the ways to add up each order's lines from their prices, in this table or in one of lines.
func (t *table) lineSums(amount *column) (all []lineSum) {
	if amount.meaning == "price" || t.amountField() == "items.price" || t.amountField() == "amount" {
		return nil
	}
	for _, from := range t.set.all {
		if from != t && (from.m.Rows != join.Lines || t.m.Rows != join.Orders || t.m.Columns["order_id"] == "") {
			continue
		}
		byID := map[string][]int{}
		for _, rows := range from.orders {
			byID[from.rows[rows[0]].order] = rows
		}
		add := func(name, field string, c *column) {
			sums := make([]float64, len(t.orders))
			for i, rows := range t.orders {
				sums[i] = from.valueAs(field, c, byID[t.rows[rows[0]].order])
			}
			all = append(all, lineSum{name, sums})
		}
		if c := from.field("items.total"); c != nil && c != amount {
			add("the sum of "+c.name, "items.total", c)
		}
		quantity := from.field("items.quantity")
		for _, c := range from.amounts() {
			if quantity != nil && c != amount && (c.meaning == "price" || c == from.field("items.price")) {
				add(quantity.name+" × "+c.name, "items.price", c)
				if !c.says("unit each per") {
					add("the sum of "+c.name, "items.total", c)
				}
			}
		}
	}
	return all
}

// extras returns the most that each order's other columns can add to its lines, and take off.
func (t *table) extras() (e struct{ added, off []float64 }) {
	e.added, e.off = make([]float64, len(t.orders)), make([]float64, len(t.orders))
	for _, c := range t.amounts() {
		if sums, ok := map[string][]float64{"shipping": e.added, "tax": e.added, "tip": e.added, "discount": e.off,
			"refunded": e.off}[c.meaning]; ok {
			for i, n := range t.valueOf(c) {
				sums[i] += math.Abs(n)
			}
		}
	}
	return e
}

// Words in the name of an amount that leave no doubt that it is a sale's, and those that say it isn't what was charged.
const (
	plainWords = `total subtotal amount sales sale revenue value sum gross net spent spend turnover gmv extended money
		price order invoice bill receipt transaction purchase line item items product grand final paid payment due sub tax
		inc incl including with after discount`
	notCharged = "before pre list original regular retail mrp msrp base cumulative running"
)

// outdone describes the first unread column that is more like what the customer was charged than the amount is, and
// returns all such columns.
func (t *table) outdone(amount *column, values []float64) (text string, rivals []*column) {
	isVague := !hasOnly(amount.words, plainWords) && detect.CurrenciesIn(amount.name) == nil &&
		t.amountField() != "items.price"
	for _, c := range t.amounts() {
		isPaid := c == t.field("paid")
		if c.isRead && !isPaid || c.says(notCharged) ||
			!slices.Contains([]string{"total", "paid", "price", ""}, c.meaning) {
			continue
		}
		own := t.valueOf(c)
		var ratios []float64
		for i, n := range values {
			if n != 0 {
				ratios = append(ratios, own[i]/n)
			}
		}
		if slices.Sort(ratios); len(ratios) == 0 {
			continue
		}
		why, middle := "", ratios[len(ratios)/2]
		isSlightlyMore := middle > 1.001 && count(ratios, func(r float64) bool { return r >= 1 && r <= 1.3 })*20 >
			len(ratios)*19
		differs := areMost(count(ratios, func(r float64) bool { return r > 0 && math.Abs(r-1) > 0.01 }), len(ratios))
		switch parts := t.difference(amount, c, values, own); {
		case isPaid && differs && middle > 1.01:
			why = c.name + " is more than " + amount.name + " in most orders"
		case isPaid:
			continue
		case parts != "" && middle < 3:
			why = c.name + " is the value that is read" + parts
		case isSlightlyMore && !amount.says("total") && c.meaning == "":
			why = c.name + " is always a little more than " + amount.name + ", as if with tax or shipping"
		case isSlightlyMore && amount.says("net") && c.says("gross") && t.hasAmount("fee commission") &&
			!t.hasAmount("discount"):
			why = amount.name + " is less than " + c.name + ", as if fees were deducted"
		case isVague && middle >= 3 && (c.meaning != "" || c.hasFractions || moveTogether(values, own)):
			why = amount.name + " is only a small part of " + c.name
		case amount.meaning == "" && c.meaning == "total" && middle > 0 && middle < 0.1:
			why = amount.name + " is over ten times " + c.name
		case differs && middle > 0.5 && middle < 2 && (c.meaning == "paid" || c.meaning == "total") &&
			(isVague && middle > 1 || c.says("buyer customer") && c.says("paid payment") && !amount.says("total order")):
			why = amount.name + " differs from " + c.name + " in most orders"
		default:
			continue
		}
		text, rivals = cmp.Or(text, why), append(rivals, c)
	}
	return text, rivals
}

// hasAmount reports whether the name of an amount has one of the words.
func (t *table) hasAmount(words string) bool {
	return slices.ContainsFunc(t.amounts(), func(c *column) bool { return c.says(words) })
}

// moveTogether reports whether two series mostly rise and fall together.
func moveTogether(a, b []float64) bool {
	same, opposite := 0, 0
	for i := 1; i < len(a); i++ {
		if product := (a[i] - a[i-1]) * (b[i] - b[i-1]); product > 0 {
			same++
		} else if product < 0 {
			opposite++
		}
	}
	return same >= 10 && same > 3*opposite
}

// difference returns the unread columns that lead from the orders' values to those of a rival, as in " + Tax", or "".
// It tries up to three that a customer pays on top, or gets off.
func (t *table) difference(amount, rival *column, values, own []float64) string {
	type term struct {
		text   string
		values []float64
	}
	if rival.meaning == "price" {
		return ""
	}
	var terms []term
	refunded := t.field("refunded") // an amount after refunds would lose them twice
	for _, c := range t.amounts() {
		isAdded := slices.Contains([]string{"tax", "shipping", "tip"}, c.meaning) || c.says("fee commission") ||
			c.meaning == "" && rival.meaning == "" || c == refunded
		if c == rival || c == amount || c.isRead && c != refunded || len(terms) == 10 ||
			!isAdded && c.meaning != "discount" {
			continue
		}
		next, sign := term{" + " + c.name, t.valueOf(c)}, 1.0
		if !isAdded {
			next.text, sign = " - "+c.name, -1
		}
		for i, n := range next.values {
			next.values[i] = sign * math.Abs(n)
		}
		terms = append(terms, next)
	}
	var search func(rest, chosen []term) string
	search = func(rest, chosen []term) string {
		hits, misses, text := 0, 0, ""
		for i := 0; i < len(values) && misses < searchMisses; i++ {
			want := values[i]
			for _, term := range chosen {
				want += term.values[i]
			}
			if math.Abs(own[i]-want) > 0.011+0.0005*math.Abs(values[i]) {
				misses++
			} else if math.Abs(own[i]-values[i]) > 0.02+0.001*math.Abs(want) {
				hits++
			}
		}
		if misses < searchMisses && hits >= max(manyCount, 4*misses) || hits > 0 && misses == 0 && len(own) >= 10 {
			for _, term := range chosen {
				text += term.text
			}
		}
		for i := 0; i < len(rest) && text == "" && len(chosen) < 3; i++ {
			text = search(rest[i+1:], append(slices.Clip(chosen), rest[i]))
		}
		return text
	}
	return search(terms, nil)
}
