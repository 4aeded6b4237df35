package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/views/backtest"
)

// Limits on the tests in one request. The editor sends one after every pause in typing.
const (
	maxTests     = 50
	maxTestLines = 2_000
)

type testRulesOutput struct {
	Body struct {
		Results []backtest.TestResult `json:"results" doc:"one per test of the submitted rules"`
	}
}

func (s *server) registerRuleTests(a huma.API) {
	route(a, access.Analyst, huma.Operation{OperationID: "test-rules", Method: http.MethodPost, Path: "/v1/rules/test",
		Tags: []string{"rules"}, Summary: "Run the tests of rules", Errors: []int{413, 415, 422, 429, 503},
		RequestBody: yamlBody("a rules file as YAML"), SkipValidateBody: true, MaxBodyBytes: maxRuleBody,
		BodyReadTimeout: ruleBodyWithin,
		Description: fmt.Sprintf("Runs the tests of the submitted rules with the current features and lists, and "+
			"changes nothing. Accepts up to %d tests with %d lines of events in total.", maxTests, maxTestLines)},
		s.testRules)
}

func (s *server) testRules(_ context.Context, in *checkRulesInput) (*testRulesOutput, error) {
	if s.RuleBook == nil {
		return nil, noRules()
	}
	done, err := s.checks.begin(in.request)
	if err != nil {
		return nil, err
	}
	defer done()
	text, err := readRuleText(in.ContentType, in.RawBody, "", "")
	if err != nil {
		return nil, err
	}
	sent := sentRules{of: rulebook.Rules, name: SentRules}
	d, err := s.withCurrentFeatures(text.YAML)
	if err != nil {
		return nil, s.ruleProblem(err, sent, false)
	}
	tests, lines := 0, 0
	for _, r := range d.Rules {
		for _, test := range r.Tests {
			tests, lines = tests+1, lines+strings.Count(test.Events, "\n")
		}
	}
	if tests > maxTests || lines > maxTestLines {
		return nil, wrongField("body", fmt.Sprintf("%d tests with %d lines are too many (maximum %d and %d); "+
			"use `weir rules test` instead", tests, lines, maxTests, maxTestLines), nil)
	}
	results, err := backtest.RunTests(d)
	if err != nil {
		return nil, s.ruleProblem(err, sent, false)
	}
	out := &testRulesOutput{}
	out.Body.Results = append([]backtest.TestResult{}, results...)
	return out, nil
}

// withCurrentFeatures returns the submitted rules, with the features and lists that they would have once applied.
func (s *server) withCurrentFeatures(yaml string) (*rule.Document, error) {
	ids, apply, err := parseRules(SentRules, []byte(yaml))
	if err != nil {
		return nil, err
	}
	book, _ := s.RuleBook.Newest()
	next, err := apply(book)
	if err != nil {
		return nil, err
	}
	next.Rules = slices.DeleteFunc(slices.Clone(next.Rules), func(r rulebook.Rule) bool {
		return !slices.Contains(ids, r.ID)
	})
	return (&rulebook.Book{Document: next}).Parse()
}
