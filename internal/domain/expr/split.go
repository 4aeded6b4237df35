package expr

import (
	"iter"
	"slices"
	"strings"
)

// outsideStrings yields the index of each rune that isn't in a string, and the depth of brackets after it. The text may
// have conditions in the short form, so a quote that follows a letter, or that is never closed, is an ordinary rune.
func outsideStrings(text []rune) iter.Seq2[int, int] {
	return func(yield func(at, depth int) bool) {
		source, depth, hasOpenQuote := sourceText{runes: text}, 0, false
		for i := 0; i < len(text); i++ {
			if isQuote(text[i]) && !hasOpenQuote && (i == 0 || !isWord(text[i-1])) {
				end := source.skipString(i)
				if end <= len(text) {
					i = end - 1
					continue
				}
				hasOpenQuote = true // searching again for each further quote would take quadratic time
			}
			depth += nesting(text[i])
			if !yield(i, depth) {
				return
			}
		}
	}
}

// isOpen reports whether a text has brackets that aren't closed.
func isOpen(text []rune) bool {
	last := 0
	for _, depth := range outsideStrings(text) {
		last = depth
	}
	return last > 0
}

// closingBracket returns the index of the bracket that closes the first opening one, or -1.
func closingBracket(text []rune) int {
	for i, depth := range outsideStrings(text) {
		if depth == 0 && nesting(text[i]) < 0 {
			return i
		}
	}
	return -1
}

// Split is like strings.Split, but ignores separators in brackets and strings.
func Split(text, separator string) (parts []string) {
	if !strings.Contains(text, separator) {
		return []string{text}
	}

	runes, wanted, start := []rune(text), []rune(separator), 0
	for i, depth := range outsideStrings(runes) {
		if depth <= 0 && i >= start && slices.Equal(runes[i:min(i+len(wanted), len(runes))], wanted) {
			parts = append(parts, string(runes[start:i]))
			start = i + len(wanted)
		}
	}
	return append(parts, string(runes[start:]))
}

// Cut is like strings.Cut, but ignores separators in brackets and strings.
func Cut(text, separator string) (before, after string, found bool) {
	parts := Split(text, separator)
	return parts[0], strings.Join(parts[1:], separator), len(parts) > 1
}
