package facts

import (
	"slices"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/event"
)

// fieldTable has the rows of package field that have a column of their own, and remembers which of them were placed.
type fieldTable struct {
	fields   []*field.Field
	isPlaced map[*field.Field]bool
}

func newFieldTable() fieldTable {
	return fieldTable{isPlaced: map[*field.Field]bool{},
		fields: slices.DeleteFunc(field.BuiltIn(field.Metrics),
			func(f *field.Field) bool { return f.Column.Title == "" })}
}

var kinds = map[expr.Type]Kind{expr.Text: Text, expr.Bool: Flag, expr.Number: Number, expr.Money: Money,
	expr.Time: Time, expr.Duration: Duration}

// KindOf returns the kind of the columns that have values of a type.
func KindOf(t expr.Type) Kind { return kinds[t] }

// Type is the inverse of KindOf.
func (k Kind) Type() expr.Type {
	for t, kind := range kinds {
		if kind == k {
			return t
		}
	}
	return expr.NoType
}

// Bit returns the table as package field names it.
func (t Table) Bit() field.Tables { return 1 << t }

// column returns a table's column for a field. It has no reader if a custom field has taken the place of a label.
func (l fieldTable) column(t Table, name string) definition {
	f := l.fields[slices.IndexFunc(l.fields, func(f *field.Field) bool {
		return f.Column.Name == name && f.Column.In&t.Bit() != 0
	})]
	l.isPlaced[f] = true
	d := definition{Column: Column{Name: name, Help: f.Column.Title, Details: f.Column.Details, Kind: KindOf(f.Type)}}
	d.Personal = f.Privacy() == event.Personal
	d.Unique = d.Personal

	switch {
	case f.Label != 0 && f.IsShadowed():
	case d.Kind.IsText():
		get := f.Labelled()
		d.read = func(r *row) Cell {
			if f.Scope == field.OfEvent && !f.IsOn(r.Type) {
				return Cell{}
			}
			return Cell{Text: get(&r.Facts, r.item)}
		}
	default:
		d.read = func(r *row) Cell {
			if f.Scope == field.OfEvent && f.On == field.Payments && !r.Type.IsPayment() {
				return Cell{Number: Missing}
			}
			return Cell{Number: known(f.Integer(&r.Facts, r.item))}
		}
	}
	return d
}

// rest returns the columns of the fields that have no place so far. So a new row of that table needs no line here.
func (l fieldTable) rest(t Table) (all []definition) {
	for _, f := range l.fields {
		if f.Column.In&t.Bit() != 0 && !l.isPlaced[f] {
			all = append(all, l.column(t, f.Column.Name).unlessCustom())
			delete(l.isPlaced, f)
		}
	}
	return all
}

// ofStream returns a label that is the event's own in one stream. Other events repeat the order's value.
func (l fieldTable) ofStream(stream field.Streams, name string, ofOrder func(*row) string) definition {
	d := l.column(Events, name)
	if own := d.read; own != nil {
		d.read = func(r *row) Cell {
			if field.StreamOf(r.Type) == stream {
				return own(r)
			}
			return Cell{Text: ofOrder(r)}
		}
	}
	return d
}

// from replaces a column's reader with a faster one, for a value that the row has already worked out.
func (d definition) from(read reader) definition {
	d.read = read
	return d
}
