package business

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Amounts are in cents. Everything has a fifth of tax on top, and all prices are multiples of 5, so nothing is rounded.
const (
	shippingFee = 495
	giftCard    = 300
	goodwill    = 600
	uncaptured  = 420
)

func withTax(net int64) int64 { return net + net/5 }

type product struct {
	id    int64
	name  string
	price int64
}

var products = []product{{11, "Socks", 1295}, {12, "Mug", 1850}, {13, "Lamp", 4990}, {14, "Coat", 8900}}

// method is how an order is paid, apart from a gift card.
type method string

const (
	byStripe method = "Stripe"
	byPayPal method = "PayPal"
	byCash   method = "cash on delivery"
)

// naming is how a charge names its order. A store's transaction always has the charge, or Shopify's payment id.
type naming string

const (
	byReference   naming = "its usual reference" // Shopify's payment id, or WooCommerce's number
	byID          naming = "its id"
	byOtherKey    naming = "another key"
	byDescription naming = "the description"
	bySession     naming = "a Checkout Session"
	byNothing     naming = "nothing"
)

// order is an order with all that ever happens to it. A time is zero for what doesn't happen.
type order struct {
	serial         int64   // unique in the business
	store, account *Source // a payment without an order has no store
	id             int64
	number         string
	buyer          int64
	isReturning    bool
	lines          []line
	shipping, gift int64
	method         method
	naming         naming

	placedAt, declinedAt time.Time
	checkoutAt           time.Time // when the buyer's payment is approved, or promised
	paidAt, shippedAt    time.Time
	cancelledAt          time.Time
	refunds              []refund

	uncaptured int64 // of an authorization
	hasRelease bool  // Stripe makes a refund of that, as for requests in old API versions
}

type line struct {
	product
	quantity int64
	discount int64 // of each unit
}

func (l line) earned(units int64) int64 { return units * (l.price - l.discount) }

type refund struct {
	at       time.Time
	units    []int64 // of each line; nil for a sum of goodwill
	shipping int64
	amount   int64 // with tax
	toGift   int64 // the part that goes back to the gift card
}

func (o *order) goods() (sum int64) {
	for _, l := range o.lines {
		sum += l.earned(l.quantity)
	}
	return sum
}

func (o *order) discounts() (sum int64) {
	for _, l := range o.lines {
		sum += l.quantity * l.discount
	}
	return sum
}

func (o *order) tax() int64 { return (o.goods() + o.shipping) / 5 }

// total returns what the order costs when it is placed.
func (o *order) total() int64 { return o.goods() + o.shipping + o.tax() }

// charged returns what the order's method is asked for.
func (o *order) charged() int64 { return o.total() - o.gift }

// waived returns by how much a partial capture lowers the total. Stripe's plugin for WooCommerce does that, and so does
// weir for a payment's own order. Shopify leaves the rest outstanding.
func (o *order) waived() int64 {
	if o.isAt(Shopify) || o.paidAt.IsZero() {
		return 0
	}
	return o.uncaptured
}

func (o *order) isAt(provider string) bool { return o.store != nil && o.store.Provider == provider }

func (o *order) isHeld() bool { return o.method == byStripe && !o.paidAt.Equal(o.checkoutAt) }

// refundsBy returns the refunds up to a time, and their sum.
func (o *order) refundsBy(t time.Time) (all []refund, sum int64) {
	for _, r := range o.refunds {
		if !r.at.After(t) {
			all, sum = append(all, r), sum+r.amount
		}
	}
	return all, sum
}

// isBy reports whether something has happened by a time.
func isBy(happened, t time.Time) bool { return !happened.IsZero() && !happened.After(t) }

// addOrders adds each source's history, the orders between the steps, and some within minutes of each step.
func (b *Business) addOrders(start time.Time) {
	type visit struct {
		at time.Time
		to *Source
	}
	var visits []visit
	for _, s := range b.Sources {
		add := func(count int, from, to time.Time) {
			if s.Provider == Stripe { // these are payments without an order
				count = (count + 3) / 4
			}
			for range count {
				visits = append(visits, visit{from.Add(b.minutes(0, to.Sub(from))), s})
			}
		}
		add(8, start.Add(-400*day), start.Add(-200*day))
		add(50, start.Add(-80*day), start)
		add(int(3*b.End.Sub(start)/day), start, b.End.Add(-3*time.Hour))
		for _, step := range b.Steps {
			add(1, step.At.Add(-10*time.Minute), step.At.Add(-3*time.Minute))
			add(2, step.At.Add(-2*time.Minute), step.At.Add(2*time.Minute))
		}
		if s.Provider != Stripe { // this takes the orders' event time to the end
			add(1, b.End.Add(-20*time.Minute), b.End.Add(-10*time.Minute))
		}
	}
	slices.SortStableFunc(visits, func(a, b visit) int { return a.at.Compare(b.at) })
	for i, v := range visits {
		b.random = rand.New(rand.NewPCG(b.seed, uint64(i+1))) // so that leaving out one order changes no other
		isOld := v.at.Before(start.Add(-100 * day))
		if (!isOld || b.has("old", 1)) && (v.to.Provider != Stripe || b.has("unnamed", 1)) {
			b.addOrder(v.to, v.at, isOld)
		}
	}
}

// addOrder adds an order in a minute. Its times are never near a minute's start, and so never near midnight.
func (b *Business) addOrder(s *Source, minute time.Time, isOld bool) {
	o := &order{serial: int64(len(b.orders) + 1), account: s, method: byStripe, naming: byNothing,
		checkoutAt: minute.Add(40 * time.Second), lines: []line{{product: pick(b, products...), quantity: 1}}}
	if o.buyer, o.placedAt = o.serial, o.checkoutAt; s.Provider != Stripe {
		b.fillCart(o, s)
	}
	if o.isAt(WooCommerce) { // which creates the order before the payment
		o.placedAt = minute.Add(10 * time.Second)
	}
	if o.method == byStripe && b.has("declines", 0.15) {
		o.declinedAt = minute.Add(20 * time.Second)
	}
	b.pay(o)
	b.refund(o, isOld)
	b.end(o)
	if o.isAt(WooCommerce) && o.method == byStripe && b.has("abandoned", 0.1) {
		// The buyer's first try, five minutes earlier, leaves an order that is never paid.
		try := &order{serial: o.serial, store: s, account: o.account, buyer: o.buyer, lines: o.lines,
			shipping: o.shipping, method: byStripe, naming: byReference, placedAt: o.placedAt.Add(-5 * time.Minute),
			declinedAt: o.placedAt.Add(-290 * time.Second), cancelledAt: o.placedAt.Add(time.Hour)}
		b.place(try)
		o.serial++
	} else if o.store != nil && !isOld { // the archive has no customers
		b.chooseBuyer(o)
	}
	b.place(o)
}

func (b *Business) place(o *order) {
	if s := o.store; s != nil {
		s.orders++
		o.id, o.number = 600+s.orders, fmt.Sprint(600+s.orders)
		if s.Provider == Shopify {
			o.id, o.number = 6e12+o.serial, fmt.Sprint("#", 1000+s.orders)
		} else if s.hasOwnNumbers {
			o.number = fmt.Sprint("S-", 1000+s.orders)
		}
	}
	b.orders = append(b.orders, o)
}

func (b *Business) fillCart(o *order, s *Source) {
	o.store, o.account, o.shipping, o.lines = s, pick(b, s.accounts...), pick[int64](b, 0, shippingFee), nil
	for _, i := range b.random.Perm(len(products))[:pick(b, 1, 1, 2, 3)] {
		l := line{product: products[i], quantity: pick[int64](b, 1, 1, 2)}
		if b.has("discounts", 0.3) {
			l.discount = 250
		}
		o.lines = append(o.lines, l)
	}
	if o.method = pick(b, byStripe, byStripe, byStripe, byStripe, byStripe, byPayPal); b.has("cash", 0.1) {
		o.method = byCash
	}
	others := map[string][]naming{Shopify: {byID, byOtherKey, byDescription},
		WooCommerce: {byID, byID, byOtherKey, bySession, byNothing}}[s.Provider]
	if o.naming = pick(b, others...); !b.has("names", 0.6) {
		o.naming = byReference
	}
}

// pay decides when the money arrives, and when the parcel leaves.
func (b *Business) pay(o *order) {
	isLate, isPartial, hasRelease := b.has("late", 0.08), b.has("partial", 0.2), b.has("release", 0.5)
	hasGift, later := b.has("gift", 0.15), b.minutes(2*time.Hour, 2*day)
	if isLate && o.isAt(WooCommerce) && o.method == byStripe { // on the page "pay for order"
		o.checkoutAt = o.checkoutAt.Add(16 * day)
	}
	o.paidAt, o.shippedAt = o.checkoutAt, o.checkoutAt.Add(later)
	switch {
	case o.method == byCash:
		o.paidAt = o.shippedAt
	case o.method == byStripe && isPartial && len(o.lines) == 1: // so that it is plain which product earns less
		o.paidAt, o.uncaptured, o.hasRelease = o.shippedAt, uncaptured, hasRelease
	}
	if hasGift && o.isAt(Shopify) && !o.isHeld() { // in WooCommerce, a gift card is only a lower total
		o.gift = giftCard
	}
}

// refund adds a cancellation with its refund, or up to two partial refunds.
func (b *Business) refund(o *order, isOld bool) {
	isCancelled, isRefunded, namesLines := b.has("cancellations", 0.1), b.has("refunds", 0.25), b.has("lines", 0.7)
	at := o.shippedAt.Add(b.minutes(day, 30*day))
	if isOld && b.has("", 0.5) { // in the days that the books compare
		at = b.End.Truncate(time.Minute).Add(40*time.Second - b.minutes(day, 25*day))
	}
	add := func(r refund) {
		if r.at = at; r.units != nil {
			r.amount = withTax(r.shipping)
		}
		for i, n := range r.units {
			r.amount += withTax(o.lines[i].earned(n))
		}
		if len(o.refunds) == 0 {
			r.toGift = o.gift
		}
		o.refunds, at = append(o.refunds, r), at.Add(b.minutes(day, 5*day))
	}
	switch {
	case o.store != nil && o.uncaptured > 0:
	case isCancelled && o.store != nil && o.method != byCash:
		o.cancelledAt, o.shippedAt = at.Add(-time.Minute), time.Time{}
		r := refund{shipping: pick(b, 0, o.shipping)} // the shop may keep the fee
		for _, l := range o.lines {
			r.units = append(r.units, l.quantity)
		}
		add(r)
	case isRefunded && namesLines && o.store != nil:
		for _, i := range b.random.Perm(len(o.lines))[:pick(b, 1, min(2, len(o.lines)))] {
			units := make([]int64, len(o.lines))
			units[i] = 1
			add(refund{units: units})
		}
	case isRefunded && len(o.lines) == 1 && o.shipping == 0: // so that it is plain which product it is for
		add(refund{amount: goodwill})
	}
}

// end removes what would happen too late for the final comparison.
func (b *Business) end(o *order) {
	last := b.End.Add(-5 * time.Minute)
	for _, t := range []*time.Time{&o.checkoutAt, &o.paidAt, &o.shippedAt, &o.cancelledAt} {
		if t.After(last) {
			*t = time.Time{}
		}
	}
	o.refunds, _ = o.refundsBy(last)
}

// chooseBuyer lets an earlier buyer return for some orders. Both orders are paid at once, and on different days.
func (b *Business) chooseBuyer(o *order) {
	s := o.store
	if o.paidAt.IsZero() || o.paidAt.Sub(o.placedAt) > time.Minute || !o.cancelledAt.IsZero() {
		return
	}
	if b.has("", 0.3) && len(s.purchases) > 0 && o.placedAt.Sub(s.purchases[0].paidAt) > 2*day {
		o.buyer, o.isReturning, s.purchases = s.purchases[0].buyer, true, s.purchases[1:]
	}
	s.purchases = append(s.purchases, o)
}

// Story describes the order that has a key in the books, or returns "" if there is none.
func (b *Business) Story(store, key string) string {
	i := slices.IndexFunc(b.orders, func(o *order) bool { return o.storeName() == store && o.key() == key })
	if i < 0 {
		return ""
	}
	o := b.orders[i]
	parts := []string{fmt.Sprintf("%s by %s", money(o.total()), o.method)}
	if o.method == byStripe {
		parts[0] += fmt.Sprintf(" (%s at %s, named by %s)", o.intent(true), o.account.Name, o.naming)
	}
	add := func(at time.Time, what string, applies bool) {
		if applies && !at.IsZero() {
			parts = append(parts, what+" "+at.In(b.Zone).Format("2006-01-02 15:04"))
		}
	}
	add(o.placedAt, "placed", true)
	add(o.placedAt, "gift card", o.gift > 0)
	add(o.declinedAt, "declined", true)
	add(o.paidAt, "paid", o.uncaptured == 0)
	add(o.paidAt, fmt.Sprintf("captured in part (with a release: %t)", o.hasRelease), o.uncaptured > 0)
	add(o.cancelledAt, "cancelled", true)
	for _, r := range o.refunds {
		add(r.at, fmt.Sprint(money(r.amount), " refunded for ", r.units), true)
	}
	if o.store != nil {
		add(o.store.movedAt, "the store moved", o.placedAt.Before(o.store.movedAt))
	}
	return strings.Join(parts, ", ")
}

func money(cents int64) string { return fmt.Sprintf("%d.%02d", cents/100, cents%100) }
