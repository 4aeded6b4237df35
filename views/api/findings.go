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
	"weir/topology/spelling"
	"weir/views/query"
	"weir/views/search"
	"weir/views/triage"
)

// FindingList is the response body of GET /v1/findings.
type FindingList struct {
	Findings []search.RuleFindings `json:"findings" doc:"one for each operations rule with open alerts, most money first"`
	Meta     query.Meta            `json:"meta"`
}

type findingsOutput struct{ Body FindingList }

type closeFindingsInput struct {
	ID   string `path:"id" maxLength:"128" doc:"rule id" example:"paid_not_shipped"`
	Key  string `header:"Idempotency-Key" maxLength:"128" doc:"retries with the same key are applied once"`
	Body struct {
		Newest time.Time `json:"newest" doc:"the field newest of the rule's row; alerts that started later stay open"`
		Author string    `json:"author,omitempty" maxLength:"200" doc:"author of the decision; ignored when signed in"`
		Reason string    `json:"reason,omitempty" maxLength:"2000"`
	}
}

func (s *server) registerFindings(a huma.API) {
	tags := []string{"alerts"}
	route(a, access.Viewer, huma.Operation{OperationID: "list-findings", Method: http.MethodGet, Path: "/v1/findings",
		Tags: tags, Summary: "Sum up the open operations alerts by rule", Errors: []int{503},
		Description: "An alert whose missing event has arrived, or is no longer expected, is resolved and doesn't " +
			"count. To list a row's alerts, use GET /v1/alerts with rule, status=open,acknowledged and " +
			"resolved=exclude."}, s.listFindings)
	route(a, access.Analyst, huma.Operation{OperationID: "close-findings", Method: http.MethodPost,
		Path: "/v1/findings/{id}/close", Tags: tags, Summary: "Close all open alerts of an operations rule",
		Errors: []int{409, 503}, Description: "Closes all of them or none. POST /v1/cases/undo reverts it. " +
			"409: the rule has no open alerts."}, s.closeFindings)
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

func (s *server) closeFindings(ctx context.Context, in *closeFindingsInput) (*casesDecidedOutput, error) {
	if s.Alerts == nil {
		return nil, noFraud()
	}
	var alerts []triage.Alert
	err := s.Alerts.Started(math.MinInt64, event.UnixMilli(in.Body.Newest.UnixMilli()+1), func(a *search.Alert) {
		if a.Rule.Value() == in.ID && a.IsOpenFinding() {
			alerts = append(alerts, triage.Alert{ID: a.ID, Entity: a.Entity})
		}
	})
	if err != nil {
		return nil, s.problem(err)
	}
	setAuditDetail(ctx, alert.Close, "rule:"+in.ID)
	closing := &DecisionBody{Action: alert.Close, Author: in.Body.Author, Reason: in.Body.Reason}
	out, err := s.decideAtOnce(ctx, in.Key, in, closing, alerts)
	if err != nil {
		return nil, err
	}
	out.Body.Cases, out.Body.Summary = 0, "Closed "+spelling.Count(out.Body.Alerts, "match")+"."
	return out, nil
}
