package api

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/views/ledger"
)

type ledgerInput struct {
	From string `query:"from" maxLength:"64" doc:"a time, a date in the shop's zone, or now-7d; default: 90 days back"`
	To   string `query:"to" maxLength:"64" doc:"exclusive; default: the end of the newest order's day"`
	Rule string `query:"rule" maxLength:"200" doc:"list only this rule, with its days"`
}

type ledgerOutput struct{ Body *ledger.Ledger }

type reportInput struct {
	Week string `query:"week" maxLength:"64" doc:"any date in the week; default: the newest complete week with orders"`
}

type reportOutput struct{ Body *ledger.Report }

func (s *server) registerLedger(a huma.API) {
	const cached = "The tables are read in the background: as_of says when."
	route(a, access.Viewer, huma.Operation{OperationID: "get-ledger", Method: http.MethodGet, Path: "/v1/ledger",
		Tags: []string{"rules"}, Summary: "Get the fraud that each rule stopped and missed, and the good orders it hit",
		Description: cached, Errors: []int{404, 503}}, s.getLedger)
	route(a, access.Viewer, huma.Operation{OperationID: "get-report", Method: http.MethodGet, Path: "/v1/report",
		Tags: []string{"rules"}, Summary: "Get the weekly fraud report", Description: cached, Errors: []int{503}},
		s.getReport)
}

func errNoLedger() error {
	return huma.Error503ServiceUnavailable("this server has no ledger, because fraud detection is disabled")
}

func (s *server) getLedger(ctx context.Context, in *ledgerInput) (*ledgerOutput, error) {
	if s.Ledger == nil {
		return nil, errNoLedger()
	}
	body, err := s.Ledger.Ledger(ctx, in.From, in.To, in.Rule)
	if err != nil {
		return nil, s.ledgerProblem(err)
	}
	return &ledgerOutput{body}, nil
}

func (s *server) getReport(ctx context.Context, in *reportInput) (*reportOutput, error) {
	if s.Ledger == nil {
		return nil, errNoLedger()
	}
	body, err := s.Ledger.Report(ctx, in.Week)
	if err != nil {
		return nil, s.ledgerProblem(err)
	}
	return &reportOutput{body}, nil
}

func (s *server) ledgerProblem(err error) error {
	if errors.Is(err, ledger.ErrReading) || errors.Is(err, context.DeadlineExceeded) {
		return tryAgain(huma.Error503ServiceUnavailable(err.Error()))
	}
	return s.problem(err)
}
