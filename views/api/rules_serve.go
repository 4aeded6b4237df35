package api

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/topology/rule"
	"weir/topology/rulebook"
)

type ruleRoutes = bookRoutes[rulesOutput, ruleOutput]

func (s *server) registerRules(a huma.API) {
	b := &ruleRoutes{s: s, of: rulebook.Rules, book: s.RuleBook, putNote: "The rule's state may be omitted.",
		all: s.allRules, page: (*rulesOutput).page, one: (*rulesOutput).one, parse: parseRules}
	registerBook[ruleInput, putRuleInput](a, b)
	registerModel(a, b)
	route(a, access.Admin, huma.Operation{OperationID: "set-rule-state", Method: http.MethodPost,
		Path: "/v1/rules/{id}/state", Tags: []string{"rules"}, Summary: "Change a rule's state",
		Errors: []int{404, 409, 412, 422, 503}},
		func(ctx context.Context, in *ruleStateInput) (*rulesOutput, error) { return setRuleState(ctx, b, in) })
}

type ruleInput struct {
	ID string `path:"id" maxLength:"200" doc:"rule id" example:"card_testing"`
}

func (in ruleInput) id() string { return in.ID }

type putRuleInput struct {
	ID string `path:"id" maxLength:"200" doc:"rule id" example:"card_testing"`
	SentChange
}

func (in putRuleInput) change() (string, SentChange) { return in.ID, in.SentChange }

type rulesOutput struct {
	ETag string `header:"ETag" doc:"current revision, for use in If-Match"`
	Body Rules
}

type ruleOutput struct {
	ETag string `header:"ETag" doc:"current revision of the rules, for use in If-Match"`
	Body struct {
		Rule     *Rule          `json:"rule" doc:"null if the rule was removed"`
		Revision int64          `json:"revision" doc:"current revision of the rules"`
		History  []RuleRevision `json:"history" doc:"changes in the retained revisions, newest first"`
	}
}

func (s *server) allRules() *rulesOutput {
	book, problem := s.RuleBook.Newest()
	_, set := s.RuleBook.InForce()
	out := &rulesOutput{ETag: revisionETag(book.Revision), Body: DescribeRules(book, set, problem)}
	if s.AddNoise != nil {
		s.AddNoise(&out.Body)
	}
	if s.Ledger != nil {
		jumps := s.Ledger.Jumps()
		for i := range out.Body.Rules {
			out.Body.Rules[i].Jump = jumps[out.Body.Rules[i].ID]
		}
	}
	return out
}

func (all *rulesOutput) page(p Paging) (err error) {
	all.Body.Rules, all.Body.Next, err = page(all.Body.Rules, p, func(r Rule) string { return r.ID })
	return err
}

func (all *rulesOutput) one(id string, history []RuleRevision) (*ruleOutput, bool) {
	out := &ruleOutput{ETag: all.ETag}
	out.Body.Revision, out.Body.History = all.Body.Revision, history
	if i := slices.IndexFunc(all.Body.Rules, func(r Rule) bool { return r.ID == id }); i >= 0 {
		out.Body.Rule = &all.Body.Rules[i]
	}
	return out, out.Body.Rule != nil
}

func parseRules(file string, yaml []byte) (ids []string, apply bookEdit, err error) {
	d, err := rule.Parse(file, yaml)
	if err != nil {
		return nil, nil, err
	}
	for _, r := range d.Rules {
		ids = append(ids, r.ID)
	}
	return ids, func(book rulebook.Book) (rulebook.Document, error) { return book.Over(d, false) }, nil
}

type ruleStateInput struct {
	ID      string `path:"id" maxLength:"200" doc:"rule id" example:"card_testing"`
	IfMatch string `header:"If-Match" doc:"ETag of the revision that the change is based on"`
	IdempotencyKey
	Body struct {
		State  string `json:"state" enum:"draft,shadow,live,paused,retired"`
		Reason string `json:"reason,omitempty" maxLength:"2000"`
		Author string `json:"author,omitempty" maxLength:"200" doc:"author of the change; ignored when signed in"`
	}
}

func setRuleState(ctx context.Context, b *ruleRoutes, in *ruleStateInput) (*rulesOutput, error) {
	if err := b.available(); err != nil {
		return nil, err
	}
	on, err := bookRevision(rulebook.Rules, in.IfMatch)
	if err != nil {
		return nil, err
	}
	by := author(ctx, in.Body.Author)
	if by == "" {
		return nil, wrongField("body.author", "missing; the rule's history needs the author of each change", nil)
	}
	setAuditDetail(ctx, in.Body.State)
	fingerprint := strings.Join([]string{in.ID, in.IfMatch, in.Body.State, by, in.Body.Reason}, "\x00")
	return once(&b.s.replies, "set-rule-state", in.Key, fingerprint, func() (*rulesOutput, error) {
		c := RuleChange{by, in.Body.Reason, on}
		return b.change(ctx, c, sentRules{of: b.of}, func(book rulebook.Book) (rulebook.Document, error) {
			return book.Document.Moved(rule.State(in.Body.State), in.ID)
		})
	})
}
