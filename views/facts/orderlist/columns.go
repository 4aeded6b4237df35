package orderlist

import (
	"slices"
	"strconv"
	"strings"

	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/processors/orders"
	"weir/views/facts"
	"weir/views/facts/firstpage"
	"weir/views/facts/links"
)

// Columns adds what filters need to the stored table of orders. A filter can be about an order, one of its items and
// one of its events at once. Joining three tables would take memory for every match, so each field gets a column that
// lists its values for all of the order's items or events. Most orders share these lists, so they compress well.
type Columns struct {
	fields []metric.Field // those that the schema doesn't have
	pages  firstpage.Cache[Key]

	// AppendCells reuses these.
	events []metric.Facts
	list   []byte
}

// The columns that aren't fields. They are missing for archived orders.
const (
	bitsColumn  = "_bits"  // states and risk, and above them the position among the orders with the same id
	ageColumn   = "_age"   // seconds from the order's creation until it starts to age
	timesColumn = "_times" // seconds from its creation to each event; empty for 0

	positionShift = 32
)

// separator ends each value of a list.
const separator = "|"

var escaper = strings.NewReplacer(separator, "%7C", "%", "%25")

// listValue returns a label's value as a list has it.
func listValue(v string) string {
	switch v { // the commonest values are abbreviated
	case "":
		return ""
	case metric.None:
		return "%"
	case "true":
		return "%t"
	case "false":
		return "%f"
	}
	for i := range len(v) {
		if v[i] == separator[0] || v[i] == '%' {
			return escaper.Replace(v)
		}
	}
	return v
}

// NewColumns returns the columns for the custom fields that are declared now.
func NewColumns(schema *facts.Schema) *Columns {
	return &Columns{fields: slices.DeleteFunc(metric.Fields(), func(d metric.Field) bool {
		i := schema.Index(facts.Orders, d.Name)
		isRenamed := event.AttributeOf(d.Name) != nil && facts.ColumnOf(d.Name) != d.Name
		return d.Scope == field.OfOrder && i >= 0 && schema.Columns[facts.Orders][i].Kind.IsText() && !isRenamed
	})}
}

// columnOf returns the name of the column with a field's values, and whether they are lists.
func (c *Columns) columnOf(field string, scope field.Scope) (name string, isList bool) {
	if !slices.ContainsFunc(c.fields, func(d metric.Field) bool { return d.Name == field && d.Scope == scope }) {
		return field, false
	}
	return [...]string{"_order_", "_event_", "_item_"}[scope] + strings.Replace(field, "?", "_", 1), true
}

// All returns the columns to add.
func (c *Columns) All() []facts.Column {
	all := []facts.Column{{Name: bitsColumn, Kind: facts.Number}, {Name: ageColumn, Kind: facts.Number},
		{Name: timesColumn, Kind: facts.Text, Unique: true}}
	for _, d := range c.fields {
		name, _ := c.columnOf(d.Name, d.Scope)
		all = append(all, facts.Column{Name: name, Kind: facts.Text})
	}
	return all
}

// Cells returns an order's values for All. Its position counts from the first of its row's earlier orders.
func (c *Columns) Cells(o *table.Order, position int) []facts.Cell {
	return (&Columns{fields: c.fields}).AppendCells(nil, o, position)
}

// AppendCells appends what Cells returns. It reuses buffers, so only one goroutine may call it.
func (c *Columns) AppendCells(cells []facts.Cell, o *table.Order, position int) []facts.Cell {
	created, age := links.TimeOf(o)/1000, int64(facts.Missing)
	risk, agesFrom := riskOf(o)
	if agesFrom != 0 {
		age = int64(agesFrom) - created
	}
	events, list := c.events[:0], c.list[:0]
	orders.Counted(o, func(f *metric.Facts) {
		if seconds := int64(f.At)/1000 - created; seconds != 0 {
			list = strconv.AppendInt(list, seconds, 10)
		}
		events, list = append(events, *f), append(list, separator...)
	})
	cells = append(cells,
		facts.Cell{Number: int64(statesOf(o)|risk) | int64(position)<<positionShift},
		facts.Cell{Number: age}, facts.Cell{Text: string(list)})
	order := &metric.Facts{Order: o}
	add := func(v string) { list = append(append(list, listValue(v)...), separator...) }
	list, ends := list[:0], make([]int, 0, 64)
	for i := range c.fields {
		switch d := &c.fields[i]; d.Scope {
		case field.OfOrder:
			add(d.Value(order, nil))
		case field.OfItem:
			for _, item := range o.Items {
				add(d.Value(order, item))
			}
		case field.OfEvent:
			for n := range events {
				add(d.Value(&events[n], nil))
			}
		}
		ends = append(ends, len(list))
	}
	all, start := string(list), 0 // one allocation for all lists
	for _, end := range ends {
		cells, start = append(cells, facts.Cell{Text: all[start:end]}), end
	}
	c.events, c.list = events, list
	return cells
}
