package event

import (
	"bytes"
	"reflect"
	"unicode/utf8"

	"weir/topology/event/jsonscan"
)

const replacement = string(utf8.RuneError)

// parseDamaged reads a record with bytes that aren't UTF-8, such as a gift note that was cut inside a character. It
// returns false if the event depends on those bytes, because two customers or products could then become one.
func (p *Parser) parseDamaged(e *Event, record []byte, seenAt UnixMilli) bool {
	if IsEncoded(record) || utf8.Valid(record) {
		return false
	}

	one, err := p.Parse(bytes.ToValidUTF8(record, []byte(replacement)), seenAt)
	if err != nil {
		return false
	}
	other, err := p.Parse(bytes.ToValidUTF8(record, []byte("¿")), seenAt)
	if err != nil || !reflect.DeepEqual(one, other) {
		return false
	}
	*e = *one
	return true
}

// unavailable is what Debezium writes for a large column that an update didn't change, if PostgreSQL didn't send it.
var unavailable = []byte("__debezium_unavailable_value")

// dropUnavailable treats the members of n that have Debezium's placeholder as missing, and notes why.
func (w *walk) dropUnavailable(n *node, e *Event) {
	n.names.each(func(_ string, member *node) {
		at := &w.spans[member.slot]
		if at.kind != jsonscan.String || !bytes.Equal(w.data[at.start:at.end], unavailable) {
			w.dropUnavailable(member, e)
			return
		}

		*at = span{kind: jsonscan.Null}
		w.linesBad = w.linesBad && member.each == nil
		e.omit(&Malformed{ReasonMissingField, member.path, "Debezium sent a placeholder for this unchanged column; " +
			"in PostgreSQL, set the table to REPLICA IDENTITY FULL"})
	})
}
