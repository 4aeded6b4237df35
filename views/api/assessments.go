package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/topology/assessment"
	"weir/topology/rule"
	"weir/topology/window"
	"weir/views/assessments"
	"weir/views/personal"
)

// Assessments reads the recorded answers; see assessments.Service.
type Assessments interface {
	Get(id string) (*assessment.Record, error)
	List(f *assessments.Filter) (*assessments.List, error)
	Summary(window time.Duration) (*assessments.Summary, error)
}

func (s *server) registerAssessments(a huma.API) {
	operation := func(id, path, summary string, errors ...int) huma.Operation {
		return huma.Operation{OperationID: id, Method: http.MethodGet, Path: path, Tags: []string{"assessments"},
			Summary: summary, Errors: append(errors, 503)}
	}
	route(a, access.Viewer, operation("list-assessments", "/v1/assessments",
		"List the answers given before payment, newest first"), s.listAssessments)
	route(a, access.Viewer, operation("summarize-assessments", "/v1/assessments/summary",
		"Count recent answers, with their latency and how many differ from the stream"), s.summarizeAssessments)
	route(a, access.Viewer, operation("get-assessment", "/v1/assessments/{id}",
		"Get an answer, with what was asked and what the stream found later", 404), s.getAssessment)
	route(a, access.Viewer, operation("list-order-assessments", "/v1/orders/{id}/assessments",
		"List the answers about an order, newest first"), s.listOrderAssessments)
}

func errNoAssessments() error {
	return huma.Error503ServiceUnavailable("this server doesn't record assessments")
}

type assessmentsInput struct {
	Action   string `query:"action" maxLength:"100" doc:"comma-separated; in observing mode, it matches would"`
	Differs  string `query:"differs" enum:"true" doc:"only answers whose action differs from the stream's"`
	Fallback string `query:"fallback" enum:"true" doc:"only answers for which weir couldn't check everything"`
	Order    string `query:"order" maxLength:"512" doc:"order id"`
	Limit    string `query:"limit" doc:"1 to 500; the default is 50"`
	Cursor   string `query:"cursor" maxLength:"512" doc:"value of next from the previous page"`
}

type assessmentsOutput struct{ Body *assessments.List }

func (s *server) listAssessments(_ context.Context, in *assessmentsInput) (*assessmentsOutput, error) {
	if s.Assessments == nil {
		return nil, errNoAssessments()
	}
	f, err := assessments.ParseFilter(url.Values{"action": {in.Action}, "differs": {in.Differs},
		"fallback": {in.Fallback}, "order": {in.Order}, "limit": {in.Limit}, "cursor": {in.Cursor}})
	if err != nil {
		return nil, s.problem(err)
	}
	list, err := s.Assessments.List(f)
	if err != nil {
		return nil, s.problem(err)
	}
	return &assessmentsOutput{list}, nil
}

type orderAssessmentsInput struct {
	ID     string `path:"id" maxLength:"512" doc:"order id" example:"o-1001"`
	Limit  string `query:"limit" doc:"1 to 500; the default is 50"`
	Cursor string `query:"cursor" maxLength:"512" doc:"value of next from the previous page"`
}

func (s *server) listOrderAssessments(ctx context.Context, in *orderAssessmentsInput) (*assessmentsOutput, error) {
	return s.listAssessments(ctx, &assessmentsInput{Order: in.ID, Limit: in.Limit, Cursor: in.Cursor})
}

type assessmentInput struct {
	ID string `path:"id" maxLength:"64" doc:"the assessment's id"`
}

type assessmentOutput struct{ Body *assessment.Record }

func (s *server) getAssessment(_ context.Context, in *assessmentInput) (*assessmentOutput, error) {
	if s.Assessments == nil {
		return nil, errNoAssessments()
	}
	found, err := s.Assessments.Get(in.ID)
	if err != nil {
		return nil, s.problem(err)
	}
	if found == nil {
		detail := fmt.Sprintf("there is no assessment %q; dry runs aren't recorded, and records expire after "+
			"decide.retention", in.ID)
		return nil, huma.Error404NotFound(detail, &huma.ErrorDetail{Message: detail, Location: "path.id", Value: in.ID})
	}
	return &assessmentOutput{found}, nil
}

type assessmentSummaryInput struct {
	Window string `query:"window" default:"24h" maxLength:"32" doc:"how far back to count, at most decide.retention"`
}

type assessmentSummaryOutput struct{ Body *assessments.Summary }

func (s *server) summarizeAssessments(_ context.Context, in *assessmentSummaryInput) (*assessmentSummaryOutput, error) {
	if s.Assessments == nil {
		return nil, errNoAssessments()
	}
	span, err := window.ParseSpan(in.Window)
	if err != nil || span < time.Minute {
		return nil, wrongField("query.window", "must be a duration of at least 1m (examples: 1h, 24h, 7d)", in.Window)
	}
	summary, err := s.Assessments.Summary(span)
	if err != nil {
		return nil, s.problem(err)
	}
	return &assessmentSummaryOutput{summary}, nil
}

func maskAsked(m *personal.Mask, a *assessment.Asked) {
	entities := make([]string, len(a.Entities))
	for i, entity := range a.Entities {
		entities[i] = m.Field("entity", entity)
	}
	a.Entities = entities
}

// maskValue masks both sides of a comparison that reads personal data.
func maskValue(m *personal.Mask, v *assessment.Value) {
	if v.Model == "" && rule.ReadsPersonal(v.Condition, strings.ContainsAny(v.Condition, "<>")) {
		v.Observed, v.Threshold = m.Hide(v.Observed), m.Hide(v.Threshold)
	}
	v.Condition = m.Constants(v.Condition)
}

// liveAssessments implements live.AssessmentSource. It masks the rows unless mask is nil.
type liveAssessments struct {
	LiveRows
	mask *personal.Mask
}

func (l liveAssessments) AssessmentRows(filter url.Values) (map[string]json.RawMessage, error) {
	f, err := assessments.ParseFilter(filter)
	if err != nil {
		return nil, err
	}
	if l.Deps.Assessments == nil {
		return nil, errNoAssessments()
	}
	list, err := l.Deps.Assessments.List(f)
	if err != nil {
		return nil, err
	}
	rows := make(map[string]json.RawMessage, len(list.Assessments))
	for _, r := range list.Assessments {
		if rows[r.ID], err = json.Marshal(masked(l.mask, r)); err != nil {
			return nil, err
		}
	}
	return rows, nil
}
