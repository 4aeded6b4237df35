package vocabulary

import (
	_ "embed"
	"slices"
	"strings"
)

//go:embed vocabulary.txt
var text string

// sections holds the words of each section, separated by single spaces.
var sections = func() map[string]string {
	words, name := map[string][]string{}, ""
	for line := range strings.Lines(text) {
		switch line[0] {
		case '#':
		case '[':
			name = strings.Trim(line, "[]\r\n")
		default:
			words[name] = append(words[name], strings.Fields(line)...)
		}
	}
	all := map[string]string{}
	for name, list := range words {
		all[name] = strings.Join(list, " ")
	}
	return all
}()

// List returns the words of a section, separated by spaces. It is for package variables, and panics if there are none.
func List(section string) string {
	if sections[section] == "" {
		panic("vocabulary.txt has no section " + section)
	}
	return sections[section]
}

// Words is like List, but returns a slice.
func Words(section string) []string { return strings.Fields(List(section)) }

// Groups returns the words after each key of a section.
func Groups(section string) map[string][]string {
	byKey, key := map[string][]string{}, ""
	for _, word := range Words(section) {
		if name, ok := strings.CutSuffix(word, ":"); ok {
			key = name
		} else {
			byKey[key] = append(byKey[key], word)
		}
	}
	return byKey
}

// Lists is like Groups, with the words separated by spaces.
func Lists(section string) map[string]string {
	byKey := map[string]string{}
	for key, words := range Groups(section) {
		byKey[key] = strings.Join(words, " ")
	}
	return byKey
}

// HasAny reports whether one of the words is in a space-separated list.
func HasAny(words []string, list string) bool {
	for word := range strings.FieldsSeq(list) {
		if slices.Contains(words, word) {
			return true
		}
	}
	return false
}
