package api

import (
	"context"
	"math"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/topology/alert"
	"weir/topology/event"
	"weir/views/query"
	"weir/views/search"
)

// FindingList is the response body of GET /v1/findings.
type FindingList struct {
	Findings []search.RuleFindings `json:"findings" doc:"one for each operations rule with open alerts, most money first"`
	Meta     query.Meta            `json:"meta"`
}

type findingsOutput struct{ Body FindingList }

type closeFindingsInput struct {
	ID   string `path:"id" maxLength:"128" doc:"rule id" example:"paid_not_shipped"`
	Key  string `header:"Idempotency-Key" maxLength:"128" doc:"a unique string; retries with the same key apply the decision only once"`
	Body struct {
		Newest time.Time `json:"newest" doc:"the field newest of the rule's row; alerts that started later stay open"`
		Author string    `json:"author,omitempty" maxLength:"200" doc:"author of the decision; ignored when signed in"`
		Reason string    `json:"reason,omitempty" maxLength:"2000"`
	}
}

// ClosedFindings is the response body of POST /v1/findings/{id}/close.
type ClosedFindings struct {
	Decision string `json:"decision" doc:"decision id"`
	Alerts   int    `json:"alerts" doc:"number of alerts that it closes"`
}

type closeFindingsOutput struct{ Body ClosedFindings }

func (s *server) registerFindings(a huma.API) {
	tags := []string{"alerts"}
	route(a, access.Viewer, huma.Operation{OperationID: "list-findings", Method: http.MethodGet, Path: "/v1/findings",
		Tags: tags, Summary: "Sum up the open operations alerts by rule", Errors: []int{503},
		Description: "An alert whose missing event has arrived, or is no longer expected, is resolved and doesn't " +
			"count. To list a row's alerts, use GET /v1/alerts with rule, status=open,acknowledged and " +
			"resolved=exclude."}, s.listFindings)
	route(a, access.Analyst, huma.Operation{OperationID: "close-findings", Method: http.MethodPost,
		Path: "/v1/findings/{id}/close", Tags: tags, Summary: "Close all open alerts of an operations rule",
		Errors: []int{503}}, s.closeFindings)
}

func (s *server) listFindings(_ context.Context, in *struct{ Freshness }) (*findingsOutput, error) {
	progress, err := s.alertsProgress(in.Freshness)
	if err != nil {
		return nil, err
	}
	exchange, err := s.Catalogue.Exchange(s.Metrics, s.Now())
	if err != nil {
		return nil, s.problem(err)
	}
	var findings search.Findings
	if err := s.Alerts.Started(math.MinInt64, latestStart, findings.Add); err != nil {
		return nil, s.problem(err)
	}
	return &findingsOutput{FindingList{findings.Rows(exchange), progress.Meta()}}, nil
}

func (s *server) closeFindings(ctx context.Context, in *closeFindingsInput) (*closeFindingsOutput, error) {
	d, err := s.decision(ctx, in.Key, &DecisionBody{Action: alert.Close, Author: in.Body.Author, Reason: in.Body.Reason})
	if err != nil {
		return nil, err
	}
	var targets []target
	err = s.Alerts.Started(math.MinInt64, event.UnixMilli(in.Body.Newest.UnixMilli()+1), func(a *search.Alert) {
		if a.Rule.Value() == in.ID && a.IsOpenFinding() {
			targets = append(targets, target{ID: a.ID})
		}
	})
	if err != nil {
		return nil, s.problem(err)
	}
	setAuditDetail(ctx, d.Action, "rule:"+in.ID)
	closed := ClosedFindings{Decision: d.Id}
	for _, v := range s.decide(ctx, d, targets) {
		switch {
		case v.err != nil:
			return nil, v.err
		case v.status == http.StatusServiceUnavailable:
			return nil, huma.Error503ServiceUnavailable(v.detail)
		case v.status < http.StatusBadRequest:
			closed.Alerts++
		}
	}
	return &closeFindingsOutput{closed}, nil
}
