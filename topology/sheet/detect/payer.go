package detect

import (
	"cmp"
	"maps"
	"slices"

	"weir/topology/event/infer"
	"weir/topology/sheet/join"
)

// mapPayer maps the remaining columns that identify the payer or mark fraud. It comes last, so it changes no sum or id.
func (t *table) mapPayer(m *join.Mapping) {
	for _, c := range t.columns {
		field := cmp.Or(infer.PayerField(c.name, c.mostly, float64(c.filled)/c.distinct()),
			join.MarkField(c.name, slices.Collect(maps.Keys(c.values))))
		isGiven := slices.Contains(slices.Collect(maps.Values(t.given)), c.name)
		if field == "" || m.Columns[field] != "" || t.isTaken(c) || isGiven || !in(t.kind, "orders payments") {
			continue
		}
		if score := t.best(func(s *column) float64 { return when(t.predicts(s, c), 1) }); score != nil {
			t.assume(c.name + " isn't read, because " + score.name + " decides it (--column " + quote(field+"="+c.name) + ")")
		} else {
			m.Columns[field] = c.name
		}
	}
}

// predicts reports whether a column of yes and no only says that a score is above a threshold.
func (t *table) predicts(score, mark *column) bool {
	if !score.words.has("score probability proba") || !mark.isYesNo() {
		return false
	}
	scores := map[bool][]float64{}
	for _, row := range t.sample {
		scores[isYes(mark.of(row))] = append(scores[isYes(mark.of(row))], score.number(row))
	}
	return min(len(scores[true]), len(scores[false])) >= 10 && slices.Min(scores[true]) > slices.Max(scores[false])
}
