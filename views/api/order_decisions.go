package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/views/internal/marks"
	"weir/views/triage"
)

type orderDecisionInput struct {
	ID   string `path:"id" maxLength:"512" doc:"the order's id" example:"o-1001"`
	Key  string `header:"Idempotency-Key" maxLength:"128" doc:"a unique string; retries with it decide only once"`
	Body OrderDecision
}

type orderUndoInput struct {
	ID   string `path:"id" maxLength:"512" doc:"the order's id" example:"o-1001"`
	Body OrderUndo
}

type orderDecisionsInput struct {
	ID string `path:"id" maxLength:"512" doc:"the order's id" example:"o-1001"`
}

type orderDecidedOutput struct {
	Status int
	Body   OrderDecided
}

type orderDecisionsOutput struct{ Body OrderDecisions }

func (s *server) registerOrderDecisions(a huma.API) {
	tags := []string{"orders"}
	const stored = "Status 202 means that the change is stored, but not yet processed."
	route(a, access.Analyst, huma.Operation{OperationID: "decide-order", Method: http.MethodPost,
		Path: "/v1/orders/{id}/decisions", Tags: tags, Summary: "Hold an order, release it, or mark it as fraud",
		Description: stored, Errors: []int{404, 409, 503}}, s.decideOrder)
	route(a, access.Analyst, huma.Operation{OperationID: "undo-order-decision", Method: http.MethodPost,
		Path: "/v1/orders/{id}/undo", Tags: tags, Summary: "Undo the latest decision on an order",
		Description: "It is safe to retry. " + stored, Errors: []int{404, 409, 503}}, s.undoOrderDecision)
	route(a, access.Viewer, huma.Operation{OperationID: "list-order-decisions", Method: http.MethodGet,
		Path: "/v1/orders/{id}/decisions", Tags: tags, Summary: "List analysts' decisions on an order",
		Errors: []int{404, 503}}, s.listOrderDecisions)
}

func (s *server) decideOrder(ctx context.Context, in *orderDecisionInput) (*orderDecidedOutput, error) {
	b := &in.Body
	if setAuditDetail(ctx, b.Action); b.DryRun {
		b.Author = cmp.Or(b.Author, "dry run")
		skipAudit(ctx)
	}
	d, err := s.caseCommand(ctx, in.Key, &DecisionBody{Action: b.Action, Author: b.Author, Reason: b.Reason}, in)
	if err != nil {
		return nil, err
	}
	o, err := s.orderToDecide(in.ID)
	if err != nil {
		return nil, err
	}
	decide := s.Triage.DecideOrder
	if b.DryRun {
		decide = s.Triage.PreviewOrder
	}
	result, err := decide(ctx, d, o)
	if err != nil {
		return nil, s.triageProblem(err)
	}
	out := s.orderDecided(ctx, d.Action, d.Id, o, result)
	if b.DryRun {
		out.Status, out.Body.Decision = http.StatusOK, ""
	}
	return out, nil
}

func (s *server) undoOrderDecision(ctx context.Context, in *orderUndoInput) (*orderDecidedOutput, error) {
	setAuditDetail(ctx, "undo "+in.Body.Decision)
	d, err := s.caseCommand(ctx, "", &DecisionBody{Author: in.Body.Author}, nil)
	if err != nil {
		return nil, err
	}
	o, err := s.orderToDecide(in.ID)
	if err != nil {
		return nil, err
	}
	d.Id = in.Body.Decision
	result, err := s.Triage.UndoOrder(ctx, d, o)
	if err != nil {
		return nil, s.triageProblem(err)
	}
	return s.orderDecided(ctx, "undo", d.Id, o, result), nil
}

func (s *server) listOrderDecisions(_ context.Context, in *orderDecisionsInput) (*orderDecisionsOutput, error) {
	o, err := s.orderToDecide(in.ID)
	if err != nil {
		return nil, err
	}
	all := []PastOrderDecision{}
	for _, m := range slices.Backward(marks.Of(s.Lists, o.ID)) {
		if m.Action != marks.Case && !m.Predates(o.Row) {
			all = append(all, PastOrderDecision{Decision: m.Decision, Action: m.Action, At: m.At.Time(), Author: m.Author,
				Reason: m.Reason, UndoneAt: instant(int64(m.UndoneAt))})
		}
	}
	return &orderDecisionsOutput{OrderDecisions{all}}, nil
}

func (s *server) orderToDecide(id string) (triage.Order, error) {
	row, _, err := s.Orders.Get(id)
	if err != nil {
		return triage.Order{}, s.problem(err)
	}
	if row == nil {
		return triage.Order{}, s.notFound(fmt.Sprintf("there is no order %q", id), id, s.Orders.Progress())
	}
	return triage.Order{ID: id, Row: row}, nil
}

// orderDecided builds the response to a change, and completes its audit record.
func (s *server) orderDecided(ctx context.Context, action, id string, o triage.Order, r triage.Result,
) *orderDecidedOutput {
	setAuditDetail(ctx, fmt.Sprintf("%s %s: %s", action, id, r.Summary))
	out := &orderDecidedOutput{http.StatusAccepted,
		OrderDecided{Decision: id, Taken: r.Taken, Repeated: r.Repeated, Summary: r.Summary}}
	if r.Taken {
		out.Status = http.StatusOK
	}
	if r.Held > 0 {
		out.Body.Enforcement, out.Body.Summary = s.enforcement(ctx, []string{o.ID}, r.Summary)
	}
	return out
}

// enforcement returns what enforces the holds on some orders, and the summary with a warning if any lacks that.
func (s *server) enforcement(ctx context.Context, orderIDs []string, summary string) (*Enforcement, string) {
	if s.Enforcers == nil || len(orderIDs) == 0 {
		return nil, summary
	}
	e := s.Enforcers.Of(ctx, slices.Compact(slices.Sorted(slices.Values(orderIDs))), s.Now())
	return &Enforcement{e.By, e.Unenforced, s.Enforcers.Observing}, strings.TrimSpace(summary + " " + e.Warning)
}

// noteVerdictAsked records that the shop asks for verdicts, unless the request is from a browser, as the dashboard's
// are. Browsers send Sec-Fetch-Site only to secure origins.
func (s *server) noteVerdictAsked(ctx context.Context, in *verdictInput) {
	isBrowser := in.Site != "" || strings.HasPrefix(in.Agent, "Mozilla/")
	if s.Enforcers == nil || isBrowser && access.From(ctx).Role != access.Checkout {
		return
	}
	if err := s.Enforcers.NoteAsked(ctx, s.Now()); err != nil {
		s.Logger.Debug("cannot record that the shop asks for verdicts; retrying with a later request", "error", err)
	}
}
