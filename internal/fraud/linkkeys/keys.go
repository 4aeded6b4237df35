// Package linkkeys finds an entity's orders in a sorted set of keys, which the store of facts keeps on disk.
//
//	keys.go    the format of the keys
//	finder.go  lists and counts them
//	time.go    the time in a key
package linkkeys

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"weir/topology/table"
	"weir/views/links"
)

// A key is an entity, a zero byte, an order's time, its id, and the byte 0xff. Time and id are inverted, so that an
// entity's keys sort as links.Use.Compare does.
const timeBytes = 8

// Escaping keeps zero bytes out of entities, and preserves their order.
var (
	escaper   = strings.NewReplacer("\x00", "\x01\x01", "\x01", "\x01\x02")
	unescaper = strings.NewReplacer("\x01\x01", "\x00", "\x01\x02", "\x01")
)

// Of returns a key for each of an order's entities, and one for its number unless that is its id.
func Of(id string, row *table.Order) (keys [][]byte) {
	if row == nil {
		return nil
	}
	entities, use := links.Entities(row), links.Use{Order: id, AtMs: links.TimeOf(row)}
	if number := row.GetNumber(); number != "" && number != id {
		entities = append(entities, OfNumber(number))
	}
	keys = slices.Grow(keys, len(entities))
	for _, entity := range entities {
		keys = append(keys, keyOf(entity, use))
	}
	return keys
}

// OfNumber returns what stands for an entity in the keys of the orders with a number. It ignores case and a leading #.
func OfNumber(number string) string {
	return "number:" + strings.ToLower(strings.TrimSpace(strings.TrimPrefix(number, "#")))
}

// Entity returns the entity in a key.
func Entity(key []byte) string {
	entity := string(key[:bytes.IndexByte(key, 0)])
	if strings.Contains(entity, "\x01") { // the replacer copies even if there is nothing to replace
		return unescaper.Replace(entity)
	}
	return entity
}

// appendStart appends what all of an entity's keys of one millisecond start with.
func appendStart(key []byte, entity string, atMs int64) []byte {
	key = append(append(key, escaper.Replace(entity)...), 0)
	return binary.BigEndian.AppendUint64(key, uint64(atMs)^math.MaxInt64)
}

func keyOf(entity string, u links.Use) []byte {
	key := appendStart(make([]byte, 0, len(entity)+timeBytes+len(u.Order)+2), entity, u.AtMs)
	return append(appendInverted(key, []byte(u.Order)), 0xff)
}

func useOf(key []byte) links.Use {
	rest := key[bytes.IndexByte(key, 0)+1 : len(key)-1]
	return links.Use{AtMs: int64(binary.BigEndian.Uint64(rest) ^ math.MaxInt64),
		Order: string(appendInverted(make([]byte, 0, 64), rest[timeBytes:]))}
}

func appendInverted(to, text []byte) []byte {
	for _, b := range text {
		to = append(to, ^b)
	}
	return to
}

// endOf returns a bound between an entity's keys and those of the next entity.
func endOf(entity string) []byte { return []byte(escaper.Replace(entity) + "\x01") }

// bounds returns the half-open range of the keys in a span.
func bounds(entity string, s links.Span) (from, to []byte) {
	from, to = appendStart(nil, entity, math.MaxInt64), endOf(entity)
	if s.ToMs != 0 {
		from = appendStart(nil, entity, s.ToMs)
	}
	if s.FromMs != 0 {
		to = appendStart(nil, entity, s.FromMs-1)
	}
	if s.After != nil && (s.ToMs == 0 || s.After.AtMs <= s.ToMs) {
		from = append(keyOf(entity, *s.After), 0)
	}
	return from, to
}
