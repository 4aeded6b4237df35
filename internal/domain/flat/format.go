package flat

import (
	"encoding/json/jsontext"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/lib/spelling"
)

// Format is the layout of one output's records. It is safe for concurrent use.
type Format struct {
	output *metric.Output
	fields []member // without the revision, which the sender adds
}

// member is one field of a record.
type member struct {
	name       string
	kind       Type
	help       string
	isNullable bool
	value      func(*subject) any
}

// fraction is a type of field that no sink has. Its values are float64.
const fraction Type = -1

// subject is the order or window that a record is about.
type subject struct {
	id    string
	order *table.Order

	key      metric.Key
	isFinal  bool
	currency string
	cells    []*table.Cell  // by slot
	values   []metric.Value // by slot
}

var revision = member{name: "revision", kind: Whole, help: "1 for a key's first record, and higher for each later one"}

// FormatOf returns the layout of an output's records, or the mistake in its fields.
func FormatOf(o *metric.Output) (*Format, *metric.DefinitionError) {
	f, key := &Format{output: o}, "metrics"
	if o.IsOfOrders() {
		key = "orders"
		if err := f.addOrder(); err != nil {
			return nil, o.Wrong(key, err)
		}
	} else {
		f.addWindow()
	}

	names := []string{revision.name}
	for _, one := range f.fields {
		if slices.Contains(names, one.name) {
			return nil, o.Wrong(key, fmt.Errorf("records would have two fields named %s; remove or rename one",
				one.name))
		}
		names = append(names, one.name)
	}
	return f, nil
}

func (f *Format) addOrder() error {
	f.add("order_id", Text, "order id", func(s *subject) any { return Clean(s.id) })
	var known []string
	for _, c := range OrderColumns {
		known = append(known, c.Name)
	}
	for _, name := range f.output.Orders {
		i := slices.Index(known, name)
		if i < 0 {
			return fmt.Errorf("orders have no field %q; choose from %s%s",
				name, strings.Join(known, ", "), spelling.Suggest(name, known))
		}
		c := &OrderColumns[i]
		value := func(s *subject) any { return c.Value(s.id, s.order) }
		switch {
		case c.get == nil: // every record has the id
			continue
		case c.IsPersonal && !f.output.Personal:
			return fmt.Errorf(`%s is personal; remove it, or add "personal: true"`, name)
		case name == "coupon" && !f.output.Personal: // staff may have typed a customer's name there
			value = func(s *subject) any { return OfText(event.WithoutFreeText(name, s.order.Coupon)) }
		}
		f.fields = append(f.fields, member{name, c.Type, c.Help, true, value})
	}
	return nil
}

// Order returns an order's fields. Pass them to Record.
func (f *Format) Order(id string, o *table.Order) []byte { return f.encode(&subject{id: id, order: o}) }

// encode returns a JSON object without its closing brace.
func (f *Format) encode(s *subject) []byte {
	b := append(make([]byte, 0, 32*len(f.fields)+32), '{')
	for _, one := range f.fields {
		b = append(append(append(b, '"'), one.name...), '"', ':')
		switch v := one.value(s).(type) {
		case nil:
			b = append(b, "null"...)
		case int64:
			b = strconv.AppendInt(b, v, 10)
		case float64:
			b = strconv.AppendFloat(b, v, 'f', -1, 64)
		case bool:
			b = strconv.AppendBool(b, v)
		case time.Time:
			b = append(v.UTC().AppendFormat(append(b, '"'), time.RFC3339Nano), '"')
		case string:
			if one.kind == JSON {
				b = append(b, v...)
			} else {
				b, _ = jsontext.AppendQuote(b, v) // it replaces invalid UTF-8, which is all that it reports
			}
		}
		b = append(b, ',')
	}
	return b
}

// Record completes the fields that Order or Window has returned. It may reuse their memory.
func Record(fields []byte, revision uint64) []byte {
	return append(strconv.AppendUint(append(fields, `"revision":`...), revision, 10), '}')
}
