package jsonfile

import (
	"bytes"
	"iter"

	"weir/internal/event/jsonscan"
)

// members iterates over an object, or over an array, whose elements have no names. The container must be valid as far
// as it goes. If it is cut off, so is its last value.
func members(container []byte) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		closer := container[0] + 2 // in ASCII, each closing bracket is its opening bracket plus 2
		for at, isDone := jsonscan.First(container, 1, closer); !isDone && at < len(container); {
			name, from := "", at
			if closer == '}' {
				end, _, valueAt, fault := jsonscan.Name(container, at)
				if fault != jsonscan.OK || valueAt == len(container) {
					return
				}
				name, from = textOf(container[at:end+1]), valueAt
			}
			end, _, fault := jsonscan.Value(container, from, 0)
			if fault != jsonscan.OK {
				end = len(container)
			}
			if !yield(name, container[from:end]) {
				return
			}
			at, isDone, _ = jsonscan.Next(container, end, closer)
		}
	}
}

func isListOfObjects(value []byte) bool {
	first := jsonscan.Space(value, 1)
	return value[0] == '[' && first < len(value) && value[first] == '{'
}

func isEmptyList(value []byte) bool {
	first := jsonscan.Space(value, 1)
	return value[0] == '[' && first < len(value) && value[first] == ']'
}

// textOf returns a valid string without its quotes and escapes, and any other value as it is.
func textOf(value []byte) string {
	switch {
	case value[0] != '"':
		return string(value)
	case bytes.IndexByte(value, '\\') < 0:
		return string(value[1 : len(value)-1])
	}
	return string(jsonscan.AppendUnescaped(nil, value[1:len(value)-1]))
}
