package boards

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"regexp"
	"slices"
	"strings"

	"weir/internal/domain/expr"
	"weir/internal/domain/metric"
	"weir/topology/rulebook"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/figures"
	"weir/views/route/personal"
)

// Boards and goals are entries of the panels' book, in JSON. No panel can have an id with a colon, so none replaces
// them. Earlier versions of weir can't read them as panels, so they skip them in lists and keep them in writes.
const (
	boardPrefix    = "board:"
	goalPrefix     = "goal:"
	schedulePrefix = "schedule:"
)

func isPanel(e rulebook.Rule) bool { return !strings.Contains(e.ID, ":") }

// stored yields the readable entries of one kind, by their ids without the prefix.
func stored[T any](d *rulebook.Document, prefix string) iter.Seq2[string, T] {
	return func(yield func(string, T) bool) {
		for _, e := range d.Entries {
			var value T
			id, ok := strings.CutPrefix(e.ID, prefix)
			if ok && json.Unmarshal([]byte(e.YAML), &value) == nil && !yield(id, value) {
				return
			}
		}
	}
}

func count(d *rulebook.Document, prefix string) int {
	return len(slices.DeleteFunc(d.IDs(), func(id string) bool { return !strings.HasPrefix(id, prefix) }))
}

// store adds an entry, or replaces it in its place.
func store(d *rulebook.Document, id string, value any) {
	text := encode(value) + "\n"
	entry := rulebook.Rule{ID: id, YAML: text, Hash: crc32.ChecksumIEEE([]byte(text))}
	if i := slices.Index(d.IDs(), id); i >= 0 {
		d.Entries[i] = entry
	} else {
		d.Entries = append(d.Entries, entry)
	}
}

func discard(d *rulebook.Document, id string) {
	d.Entries = slices.DeleteFunc(d.Entries, func(e rulebook.Rule) bool { return e.ID == id })
}

// encode returns JSON without escapes for HTML, so that an erasure's search finds what a title mentions.
func encode(value any) string {
	var text strings.Builder
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	_ = e.Encode(value) // the values are strings and finite numbers
	return strings.TrimSpace(text.String())
}

// digest identifies a value by its content.
func digest(value any) string {
	sum := sha256.Sum256([]byte(encode(value)))
	return hex.EncodeToString(sum[:8])
}

// A comma would hide a second condition from checkConditions.
var condition = regexp.MustCompile(`^([\w.]+)(?:!?:|[<>]=?|~)([^,]*)$`)

func isPersonal(field string) bool {
	return metric.IsPersonalLabel(field) || figures.IsPersonal(facts.NewSchema().WithExtra(), field)
}

// isKnown reports whether a question, a metric or a list of orders has the field.
func isKnown(field string) bool {
	schema := facts.NewSchema()
	return slices.ContainsFunc(metric.Fields(), func(f metric.Field) bool { return f.Name == field }) ||
		slices.ContainsFunc(facts.Tables[:], func(t facts.Table) bool {
			return slices.ContainsFunc(scan.Fields(schema, t), func(c facts.Column) bool { return c.Name == field })
		})
}

// checkConditions refuses conditions on personal data, because every role sees boards and goals. It also refuses
// unknown fields, such as email, whose values could be anything.
func checkConditions(where []string) error {
	for _, text := range where {
		m := condition.FindStringSubmatch(text)
		if _, isShort := expr.ParseShort(text); !isShort || m == nil || len(text) > maxFilterBytes {
			return errors.New("each filter must be one short condition, such as country:FR; write a comma as %2C")
		}
		switch field, value := m[1], m[2]; {
		case isPersonal(field):
			if value != metric.None {
				return fmt.Errorf("%s is personal data, which a board or goal can't keep; remove this filter", field)
			}
		case !isKnown(field):
			return fmt.Errorf("no metric has the field %.64s; remove this filter, or use a field from GET /v1/facts", field)
		}
	}
	return nil
}

// maskConditions masks the values of the conditions that would be refused today. Earlier versions stored those on
// unknown fields, and a shop can declare a field personal at any time.
func maskConditions(m *personal.Mask, where []string) []string {
	where = slices.Clone(where)
	for i, text := range where {
		if parts := condition.FindStringSubmatch(text); m != nil && parts != nil && checkConditions(where[i:i+1]) != nil {
			where[i] = strings.TrimSuffix(text, parts[2]) + m.Hide(parts[2])
		}
	}
	return where
}
