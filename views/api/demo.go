package api

import (
	"context"
	"errors"
	"net/http"
	"net/url"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/views/demo"
	"weir/views/queue"
)

// ScenarioRequest is the request body of POST /v1/demo/scenarios.
type ScenarioRequest struct {
	Scenario string `json:"scenario" enum:"outage,attack,ring" doc:"outage: card payments fail for 15 minutes, during a rush of customers. attack: somebody tests stolen cards. ring: new accounts share a device and a coupon"`
	End      bool   `json:"end,omitempty" doc:"end the scenario instead of starting it"`
}

type scenarioInput struct{ Body ScenarioRequest }

type demoOutput struct{ Body demo.Demo }

const noDemo = "there is no demo shop; weir up starts one in a new data folder"

func (s *server) registerDemo(a huma.API) {
	route(a, access.Viewer, huma.Operation{OperationID: "get-demo", Method: http.MethodGet, Path: "/v1/demo",
		Tags: []string{"operations"}, Summary: "Get the state of the demo shop", Errors: []int{404}}, s.getDemo)
	route(a, access.Analyst, huma.Operation{OperationID: "stage-scenario", Method: http.MethodPost,
		Path: "/v1/demo/scenarios", Tags: []string{"operations"}, Errors: []int{404, 409, 503},
		Summary: "Stage an outage, an attack or a ring in the demo shop"}, s.stageScenario)
}

func (s *server) getDemo(ctx context.Context, _ *struct{}) (*demoOutput, error) {
	if s.DemoShop == nil {
		return nil, huma.Error404NotFound(noDemo)
	}
	status := s.DemoShop.Status(s.Now())
	for i := range status.Staged {
		status.Staged[i].Case = s.caseOfScenario(ctx, status.Staged[i])
	}
	return &demoOutput{status}, nil
}

// caseOfScenario returns the id of an attack's or a ring's case, or "" if there is none yet.
func (s *server) caseOfScenario(ctx context.Context, staged demo.Scenario) string {
	if staged.Order == "" || s.Cases == nil {
		return ""
	}
	filter, err := queue.Parse(url.Values{"order": {staged.Order}})
	if err != nil {
		return ""
	}
	if found, _, err := s.Cases.Search(ctx, filter); err == nil && len(found.Cases) > 0 {
		return found.Cases[0].ID
	}
	return ""
}

func (s *server) stageScenario(ctx context.Context, in *scenarioInput) (*demoOutput, error) {
	if s.DemoShop == nil {
		return nil, huma.Error404NotFound(noDemo)
	}
	switch err := s.DemoShop.Stage(in.Body.Scenario, in.Body.End, s.Now()); {
	case errors.Is(err, demo.ErrCannotStage), errors.Is(err, demo.ErrTooMany):
		return nil, huma.Error409Conflict(err.Error())
	case err != nil:
		return nil, s.problem(err)
	}
	return s.getDemo(ctx, nil)
}
