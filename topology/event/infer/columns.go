package infer

import (
	"bytes"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"weir/topology/event/envelope"
	"weir/topology/spelling"
)

// Limits on what is collected from the samples. Records that use ids as object keys can have thousands of distinct
// paths.
const (
	maxColumns = 400
	maxValues  = 100 // distinct values per column
)

// column is a path in the sample records that holds scalar values.
type column struct {
	list         string         // path of the enclosing array of objects, or ""
	path         string         // in mapping syntax; inside an array, relative to the element
	last         string         // last path segment, as spelled in the record
	names        []string       // folded suffixes of the path: customerid and id for customer.id
	translations []*column      // the same path in English; only for scoring names
	in           []int          // indexes of the records that have a value
	values       map[string]int // count of each value; empty if always null
	hasNegative  bool           // whether any value looks like a negative amount
}

// table holds the columns of all samples, in order of first appearance.
type table struct {
	columns []*column
	byPath  map[string]*column
	records int
}

func newTable(samples [][]byte) *table {
	t := &table{byPath: map[string]*column{}}
	for _, record := range samples {
		if envelope.Begins(record) {
			if inside, ok := envelope.UnwrapLocal(nil, record); ok {
				record = inside
			}
		}
		d := jsontext.NewDecoder(bytes.NewReader(record), jsontext.AllowDuplicateNames(true))
		if d.PeekKind() == '{' && t.object(d, "", nil) == nil {
			t.records++
		}
	}
	return t
}

func (t *table) object(d *jsontext.Decoder, list string, steps []string) error {
	if _, err := d.ReadToken(); err != nil {
		return err
	}
	for d.PeekKind() != '}' {
		name, err := d.ReadToken()
		if err != nil {
			return err
		}
		if err := t.value(d, list, append(steps[:len(steps):len(steps)], name.String())); err != nil {
			return err
		}
	}
	_, err := d.ReadToken()
	return err
}

func (t *table) value(d *jsontext.Decoder, list string, steps []string) error {
	switch d.PeekKind() {
	case '{':
		return t.object(d, list, steps)
	case '[':
		return t.array(d, list, steps)
	}
	value, err := d.ReadValue()
	if inside := embedded(value); inside != nil {
		return t.value(jsontext.NewDecoder(bytes.NewReader(inside), jsontext.AllowDuplicateNames(true)), list, steps)
	}
	if err == nil {
		t.add(list, steps, string(value))
	}
	return err
}

// embedded returns the JSON object or array inside a string, which is how databases export JSON columns. It returns nil
// for other values.
func embedded(value jsontext.Value) jsontext.Value {
	if len(value) < 4 || value[0] != '"' || value[1] != '[' && value[1] != '{' {
		return nil
	}
	inside := jsontext.Value(textOf(string(value)))
	if !inside.IsValid(jsontext.AllowDuplicateNames(true)) {
		return nil
	}
	return inside
}

// array collects columns from an array of objects. It descends at most two arrays deep, enough for an order's items or
// the items of its packages.
func (t *table) array(d *jsontext.Decoder, list string, steps []string) error {
	if _, err := d.ReadToken(); err != nil {
		return err
	}
	for d.PeekKind() != ']' {
		err := error(nil)
		path, ok := pathOf(steps)
		if list != "" {
			path = strings.Replace(list+every+"."+path, every+".[", every+"[", 1)
		}
		if ok && !strings.Contains(list, every) && d.PeekKind() == '{' {
			err = t.object(d, path, nil)
		} else {
			err = d.SkipValue()
		}
		if err != nil {
			return err
		}
	}
	_, err := d.ReadToken()
	return err
}

// The every constant is the path segment that selects all elements of an array.
const every = "[]"

func (t *table) add(list string, steps []string, value string) {
	path, ok := pathOf(steps)
	if !ok {
		return
	}
	c := t.byPath[list+"\x00"+path]
	if c == nil {
		if len(t.columns) == maxColumns {
			return
		}
		c = &column{list: list, path: path, last: steps[len(steps)-1], values: map[string]int{}}
		for i := range steps {
			c.names = append(c.names, spelling.Fold(strings.Join(steps[i:], "")))
		}
		c.translations = translations(path, steps)
		t.byPath[list+"\x00"+path] = c
		t.columns = append(t.columns, c)
	}
	if value == "null" || value == `""` {
		return
	}
	if n := len(c.in); n == 0 || c.in[n-1] != t.records {
		c.in = append(c.in, t.records)
	}
	c.hasNegative = c.hasNegative || isBelowZero(textOf(value))
	if _, known := c.values[value]; known || len(c.values) < maxValues {
		c.values[value]++
	}
}

// example returns the column's most frequent value.
func (c *column) example() string {
	best := ""
	for value, n := range c.values {
		if most := c.values[best]; n > most || n == most && value < best {
			best = value
		}
	}
	return textOf(best)
}

// pathOf formats steps in mapping syntax. It returns false if a name can't be expressed in a path.
func pathOf(steps []string) (string, bool) {
	var b strings.Builder
	for _, name := range steps {
		switch {
		case name == "" || strings.Contains(name, `"]`):
			return "", false
		case strings.ContainsAny(name, ".[]{}|\" \t"):
			b.WriteString(`["` + name + `"]`)
		case b.Len() > 0:
			b.WriteString("." + name)
		default:
			b.WriteString(name)
		}
	}
	return b.String(), true
}
