package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/topology/alert"
	"weir/topology/table"
	"weir/views/cases"
	"weir/views/personal"
	"weir/views/query"
	"weir/views/queue"
	"weir/views/search"
)

// casePageSize is the length of the first pages in a CaseDetail.
const casePageSize = 100

func (s *server) registerCases(a huma.API) {
	get := func(id, path, summary, description string) huma.Operation {
		return huma.Operation{OperationID: id, Method: http.MethodGet, Path: "/v1/cases" + path, Tags: []string{"cases"},
			Summary: summary, Description: description, Errors: []int{404, 503}}
	}
	list := get("list-cases", "", "List cases, most money first",
		"A case must match every filter. To match any of several values, separate them with commas or repeat the "+
			"parameter. The first request starts joining the alerts; until that is done, the status is 503.")
	list.Errors = []int{503}
	route(a, access.Viewer, list, s.listCases)
	route(a, access.Viewer, get("get-case", "/{id}", "Get a case with its members, orders, reasons and history",
		"The id of a case that has merged into another returns that case."), s.getCase)
	route(a, access.Viewer, get("list-case-members", "/{id}/members", "List the people in a case", ""), s.listCaseMembers)
	route(a, access.Viewer, get("list-case-orders", "/{id}/orders", "List the orders in a case", ""), s.listCaseOrders)
	route(a, access.Viewer, get("list-case-alerts", "/{id}/alerts", "List the alerts in a case", ""), s.listCaseAlerts)
}

// strictQuery refuses a malformed query string. Otherwise its filters would be dropped, and every case would match.
type strictQuery struct{}

// Resolve implements huma.Resolver.
func (*strictQuery) Resolve(ctx huma.Context) []error {
	sent, isMasked := ctx.Context().Value(sentQueryKey{}).(string)
	if !isMasked {
		sent = ctx.URL().RawQuery
	}
	if _, err := url.ParseQuery(sent); err != nil {
		return []error{&huma.ErrorDetail{Location: "query",
			Message: "invalid query string; separate parameters with &, and write ; as %3B and % as %25"}}
	}
	return nil
}

type casesInput struct {
	strictQuery
	Status   []string `query:"status,explode" doc:"open (needs a decision; includes acknowledged), acknowledged, snoozed, decided (any of the following), confirmed, false_positive, closed" example:"open"`
	Severity []string `query:"severity,explode" doc:"low, medium, high, critical"`
	Rule     []string `query:"rule,explode" doc:"rule ids"`
	Typology []string `query:"typology,explode"`
	Assignee []string `query:"assignee,explode" doc:"names, or - for unassigned cases"`
	Entity   []string `query:"entity,explode" doc:"kind:id of what an alert is about, or an order uses; repeat the parameter for several"`
	Alert    []string `query:"alert,explode" doc:"alert ids"`
	Order    []string `query:"order,explode" doc:"order ids; one with a comma needs a parameter of its own"`
	Q        string   `query:"q" doc:"part of the sentence or of a rule's title, or the full id of a case, alert, order or entity"`
	Reopened string   `query:"reopened" doc:"true or false"`
	Sort     string   `query:"sort" doc:"money (default), severity, newest or oldest (first hit), recent (last hit), or decided (latest verdict)"`
	Limit    string   `query:"limit" doc:"1 to 500, default 100"`
	Cursor   string   `query:"cursor" doc:"value of next from the previous page"`
	Formats
	Freshness
}

func (in *casesInput) params() url.Values {
	return url.Values{"status": in.Status, "severity": in.Severity, "rule": in.Rule, "typology": in.Typology,
		"assignee": in.Assignee, "entity": in.Entity, "alert": in.Alert, "order": in.Order, "q": {in.Q},
		"reopened": {in.Reopened}, "sort": {in.Sort}, "limit": {in.Limit}, "cursor": {in.Cursor}}
}

type casesOutput struct{ Body CaseList }

func (s *server) listCases(ctx context.Context, in *casesInput) (*casesOutput, error) {
	if s.Cases == nil {
		return nil, noFraud()
	}
	f, err := queue.Parse(in.params())
	if err != nil {
		return nil, s.problem(err)
	}
	a, state, err := s.Cases.Search(ctx, f)
	if err != nil {
		return nil, s.problem(err)
	}
	if err := in.enough(state.Progress, s.Now()); err != nil {
		return nil, err
	}
	return &casesOutput{CaseList{Cases: caseSummaries(a, f), Next: a.Next, CaseTotals: caseTotals(a),
		Meta: state.Meta()}}, nil
}

// findCase returns a case by its id or a former one. Its error is for the client.
func (s *server) findCase(ctx context.Context, id string) (*queue.Entry, queue.State, error) {
	if s.Cases == nil {
		return nil, queue.State{}, noFraud()
	}
	e, state, err := s.Cases.Find(ctx, id)
	switch {
	case err != nil:
		return nil, state, s.problem(err)
	case e == nil:
		detail := fmt.Sprintf("there is no case %q; its evidence may have expired or been withdrawn", id)
		return nil, state, s.notFound(detail, id, state.Progress)
	}
	return e, state, nil
}

// successorOf returns the id of what is left of a case whose oldest alert was withdrawn: the oldest case with one of
// that alert's orders, or else with its entity. It returns any other id unchanged. Decisions must not use it, because
// the result may be a case that the analyst hasn't seen.
func (s *server) successorOf(ctx context.Context, id string) string {
	const maxOrders = 20
	alertID, ok := cases.AlertOf(id)
	if !ok || s.Cases == nil {
		return id
	}
	_, a, _ := s.alertByID(alertID)
	if a.GetStatus() != alert.Withdrawn {
		return id
	}
	orders := mapped(search.OrdersOf(a, maxOrders), func(id *string) string { return table.OrderEntity(*id) })
	for _, entities := range [][]string{orders, {a.Entity}} {
		f, err := queue.Parse(url.Values{"entity": entities, "sort": {"oldest"}, "limit": {"1"}})
		if err != nil || len(entities) == 0 { // an id may be too long for a filter
			continue
		}
		if found, _, err := s.Cases.Search(ctx, f); err == nil && found.Total > 0 {
			return found.Cases[0].ID
		}
	}
	return id
}

// matchingCases returns all cases that match a query of GET /v1/cases, sorted by id. Its error is for the client.
func (s *server) matchingCases(ctx context.Context, params url.Values) ([]*queue.Entry, error) {
	if s.Cases == nil {
		return nil, noFraud()
	}
	f, err := queue.Parse(params)
	if err != nil {
		return nil, s.problem(err)
	}
	all, err := s.Cases.All(ctx, f)
	if err != nil {
		return nil, s.problem(err)
	}
	return all, nil
}

// auditCase records a view of a case, and of the entities that the response shows.
func auditCase(ctx context.Context, id string, entities []string) {
	about := "case:" + id
	setAuditDetail(ctx, about, append(slices.Compact(slices.Sorted(slices.Values(entities))), about)...)
}

// CasePath is the path parameter of the routes about one case.
type CasePath struct {
	strictQuery
	ID string `path:"id" maxLength:"64" doc:"current or former id of the case" example:"k-9f3c2a7755d01b44"`
}

type caseInput struct {
	CasePath
	Freshness
}

type caseOutput struct{ Body CaseDetail }

func (s *server) getCase(ctx context.Context, in *caseInput) (*caseOutput, error) {
	e, state, err := s.findCase(ctx, s.successorOf(ctx, in.ID))
	if err != nil {
		return nil, err
	}
	reasons := mapped(firstOf(e.Reasons, maxCaseReasons), s.caseReason)
	state.Progress = s.withEvidence(state.Progress)
	if err := in.enough(state.Progress, s.Now()); err != nil {
		return nil, err
	}
	now, first := s.Now(), Paging{Limit: casePageSize}
	d := CaseDetail{Case: caseSummary(e), Shipped: caseMoney(&e.Shipped), Against: append([]string{}, e.Against...),
		Shared: caseLinks(e.Shared), Ignored: caseLinks(e.Ignored), Block: blockedLinks(e.Block),
		Spared: caseLinks(e.Spared), Days: caseDays(e.Case, s.Catalogue.CurrentShop().Location()),
		History: caseHistory(e, now), Optional: blockedLinks(e.Optional), Reasons: reasons, Meta: state.Meta()}
	d.Members, _ = caseMembers(e.Case, first) // only a cursor can be invalid
	d.Orders, _ = caseOrders(e.Orders, first)
	d.Alerts, _ = caseAlerts(e.Case, first, now)
	auditCase(ctx, e.ID, slices.Concat(d.Members.entities(), d.Orders.entities()))
	return &caseOutput{d}, nil
}

func (s *server) caseReason(r *cases.Reason) CaseReason {
	out := CaseReason{Alert: caseAlert(r.Alert, s.Now()), Alerts: r.Alerts}
	row, _ := s.Alerts.Case(r.Alert.Entity) // the case is still worth showing while the table is restored
	if a := alertIn(row, r.Alert.ID); a != nil {
		out.Evidence = new(s.evidenceOf(a))
	}
	return out
}

func (p *CaseMembers) entities() []string {
	return mapped(p.Items, func(m *CaseMember) string { return m.Entity })
}

func (p *CaseOrders) entities() []string {
	return mapped(p.Items, func(o *CaseOrder) string { return o.Entity })
}

type casePageInput struct {
	CasePath
	Limit  int    `query:"limit" minimum:"1" maximum:"1000" default:"100" doc:"maximum number of items per page"`
	Cursor string `query:"cursor" maxLength:"1024" doc:"value of next from the previous page"`
}

func (in *casePageInput) paging() Paging { return Paging{Limit: in.Limit, Cursor: in.Cursor} }

// CaseMemberList is the response body of GET /v1/cases/{id}/members.
type CaseMemberList struct {
	CaseMembers
	Meta query.Meta `json:"meta"`
}

type caseMembersOutput struct{ Body CaseMemberList }

func (s *server) listCaseMembers(ctx context.Context, in *casePageInput) (*caseMembersOutput, error) {
	e, state, err := s.findCase(ctx, in.ID)
	if err != nil {
		return nil, err
	}
	members, err := caseMembers(e.Case, in.paging())
	if err != nil {
		return nil, err
	}
	auditCase(ctx, e.ID, members.entities())
	return &caseMembersOutput{CaseMemberList{members, state.Meta()}}, nil
}

type caseOrdersInput struct {
	CasePath
	Stoppable string `query:"stoppable" enum:"true,false" doc:"only the orders that can still be stopped, or only the others"`
	Limit     int    `query:"limit" minimum:"1" maximum:"1000" default:"100" doc:"maximum number of items per page"`
	Cursor    string `query:"cursor" maxLength:"1024" doc:"value of next from the previous page"`
}

// CaseOrderList is the response body of GET /v1/cases/{id}/orders.
type CaseOrderList struct {
	CaseOrders
	Meta query.Meta `json:"meta"`
}

type caseOrdersOutput struct{ Body CaseOrderList }

func (s *server) listCaseOrders(ctx context.Context, in *caseOrdersInput) (*caseOrdersOutput, error) {
	e, state, err := s.findCase(ctx, in.ID)
	if err != nil {
		return nil, err
	}
	all := e.Orders
	if in.Stoppable != "" {
		want := in.Stoppable == "true"
		all = slices.DeleteFunc(slices.Clone(all), func(o cases.Order) bool { return o.Stoppable != want })
	}
	orders, err := caseOrders(all, Paging{Limit: in.Limit, Cursor: in.Cursor})
	if err != nil {
		return nil, err
	}
	auditCase(ctx, e.ID, orders.entities())
	return &caseOrdersOutput{CaseOrderList{orders, state.Meta()}}, nil
}

// CaseAlertList is the response body of GET /v1/cases/{id}/alerts.
type CaseAlertList struct {
	CaseAlerts
	Meta query.Meta `json:"meta"`
}

type caseAlertsOutput struct{ Body CaseAlertList }

func (s *server) listCaseAlerts(ctx context.Context, in *casePageInput) (*caseAlertsOutput, error) {
	e, state, err := s.findCase(ctx, in.ID)
	if err != nil {
		return nil, err
	}
	alerts, err := caseAlerts(e.Case, in.paging(), s.Now())
	if err != nil {
		return nil, err
	}
	auditCase(ctx, e.ID, mapped(alerts.Items, func(a *CaseAlert) string { return a.Entity }))
	return &caseAlertsOutput{CaseAlertList{alerts, state.Meta()}}, nil
}

// liveCases implements live.CaseSource.
type liveCases struct {
	LiveRows
	mask *personal.Mask // nil shows everything
}

func (l liveCases) CaseState() (queue.State, error) {
	if l.Deps.Cases == nil {
		return queue.State{}, &query.NotReadyError{Table: "the list of cases", Why: "this server has no alerts"}
	}
	return l.Deps.Cases.State(context.Background()) // it waits only briefly
}

func (l liveCases) CaseRows(f *queue.Filter) (map[string]json.RawMessage, error) {
	a, state, err := l.Deps.Cases.Search(context.Background(), f)
	if err != nil {
		return nil, err
	}
	rows := make(map[string]json.RawMessage, len(a.Cases)+1)
	for _, c := range caseSummaries(a, f) {
		if rows[c.ID], err = json.Marshal(masked(l.mask, c)); err != nil {
			return nil, err
		}
	}
	rows["totals"], err = json.Marshal(struct {
		CaseTotals
		Partial bool `json:"partial,omitempty"`
	}{caseTotals(a), state.Partial})
	return rows, err
}
