package panels

import (
	"fmt"
	"slices"

	"weir/topology/rulebook"
	"weir/views/route"
)

const maxGoals = 50

// goal is what a figure, with exactly these filters, should reach in each calendar month.
type goal struct {
	Metric   string   `json:"metric"`
	Where    []string `json:"where" doc:"sorted"`
	Target   float64  `json:"target" doc:"money is in major units"`
	Currency string   `json:"currency,omitempty"`
	Version  string   `json:"version" doc:"changes with the goal; for use in If-Match"`
}

// goalFor returns a goal without a target.
func goalFor(metric string, where []string) goal {
	return goal{Metric: metric, Where: append([]string{}, slices.Compact(slices.Sorted(slices.Values(where)))...)}
}

func (g *goal) entryID() string { return goalPrefix + digest([]any{g.Metric, g.Where}) }

func goalsOf(d *rulebook.Document) []goal {
	all := []goal{}
	for _, g := range stored[goal](d, goalPrefix) {
		g.Version = digest(g)
		all = append(all, g)
	}
	return all
}

func putGoal(d *rulebook.Document, g goal) error {
	if err := checkConditions(g.Where); err != nil {
		return route.WrongField("query.where", err.Error(), nil)
	}
	store(d, g.entryID(), g)
	if count(d, goalPrefix) > maxGoals {
		return route.WrongField("path.metric", fmt.Sprintf("at most %d goals are allowed; remove one first", maxGoals), nil)
	}
	return nil
}
