package outputs

import (
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// stampField is the number of output_stamps, both in table.Order and in table.Cell. So the rows of both groups share
// this code, which needn't decode them.
const stampField = 2047

// stamp is what a row remembers of one output.
type stamp struct {
	Output   uint32 // hash of its ID
	Topic    uint32 // Target.Identity of the last record
	Hash     uint64 // of the last record's fields; 0 if the topic has no value for the key
	Revision uint32 // of the last record
	IsUnsent bool   // the row changed during a pause, and is included in the counter of unsent rows
}

const stampBytes = 21

// cutStamps separates a row from its stamps. A damaged row has none.
func cutStamps(row []byte) (body []byte, stamps []stamp) {
	for rest := row; len(rest) > 0; {
		number, kind, n := protowire.ConsumeField(rest)
		if n < 0 {
			break
		}
		if number != stampField || kind != protowire.BytesType {
			rest = rest[n:]
			continue
		}

		value, _ := protowire.ConsumeBytes(rest[protowire.SizeTag(stampField):])
		for ; len(value) >= stampBytes; value = value[stampBytes:] {
			e := binary.LittleEndian
			stamps = append(stamps, stamp{e.Uint32(value), e.Uint32(value[4:]), e.Uint64(value[8:]),
				e.Uint32(value[16:]),
				value[20] != 0})
		}
		body = row[:len(row)-len(rest)]
		if n < len(rest) {
			body = slices.Concat(body, rest[n:])
		}
		return body, stamps
	}
	return row, nil
}

// withStamps returns a copy of a row that has no stamps, with the given ones.
func withStamps(body []byte, stamps []stamp) []byte {
	size := len(stamps) * stampBytes
	row := append(make([]byte, 0, len(body)+size+2*binary.MaxVarintLen16), body...)
	if size == 0 {
		return row
	}
	row = protowire.AppendVarint(protowire.AppendTag(row, stampField, protowire.BytesType), uint64(size))
	for _, s := range stamps {
		e, unsent := binary.LittleEndian, byte(0)
		if s.IsUnsent {
			unsent = 1
		}
		row = e.AppendUint64(e.AppendUint32(e.AppendUint32(row, s.Output), s.Topic), s.Hash)
		row = append(e.AppendUint32(row, s.Revision), unsent)
	}
	return row
}
