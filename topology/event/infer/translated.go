package infer

import (
	"slices"
	"strings"

	"weir/topology/event"
	"weir/topology/spelling"
	"weir/topology/vocabulary"
)

// A translation is weaker evidence than a common name: "pago" is a payment or "paid", and "estado" a status or a
// province. So translations fill the gaps that common names leave, and replace only vague matches.

// translations returns the column at a path under its English names: with the words of the last step in their order,
// and in reverse, as in id_cliente. They have no last step, because a hint beside an unknown word proves nothing.
func translations(path string, steps []string) (all []*column) {
	last := steps[len(steps)-1]
	words := vocabulary.Translate(last)
	// Translate drops digits, dt is usually a partition's day, and only Shopify's "name" is an order number.
	if strings.ContainsAny(last, "0123456789") || last == "dt" || len(words) == 0 || strings.Join(words, "") == "name" {
		return nil
	}
	for range min(2, len(words)) {
		names := []string{strings.Join(words, "")}
		for _, step := range slices.Backward(steps[:len(steps)-1]) {
			parent := spelling.Fold(step)
			if !slices.Contains(wrappers, parent) { // "data" isn't a date here
				parent = strings.Join(vocabulary.Translate(step), "")
			}
			names = slices.Insert(names, 0, parent+names[0])
		}
		all = append(all, &column{path: path, names: names})
		slices.Reverse(words)
	}
	return all
}

// translatedScore is like nameScore, for the column's English names.
func (c *column) translatedScore(field string) (best float64) {
	if field == "id" || (field == "payment_id" || field == "shipment_id") && len(vocabulary.Translate(c.path)) < 2 {
		return 0 // a bare "pago" or "entrega" is rarely an id
	}
	for _, translated := range c.translations {
		best = max(best, translated.nameScore(field))
	}
	return best
}

// translatesTo reports whether the column's whole path, in English, is one of the folded names.
func (c *column) translatesTo(names []string) bool {
	return slices.ContainsFunc(c.translations, func(t *column) bool { return slices.Contains(names, t.names[0]) })
}

// byName returns the column whose name matches a field best in any language, and its score.
func (g *guess) byName(field, list string) (*column, float64) {
	common, sure := g.bestBy((*column).nameScore, field, list)
	if common != nil && (sure >= clearName || field == "time") {
		return common, sure
	}
	translated, score := g.bestBy((*column).translatedScore, field, list)
	if common == nil || score > sure &&
		(score >= clearName || hasAny(vocabulary.Translate(common.last), "tax discount shipping")) {
		return translated, score
	}
	return common, sure
}

// lacksCommonNames reports whether the records can't be read without translating the time or the order id.
func (g *guess) lacksCommonNames() bool {
	time, _ := g.bestBy((*column).nameScore, "time", "")
	id, _ := g.byName("order_id", "")
	return time == nil || id != nil && id.nameScore("order_id") <= minScore
}

// nounsOf translates the name of a topic or an array, which is often a plural. It returns nil for records with common
// names, whose topic may well be called prod.events without holding products.
func (g *guess) nounsOf(name string) (all []string) {
	if !g.isTranslated {
		return nil
	}
	for _, word := range vocabulary.Translate(name) {
		all = append(all, vocabulary.Translate(strings.TrimSuffix(word, "s"))...)
	}
	return all
}

// translateStatus returns a status as one English word, or "" if it has more. An unknown word may be a negation, as in
// "belum dikirim".
func translateStatus(value, stream string) string {
	words := slices.DeleteFunc(vocabulary.Translate(value), func(word string) bool {
		return slices.Contains([]string{"order", stream, "en", "em", "in"}, word)
	})
	if len(words) != 1 || len(words[0]) < 2 { // not Debezium's c, r, u and d
		return ""
	}
	return words[0]
}

// typeOfStatus is like typeOf, for a status in any language.
func typeOfStatus(value, stream string) event.Type {
	if t := typeOf(value, stream); t != 0 {
		return t
	}
	return typeOf(translateStatus(value, stream), stream)
}
