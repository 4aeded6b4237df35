package event

import (
	"bytes"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"weir/topology/event/envelope"
	"weir/topology/internal/payload"
)

// Unread returns the sorted paths in a record, such as customer.email, that the parser doesn't use for events of type
// t. The zero Type means all types. If an object is entirely unused, only its own path is listed. Null and empty values
// are skipped, as are the remaining elements of an array that the mapping reads by index.
//
// Unread is meant for reports on sample records. Unlike parsing, it allocates for every field.
func (p *Parser) Unread(record []byte, t Type) []string {
	if p.split == nil || !bytes.HasPrefix(record, []byte(partBegins)) {
		return p.unread(record, t)
	}
	var left []string
	for i, reader := range p.split.readers(p, record) {
		unread := reader.unread(record, 0)
		if i == 0 {
			left = unread
		}
		left = slices.DeleteFunc(left, func(path string) bool { return !slices.Contains(unread, path) })
	}
	return left
}

func (p *Parser) unread(record []byte, t Type) []string {
	sources := []source{p.typeSource}
	for of, plan := range p.plans {
		if t == 0 || t.stream() == stream(of) {
			sources = append(sources, plan...)
		}
	}
	for _, s := range p.attributes {
		sources = append(sources, s.source)
	}
	if p.unwraps && envelope.Begins(record) {
		if inside, ok := envelope.Unwrap(nil, record); ok {
			record = inside
		}
	}
	record = payload.DecodeData(payload.Unquote(record))
	u := unread{
		in:    jsontext.NewDecoder(bytes.NewReader(record), jsontext.AllowDuplicateNames(true)),
		lines: t == 0 || t.stream() == orders || t.CoversItems(),
	}
	if u.in.PeekKind() == '{' {
		read := slotsOf(sources, p.slots)
		for _, c := range p.copied {
			read[c.record] = read[c.record] || u.lines
		}
		u.object(p.root, "", read, slotsOf(p.lines, p.lineSlots))
	}
	if p.isLine != nil {
		line := unread{in: jsontext.NewDecoder(bytes.NewReader(record), jsontext.AllowDuplicateNames(true))}
		line.object(p.isLine, "", slotsOf(p.lines, p.lineSlots), nil)
		u.found = slices.DeleteFunc(u.found, func(path string) bool { return !slices.Contains(line.found, path) })
	}
	u.found = slices.DeleteFunc(u.found, func(path string) bool { return isInFormula(sources, path) })
	slices.Sort(u.found)
	return slices.DeleteFunc(slices.Compact(u.found), func(path string) bool {
		return strings.HasPrefix(path, "$") && bytes.HasPrefix(record, []byte(partBegins)) || p.split != nil && p.split.reads(path)
	})
}

// isInFormula reports whether one of the sources computes its amount from the value at a path.
func isInFormula(sources []source, path string) bool {
	reads := func(t term) bool { return t.formula != nil && t.formula.reads(path) }
	return slices.ContainsFunc(sources, func(s source) bool { return slices.ContainsFunc(s.rest, reads) })
}

// slotsOf returns, for each slot, whether any of the sources reads it.
func slotsOf(sources []source, slots int) []bool {
	read := make([]bool, slots)
	mark := func(slot int) {
		if slot >= 0 {
			read[slot] = true
		}
	}
	for _, s := range sources {
		mark(s.slot)
		for _, t := range s.rest {
			mark(t.slot)
			for _, p := range t.parts {
				mark(p.slot)
			}
		}
	}
	return read
}

// unread collects the unused paths of one record. It stops silently at invalid JSON.
type unread struct {
	in    *jsontext.Decoder
	lines bool // whether this event type has line items
	found []string
}

// object visits the members of the object at node n. The two slices mark which slots are used at this level and in a
// line item, respectively.
func (u *unread) object(n *node, path string, read, ofLines []bool) bool {
	if _, err := u.in.ReadToken(); err != nil {
		return false
	}
	for u.in.PeekKind() == '"' {
		token, err := u.in.ReadToken()
		if err != nil {
			return false
		}
		name := token.String()
		if isPart := name == "units" || name == "nanos"; isPart && n.amount != nil && n.names.find([]byte(name)) == nil {
			name = payload.AmountName
		}
		place := name
		if path != "" {
			place = path + "." + name
		}
		if !u.value(n.names.find([]byte(name)), place, read, ofLines) {
			return false
		}
	}
	_, err := u.in.ReadToken()
	return err == nil
}

// value visits one value. n is nil if the mapping has no path to it.
func (u *unread) value(n *node, path string, read, ofLines []bool) bool {
	kind := u.in.PeekKind()
	switch {
	case n == nil:
	case kind == '{' && n.names.inner:
		return u.object(n, path, read, ofLines)
	case kind == '[' && (n.elems != nil || n.each != nil && u.lines):
		return u.array(n, path, read, ofLines)
	}
	value, err := u.in.ReadValue()
	if err != nil {
		return false
	}
	switch string(value) {
	case "null", `""`, "{}", "[]":
		return true
	}
	if inside := payload.Embedded(value); n != nil && value[0] == '"' && inside[0] != '"' {
		outer := u.in
		defer func() { u.in = outer }()
		u.in = jsontext.NewDecoder(bytes.NewReader(inside), jsontext.AllowDuplicateNames(true))
		return u.value(n, path, read, ofLines)
	}
	if n == nil || !read[n.slot] {
		u.found = append(u.found, path)
	}
	return true
}

func (u *unread) array(n *node, path string, read, ofLines []bool) bool {
	if _, err := u.in.ReadToken(); err != nil {
		return false
	}
	for i := 0; u.in.PeekKind() != ']'; i++ {
		ok := false
		switch {
		case n.each != nil && u.lines && u.in.PeekKind() == '{':
			ok = u.object(n.each, path, ofLines, nil)
		case i < len(n.elems) && n.elems[i] != nil:
			ok = u.value(n.elems[i], path, read, ofLines)
		default:
			ok = u.in.SkipValue() == nil
		}
		if !ok {
			return false
		}
	}
	_, err := u.in.ReadToken()
	return err == nil
}
