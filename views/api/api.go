package api

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"weir/topology"
	"weir/topology/access"
	"weir/topology/event"
	"weir/topology/lists"
	"weir/topology/table"
	"weir/views/checkout"
	"weir/views/demo"
	"weir/views/imports"
	"weir/views/labels"
	"weir/views/learning"
	"weir/views/ledger"
	"weir/views/live"
	"weir/views/normal"
	"weir/views/query"
	"weir/views/queue"
	"weir/views/signin"
	"weir/views/triage"
	verdicts "weir/views/verdict"
)

// Orders reads single orders. Get gives nil without an error where there is none.
type Orders interface {
	Get(id string) (row *table.Order, partition int32, err error)
	Progress() query.Progress
}

// StatusSource tells what the view server cannot see in its own tables: the groups that process, and exact counts.
type StatusSource interface {
	Status(ctx context.Context) (Status, error)
}

// Deps is what the API serves. Catalogue, Metrics, Orders and Ready are required.
type Deps struct {
	Catalogue *query.Catalogue
	Metrics   query.Metrics
	Ranges    *normal.Ranges // nil: no metric has a normal range
	Orders    Orders
	Ready     func() (ready bool, missing string)
	KafkaAway func() bool
	Status    StatusSource        // nil: only tables are told
	Tasks     func() []TaskStatus // may be nil
	RuleBook  RuleBook            // nil: no rules
	Book      Book                // of metrics; nil: they can't be changed here
	Backtests Backtests           // nil: none are run here
	Learning  *learning.Service   // nil: no rules are suggested or models trained here
	Coverage  CoverageSource      // nil: rules aren't checked against orders here
	Alerts    Alerts              // nil: this server tells nothing of fraud
	Entities  Entities            // nil: as Alerts
	Commands  Commands            // nil: no decisions are taken here
	Letters   DeadLetters         // nil: no dead letters are read here
	Events    Events              // nil: none are taken here
	Connector Connector           // nil: no records are looked at here
	Uploads   *imports.Uploads    // nil: files can't be imported here
	Register  ImportRegister      // nil: imports can't be listed or undone here
	Incidents Incidents           // nil: none are shown here
	Topology  topology.Graph      // without groups: the one of the usual names
	Gatherer  prometheus.Gatherer // nil: no /metrics
	Live      http.Handler        // live.Paths; nil: 404
	Prom      http.Handler        // /prometheus/api/v1/; nil: 404
	Dashboard http.Handler        // everything else; nil: 404
	Profiles  http.Handler        // /debug/pprof/; nil: 404
	Cases     *queue.Service      // nil: as Alerts
	// Assessments is nil if this server records no answers.
	Assessments Assessments
	// MonitorBook and PanelBook are nil if this server doesn't have them.
	MonitorBook, PanelBook Book
	// NotifiesIncidents reports that a webhook receiver takes incidents.
	NotifiesIncidents bool
	Lists             *lists.Table // nil: all lists are empty
	ListStore         ListStore    // nil: they can't be changed here
	// IsFile reports whether a path of the dashboard is a script, style or picture, and not a page.
	IsFile func(path string) bool
	// SignIn knows who requests are from; nil: there is no sign-in, and everybody may do everything.
	SignIn  *signin.Service
	Tokens  TokenBook  // nil: none are kept here
	People  PeopleBook // nil: sessions can't be ended early
	Audit   *Auditor   // nil: nobody notes who did what
	Privacy *Privacy   // nil: whoever may read sees personal data
	// Exposed reports that other machines reach the server.
	Exposed bool
	// QueriesPerClient are those that wait or run; 0: any number.
	QueriesPerClient int
	// EventTokens let other machines send events.
	EventTokens TokenFile
	Base        string   // path that a proxy may leave on requests, such as /weir; "": none
	Origins     []string // of pages that may change something, beside the server's own: https://shop.example.com
	Version     string
	// ProductName gives the name of a product, "" if it isn't known. Nil: no product has one.
	ProductName func(id string) string
	Demo        bool       // the events are those of a demo shop
	DemoShop    *demo.Shop // nil: there is none
	UpFolder    string     // the data folder of weir up, which an import marks; empty in other commands
	Logger      *slog.Logger
	Now         func() time.Time // nil: time.Now

	Verdicts *verdicts.Judge   // nil: there are none
	Stream   Stream            // required with Verdicts
	Checkout *checkout.Service // nil: checkouts aren't answered here
	Ledger   *ledger.Service   // nil: there are no rules
	AddNoise func(*Rules)      // marks the rules that match too many orders; may be nil
	Triage   *triage.Service   // nil: cases can't be decided here
	Labels   *labels.Service   // nil: none are accepted, and no order becomes good by age

	Enforcers *triage.Enforcers // nil: decisions don't say what enforces their holds

	Finder         Finder        // nil: nothing can be searched here
	OrderList      OrderLister   // nil: orders can't be listed
	OrderRetention time.Duration // how long an order is kept after its last event; 0: unknown

	Facts         OpenFacts          // nil: only streaming metrics are answered
	DisputeLimits map[string]float64 // by card brand
	// ArchivedBefore returns a time after all orders that only the archive has; it may be nil.
	ArchivedBefore func() event.UnixMilli
	// WaitingEvents returns the number of stored events whose order is unknown; it may be nil.
	WaitingEvents func() int64

	Settings    SettingsBook // nil: none can be changed here
	Connections Connections  // nil without Settings
	Invitation  *Invitation  // nil: there is no link for the first admin
}

const promPattern = "/prometheus/"

type server struct {
	Deps
	overview overview
	replies  replies
	recent   queryCache
	results  resultCache
	wasReady atomic.Bool
	roles    map[string]access.Role // that routes need, by pattern
	actions  map[string]string      // what the audit log calls operations, by pattern; those that are missing don't go there

	readingHistory chan struct{} // holds a token while a request reads the rule book's history
	connects       chan struct{} // holds a token for each request that looks at records
	checks         clientLimiter // of rules and metrics
	queries        clientLimiter
	promQueries    clientLimiter
	isQuery        map[string]bool // by pattern
	isOperation    map[string]bool // by pattern: it is in the OpenAPI document
}

// New builds the handler of the whole view server.
func New(deps Deps) http.Handler {
	s, mux, _ := build(deps)
	// Whoever is signed in may change something, or everybody without sign-in: but not the page of another site, by a visitor's browser.
	guard := http.NewCrossOriginProtection()
	guard.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		writeProblem(w, http.StatusForbidden, "pages from another origin aren't allowed to make changes")
	}))
	for _, origin := range deps.Origins {
		if err := guard.AddTrustedOrigin(origin); err != nil {
			s.Logger.Warn("invalid allowed origin; pages from it can't make changes", "origin", origin, "error", err)
		}
	}
	return s.contained(withoutBase(deps.Base, guard.Handler(mux)))
}

// withoutBase answers below a path as at the root: some proxies take the path off that they serve weir under, others
// pass it on.
func withoutBase(base string, next http.Handler) http.Handler {
	if base == "" {
		return next
	}
	below := http.StripPrefix(base, next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == base:
			http.Redirect(w, r, base+"/", http.StatusFound)
		case strings.HasPrefix(r.URL.Path, base+"/"):
			below.ServeHTTP(w, r)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// withDefaults fills in the optional dependencies that handlers use without a check.
func (d *Deps) withDefaults() Deps {
	deps := *d
	if deps.Logger == nil {
		deps.Logger = slog.New(slog.DiscardHandler)
	}
	if deps.Now == nil {
		deps.Now = time.Now
	}
	if len(deps.Topology.Groups) == 0 {
		deps.Topology = topology.Describe(topology.Names{}, nil, false)
	}
	return deps
}

func build(deps Deps) (*server, router, huma.API) {
	deps = deps.withDefaults()
	s := &server{Deps: deps, roles: map[string]access.Role{}, actions: map[string]string{},
		readingHistory: make(chan struct{}, 1), connects: make(chan struct{}, connectAtOnce),
		checks:      clientLimiter{of: "checks", limit: checksAtOnce},
		queries:     clientLimiter{of: "queries", limit: deps.QueriesPerClient, atOnce: queriesAtOnce},
		promQueries: clientLimiter{of: "PromQL queries", limit: deps.QueriesPerClient, atOnce: promAtOnce},
		isQuery:     map[string]bool{}, isOperation: map[string]bool{}}
	mux := router{http.NewServeMux(), s}
	cfg := huma.DefaultConfig("weir", deps.Version)
	cfg.Info.Description = "Live metrics, order timelines and fraud alerts for a shop's orders, payments and " +
		"shipments. The meta field of a response shows how fresh and complete the data is. Errors are RFC 9457 " +
		"problem details."
	cfg.CreateHooks = nil // no $schema in bodies: answers have exactly the documented shape
	cfg.DocsPath, cfg.SchemasPath = "", ""
	cfg.RejectUnknownQueryParameters = true
	cfg.Components.Schemas = huma.NewMapRegistry("#/components/schemas/", schemaName)
	cfg.Components.SecuritySchemes = securitySchemes()
	cfg.Transformers = append(cfg.Transformers, noteAnswer, hideProblem, tidyErrors)
	a := humago.New(mux, cfg)
	a.UseMiddleware(func(ctx huma.Context, next func(huma.Context)) {
		ctx.SetHeader("Cache-Control", "no-store")
		ctx.SetHeader("X-Content-Type-Options", "nosniff")
		if name, detail := malformed(ctx); detail != "" {
			_ = huma.WriteErr(a, ctx, http.StatusUnprocessableEntity, name+": "+detail, &huma.ErrorDetail{Message: detail, Location: "query." + name})
			return // that the client is gone is nobody's fault
		}
		next(ctx)
	})
	s.register(a)
	s.operationRoles(a.OpenAPI())
	for _, path := range []string{cfg.OpenAPIPath + ".json", cfg.OpenAPIPath + ".yaml", cfg.OpenAPIPath + "-3.0.json", cfg.OpenAPIPath + "-3.0.yaml"} {
		s.roles["GET "+path] = access.Viewer
	}
	if deps.Gatherer != nil {
		s.handleForMasked(mux, access.Viewer, "GET /metrics",
			promhttp.HandlerFor(deps.Gatherer, promhttp.HandlerOpts{EnableOpenMetrics: true}))
	}
	if deps.Live != nil {
		for _, path := range live.Paths() { // they check who connects themselves: browsers send tokens after the request
			s.handleForMasked(mux, access.Anyone, "GET "+path, deps.Live)
		}
	}
	if deps.Prom != nil {
		s.handleForMasked(mux, access.Viewer, promPattern, deps.Prom)
	}
	if deps.Profiles != nil {
		s.handle(mux, access.Admin, "/debug/pprof/", deps.Profiles)
	}
	s.registerSignIn(mux)
	s.handleForMasked(mux, access.Viewer, "/v1/", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if methods := methodsAt(mux.mux, r); len(methods) > 0 {
			w.Header().Set("Allow", strings.Join(methods, ", "))
			writeProblem(w, http.StatusMethodNotAllowed, r.URL.Path+" supports "+strings.Join(methods, ", ")+", not "+r.Method)
			return
		}
		writeProblem(w, http.StatusNotFound, "there is no "+r.URL.Path+"; see /openapi.json for the available endpoints")
	}))
	if deps.Dashboard != nil {
		s.handleForMasked(mux, access.Viewer, "/", deps.Dashboard)
		s.handleForMasked(mux, access.Anyone, "GET "+signin.Page, deps.Dashboard)
	}
	return s, mux, a
}

func (s *server) register(a huma.API) {
	route(a, access.Anyone, huma.Operation{OperationID: "healthz", Method: http.MethodGet, Path: "/healthz", Tags: []string{"health"},
		Summary: "Check that the process is alive"}, s.healthz)
	route(a, access.Anyone, huma.Operation{OperationID: "readyz", Method: http.MethodGet, Path: "/readyz", Tags: []string{"health"},
		Summary: "Check that all table partitions have been restored", Errors: []int{503}}, s.readyz)
	route(a, access.Viewer, huma.Operation{OperationID: "status", Method: http.MethodGet, Path: "/v1/status", Tags: []string{"operations"},
		Summary: "Get the status of groups and partitions, with watermarks, lag and exact counts", Errors: []int{503}},
		s.status)
	route(a, access.Viewer, huma.Operation{OperationID: "topology", Method: http.MethodGet, Path: "/v1/topology", Tags: []string{"operations"},
		Summary: "Get the graph of topics, groups and tables"}, s.topology)
	route(a, access.Viewer, huma.Operation{OperationID: "list-metrics", Method: http.MethodGet, Path: "/v1/metrics", Tags: []string{"metrics"},
		Summary: "List the available metrics and suggested dashboard defaults", Errors: []int{503}}, s.listMetrics)
	route(a, access.Viewer, huma.Operation{OperationID: "query-metric", Method: http.MethodGet, Path: "/v1/metrics/{name}", Tags: []string{"metrics"},
		Summary: "Query a metric", Errors: []int{404, 422, 503},
		Description: "Each point is a window of event time, identified by its start. from is inclusive and to is " +
			"exclusive. Windows without data have no point. Results are grouped by the labels in by; money is always " +
			"grouped by currency too."}, s.queryMetric)
	route(a, access.Viewer, huma.Operation{OperationID: "get-order", Method: http.MethodGet, Path: "/v1/orders/{id}", Tags: []string{"orders"},
		Summary: "Get an order with its state and event timeline", Errors: []int{404, 503}}, s.getOrder)
	s.registerOrderList(a)
	s.registerFacts(a)
	s.registerRules(a)
	s.registerCoverage(a)
	s.registerAdvice(a)
	s.registerLedger(a)
	s.registerDefinitions(a)
	s.registerBacktests(a)
	s.registerLearning(a)
	s.registerRuleAuthoring(a)
	s.registerAlerts(a)
	s.registerCases(a)
	s.registerIncidents(a)
	s.registerAssessments(a)
	s.registerMonitors(a)
	s.registerPanels(a)
	s.registerEntities(a)
	s.registerLists(a)
	s.registerDeadLetters(a)
	s.registerEvents(a)
	s.registerDecide(a)
	s.registerIntake(a)
	s.registerConnect(a)
	s.registerImports(a)
	s.registerImportRegister(a)
	s.registerLabels(a)
	s.registerSession(a)
	s.registerTokens(a)
	s.registerPeople(a)
	s.registerAudit(a)
	s.registerShop(a)
	s.registerSettings(a)
	s.registerConnections(a)
	s.registerPlugin(a)
	s.registerFirstAdmin(a)
	s.registerDemo(a)
	s.registerUndo(a)
	s.registerFindings(a)
	s.registerCaseDecisions(a)
	s.registerOrderDecisions(a)
	s.registerRuleTests(a)
	s.registerLag(a)
	s.registerCounted(a)
	s.registerVerdict(a)
	s.registerSearch(a)
	describe(a)
}

// malformed finds a parameter that is given twice, or empty where nothing is no value: huma would take the first one, or the default.
func malformed(ctx huma.Context) (name, detail string) {
	asked := ctx.URL()
	params := asked.Query()
	for _, p := range ctx.Operation().Parameters {
		values := params[p.Name]
		if p.In != "query" || p.Schema == nil || len(values) == 0 || p.Schema.Type == huma.TypeArray {
			continue
		}
		switch {
		case len(values) > 1:
			return p.Name, fmt.Sprintf("appears %d times; pass it only once", len(values))
		case values[0] == "" && (p.Schema.Type != huma.TypeString || len(p.Schema.Enum) > 0):
			return p.Name, "is empty; set a value or omit it"
		}
	}
	return "", ""
}

// methodsAt are the methods that a path takes, by the most specific pattern that it fits.
func methodsAt(mux *http.ServeMux, r *http.Request) []string {
	var out []string
	fewest := math.MaxInt
	for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch,
		http.MethodDelete} {
		asked := &http.Request{Method: method, URL: r.URL, Host: r.Host}
		_, pattern := mux.Handler(asked)
		wildcards := strings.Count(pattern, "{")
		if !strings.Contains(pattern, " ") || wildcards > fewest {
			continue
		}
		if wildcards < fewest {
			out, fewest = nil, wildcards
		}
		out = append(out, method)
	}
	return out
}

type healthOutput struct {
	Body struct {
		Status  string `json:"status" enum:"ok"`
		Version string `json:"version"`
	}
}

func (s *server) healthz(context.Context, *struct{}) (*healthOutput, error) {
	out := &healthOutput{}
	out.Body.Status, out.Body.Version = "ok", s.Version
	return out, nil
}

type readyInput struct {
	Kafka string `query:"kafka" enum:"required,optional" doc:"optional: once ready, stay so while Kafka is away"`
}

func (s *server) readyz(_ context.Context, in *readyInput) (*healthOutput, error) {
	if ready, missing := s.Ready(); ready {
		s.wasReady.Store(true)
	} else if in.Kafka != "optional" || !s.wasReady.Load() || s.KafkaAway == nil || !s.KafkaAway() {
		return nil, tryAgain(&unready{huma.ErrorModel{Status: http.StatusServiceUnavailable, Title: http.StatusText(http.StatusServiceUnavailable),
			Detail: "not ready: " + missing + ". Queries return the data available so far, with meta.partial set"}, s.tables()})
	}
	return s.healthz(context.Background(), nil)
}

// unready is the problem of a server that is starting or recovering.
type unready struct {
	huma.ErrorModel
	Tables []TableStatus `json:"tables" doc:"restore progress of each table"`
}
