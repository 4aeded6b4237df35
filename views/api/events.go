package api

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"weir/topology/access"
	"weir/topology/event"
	"weir/views/imports"
)

// Events accepts events over HTTP from shops that don't write to Kafka themselves.
type Events interface {
	// Take writes each event in the request to its source topic, or to the given topic if there is one. It returns once
	// all replicas have the events. Errors are of type *EventsError.
	Take(r *http.Request, topic string) (*EventsReceipt, error)
	// TakeWebhook verifies the signature of a provider's webhook and writes its events as Take does. Invalid events are
	// written too, so that they end up as dead letters.
	TakeWebhook(r *http.Request, provider string) (*EventsReceipt, error)
}

// EventsError is returned when a whole request is rejected.
type EventsError struct {
	Status int
	Detail string
}

func (e *EventsError) Error() string { return e.Detail }

// EventsReceipt reports how many of a request's events were accepted, ignored or rejected.
type EventsReceipt struct {
	Accepted int            `json:"accepted" doc:"events stored on all replicas of their topic"`
	Ignored  int            `json:"ignored" doc:"events of a type that the source's mapping ignores"`
	Refused  []RefusedEvent `json:"refused" doc:"rejected events, in request order"`
	Advice   string         `json:"advice,omitempty" doc:"for a webhook: what to change at the provider"`
}

// RefusedEvent is an event that was rejected and not written.
type RefusedEvent struct {
	Index    int          `json:"index" doc:"index in the request, starting at 0"`
	ID       string       `json:"id,omitempty" doc:"the event's id, if it can be read"`
	Reason   event.Reason `json:"reason" doc:"a dead-letter reason, such as json, missing_field, unknown_type or bad_time"`
	Detail   string       `json:"detail" doc:"what was found and what was expected"`
	WhatToDo string       `json:"what_to_do"`
}

// eventsRefused is the error response for a request in which every event is invalid.
type eventsRefused struct {
	huma.ErrorModel
	EventsReceipt
}

func (s *server) registerEvents(a huma.API) {
	anEvent := &huma.Schema{Type: huma.TypeObject, AdditionalProperties: true, Properties: attributeSchemas(),
		Description: "an event in its source's format; the default format has id, type, time and order_id"}
	events := &huma.Schema{Type: huma.TypeArray, Items: anEvent}
	cloudEvent := &huma.Schema{Type: huma.TypeObject, AdditionalProperties: true,
		Description: "a CloudEvent whose data is an event"}
	route(a, access.Anyone, huma.Operation{OperationID: "send-events", Method: http.MethodPost, Path: "/v1/events",
		Tags: []string{"events"}, Summary: "Send orders, payments and shipments without Kafka", Errors: []int{401, 409, 503},
		Description: "Writes each event to its source topic and responds once all replicas have it. Invalid events " +
			"are rejected individually and the rest are written; 422 means that all were rejected. Events are " +
			"deduplicated by id, so it is safe to retry after a lost response or a 503. A request can have up to 8 " +
			"MiB and 10,000 events, and can use Content-Encoding gzip or zstd. CloudEvents 1.0 are accepted in " +
			"structured, batched and binary mode. Requests from other machines need a bearer token (see the " +
			"serve.events_token_file setting)."}, s.sendEvents)
	// Document the body only after registering the route. Otherwise huma would read and validate it before the sender
	// is authenticated.
	body := &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{
		"application/json": {Schema: &huma.Schema{OneOf: []*huma.Schema{anEvent, events}}},
		"application/x-ndjson": {Schema: &huma.Schema{Type: huma.TypeString,
			Description: "one event per line"}},
		"application/cloudevents+json":       {Schema: cloudEvent},
		"application/cloudevents-batch+json": {Schema: &huma.Schema{Type: huma.TypeArray, Items: cloudEvent}},
	}}
	a.OpenAPI().Paths["/v1/events"].Post.RequestBody = body
}

type eventsInput struct {
	Topic string `query:"topic" maxLength:"249" doc:"source topic (default: the first one whose mapping matches)"`
	// Events.Take reads this parameter from the request.
	Canonical bool `query:"canonical" doc:"the events are in weir's own format: use only the sources without a mapping"`
	Import    bool `query:"import" doc:"the events are a shop's own history: weir up never mixes them with generated ones"`
	requestInput
}

// requestInput gives a handler the raw request, so that it can authenticate the sender before reading the body.
type requestInput struct{ request *http.Request }

// Resolve implements huma.Resolver.
func (in *requestInput) Resolve(ctx huma.Context) []error {
	in.request, _ = humago.Unwrap(ctx)
	return nil
}

type eventsOutput struct{ Body EventsReceipt }

func (s *server) sendEvents(_ context.Context, in *eventsInput) (*eventsOutput, error) {
	if s.Events == nil {
		return nil, huma.Error503ServiceUnavailable("this server doesn't accept events")
	}
	if err := s.checkSender(in.request); err != nil {
		return nil, err
	}
	if in.Import {
		if err := s.admitImport(imports.PrepareFolder); err != nil {
			return nil, err
		}
	}
	receipt, err := s.Events.Take(in.request, in.Topic)
	if err != nil {
		return nil, eventsProblem(err)
	}
	if len(receipt.Refused) > 0 && receipt.Accepted+receipt.Ignored == 0 {
		out := &eventsRefused{EventsReceipt: *receipt}
		out.Status, out.Title = http.StatusUnprocessableEntity, http.StatusText(http.StatusUnprocessableEntity)
		out.Detail = "no events were accepted; see `refused` for the reasons"
		return nil, out
	}
	return &eventsOutput{*receipt}, nil
}

// eventsProblem converts an *EventsError into an error response.
func eventsProblem(err error) error {
	refused, ok := errors.AsType[*EventsError](err)
	if !ok {
		return err
	}
	switch refused.Status {
	case http.StatusServiceUnavailable:
		return tryAgain(huma.Error503ServiceUnavailable(refused.Detail))
	case http.StatusUnauthorized:
		return unauthorized("Signature", refused.Detail)
	}
	return huma.NewError(refused.Status, refused.Detail)
}
