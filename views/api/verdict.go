package api

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	verdicts "weir/views/verdict"
)

// maxVerdictWait limits how long a request for a verdict waits for the stream.
const maxVerdictWait = 10 * time.Second

// Stream waits until the server's tables include all events that were sent before the call.
type Stream interface {
	Await(ctx context.Context) error
}

type verdictInput struct {
	ID   string `path:"id" maxLength:"512" doc:"the order's id" example:"o-1001"`
	Wait string `query:"wait" default:"2s" maxLength:"20" doc:"how long to wait for the stream, from 100ms to 10s"`

	Agent string `header:"User-Agent" hidden:"true"`
	Site  string `header:"Sec-Fetch-Site" hidden:"true"`
}

type verdictOutput struct{ Body *verdicts.Verdict }

func (s *server) registerVerdict(a huma.API) {
	route(a, access.Checkout, huma.Operation{OperationID: "get-verdict", Method: http.MethodGet,
		Path: "/v1/orders/{id}/verdict", Tags: []string{"orders"},
		Summary:     "Get the verdict on an order, before capturing or shipping it",
		Description: "Waits until the stream has judged all events that were sent before this request.",
		Errors:      []int{404, 503}}, s.getVerdict)
}

func (s *server) getVerdict(ctx context.Context, in *verdictInput) (*verdictOutput, error) {
	wait, err := time.ParseDuration(in.Wait)
	if err != nil || wait < 100*time.Millisecond || wait > maxVerdictWait {
		return nil, wrongField("query.wait", "must be a duration from 100ms to 10s, such as 2s", in.Wait)
	}
	if s.Verdicts == nil {
		return nil, huma.Error503ServiceUnavailable("this server has no fraud rules, so it can't give verdicts")
	}
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	isComplete := s.Stream.Await(waiting) == nil
	s.noteVerdictAsked(waiting, in)
	v, err := s.Verdicts.Of(in.ID, s.Now())
	if v != nil {
		err = s.Verdicts.MarkUnjudged(v)
	}
	switch {
	case err != nil:
		return nil, s.problem(err)
	case v == nil && isComplete:
		detail := fmt.Sprintf("there is no order %q; if you have sent its events, check the dead letters", in.ID)
		return nil, huma.Error404NotFound(detail, &huma.ErrorDetail{Message: detail, Location: "path.id", Value: in.ID})
	case v == nil:
		v = s.Verdicts.Unknown(in.ID, s.Now())
	case !isComplete:
		v.MarkIncomplete()
	}
	v.Reasons = forCheckout(ctx, v.Reasons)
	return &verdictOutput{v}, nil
}
