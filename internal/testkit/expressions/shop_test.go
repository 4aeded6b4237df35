package expressions

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/internal/event"
	"weir/topology/sim"
)

// object is an event or a row. A key that it lacks is unknown.
type object = map[string]any

// shop has the events that weir gets, and the rows that DuckDB gets. A row's keys are the names of fields in metrics.
// Its money is in minor units, and its times and durations are in milliseconds.
type shop struct {
	*rand.Rand
	events []sim.Record
	rows   []object
	undone int // events that a later one takes back
}

var opening = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

const halfHour = 30 * 60_000

// minorUnits says how many of them make one of each currency.
var minorUnits = map[string]int{"EUR": 100, "USD": 100, "JPY": 1, "KWD": 1000}

func newShop(random *rand.Rand, orders int) *shop {
	s := &shop{Rand: random}
	for i := range orders {
		o := &order{shop: s, id: fmt.Sprint("o", i), state: object{},
			now: opening.UnixMilli() + s.Int64N(4*48)*halfHour}
		o.place()
		o.update()
		o.pay()
		o.ship()
		o.cancel()
		if !o.isDeleted() {
			o.addRows()
		}
	}
	return s
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func (s *shop) oneIn(n int) bool { return s.IntN(n) == 0 }

// order is the life of one order.
type order struct {
	*shop
	id, currency string
	now          int64
	total        int
	state        object   // what is true of the order so far
	lines        []object // only their own fields
	standing     []object // the same for the events after order.created that aren't undone
}

// send sends an event some time after the one before. Most times are round, so that comparisons have ties.
func (o *order) send(kind string, fields ...object) {
	o.now += pick[int64](o.Rand, halfHour, halfHour, 2*halfHour, 4*halfHour, 48*halfHour, 1001, 1+o.Int64N(9*halfHour))
	e := merged(fields...)
	e["id"], e["type"], e["order_id"], e["time"] = fmt.Sprint("e", len(o.events)), kind, o.id, o.now
	t, _ := event.ParseType(kind)
	o.events = append(o.events,
		sim.Record{Topic: t.Stream(), Key: o.id, Value: must(json.Marshal(e)), Timestamp: event.UnixMilli(o.now)})
}

// stands notes that the latest event counts in the end.
func (o *order) stands(kind string, own object) object {
	own = merged(own, object{"source": kind, "at": o.now, "order_age": o.now - o.state["created_at"].(int64)})
	o.standing = append(o.standing, own)
	return own
}

func merged(all ...object) object {
	sum := object{}
	for _, part := range all {
		maps.Copy(sum, part)
	}
	return sum
}

// some gives most of the named fields one of their usual values.
func (o *order) some(names ...string) object {
	fields := object{}
	for _, name := range names {
		switch {
		case o.oneIn(4):
		case name == "loyal":
			fields[name] = o.oneIn(2)
		case name == "weight":
			fields[name] = json.Number(pick(o.Rand, "0", "1", "2", "2.50", "0.1", "0.3", "-1.5", "7", "12.345"))
		default:
			fields[name] = pick(o.Rand, words[name]...)
		}
	}
	return fields
}

// amount returns minor units, which are often a round amount in the currency.
func (o *order) amount(currency string) int {
	if o.oneIn(2) {
		return 1 + o.IntN(120*minorUnits[currency])
	}
	return pick(o.Rand, 5, 10, 20, 50, 100) * minorUnits[currency]
}

func major(minor int, currency string) string {
	unit := minorUnits[currency]
	return strconv.FormatFloat(float64(minor)/float64(unit), 'f', len(strconv.Itoa(unit))-1, 64)
}

func (o *order) place() {
	o.state = o.some("country", "billing_country", "channel", "region", "coupon", "tier", "weight", "loyal")
	if o.oneIn(2) { // a number that is too large for a float once it has decimals
		o.state["serial"] = 1_772_000_000_000 + o.Int64N(100)
	}
	sent := maps.Clone(o.state)
	if !o.oneIn(12) {
		o.currency = pick(o.Rand, "EUR", "EUR", "USD", "JPY", "KWD")
		if !o.oneIn(15) {
			o.total = o.amount(o.currency)
		}
		sent["currency"], sent["total"] = o.currency, major(o.total, o.currency)
		maps.Copy(o.state, object{"currency": o.currency, "total": o.total, "order.total": o.total,
			"captured_amount": 0, "refunded_amount": 0})
	}
	if o.oneIn(2) {
		promise := o.now + 2*48*halfHour
		sent["promised_at"], o.state["promised_at"] = promise, promise
	}
	sent["items"] = o.chooseLines()
	o.send("order.created", sent)
	maps.Copy(o.state, object{"created_at": o.now, "paid": false, "cancelled": false, "dispatched": false,
		"delivered": false, "refunded": false, "declined": false})
}

func (o *order) chooseLines() []object {
	sent, units, topPrice := []object{}, 0, 0
	for i := range o.IntN(4) {
		quantity := 1 + o.IntN(4)
		line := merged(o.some("category", "seller_id"),
			object{"product_id": words["product_id"][i], "quantity": quantity})
		item := maps.Clone(line)
		if o.currency != "" && !o.oneIn(8) {
			price := o.amount(o.currency)
			topPrice = max(topPrice, price)
			item["price"], line["price"], line["amount"] = major(price, o.currency), price, price*quantity
			o.state["top_price"] = topPrice
		}
		sent, o.lines, units = append(sent, item), append(o.lines, line), units+quantity
	}
	o.state["lines"], o.state["units"] = len(sent), units
	return sent
}

// update may change the total and the custom fields.
func (o *order) update() {
	if !o.oneIn(4) {
		return
	}
	changed := o.some("tier", "weight", "loyal")
	maps.Copy(o.state, changed)
	if o.total > 0 {
		o.total = o.amount(o.currency)
		changed["currency"], changed["total"], o.state["order.total"] = o.currency, major(o.total, o.currency), o.total
	}
	o.send("order.updated", changed)
}

// pay pays in up to two parts, each of which may be declined first, be in another currency, fail or be refunded.
func (o *order) pay() {
	if o.currency == "" {
		return
	}
	if o.total == 0 {
		o.state["paid"], o.state["paid_at"] = true, o.state["created_at"]
		return
	}

	for i, minor := range pick(o.Rand, nil, []int{o.total}, []int{o.total}, []int{o.total/2 + 1, o.total/2 + 1}) {
		id := fmt.Sprint(o.id, "-p", i)
		payment := merged(o.some("method"), object{"currency": o.currency, "payment_id": id})
		if o.oneIn(10) {
			payment["currency"] = pick(o.Rand, "USD", "JPY")
		}
		if o.oneIn(3) {
			o.decline(merged(payment, o.some("decline_code"), object{"payment_id": id + "-declined"}), minor)
		}
		if o.oneIn(2) && !o.attempt(payment, minor) {
			continue
		}
		if !o.move("payment.captured", "payment.capture_failed", payment, object{"capture": object{"id": id}}, minor) {
			continue
		}
		if o.add("captured_amount", payment, minor) >= o.total && o.state["paid"] == false {
			o.state["paid"], o.state["paid_at"] = true, o.now
		}
		back := 1 + o.IntN(minor)
		if o.oneIn(2) && o.move("payment.refunded", "payment.refund_failed", payment, object{"refund_id": id}, back) {
			o.state["refunded"] = true
			o.add("refunded_amount", payment, back)
		}
	}
}

func (o *order) decline(payment object, minor int) {
	own := maps.Clone(payment)
	if !o.oneIn(4) {
		payment["amount"], own["amount"] = major(minor, payment["currency"].(string)), minor
	}
	o.send("payment.failed", payment)
	o.stands("payment.failed", own)
	o.state["declined"] = true
}

// attempt sends an attempt to pay, and reports whether it gets an answer.
func (o *order) attempt(payment object, minor int) bool {
	o.send("payment.attempted", payment, object{"amount": major(minor, payment["currency"].(string))})
	isAnswered := !o.oneIn(2)
	if !isAnswered {
		o.stands("payment.unanswered", merged(payment, object{"amount": minor}))
	}
	return isAnswered
}

// move sends a capture or a refund, and reports whether it stands.
func (o *order) move(kind, failure string, payment, id object, minor int) bool {
	o.send(kind, payment, id, object{"amount": major(minor, payment["currency"].(string))})
	if o.oneIn(5) {
		o.send(failure, payment, id)
		o.undone++
		return false
	}
	o.stands(kind, merged(payment, object{"amount": minor}))
	return true
}

// add adds a payment to one of the order's sums if it has the order's currency, and returns that sum.
func (o *order) add(sum string, payment object, minor int) int {
	if payment["currency"] == o.currency {
		o.state[sum] = o.state[sum].(int) + minor
	}
	return o.state[sum].(int)
}

// ship sends up to two parcels, each of which may be cancelled, or still be on its way.
func (o *order) ship() {
	var arrivals []int64
	for i := range pick(o.Rand, 0, 1, 1, 1, 2) {
		parcel := merged(o.some("carrier"), object{"shipment_id": fmt.Sprint(o.id, "-s", i)})
		o.send("shipment.dispatched", parcel)
		if o.oneIn(5) {
			o.send("shipment.cancelled", parcel)
			o.undone++
			continue
		}

		left := o.stands("shipment.dispatched", merged(parcel, object{"dispatched_at": o.now}))
		if o.state["dispatched"] == false {
			o.state["dispatched"], o.state["order.dispatched_at"] = true, o.now
		}
		o.state["order.carrier"] = cmp.Or(o.state["order.carrier"], parcel["carrier"])
		if arrivals = append(arrivals, 0); !o.oneIn(4) {
			o.send("shipment.delivered", parcel)
			left["delivered_at"], arrivals[len(arrivals)-1] = o.now, o.now
			o.stands("shipment.delivered", left)
		}
	}
	if len(arrivals) > 0 && !slices.Contains(arrivals, 0) {
		o.state["delivered"], o.state["order.delivered_at"] = true, slices.Max(arrivals)
	}
}

// cancel may cancel the order, reopen it, and cancel it again.
func (o *order) cancel() {
	for o.oneIn(3) {
		reason := o.some("cancel_reason")
		o.send("order.cancelled", reason)
		if o.oneIn(2) {
			o.stands("order.cancelled", reason)
			o.state["cancelled"], o.state["cancelled_at"] = true, o.now
			return
		}
		o.send("order.reopened")
		o.undone++
	}
}

// isDeleted may delete the order, and may then restore it. One with a declined or open attempt to pay is always
// restored, because those would still count.
func (o *order) isDeleted() bool {
	if !o.oneIn(8) {
		return false
	}
	o.send("order.deleted")
	isAttempt := func(e object) bool { return e["source"] == "payment.failed" || e["source"] == "payment.unanswered" }
	if o.undone++; o.oneIn(2) || slices.ContainsFunc(o.standing, isAttempt) {
		o.send("order.restored")
		return false
	}
	return true
}

// addRows adds a row for the order, and for each line, stage and event that stands. All have its final state.
func (o *order) addRows() {
	placed := merged(o.state, object{"source": "order.created", "at": o.state["created_at"], "order_age": 0})
	placed["dispatched_at"], placed["delivered_at"] = o.state["order.dispatched_at"], o.state["order.delivered_at"]
	o.rows = append(o.rows, placed)
	for _, line := range o.lines {
		o.rows = append(o.rows, merged(placed, line, object{"source": "item"}))
	}
	for _, stage := range words["stage"] {
		if stage == "created" || o.state[stage] == true {
			o.rows = append(o.rows, merged(placed, object{"source": "funnel", "stage": stage}))
		}
	}

	for _, own := range o.standing {
		row := merged(o.state, own)
		if !strings.HasPrefix(own["source"].(string), "shipment.") {
			row["dispatched_at"], row["delivered_at"] = placed["dispatched_at"], placed["delivered_at"]
		}
		if row["currency"] != o.state["currency"] { // two currencies are never mixed
			for _, name := range []string{"total", "order.total", "captured_amount", "refunded_amount", "top_price"} {
				delete(row, name)
			}
		}
		o.rows = append(o.rows, row)
	}
}
