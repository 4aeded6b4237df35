package api

import (
	"slices"

	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/views/query"
)

// DescribeRules converts a revision of the rules to its API representation. Fields that require a compiled rule are
// taken from the given set, and stay empty if the set is nil or doesn't contain the rule.
func DescribeRules(book rulebook.Book, set *rule.Set, problem string) Rules {
	out := Rules{
		Revision: book.Revision,
		At:       query.Known(book.At),
		Author:   book.Author,
		Comment:  book.Comment,
		Problem:  problem,
		Rules:    []Rule{},
		Models:   describeModels(&book.Document, set),
	}
	for _, r := range book.Document.Rules {
		info := Rule{
			ID:        r.ID,
			State:     r.State,
			Version:   r.Version,
			Text:      r.YAML,
			Author:    r.Author,
			ChangedAt: query.Known(r.At),
		}
		if c := compiled(set, r.ID); c != nil {
			info.Title, info.Severity, info.Score, info.Kind = c.Title, string(c.Severity), c.Score, c.Kind
			info.Entity, info.Typology, info.Reason = c.Entity, c.Typology, c.Reason
			info.Action, info.BandActions = actionsOf(c)
			info.BeforePayment = c.BeforePayment()
		}
		out.Rules = append(out.Rules, info)
	}
	return out
}

// actionsOf returns a rule's action at its own score, and the other actions that it has at higher scores.
func actionsOf(r *rule.Rule) (own string, others []string) {
	own = string(r.ActionAt(r.Score))
	for score := r.Score + 1; score <= 100; score++ {
		if action := string(r.ActionAt(score)); action != own && !slices.Contains(others, action) {
			others = append(others, action)
		}
	}
	return own, others
}

// compiled returns the rule with the given id, or nil if the set is nil or doesn't contain it.
func compiled(set *rule.Set, id string) *rule.Rule {
	if set == nil {
		return nil
	}
	return set.Rule(id)
}

// HistoryOf returns the changes to one rule or metric. Both the given revisions and the result are newest first.
func HistoryOf(books []rulebook.Book, id string) []RuleRevision {
	return historyOf(books, func(d *rulebook.Document) (rulebook.Rule, bool) { return d.Rule(id) })
}

func historyOf(books []rulebook.Book, find func(*rulebook.Document) (rulebook.Rule, bool)) []RuleRevision {
	var out []RuleRevision
	for i, b := range books {
		var before rulebook.Document
		if i+1 < len(books) {
			before = books[i+1].Document
		}
		was, existed := find(&before)
		r, exists := find(&b.Document)
		h := RuleRevision{
			Revision: b.Revision,
			At:       query.Known(b.At),
			Author:   b.Author,
			Comment:  b.Comment,
			State:    r.State,
			Version:  r.Version,
			Text:     r.YAML,
		}
		switch {
		case exists && !existed:
			h.Change = rulebook.Added
		case !exists && existed:
			h.Change, h.Version = rulebook.Gone, was.Version
		case exists && (was.YAML != r.YAML || was.Hash != r.Hash):
			h.Change = rulebook.Changed
		case exists && was.State != r.State:
			h.Change = rulebook.Moved
		default:
			continue
		}
		out = append(out, h)
	}
	return out
}

// RevisionsOf converts revisions, ordered newest first, to their API representation, each with its changes from the
// previous one.
func RevisionsOf(books []rulebook.Book) []Revision {
	out := make([]Revision, len(books))
	for i, b := range books {
		out[i] = Revision{
			Revision: b.Revision,
			At:       query.Known(b.At),
			Author:   b.Author,
			Comment:  b.Comment,
			Effects:  []RuleEffect{},
		}
		if i+1 < len(books) {
			out[i].Effects = effectsOf(rulebook.Compare(&books[i+1].Document, &b.Document))
		}
	}
	return out
}

func effectsOf(effects []rulebook.Effect) []RuleEffect {
	out := make([]RuleEffect, len(effects))
	for i, e := range effects {
		out[i] = RuleEffect{Kind: e.Kind, ID: e.ID, Change: e.Change, From: e.From, To: e.To, Recounts: e.Recounts}
	}
	return out
}
