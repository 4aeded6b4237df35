package expressions

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/internal/event"
	"weir/views/facts"
)

// kind is the type of an expression.
type kind int

const (
	number kind = iota
	money
	duration
	moment
	text
	condition
)

// attributes are the shop's own fields.
var attributes = []event.Attribute{{Name: "tier", Values: words["tier"]}, {Name: "weight", Type: event.AttributeNumber},
	{Name: "loyal", Type: event.AttributeBool}, {Name: "serial", Type: event.AttributeNumber}}

// words has the values of the fields that are strings.
var words = map[string][]string{
	"country": {"DE", "FR", "JP"}, "billing_country": {"DE", "AT"}, "channel": {"web", "app", "Café"},
	"region": {"north", "north-east", "web"}, "coupon": {"SAVE10", "VIP", "save20"}, "tier": {"gold", "silver"},
	"currency": {"EUR", "USD", "JPY", "KWD"}, "category": {"toys", "Books, used", "men's (new)"},
	"seller_id": {"s1", "s2", "a and b"}, "product_id": {"mug", "cup", "100% wool"}, "method": {"card", "paypal"},
	"decline_code": {"do_not_honor", "expired_card"}, "carrier": {"dhl", "ups"}, "order.carrier": {"dhl", "ups"},
	"cancel_reason": {"customer", "inventory"}, "stage": {"created", "paid", "dispatched", "delivered"},
}

// field is something that an expression can name.
type field struct {
	kind   kind
	name   string // in metrics, and in DuckDB
	column string // in the facts; "" if the table lacks it
}

// fields reads a list of names. The facts lack one that ends with =, and otherwise call it what follows any =.
func fields(k kind, list string) (all []field) {
	for entry := range strings.FieldsSeq(list) {
		name, column, isRenamed := strings.Cut(entry, "=")
		if !isRenamed {
			column = name
		}
		all = append(all, field{k, name, column})
	}
	return all
}

// source is a kind of row.
type source struct {
	name     string // in DuckDB
	on, each string // in a metric
	table    facts.Table
	where    string // selects the same rows of the table
	labels   []string
	fields   []field

	onlyCounts bool // it takes no other aggregate, and only a metric can ask for it
}

var (
	ofAll = slices.Concat(fields(text, "country channel region coupon tier currency billing_country="),
		fields(condition, "loyal paid cancelled refunded declined"), fields(number, "weight lines= units="),
		fields(money, "top_price="), fields(moment, "created_at promised_at= cancelled_at="))
	// ofOtherTables are the order's own columns, which items and events don't have.
	ofOtherTables = slices.Concat(fields(money, "total= order.total="), fields(text, "order.carrier="),
		fields(moment, "paid_at= order.dispatched_at= order.delivered_at="))
	ofEvents = slices.Concat(ofAll, ofOtherTables, fields(condition, "dispatched delivered"),
		fields(moment, "at dispatched_at= delivered_at="), fields(duration, "order_age=since_created"),
		fields(money, "captured_amount= refunded_amount="))
	ofPayments  = slices.Concat(fields(money, "amount"), fields(text, "method"))
	usualLabels = []string{"country", "channel", "coupon", "tier", "loyal", "weight"}

	orders = source{name: "order.created", on: "order.created", table: facts.Orders, labels: usualLabels,
		fields: slices.Concat(ofAll, fields(condition, "dispatched delivered"), fields(text, "order.carrier=carrier"),
			fields(money, "total=created_total order.total=total captured_amount refunded_amount"),
			fields(money, "total=order.first_total order.total"), fields(duration, "order_age="),
			fields(moment, "at=created_at paid_at dispatched_at delivered_at order.delivered_at"))}
	items = source{name: "item", on: "order.created", each: "item", table: facts.Items, where: "added_later:false",
		labels: append([]string{"category", "seller_id"}, usualLabels...),
		fields: slices.Concat(ofAll, ofOtherTables, fields(text, "category seller_id product_id"),
			fields(number, "quantity"), fields(money, "price amount"), fields(moment, "at=created_at"))}
	funnel = source{name: "funnel", on: "funnel", onlyCounts: true, labels: append([]string{"stage"}, usualLabels...),
		fields: slices.Concat(ofAll, ofOtherTables, fields(text, "stage"), fields(condition, "dispatched delivered"))}
	unanswered = source{name: "payment.unanswered", on: "payment.unanswered", onlyCounts: true, labels: usualLabels,
		fields: slices.Concat(ofEvents, ofPayments)}

	// sources lists orders and items several times, so that they are chosen more often.
	sources = []source{orders, orders, orders, orders, items, items, funnel, unanswered,
		events("payment.captured", "method", ofPayments), events("payment.refunded", "method", ofPayments),
		events("payment.failed", "decline_code", slices.Concat(ofPayments, fields(text, "decline_code"))),
		events("shipment.dispatched", "carrier", fields(text, "carrier")),
		events("shipment.delivered", "carrier", fields(text, "carrier")),
		events("order.cancelled", "cancel_reason", fields(text, "cancel_reason"))}
)

func events(kind, label string, own []field) source {
	return source{name: kind, on: kind, table: facts.Events, where: "type:" + kind,
		labels: append([]string{label}, usualLabels...), fields: slices.Concat(ofEvents, own)}
}

// setupSQL loads the shop's rows from rows.json.
func setupSQL() string {
	columns := map[string]bool{"source: 'text'": true, "serial: 'double'": true}
	for _, s := range sources {
		for _, f := range s.fields {
			columns[fmt.Sprintf("%q: '%s'", f.name, sqlTypes[f.kind])] = true
		}
	}
	return fmt.Sprintf(`create table shop as from read_json('rows.json', columns = {%s});
		create macro minor_units(c) as case c when 'JPY' then 1 when 'KWD' then 1000 when 'EUR' then 100
			when 'USD' then 100 end;
		create macro to_even(n) as if(n - floor(n) = 0.5, 2 * round(n / 2), round(n));
		create macro fixed(n) as to_even(n * 10000)::hugeint;
		create macro as_time(ms) as epoch_ms(floor(ms)::bigint)`, strings.Join(slices.Sorted(maps.Keys(columns)), ", "))
}

var sqlTypes = map[kind]string{number: "double", money: "double", duration: "double", moment: "double", text: "text",
	condition: "boolean"}
