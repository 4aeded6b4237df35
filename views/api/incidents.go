package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/topology/event"
	"weir/views/incidents"
)

// Incidents stores incidents, decisions on them, and marks; see incidents.Service.
type Incidents interface {
	List(f incidents.Filter) (*incidents.IncidentList, error)
	Get(id string) (*incidents.Incident, error)
	Decide(ctx context.Context, id string, d *incidents.IncidentDecision) error
	Marks(from, to time.Time) ([]incidents.Mark, error)
	AddMark(ctx context.Context, m *incidents.Mark) error
}

// maxMarkAhead is how far in the future a mark may be.
const maxMarkAhead = 24 * time.Hour

func (s *server) registerIncidents(a huma.API) {
	tags := []string{"incidents"}
	route(a, access.Viewer, huma.Operation{OperationID: "list-incidents", Method: http.MethodGet, Path: "/v1/incidents",
		Tags: tags, Summary: "Get whether the shop is selling normally, and list incidents", Errors: []int{503}},
		withIncidents(s, s.listIncidents))
	route(a, access.Viewer, huma.Operation{OperationID: "get-incident", Method: http.MethodGet,
		Path: "/v1/incidents/{id}", Tags: tags, Summary: "Get an incident", Errors: []int{404, 503}},
		withIncidents(s, s.getIncident))
	route(a, access.Analyst, huma.Operation{OperationID: "decide-incident", Method: http.MethodPost,
		Path: "/v1/incidents/{id}/decisions", Tags: tags, Summary: "Dismiss an incident, or undo that",
		Description: "A dismissed incident is resolved, and its hours are left out of what is normal.",
		Errors:      []int{404, 503}}, withIncidents(s, s.decideIncident))
	route(a, access.Viewer, huma.Operation{OperationID: "list-marks", Method: http.MethodGet, Path: "/v1/marks",
		Tags: tags, Summary: "List marks, such as deploys", Errors: []int{503}}, withIncidents(s, s.listMarks))
	route(a, access.Analyst, huma.Operation{OperationID: "create-mark", Method: http.MethodPost, Path: "/v1/marks",
		Tags: tags, Summary: "Mark a moment, such as a deploy", DefaultStatus: http.StatusCreated, Errors: []int{503},
		Description: "Every role sees the text. A mark with the same time and text is stored only once."},
		withIncidents(s, s.createMark))
	route(a, access.Analyst, huma.Operation{OperationID: "delete-mark", Method: http.MethodDelete, Path: "/v1/marks/{id}",
		Tags: tags, Summary: "Delete a mark", Description: "The response has the deleted mark.", Errors: []int{404, 503}},
		withIncidents(s, s.deleteMark))
}

// withIncidents wraps a handler so that it returns 503 on a server without incidents.
func withIncidents[I, O any](s *server, handle func(context.Context, *I) (*O, error),
) func(context.Context, *I) (*O, error) {
	return func(ctx context.Context, in *I) (*O, error) {
		if s.Incidents == nil {
			return nil, huma.Error503ServiceUnavailable("incidents aren't available on this server")
		}
		return handle(ctx, in)
	}
}

type incidentsInput struct {
	Status  string `query:"status" enum:"open,resolved,all" default:"open"`
	Monitor string `query:"monitor" maxLength:"100" doc:"only the incidents of the monitor with this id"`
	Limit   int    `query:"limit" minimum:"1" maximum:"1000" default:"100"`
}

type incidentsOutput struct{ Body *incidents.IncidentList }

func (s *server) listIncidents(_ context.Context, in *incidentsInput) (*incidentsOutput, error) {
	list, err := s.Incidents.List(incidents.Filter{Status: in.Status, Monitor: in.Monitor, Limit: in.Limit})
	if err != nil {
		return nil, s.problem(err)
	}
	return &incidentsOutput{list}, nil
}

type incidentInput struct {
	ID string `path:"id" maxLength:"64" doc:"the incident's id"`
}

type incidentOutput struct{ Body *incidents.Incident }

func (s *server) getIncident(_ context.Context, in *incidentInput) (*incidentOutput, error) {
	found, err := s.Incidents.Get(in.ID)
	if err != nil {
		return nil, s.problem(err)
	}
	if found == nil {
		detail := fmt.Sprintf("there is no incident %q; GET /v1/incidents?status=all lists them", in.ID)
		return nil, huma.Error404NotFound(detail, &huma.ErrorDetail{Message: detail, Location: "path.id", Value: in.ID})
	}
	return &incidentOutput{found}, nil
}

// IncidentDecisionBody is the body of POST /v1/incidents/{id}/decisions.
type IncidentDecisionBody struct {
	Decision string `json:"decision" enum:"not_a_problem,undo"`
	Reason   string `json:"reason,omitempty" enum:"sale,holiday,planned,other" doc:"required for not_a_problem"`
	Author   string `json:"author,omitempty" maxLength:"200" doc:"author of the decision; ignored when signed in"`
}

type decideIncidentInput struct {
	ID   string `path:"id" maxLength:"64" doc:"the incident's id"`
	Body IncidentDecisionBody
}

func (s *server) decideIncident(ctx context.Context, in *decideIncidentInput) (*incidentOutput, error) {
	var d *incidents.IncidentDecision
	if in.Body.Decision != "undo" {
		if in.Body.Reason == "" {
			return nil, wrongField("body.reason", "missing; use sale, holiday, planned or other", nil)
		}
		d = &incidents.IncidentDecision{Decision: in.Body.Decision, Reason: in.Body.Reason,
			Author: author(ctx, in.Body.Author), Time: s.Now().UTC().Truncate(time.Second)}
	}
	if _, err := s.getIncident(ctx, &incidentInput{in.ID}); err != nil {
		return nil, err
	}
	setAuditDetail(ctx, strings.TrimSpace(in.Body.Decision+" "+in.Body.Reason))
	if err := s.Incidents.Decide(ctx, in.ID, d); err != nil {
		return nil, tryAgain(huma.Error503ServiceUnavailable("couldn't save the decision: " + err.Error()))
	}
	return s.getIncident(ctx, &incidentInput{in.ID})
}

type marksInput struct {
	From time.Time `query:"from" doc:"earliest time in RFC 3339 format, inclusive"`
	To   time.Time `query:"to" doc:"latest time in RFC 3339 format, exclusive"`
}

// MarkList is the body of GET /v1/marks.
type MarkList struct {
	Marks []incidents.Mark `json:"marks" doc:"oldest first"`
}

type marksOutput struct{ Body MarkList }

func (s *server) listMarks(_ context.Context, in *marksInput) (*marksOutput, error) {
	marks, err := s.Incidents.Marks(in.From, in.To)
	if err != nil {
		return nil, s.problem(err)
	}
	return &marksOutput{MarkList{marks}}, nil
}

// MarkBody is the body of POST /v1/marks.
type MarkBody struct {
	Time   *time.Time `json:"time,omitempty" doc:"now, if omitted"`
	Text   string     `json:"text" minLength:"1" maxLength:"200" example:"Checkout 4.12 was deployed"`
	Author string     `json:"author,omitempty" maxLength:"200" doc:"author of the mark; ignored when signed in"`
}

type createMarkInput struct{ Body MarkBody }

type markOutput struct{ Body incidents.Mark }

func (s *server) createMark(ctx context.Context, in *createMarkInput) (*markOutput, error) {
	m := incidents.Mark{Time: s.Now(), Text: event.MaskCardNumbers(strings.TrimSpace(in.Body.Text)),
		Author: author(ctx, in.Body.Author)}
	if m.Text == "" {
		return nil, wrongField("body.text", "is blank; say what happened", in.Body.Text)
	}
	if at := in.Body.Time; at != nil {
		if at.Sub(m.Time) > maxMarkAhead || at.Unix() < 0 {
			return nil, wrongField("body.time", "is out of range; use a time between 1970 and 24 hours from now", at)
		}
		m.Time = *at
	}
	m.Time = m.Time.UTC().Truncate(time.Millisecond)
	if err := s.Incidents.AddMark(ctx, &m); err != nil {
		return nil, tryAgain(huma.Error503ServiceUnavailable("couldn't save the mark: " + err.Error()))
	}
	setAuditDetail(ctx, "", "mark:"+m.ID)
	return &markOutput{m}, nil
}

// markDeleter is an Incidents that can also delete marks.
type markDeleter interface {
	DeleteMark(ctx context.Context, id string) error
}

type deleteMarkInput struct {
	ID string `path:"id" maxLength:"64" doc:"the mark's id"`
}

func (s *server) deleteMark(ctx context.Context, in *deleteMarkInput) (*markOutput, error) {
	setAuditDetail(ctx, "", "mark:"+in.ID)
	marks, err := s.Incidents.Marks(time.Time{}, time.Time{})
	if err != nil {
		return nil, s.problem(err)
	}
	i := slices.IndexFunc(marks, func(m incidents.Mark) bool { return m.ID == in.ID })
	if i < 0 {
		return nil, huma.Error404NotFound(fmt.Sprintf("there is no mark %q; GET /v1/marks lists them", in.ID))
	}
	store, ok := s.Incidents.(markDeleter)
	if !ok {
		return nil, huma.Error503ServiceUnavailable("marks can't be deleted on this server")
	}
	if err := store.DeleteMark(ctx, in.ID); err != nil {
		return nil, tryAgain(huma.Error503ServiceUnavailable("couldn't delete the mark: " + err.Error()))
	}
	return &markOutput{marks[i]}, nil
}
