package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/topology/alert"
	"weir/topology/event"
	"weir/topology/table"
	"weir/views/query"
	"weir/views/search"
)

// Alerts finds and reads alerts.
type Alerts interface {
	Search(q *search.Query) (*search.Answer, error)
	// Sharing gives alerts about any of the entities or with any of the orders, but the one of the id.
	Sharing(entities, orders []string, but string, limit int) ([]search.Shared, error)
	// Find tells which alert has the id now, or had it before, and about which entity it is; "" where there is none.
	Find(id string) (now, entity string, err error)
	// Case reads the row of an entity; nil without an error where there is none.
	Case(entity string) (*table.Case, error)
	// Watch tells, by one token, that the entity's row has changed and can be found so.
	Watch(entity string) (changes <-chan struct{}, stop func())
	// Started calls fn, in no order, for each alert whose first hit lies in [from, to). fn must not keep it.
	Started(from, to event.UnixMilli, fn func(*search.Alert)) error
	Progress() query.Progress
	Missing() bool
}

func (s *server) registerAlerts(a huma.API) {
	tags := []string{"alerts"}
	route(a, access.Viewer, huma.Operation{OperationID: "list-alerts", Method: http.MethodGet, Path: "/v1/alerts", Tags: tags,
		Summary: "List alerts, highest priority first", Errors: []int{422, 503},
		Description: "An alert must match every filter. To match any of several values, separate them with commas or " +
			"repeat the parameter. facets counts the matches by value, ignoring each facet's own filter. For the " +
			"next page, pass next as cursor, with the same filters and sort."}, s.listAlerts)
	route(a, access.Viewer, huma.Operation{OperationID: "hourly-alerts", Method: http.MethodGet, Path: "/v1/alerts/hourly", Tags: tags,
		Summary: "Count new alerts per rule and hour", Errors: []int{422, 503}}, s.hourlyAlerts)
	route(a, access.Viewer, huma.Operation{OperationID: "get-alert", Method: http.MethodGet, Path: "/v1/alerts/{id}", Tags: tags,
		Summary: "Get an alert with its explanation, history and the entity's other alerts", Errors: []int{404, 503},
		Description: "Former ids of the alert also work. The ETag starts with the alert's revision; send it as " +
			"If-Match with a decision."}, s.getAlert)
	route(a, access.Viewer, huma.Operation{OperationID: "related-alerts", Method: http.MethodGet, Path: "/v1/alerts/{id}/related", Tags: tags,
		Summary: "List alerts related through shared entities or orders", Errors: []int{404, 422, 503},
		Description: "Finds the customers, cards, addresses, devices and IP addresses of the alert's newest orders, " +
			"and returns the alerts about them."}, s.relatedAlerts)
	route(a, access.Analyst, huma.Operation{OperationID: "decide-alert", Method: http.MethodPost, Path: "/v1/alerts/{id}/decisions", Tags: tags,
		Summary: "Decide on an alert", Errors: []int{404, 409, 412, 422, 503},
		Description: "200: the decision was applied, and the response has the updated alert. 202: the decision was " +
			"stored, but its outcome wasn't known within 5 s. 409 and 412: the decision was rejected, and detail " +
			"says why. Retries with the same Idempotency-Key are applied only once."}, s.decideAlert)
	route(a, access.Analyst, huma.Operation{OperationID: "decide-alerts", Method: http.MethodPost, Path: "/v1/alerts/decisions", Tags: tags,
		Summary: "Decide on many alerts at once", Errors: []int{422, 503},
		Description: "Returns one result per alert, with the status that a request for that alert alone would get."},
		s.decideAlerts)
	// Money belongs to topology/alert, which knows nothing of HTTP; what it means is told here.
	if m := a.OpenAPI().Components.Schemas.Map()["Money"]; m != nil {
		m.Properties["amount"].Description = "minor units, as a string because it can exceed 2^53"
		m.Properties["exponent"].Description = "decimal places of the currency"
		m.Properties["unknown"].Description = "true if no event had this amount; amount is then 0"
	}
}

type alertsInput struct {
	Status      []string `query:"status,explode" doc:"open, acknowledged, confirmed, false_positive, snoozed, closed, withdrawn" example:"open"`
	Severity    []string `query:"severity,explode" doc:"low, medium, high, critical"`
	Rule        []string `query:"rule,explode" doc:"rule ids"`
	Entity      []string `query:"entity,explode" doc:"kind:id; repeat the parameter for several, since ids can contain commas" example:"customer:c-1"`
	Kind        []string `query:"kind,explode" doc:"entity kinds, such as customer, card or ip"`
	Episode     []string `query:"episode,explode" doc:"active (can still get hits, or is still waiting for a missing event) or ended"`
	Assignee    []string `query:"assignee,explode"`
	Q           string   `query:"q" doc:"part of a title or entity (case-insensitive), name=value for a custom field that the rule compares, or a full order or alert id"`
	MinScore    string   `query:"min_score" doc:"minimum score of the alert or its case, 0 to 100" example:"50"`
	Shadow      string   `query:"shadow" doc:"alerts from shadow rules: exclude (default), only or include"`
	Resolved    string   `query:"resolved" doc:"operations alerts whose missing event has arrived, or is no longer expected: include (default), exclude or only"`
	StartedFrom string   `query:"started_from" doc:"earliest first hit, inclusive: RFC 3339, a date, now-1h (now is the watermark) or wall-1h" example:"now-24h"`
	StartedTo   string   `query:"started_to" doc:"exclusive"`
	LastFrom    string   `query:"last_from" doc:"earliest last hit, inclusive"`
	LastTo      string   `query:"last_to" doc:"exclusive"`
	Sort        string   `query:"sort" doc:"descending order by priority (default: case score × amount at risk, at approximate exchange rates), newest (first hit), recent (last hit) or risk"`
	Limit       string   `query:"limit" doc:"1 to 500, default 100"`
	Cursor      string   `query:"cursor" doc:"value of next from the previous page"`
	Formats
	Freshness
}

func (in *alertsInput) params() url.Values {
	v := url.Values{}
	for name, value := range map[string]string{"q": in.Q, "min_score": in.MinScore, "shadow": in.Shadow,
		"started_from": in.StartedFrom, "started_to": in.StartedTo, "last_from": in.LastFrom, "last_to": in.LastTo,
		"sort": in.Sort, "limit": in.Limit, "cursor": in.Cursor, "resolved": in.Resolved} {
		if value != "" {
			v.Set(name, value)
		}
	}
	for name, values := range map[string][]string{"status": in.Status, "severity": in.Severity, "rule": in.Rule, "entity": in.Entity, "kind": in.Kind,
		"episode": in.Episode, "assignee": in.Assignee} {
		if len(values) > 0 {
			v[name] = values
		}
	}
	return v
}

// AlertList is the body of GET /v1/alerts.
type AlertList struct {
	Alerts  []search.Summary `json:"alerts"`
	Next    string           `json:"next" doc:"cursor for the next page; empty on the last page"`
	Total   int              `json:"total" doc:"number of matching alerts across all pages"`
	Facets  Facets           `json:"facets"`
	LeftOut int              `json:"left_out" doc:"number of old, ended alerts that didn't fit in the search index; GET /v1/entities/{kind}/{id} still returns them"`
	Meta    query.Meta       `json:"meta"`
}

// Facets count alerts by value.
type Facets struct {
	Status   map[string]int `json:"status"`
	Severity map[string]int `json:"severity"`
	Rule     map[string]int `json:"rule"`
}

type alertsOutput struct{ Body AlertList }

func (s *server) listAlerts(ctx context.Context, in *alertsInput) (*alertsOutput, error) {
	if s.Alerts == nil {
		return nil, noFraud()
	}
	q, err := search.Parse(in.params())
	if err != nil {
		return nil, s.problem(err)
	}
	if hides(ctx) {
		q.WholeEntities()
	}
	progress := s.Alerts.Progress()
	if err := in.enough(progress, s.Now()); err != nil {
		return nil, err
	}
	a, err := s.Alerts.Search(q)
	if err != nil {
		return nil, s.problem(err)
	}
	return &alertsOutput{AlertList{Alerts: summaries(a.Alerts), Next: a.Next, Total: a.Total, Facets: Facets(a.Facets), LeftOut: a.LeftOut,
		Meta: progress.Meta()}}, nil
}

// alertsProgress is how far the alerts have come, where that is enough.
func (s *server) alertsProgress(in Freshness) (query.Progress, error) {
	if s.Alerts == nil {
		return query.Progress{}, noFraud()
	}
	p := s.Alerts.Progress()
	return p, in.enough(p, s.Now())
}

func noFraud() error {
	return huma.Error503ServiceUnavailable("alerts aren't available on this server")
}

func summaries(alerts []search.Alert) []search.Summary {
	out := make([]search.Summary, len(alerts))
	for i := range alerts {
		out[i] = alerts[i].Summary()
	}
	return out
}

// AlertDetail is the body of GET /v1/alerts/{id}.
type AlertDetail struct {
	Alert    *alert.Alert `json:"alert"`
	OrderIDs []string     `json:"order_ids" doc:"up to 100 orders that triggered the alert, newest first"`
	Resolved bool         `json:"resolved,omitempty" doc:"an operations alert whose missing event has arrived, or is no longer expected"`
	Evidence Evidence     `json:"evidence" doc:"the explanation with cards, amounts and decline codes"`
	Case     Case         `json:"case"`
	Meta     query.Meta   `json:"meta"`
}

// Case is everything that rules say about one entity.
type Case struct {
	Entity string           `json:"entity"`
	Score  int64            `json:"score" doc:"the entity's combined score across all rules, 0 to 100"`
	Alerts []search.Summary `json:"alerts" doc:"the entity's other alerts, newest first"`
}

type alertInput struct {
	ID string `path:"id" maxLength:"64" doc:"current or former id of the alert" example:"9f3c2a7755d01b44"`
	Freshness
}

type alertOutput struct {
	ETag string `header:"ETag"`
	Body AlertDetail
}

// maxOrderIDs is how many of an alert's orders are told, maxOthers how many other alerts of its entity.
const (
	maxOrderIDs = 100
	maxOthers   = 100
)

func (s *server) getAlert(_ context.Context, in *alertInput) (*alertOutput, error) {
	progress, err := s.alertsProgress(in.Freshness)
	if err != nil {
		return nil, err
	}
	c, a, err := s.alertByID(in.ID)
	if err != nil {
		return nil, err
	}
	body := AlertDetail{Alert: s.shown(c, a), OrderIDs: search.OrdersOf(a, maxOrderIDs),
		Case:     Case{a.Entity, alert.CaseScore(c), s.alertsOf(a.Entity, c, a.Id)},
		Resolved: search.IsResolved(a), Evidence: s.evidenceOf(a)}
	progress = s.withEvidence(progress)
	if err := in.enough(progress, s.Now()); err != nil {
		return nil, err
	}
	body.Meta = progress.Meta()
	return &alertOutput{etag(a), body}, nil
}

// alertByID reads an alert and the row that it stands in. Its error is for the client.
func (s *server) alertByID(id string) (*table.Case, *table.Alert, error) {
	now, entity, err := s.Alerts.Find(id)
	if err != nil {
		return nil, nil, s.problem(err)
	}
	if now == "" {
		return nil, nil, noAlert(id)
	}
	c, err := s.Alerts.Case(entity)
	if err != nil {
		return nil, nil, s.problem(err)
	}
	a := alertIn(c, id)
	if a == nil {
		return nil, nil, noAlert(id)
	}
	return c, a, nil
}

func noAlert(id string) error {
	detail := fmt.Sprintf("there is no alert %q; it may have expired", id)
	return huma.Error404NotFound(detail, &huma.ErrorDetail{Message: detail, Location: "path.id", Value: id})
}

// alertIn finds an alert by its id, or by one that it had.
func alertIn(c *table.Case, id string) *table.Alert {
	for _, a := range c.GetAlerts() {
		if a.Id == id {
			return a
		}
	}
	for _, a := range c.GetAlerts() {
		if slices.Contains(a.Formerly, id) {
			return a
		}
	}
	return nil
}

// shown is the alert as it is outside, with the status of now.
func (s *server) shown(c *table.Case, a *table.Alert) *alert.Alert {
	out := alert.Of(a, alert.CaseScore(c))
	if out.Status = alert.StatusAt(a, s.Now()); out.Status != alert.Snoozed {
		out.SnoozedUntil = ""
	}
	return out
}

func etag(a *table.Alert) string { return strconv.Quote(strconv.FormatInt(a.Revision, 10)) }

// alertsOf are the alerts of an entity, newest first, but the one of the id.
func (s *server) alertsOf(entity string, c *table.Case, but string) []search.Summary {
	all := slices.DeleteFunc(search.Of(entity, c, s.Now()), func(a search.Alert) bool { return a.ID == but })
	slices.SortStableFunc(all, func(a, b search.Alert) int { return int(min(1, max(-1, int64(b.Last-a.Last)))) })
	return summaries(all[:min(len(all), maxOthers)])
}
