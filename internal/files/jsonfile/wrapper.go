package jsonfile

import (
	"bytes"
	"slices"
	"strings"

	"weir/internal/event/jsonscan"
	"weir/internal/lib/spelling"
	"weir/internal/sheet/vocabulary"
)

// listNames are the names under which exports and APIs put their records. An order's own lists have other names.
var listNames = vocabulary.Section("lists of records")

// pagingNames are the folded names under which an API's response points to its next page.
var pagingNames = []string{"next", "nextpage", "nextcursor", "nextpagetoken", "hasmore"}

// isAtWrapper reports whether the next object holds records, instead of being one. An object that is larger than a
// record may be is judged by its start.
func (w *walker) isAtWrapper(isInArray bool) bool {
	object, err := w.peek()
	if object == nil { // a broken record of NDJSON ends with its line, and the next record follows
		_, below, _ := bytes.Cut(w.data, []byte{'\n'})
		return !isInArray && !bytes.HasPrefix(below, []byte{'{'})
	}

	isTooLarge := err != nil
	found := outlineOf(object, isTooLarge || w.endsAfter(len(object)))
	switch {
	case isInArray: // such as [{"orders":[…]}]; any field besides the lists makes it an order
		return found.hasLists && !found.hasFields
	case isTooLarge:
		return !found.hasID
	}
	return found.isWrapper()
}

// endsAfter reports whether only white space follows the next n bytes.
func (w *walker) endsAfter(n int) bool {
	w.has(2 * w.limit)
	return jsonscan.Space(w.data, n) == len(w.data)
}

// outline is what an object's members say about whether it is a wrapper.
type outline struct {
	hasID      bool
	hasLists   bool // of objects
	hasFields  bool // any other members
	hasRecords bool // in a list, in a wrapper of its own, or under their ids
	hasOrders  bool // it is alone, and has a list of that name
	hasPaging  bool
	hasArrays  bool // lists of objects, or empty ones
}

// isWrapper reports whether the object is a wrapper. An order has lists too, but it has an id, or others follow it.
func (o outline) isWrapper() bool {
	isPage := o.hasPaging && o.hasArrays
	return o.hasOrders || (o.hasRecords || isPage) && !o.hasID
}

// outlineOf describes an object, which may be cut off. It is alone if no other object follows it.
func outlineOf(object []byte, isAlone bool) (o outline) {
	for name, value := range members(object) {
		isList := isListOfObjects(value)
		o.hasLists = o.hasLists || isList
		o.hasFields = o.hasFields || !isList
		o.hasArrays = o.hasArrays || isList || isEmptyList(value)
		o.hasPaging = o.hasPaging || slices.Contains(pagingNames, spelling.Fold(name))
		switch {
		case isList && name == "orders" && isAlone:
			o.hasOrders = true
		case isIDName(name):
			o.hasID = true
		case isList:
			o.hasRecords = o.hasRecords || isAlone || slices.Contains(listNames, strings.ToLower(name))
		case value[0] == '{':
			o.hasRecords = o.hasRecords || isAlone && isKey(name) || outlineOf(value, isAlone).isWrapper()
		}
	}
	return o
}

// isKey reports whether a member's name is an id, such as 1001 or Firebase's -NxQbTzKfhWmAaRcVuYe.
func isKey(name string) bool {
	return strings.ContainsAny(name, "0123456789") || strings.HasPrefix(name, "-")
}

// isIDName reports whether a member's name is that of its order's id.
func isIDName(name string) bool {
	name = spelling.Fold(name)
	for _, noun := range []string{"", "order", "invoice", "receipt", "transaction", "sale", "purchase"} {
		if rest, ok := strings.CutPrefix(name, noun); ok && (rest == "id" || rest == "uuid" ||
			noun != "" && slices.Contains([]string{"no", "nr", "number", "code", "ref", "reference"}, rest)) {
			return true
		}
	}
	return false
}
