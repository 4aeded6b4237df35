package detect

import (
	"slices"
	"strings"

	"weir/topology/vocabulary"
)

// words are the parts of a name or a status, in lowercase English.
type words []string

func wordsOf(name string) words { return vocabulary.Translate(name) }

func statusOf(cell string) words { return vocabulary.TranslateStatus(cell) }

// in reports whether a list, which is separated by spaces, has the word.
func in(word, list string) bool {
	for listed := range strings.FieldsSeq(list) {
		if listed == word {
			return true
		}
	}
	return false
}

// has reports whether any of the words is in the list.
func (w words) has(list string) bool {
	return slices.ContainsFunc(w, func(word string) bool { return in(word, list) })
}

// only reports whether there are words, and all of them are in the list.
func (w words) only(list string) bool {
	return len(w) > 0 && !slices.ContainsFunc(w, func(word string) bool { return !in(word, list) })
}

// score returns how well the words name a field, in their order or in reverse, as in "id cliente".
func (w words) score(field string) float64 {
	reversed := slices.Clone(w)
	slices.Reverse(reversed)
	return max(vocabulary.ScoreName(strings.Join(w, ""), field), vocabulary.ScoreName(strings.Join(reversed, ""), field))
}
