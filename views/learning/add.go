package learning

import (
	"fmt"
	"maps"
	"slices"

	"weir/topology/rule"
	"weir/topology/rulebook"
)

// StaleError means that somebody has defined or changed a name since a learned rules file was written.
type StaleError struct{ Name string }

func (e *StaleError) Error() string {
	return fmt.Sprintf("%s has changed in the meantime, so nothing was added; learn again from the current rules", e.Name)
}

// Add returns the book's document with a learned rules file applied. `base` has the rules that were in force when the
// file was written. Add refuses to overwrite what has changed since then, such as a rule that has gone live.
func Add(book rulebook.Book, base *rule.Document, yaml string) (rulebook.Document, error) {
	file, err := rule.Parse("learned rules", []byte(yaml))
	if err != nil {
		return rulebook.Document{}, err
	}
	newest, err := book.Parse()
	if err != nil {
		return rulebook.Document{}, err
	}
	before, now, learned := definitions(base), definitions(newest), definitions(file)
	for _, name := range slices.Sorted(maps.Keys(learned)) {
		if text, exists := now[name]; exists && text != before[name] && text != learned[name] {
			return rulebook.Document{}, &StaleError{name}
		}
	}
	return book.Over(file, false)
}

// definitions returns the texts of a document's features, models and rules, by their kind and name.
func definitions(d *rule.Document) map[string]string {
	texts := map[string]string{}
	for _, f := range d.Features {
		texts["feature "+f.Name] = f.Text
	}
	for _, m := range d.Models {
		texts["model "+m.Name] = m.Text
	}
	for _, r := range d.Rules {
		texts["rule "+r.ID] = r.Text + string(r.State)
	}
	return texts
}
