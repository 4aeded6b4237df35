package event

import (
	"encoding/binary"

	"weir/topology/event/jsonscan"
)

// The records of a source have their members in the same order, kind by kind. So a walk remembers the names that it met
// at each place, and compares them instead of scanning them and looking them up.

const (
	maxUsual  = 32 // places
	nameBytes = 24 // of the longest name that is remembered, with its quotes and colon
)

// usualName is a member that a record had at some place.
type usualName struct {
	name, mask [nameBytes / 8]uint64
	of, leads  *node
	size       int // of name, in bytes
}

// usualNames are the last few members that records had at one place. Kinds of events take turns.
type usualNames struct {
	known  [4]usualName
	oldest int
}

// find returns the member of n that text begins with, or nil.
func (u *usualNames) find(text *[nameBytes]byte, n *node) *usualName {
	first := binary.LittleEndian.Uint64(text[:])
	for k := range u.known {
		if m := &u.known[k]; first&m.mask[0] == m.name[0] && m.of == n &&
			binary.LittleEndian.Uint64(text[8:])&m.mask[1] == m.name[1] &&
			binary.LittleEndian.Uint64(text[16:])&m.mask[2] == m.name[2] {
			return m
		}
	}
	return nil
}

// remember notes that the first size bytes of text are a member of n.
func (u *usualNames) remember(text *[nameBytes]byte, size int, n, leads *node) {
	m := &u.known[u.oldest]
	u.oldest = (u.oldest + 1) % len(u.known)
	m.of, m.leads, m.size = n, leads, size
	for i := range m.name {
		m.mask[i] = 1<<(8*min(max(size-8*i, 0), 8)) - 1
		m.name[i] = binary.LittleEndian.Uint64(text[8*i:]) & m.mask[i]
	}
}

// member returns where the member of n whose name begins at i leads, nil if nobody asks for it, and where its value
// begins.
func (w *walk) member(i int, n *node) (leads *node, value int, fault jsonscan.Fault) {
	b, usual := w.data, (*usualNames)(nil)
	if w.members < maxUsual && i+nameBytes <= len(b) {
		usual = &w.usual[w.members]
		w.members++
		if m := usual.find((*[nameBytes]byte)(b[i:]), n); m != nil {
			return m.leads, jsonscan.Space(b, i+m.size), jsonscan.OK
		}
	}
	end, kind, value, fault := jsonscan.Name(b, i)
	if fault != jsonscan.OK {
		return nil, value, fault
	}
	name := b[i+1 : end]
	if kind == jsonscan.Escaped {
		name = jsonscan.AppendUnescaped(nil, name)
	}
	leads = n.names.find(name)
	if usual != nil && value-i <= nameBytes {
		usual.remember((*[nameBytes]byte)(b[i:]), value-i, n, leads)
	}
	return leads, value, jsonscan.OK
}

// usualMembers is a shortcut for members of n from i on that have a remembered name, and a plain string or a number as
// their value. It returns where the first other member begins, or the index after the object and true. It never fails:
// whatever is unusual or wrong is left to the caller.
func (w *walk) usualMembers(i int, n *node) (next int, done bool) {
	if w.left > 0 { // the walk may end at any member
		return i, false
	}
	for b := w.data; w.members < maxUsual && i+nameBytes <= len(b); {
		m := w.usual[w.members].find((*[nameBytes]byte)(b[i:]), n)
		if m == nil || i+m.size == len(b) {
			break
		}
		value := i + m.size
		found, end := span{}, 0
		if b[value] == '"' {
			if end = jsonscan.Plain(b, value+1); end == len(b) || b[end] != '"' {
				break
			}
			found, end = span{int32(value + 1), int32(end), jsonscan.String}, end+1
		} else {
			var fault jsonscan.Fault
			if end, fault = jsonscan.Numeral(b, value); fault != jsonscan.OK {
				break
			}
			found = span{int32(value), int32(end), jsonscan.Number}
		}
		if end == len(b) || b[end] != ',' && b[end] != '}' {
			break
		}
		if to := m.leads; to != nil {
			if to.names.inner || to.each != nil || w.spans[to.slot].kind != jsonscan.None {
				break
			}
			w.spans[to.slot] = found
			if to.text {
				w.textBytes += end - value
			}
		}
		w.members++
		if b[end] == '}' {
			return end + 1, true
		}
		i = jsonscan.Space(b, end+1)
	}
	return i, false
}
