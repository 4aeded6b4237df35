package api

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/views/internal/facts"
	"weir/views/internal/facts/figures"
	"weir/views/internal/facts/scan"
	"weir/views/personal"
)

// AuditLog stores records of who viewed or changed what.
type AuditLog interface {
	// Note adds a record without blocking.
	Note(d access.Deed)
	// Read returns up to limit matching records, newest first, and a cursor for older ones.
	Read(ctx context.Context, f access.DeedFilter, cursor string, limit int) (records []access.Deed, next string,
		err error)
}

// Auditor decides what to write to the audit log: every change, every export, and every view of personal data.
// Dashboard pages poll, so identical views are recorded only once per period.
type Auditor struct {
	Log AuditLog
	Now func() time.Time // defaults to time.Now

	mu          sync.Mutex
	seen        map[auditKey]struct{} // records written in the current period
	periodStart time.Time
}

type auditKey struct{ actor, origin, action, about, outcome string }

const (
	auditPeriod  = 10 * time.Minute
	auditMaxSeen = 10_000 // records per period
)

// personalReads maps the operations that show or search personal data to their audit actions.
var personalReads = map[string]string{
	"get-customer": access.ActionView, "get-customer-timeline": access.ActionView, "get-entity": access.ActionView,
	"get-order": access.ActionView, "related-alerts": access.ActionView, "list-dead-letters": access.ActionView,
	"get-alert": access.ActionView, "get-dead-letter": access.ActionView, "list-entities": access.ActionSearch,
	"list-orders": access.ActionSearch, "get-order-totals": access.ActionView, "get-import": access.ActionView,
	"search": access.ActionSearch, "search-by-post": access.ActionSearch, "match-orders": access.ActionView,
	"list-imports":   access.ActionView,
	"get-verdict":    access.ActionView,
	"get-assessment": access.ActionView, "list-order-assessments": access.ActionView,
	"list-assessments": access.ActionSearch,
	"get-case":         access.ActionView, "list-case-members": access.ActionView, "list-case-orders": access.ActionView,
	"list-case-alerts":  access.ActionView,
	"list-list-entries": access.ActionSearch, "get-entity-lists": access.ActionView,
	"get-entity-links": access.ActionView, "list-order-decisions": access.ActionView,
}

// unaudited lists the operations that use POST but change nothing. The editors call them on every keystroke.
var unaudited = []string{"check-rules", "test-rules", "check-metric-definitions", "check-monitors", "preview-monitor",
	"check-panels"}

// viewerChanges lists the operations that change something, although a viewer may call them.
var viewerChanges = []string{"save-import", "undo-import"}

// sessionActions maps sign-in and sign-out to their audit actions. They are audited even though they require no role.
var sessionActions = map[string]string{"start-session": access.ActionSignIn, "end-session": access.ActionSignOut,
	"create-first-admin": access.ActionSignIn}

// actionOf returns the audit action for an operation, or "" if the operation isn't audited.
func actionOf(method, operation string, minRole access.Role) string {
	switch {
	case personalReads[operation] != "":
		return personalReads[operation]
	case sessionActions[operation] != "":
		return sessionActions[operation]
	case slices.Contains(viewerChanges, operation):
		return operation
	case method == http.MethodGet || !minRole.Includes(access.Analyst) || slices.Contains(unaudited, operation):
		return ""
	}
	return operation
}

func (a *Auditor) now() time.Time {
	if a.Now == nil {
		return time.Now()
	}
	return a.Now()
}

func (a *Auditor) note(d access.Deed) {
	if a == nil {
		return
	}
	d.Time = a.now()
	a.Log.Note(d)
}

// noteOnce writes a record unless an identical one was already written in the current period.
func (a *Auditor) noteOnce(d access.Deed) {
	if a == nil {
		return
	}
	key, now := auditKey{d.Actor, d.Origin, d.Action, d.About, d.Outcome}, a.now()
	a.mu.Lock()
	if now.Sub(a.periodStart) >= auditPeriod || len(a.seen) >= auditMaxSeen {
		a.seen, a.periodStart = map[auditKey]struct{}{}, now
	}
	_, again := a.seen[key]
	a.seen[key] = struct{}{}
	a.mu.Unlock()
	if !again {
		a.note(d)
	}
}

// SignedIn records a sign-in at the identity provider, or a failed attempt if err isn't nil.
func (a *Auditor) SignedIn(r *http.Request, who access.Identity, err error) {
	d := newAuditRecord(r, who)
	d.Action, d.Outcome = access.ActionSignIn, access.Done
	if err != nil {
		d.Outcome, d.Detail = access.Refused, err.Error()
		a.noteOnce(d)
		return
	}
	a.note(d)
}

// Subscribed records a live subscription that shows orders, or that searches alerts or metrics for a specific person.
func (a *Auditor) Subscribed(who access.Identity, address, topic string, filter map[string][]string) {
	d := access.Deed{Actor: who.Name, ActorID: who.ID, Action: access.ActionSearch, Outcome: access.Done,
		Origin: address}
	if who.SignedIn() {
		d.Role = who.Role.String()
	}
	about := searchedFor(filter)
	if name, id, _ := strings.Cut(topic, "/"); name == "orders" {
		d.Action = access.ActionView
		for _, id := range slices.Concat(filter["id"], []string{id}) {
			if id != "" {
				about = append(about, "order:"+id)
			}
		}
	} else if name == "assessments" {
		about = append(about, "assessment")
	}
	for _, d.About = range about {
		a.noteOnce(d)
	}
}

// maxSearched limits the number of audit records per search. Filters with more values than this are rejected anyway.
const maxSearched = 100

// searchedFor returns the entities and search terms in an alert or metric filter.
func searchedFor(filter map[string][]string) []string {
	about := slices.Clone(filter["entity"])
	for _, text := range filter["q"] {
		if text != "" {
			about = append(about, "alert:"+text+"…")
		}
	}
	about = append(about, askedAbout(filter)...)
	return about[:min(len(about), maxSearched)]
}

// askedAbout returns the customers that a question names. For any other filter or split on a personal field, it returns
// the field's name.
func askedAbout(params map[string][]string) (about []string) {
	var q facts.Query
	q.Where, _ = scan.ParseWhere(params["where"]) // an invalid question shows nothing
	for _, text := range params["value"] {
		if v, err := scan.ParseValue(text); err == nil {
			q.Values = append(q.Values, v)
		}
	}
	q.By = figures.Names(params["by"])
	return querySubjects(q)
}

// querySubjects is askedAbout for a parsed query, in which mayAsk may have revealed masks.
func querySubjects(q facts.Query) (about []string) {
	fields := slices.Clone(q.By)
	_, conditions := figures.Parts(q)
	for _, c := range conditions {
		if c.Operator != facts.Is || c.Field != "customer" && c.Field != "customer_id" {
			fields = append(fields, c.Field)
			continue
		}
		for _, id := range c.Values {
			about = append(about, "customer:"+id)
		}
	}
	return append(about, slices.DeleteFunc(fields, func(field string) bool {
		return field != "customer" && !personal.IsLabel(field) && !personal.IsLabel(strings.TrimPrefix(field, "own_"))
	})...)
}

func newAuditRecord(r *http.Request, who access.Identity) access.Deed {
	d := access.Deed{Actor: who.Name, ActorID: who.ID, Origin: r.RemoteAddr}
	if who.SignedIn() {
		d.Role = who.Role.String()
	}
	if host, _, err := net.SplitHostPort(r.RemoteAddr); err == nil {
		d.Origin = host
	}
	return d
}

// auditDetails holds what a handler adds to its request's audit record, beyond what the path reveals.
type auditDetails struct {
	who    access.Identity
	about  []string // subjects; each gets its own audit record
	detail string
	skip   bool // the request gets no record
}

type auditDetailsKey struct{}

// setAuditDetail sets the detail of the request's audit record. Any subjects given replace the one derived from the
// request's path.
func setAuditDetail(ctx context.Context, detail string, about ...string) {
	if n, ok := ctx.Value(auditDetailsKey{}).(*auditDetails); ok {
		n.about, n.detail = about, detail
	}
}

// skipAudit leaves a request out of the audit log, because it neither changes nor shows anything.
func skipAudit(ctx context.Context) {
	if n, ok := ctx.Value(auditDetailsKey{}).(*auditDetails); ok {
		n.skip = true
	}
}

// setAuditActor sets the actor of the request's audit record to the user who just signed in.
func setAuditActor(ctx context.Context, who access.Identity) {
	if n, ok := ctx.Value(auditDetailsKey{}).(*auditDetails); ok {
		n.who = who
	}
}

// audited serves a request, and writes an audit record if the request reads personal data, exports a table or changes
// something.
func (s *server) audited(w http.ResponseWriter, r *http.Request, who access.Identity, next http.Handler) {
	action, n := s.actions[r.Pattern], &auditDetails{who: who}
	if action == access.ActionView && who.Role == access.Checkout { // it sees no personal data, and asks for each order
		action = ""
	}
	if action == "" && s.isQuery[r.Pattern] {
		if n.about = searchedFor(r.URL.Query()); len(n.about) > 0 {
			action = access.ActionSearch
		}
	}
	exports := r.Method == http.MethodGet && strings.HasPrefix(r.URL.Path, "/v1/") && formatOf(r) != contentJSON
	if s.Audit == nil || action == "" && !exports {
		next.ServeHTTP(w, r)
		return
	}
	r = r.WithContext(context.WithValue(r.Context(), auditDetailsKey{}, n))
	recorder := &statusRecorder{ResponseWriter: w}
	s.contained(next).ServeHTTP(recorder, r) // a request that panics is recorded as failed
	d := newAuditRecord(r, n.who)
	d.Action, d.Detail, d.Outcome = action, n.detail, outcomeOf(recorder.status)
	switch {
	case action == access.ActionSignIn || action == access.ActionSignOut:
		n.about = []string{""}
	case len(n.about) == 0:
		n.about = []string{aboutPath(r)}
	}
	isTable := strings.HasPrefix(w.Header().Get("Content-Type"), contentCSV) ||
		w.Header().Get("Content-Type") == contentNDJSON
	switch {
	case exports && isTable:
		d.Action, d.About, d.Detail = access.ActionExport, n.about[0], r.URL.RequestURI()
		s.Audit.note(d)
		return
	case action == "" || n.skip:
		return
	}
	for _, d.About = range n.about {
		if r.Method == http.MethodGet || action == access.ActionSearch || d.Outcome == access.Refused {
			s.Audit.noteOnce(d)
		} else {
			s.Audit.note(d)
		}
	}
}

// statusRecorder captures the status code of a response.
type statusRecorder struct {
	http.ResponseWriter
	status int // 0 until the response has started
}

func (a *statusRecorder) WriteHeader(status int) {
	a.status = status
	a.ResponseWriter.WriteHeader(status)
}

func (a *statusRecorder) Write(b []byte) (int, error) {
	a.status = cmp.Or(a.status, http.StatusOK)
	return a.ResponseWriter.Write(b)
}

func (a *statusRecorder) Unwrap() http.ResponseWriter { return a.ResponseWriter }

func outcomeOf(status int) string {
	switch {
	case status == http.StatusUnauthorized || status == http.StatusForbidden:
		return access.Refused
	case status >= http.StatusBadRequest:
		return access.Failed
	}
	return access.Done
}

// auditRefusal records a denied request. Requests without any credentials aren't recorded.
func (s *server) auditRefusal(r *http.Request, who access.Identity, err error) {
	if errors.Is(err, access.ErrSignIn) {
		return
	}
	d := newAuditRecord(r, who)
	d.Action, d.Detail, d.Outcome = r.Method+" "+r.URL.Path, err.Error(), access.Refused
	if !who.SignedIn() { // invalid credentials count as a failed sign-in, whatever the path
		d.Action = access.ActionSignIn
	}
	s.Audit.noteOnce(d)
}

// aboutPath derives the subject of an audit record from the request's path, such as customer:c-1 from
// /v1/customers/c-1.
func aboutPath(r *http.Request) string {
	kind, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/v1/"), "/")
	kind = strings.TrimSuffix(kind, "s")
	if given := r.PathValue("kind"); given != "" {
		kind = given
	}
	id := ""
	for _, name := range []string{"id", "name", "job", "table"} {
		id += r.PathValue(name)
	}
	switch offset := r.PathValue("offset"); {
	case offset != "":
		id = r.PathValue("partition") + "@" + offset
	case id == "" && r.URL.Query().Has("prefix"):
		id = r.URL.Query().Get("prefix") + "…"
	case id == "":
		return kind
	}
	return kind + ":" + id
}

func (s *server) registerAudit(a huma.API) {
	route(a, access.Admin, huma.Operation{OperationID: "list-audit-records", Method: http.MethodGet, Path: "/v1/audit",
		Tags:    []string{"access"},
		Summary: "List audit records of views, exports, sign-ins, denials and changes",
		Errors:  []int{409, 422, 503},
		Description: "Records are sorted newest first. Repeated views of the same item by the same user within ten " +
			"minutes are recorded once."},
		s.listAudit)
}

type auditInput struct {
	Actor  string `query:"actor" maxLength:"200" doc:"name or id of the user"`
	Action string `query:"action" maxLength:"100" doc:"view, search, export, sign-in, sign-out, or an operation id such as create-token"`
	About  string `query:"about" maxLength:"600" doc:"subject of the action" example:"customer:c-1"`
	From   string `query:"from" doc:"earliest time: RFC 3339, or relative to the wall clock, as in now-1h" example:"now-24h"`
	Limit  int    `query:"limit" minimum:"1" maximum:"1000" default:"100"`
	Cursor string `query:"cursor" maxLength:"20" pattern:"^[0-9]*$" doc:"value of next from the previous page"`
	Formats
}

// AuditList is the response body of GET /v1/audit.
type AuditList struct {
	Records []AuditRecord `json:"records" doc:"newest first"`
	Next    string        `json:"next" doc:"cursor for the next page, which may have no records; empty on the last page"`
}

// AuditRecord is one entry of the audit log.
type AuditRecord struct {
	ID      string    `json:"id"`
	Time    time.Time `json:"time"`
	Actor   string    `json:"actor" doc:"name of the user; empty if not signed in"`
	ActorID string    `json:"actor_id" doc:"permanent id of the user's identity provider account, if any"`
	Role    string    `json:"role" enum:",viewer,analyst,admin,checkout" doc:"the user's role"`
	Action  string    `json:"action" doc:"view, search, export, sign-in, sign-out, or an operation id such as create-token"`
	About   string    `json:"about" example:"customer:c-1"`
	Detail  string    `json:"detail"`
	Outcome string    `json:"outcome" enum:"done,refused,failed"`
	Origin  string    `json:"origin" doc:"the client's IP address, or 'command line'"`
}

// DescribeDeed converts a stored audit record to its API representation.
func DescribeDeed(d *access.Deed) AuditRecord { return AuditRecord(*d) }

type auditOutput struct{ Body AuditList }

func (s *server) listAudit(ctx context.Context, in *auditInput) (*auditOutput, error) {
	switch {
	case s.SignIn == nil:
		return nil, huma.Error409Conflict("the audit log requires sign-in; see docs/access.md to enable it")
	case s.Audit == nil:
		return nil, huma.Error503ServiceUnavailable("this server has no audit log")
	}
	f := access.DeedFilter{Actor: in.Actor, Action: in.Action, About: in.About}
	if in.From != "" {
		at, err := s.wallTime(in.From)
		if err != nil {
			return nil, wrongField("query.from", err.Error(), in.From)
		}
		f.From = at
	}
	records, next, err := s.Audit.Log.Read(ctx, f, in.Cursor, in.Limit)
	if err != nil {
		s.Logger.Warn("cannot read the audit log", "error", err)
		return nil, tryAgain(huma.Error503ServiceUnavailable("couldn't read the audit log: " + err.Error()))
	}
	out := &auditOutput{AuditList{Records: make([]AuditRecord, len(records)), Next: next}}
	for i := range records {
		out.Body.Records[i] = DescribeDeed(&records[i])
	}
	return out, nil
}

var auditColumns = []string{"time", "actor", "role", "action", "about", "detail", "outcome", "origin", "id", "actor_id"}

func auditCells(r *AuditRecord) []any {
	return []any{r.Time, r.Actor, r.Role, r.Action, r.About, r.Detail, r.Outcome, r.Origin, r.ID, r.ActorID}
}
