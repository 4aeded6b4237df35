package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/topology/alert"
	"weir/views/authoring"
	"weir/views/backtest"
	"weir/views/cases"
	"weir/views/queue"
)

// maxDraftOrders limits the orders of a case that a rule is drafted from. The newest are used.
const maxDraftOrders = 2_000

func (s *server) registerRuleAuthoring(a huma.API) {
	tags := []string{"rules"}
	route(a, access.Viewer, huma.Operation{OperationID: "get-rule-vocabulary", Method: http.MethodGet,
		Path: "/v1/rules/vocabulary", Tags: tags, Errors: []int{503},
		Summary: "List the fields, functions, features and lists that rules can use"}, s.getVocabulary)
	route(a, access.Analyst, huma.Operation{OperationID: "draft-rule", Method: http.MethodGet,
		Path: "/v1/cases/{id}/rule", Tags: tags, Errors: []int{404, 503}, Summary: "Draft a rule from a case",
		Description: fmt.Sprintf("Proposes a rule in shadow from what the case's newest %d orders have in common. "+
			"Nothing is saved.", maxDraftOrders)}, s.draftRule)
	route(a, access.Analyst, huma.Operation{OperationID: "preview-rule", Method: http.MethodPost,
		Path: "/v1/rules/preview", Tags: tags, DefaultStatus: http.StatusAccepted, Errors: []int{404, 422, 429, 503},
		Summary: "Start a preview of a rule over the past 14 days",
		Description: "Runs the rule with up to seven values of one threshold. A preview is a backtest: it has the same " +
			"limits, and is polled and cancelled at its Location. Its results are in the field preview."}, s.previewRule)
}

func noRules() error {
	return huma.Error503ServiceUnavailable("rule definitions aren't available on this server")
}

type vocabularyOutput struct {
	Body struct {
		Terms []authoring.RuleTerm `json:"terms"`
	}
}

func (s *server) getVocabulary(context.Context, *struct{}) (*vocabularyOutput, error) {
	if s.RuleBook == nil {
		return nil, noRules()
	}
	book, _ := s.RuleBook.InForce()
	current, err := book.Parse()
	if err != nil {
		return nil, s.problem(err)
	}
	out := &vocabularyOutput{}
	out.Body.Terms = authoring.Vocabulary(current)
	return out, nil
}

type draftInput struct {
	ID string `path:"id" maxLength:"200" doc:"case id"`
}

type draftOutput struct{ Body authoring.RuleDraft }

func (s *server) draftRule(ctx context.Context, in *draftInput) (*draftOutput, error) {
	if s.RuleBook == nil {
		return nil, noRules()
	}
	e, _, err := s.findCase(ctx, in.ID)
	if err != nil {
		return nil, err
	}
	c := authoring.Case{Rule: e.Reasons[0].Alert.Rule, Currency: e.AtRisk.Currency}
	for _, link := range e.Ignored {
		if !strings.HasPrefix(link.Entity, "ip:") { // an IP address never joins cases, but a rule may count on it
			c.Ignored = append(c.Ignored, link.Entity)
		}
	}
	for _, o := range e.Orders[:min(len(e.Orders), maxDraftOrders)] {
		row, _, err := s.Orders.Get(o.ID)
		if err != nil {
			return nil, s.problem(err)
		}
		if row != nil {
			c.Orders = append(c.Orders, authoring.Order{ID: o.ID, Row: row})
		}
	}
	_, current := s.RuleBook.InForce()
	draft, ok := authoring.Draft(c, current)
	if !ok {
		return nil, huma.Error404NotFound("the case's orders have no pattern, and the rule that raised it was removed")
	}
	return &draftOutput{draft}, nil
}

type previewRuleInput struct {
	requestInput
	Body struct {
		YAML      string `json:"yaml" minLength:"1" maxLength:"32768" doc:"a rules file with one rule; anything it uses but doesn't define comes from the current rules"`
		Threshold int    `json:"threshold,omitempty" minimum:"0" doc:"which of the numbers that the condition compares with to vary, starting at 0"`
		Case      string `json:"case,omitempty" maxLength:"200" doc:"id of a case whose orders are also counted separately"`
	}
}

func (s *server) previewRule(ctx context.Context, in *previewRuleInput) (*backtestOutput, error) {
	if s.Backtests == nil || s.RuleBook == nil {
		return nil, noBacktests()
	}
	if err := s.needsPersonalData(ctx); err != nil { // conditions could reveal masked values letter by letter
		return nil, err
	}
	sweep, err := s.compileSweep(in)
	if err != nil {
		return nil, err
	}
	if sweep.Exchange, err = s.Catalogue.Exchange(s.Metrics, s.Now()); err != nil {
		return nil, s.problem(err)
	}
	if in.Body.Case != "" {
		e, _, err := s.findCase(ctx, in.Body.Case)
		if err != nil {
			return nil, err
		}
		for _, o := range e.Orders {
			sweep.Case = append(sweep.Case, o.ID)
		}
	}
	all, err := s.matchingCases(ctx, nil)
	if err != nil {
		return nil, err
	}
	sweep.Decisions = decisionsByOrder(all)
	return s.runBacktest(ctx, BacktestRequest{Client: requester(in.request), Sweep: sweep})
}

func (s *server) compileSweep(in *previewRuleInput) (*backtest.Sweep, error) {
	done, err := s.checks.begin(in.request)
	if err != nil {
		return nil, err
	}
	defer done()
	book, _ := s.RuleBook.InForce()
	current, err := book.Parse()
	if err != nil {
		return nil, s.problem(err)
	}
	sweep, err := backtest.NewSweep(current, SentRules, in.Body.YAML, in.Body.Threshold)
	switch {
	case errors.Is(err, backtest.ErrSweep):
		return nil, wrongField("body", err.Error(), nil)
	case err != nil:
		return nil, s.ruleProblem(err, sentRules{name: SentRules}, false)
	}
	return sweep, nil
}

var decisionOf = map[string]backtest.Decision{alert.Confirmed: backtest.Fraud, alert.FalsePositive: backtest.NotFraud,
	alert.Closed: backtest.Dismissed}

// decisionsByOrder returns what was decided about the alerts on each order. An order that no alert is about follows its
// case only if all of the case's alerts agree.
func decisionsByOrder(all []*queue.Entry) map[string]backtest.Decision {
	decisions := map[string]backtest.Decision{}
	for _, e := range all {
		unanimous := e.Status
		if slices.ContainsFunc(e.Alerts, func(a *cases.Alert) bool { return a.Status != e.Status }) {
			unanimous = alert.Open
		}
		for _, o := range e.Orders {
			decision := decisionOf[cmp.Or(o.Verdict, unanimous)]
			decisions[o.ID] = max(decisions[o.ID], cmp.Or(decision, backtest.Undecided))
		}
	}
	return decisions
}
