package pipeline

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lovoo/goka"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/cmd/weir/internal/ingest"
	"weir/cmd/weir/internal/rules"
	"weir/configs"
	"weir/dashboard"
	"weir/topology"
	"weir/topology/access"
	"weir/topology/engine"
	"weir/views"
	"weir/views/api"
	"weir/views/assessments"
	"weir/views/checkout"
	"weir/views/coverage"
	"weir/views/dataset"
	"weir/views/decide"
	"weir/views/holdout"
	"weir/views/imports"
	"weir/views/incidents"
	"weir/views/learning"
	"weir/views/live"
	"weir/views/panics"
	"weir/views/prom"
	"weir/views/query"
	"weir/views/queue"
	"weir/views/signin"
	"weir/views/status"
)

// Server is a view server without its listener.
type Server struct {
	Handler http.Handler
	// Checkout answers POST /v1/decide.
	Checkout *checkout.Service
	tables   *views.Views
	hub      *live.Hub
	kafka    *kgo.Client
	signIn   *signin.Service // nil: nobody has to sign in
	log      *slog.Logger
	status   *status.Source
	monitor  *coverage.Monitor
	uploads  *imports.Uploads
	// incidents finds and publishes incidents.
	incidents *incidents.Service
	// fillLists applies the rules' `add_to`.
	fillLists func(context.Context) error
	// labelOrders labels the orders of decided alerts.
	labelOrders func(context.Context) error
	// pushVerdicts holds and releases orders in the shop.
	pushVerdicts func(context.Context) error
	// assessments records the answers to checkouts.
	assessments *assessments.Service
	// cases joins alerts into cases.
	cases *queue.Service
	// announceCases publishes the events of cases for webhooks.
	announceCases func(context.Context) error
	// keepLedger reads the tables for the ledger, and watches the rules' shares of matches.
	keepLedger func(context.Context) error
	// Both are nil where there is no rule book.
	backtests *rules.Backtests
	learning  *learning.Service
}

// NewServer wires a view server. Run fills it.
func NewServer(cfg *configs.Config, deps Deps, version string) (*Server, error) {
	current, err := deps.metrics(cfg)
	if err != nil {
		return nil, err
	}
	inputs, err := cfg.Inputs()
	if err != nil {
		return nil, err
	}
	tokens := api.TokenFile(cfg.Serve.EventsTokenFile)
	if _, err := tokens.Tokens(); err != nil {
		return nil, fmt.Errorf("serve.events_token_file: %w", err)
	}
	cl, err := cfg.Kafka.Client(producing()...)
	if err != nil {
		return nil, err
	}
	events, err := ingest.New(cfg, inputs, cl, deps.Registry, deps.Logger)
	if err != nil {
		cl.Close()
		return nil, err
	}
	adm := kadm.NewClient(cl)
	graph := cfg.Graph(inputs)
	catalogue := query.Follow(current)
	catalogue.ProductName = deps.Products.Name
	catalogue.Shop = cfg.Shop.Settings()
	copies := new(engine.Copies)
	hubStats := prometheus.NewRegistry() // apart, so that the status need not gather everything for it
	if deps.Registry != nil {
		deps.Registry.MustRegister(hubStats, panics.Counter)
	}
	tables := openTables(cfg, deps, adm, copies)
	auditor := newAuditor(deps)
	signIn, err := newSignIn(cfg, deps, auditor)
	if err != nil {
		return nil, err
	}
	rows := api.LiveRows{Deps: new(api.Deps)}
	privacy, err := newPrivacy(cfg, deps)
	if err != nil {
		return nil, err
	}
	hub := newHub(cfg, deps, signIn, auditor, privacy, hubStats, version, rows, tables, live.MetricTopics{Catalogue: catalogue, Source: tables.Metrics})
	letters, err := DeadLetters(cfg, adm, deps.Logger)
	if err != nil {
		return nil, err
	}
	state := status.New(status.Config{Admin: adm, Ping: cl.Ping, Names: cfg.Names(), Graph: graph, Views: tables, Rows: copies,
		Registry: hubStats, Receivers: receivers(cfg), Warnings: deps.Warnings, Hurry: deps.Hurry, Rules: deps.Rules})
	monitor := coverage.NewMonitor(tables.Orders, deps.Rules, cfg.Connected())
	monitor.Features = tables.Entities
	base, origins := reachedAt(&cfg.Serve)
	served := api.Deps{
		Letters: letters, KafkaAway: func() bool { return state.KafkaAway() || deps.Groups.Blocked() },
		Events: events, EventTokens: tokens,
		Catalogue: catalogue, Metrics: tables.Metrics, Orders: tables.Orders, Ready: func() (bool, string) { return state.Ready(deps.Groups) },
		Alerts: tables.Alerts, Entities: tables.Entities,
		Finder: tables, OrderList: tables.List, OrderRetention: cfg.Orders.Retention,
		Commands: &commands{cfg.Kafka, cl, cfg.Names().In(topology.Commands), commandsWithin},
		Status:   state, Coverage: monitor, ProductName: deps.Products.Name,
		Topology: graph,
		Gatherer: deps.Registry, Live: hub, Version: version, Logger: deps.Logger,
		Demo: deps.DemoShop != nil, DemoShop: deps.DemoShop, UpFolder: deps.UpFolder,
		Dashboard: dashboard.Handler(base), IsFile: dashboard.IsFile, Profiles: deps.Profiles, Base: base, Origins: origins,
		SignIn: signIn, Audit: auditor, Privacy: privacy, Exposed: cfg.IsExposed(),
		QueriesPerClient: cfg.Serve.QueriesPerClient,
	}
	served.Cases = newQueue(deps, tables, catalogue, hub.AlertsChanged)
	served.Verdicts, served.Stream = newJudge(cfg, deps, tables), state
	if deps.Registry != nil {
		deps.Registry.MustRegister(&status.Tables{Views: tables}, status.Lags{Source: state}, monitor)
	}
	served.Prom = prom.New(prom.Config{Catalogue: catalogue, Metrics: tables.Metrics, Alerts: tables.Alerts,
		Version: version, Logger: deps.Logger, Registry: deps.Registry})
	var backtests *rules.Backtests
	served.Uploads = imports.NewUploads(filepath.Join(cfg.DataDir, "uploads"), deps.Logger)
	served.Uploads.Tables = cfg.Tables
	served.Connector = connector(cfg, deps, adm)
	if deps.Book != nil {
		served.RuleBook = deps.Book
		backtests = rules.NewBacktests(cfg, deps.Book, deps.Logger)
		served.Backtests, backtests.Order = backtests, views.VerdictRows{Views: tables}.Order
		served.Learning = learning.New(dataset.Stored(tables.Orders.Each), cfg.Outcomes.Maturity, deps.Logger)
	}
	if deps.Tokens != nil {
		served.Tokens, served.People = deps.Tokens, &deps.Tokens.People
	}
	if deps.MonitorBook != nil {
		served.MonitorBook, served.PanelBook = deps.MonitorBook, deps.PanelBook
		served.NotifiesIncidents = cfg.NotifiesIncidents()
	}
	if deps.MetricBook != nil {
		served.Book = deps.MetricBook
	}
	recent := decide.NewRecent(cfg.Decide.Remember, decide.DefaultRecentBytes)
	sampler := holdout.New(decide.Thresholds(cfg.Decide.Thresholds), cfg.Decide.Retention)
	hooks := assessmentHooks(deps, tables, recent, served.Verdicts)
	hooks.Stopped = sampler.Note
	records, err := newAssessments(cfg, deps, hooks)
	if err != nil {
		return nil, err
	}
	sampler.Ready = records.IsCurrent
	if served.Verdicts != nil {
		served.Verdicts.Answers = records.OfOrder
	}
	served.Assessments = records
	served.Checkout = newCheckout(cfg, deps, tables, events, recent, records, sampler, state.IsBlind)
	keepLedger := serveLedger(cfg, deps, tables, records, &served)
	watcher := newIncidents(cfg, deps, &served)
	served.Incidents = watcher
	fillLists := serveLists(deps, tables.Alerts, &served)
	labelOrders := serveLabels(cfg, deps, tables, &served)
	served.Triage = newTriage(cfg, deps, tables.Alerts, state)
	pushVerdicts, err := newHolds(cfg, deps, tables, served.Verdicts)
	if err != nil {
		return nil, err
	}
	*rows.Deps = served
	return &Server{Handler: api.New(served), tables: tables, hub: hub, kafka: cl, signIn: signIn, log: deps.Logger,
		status: state, monitor: monitor, uploads: served.Uploads, incidents: watcher, backtests: backtests,
		assessments: records, cases: served.Cases, pushVerdicts: pushVerdicts, labelOrders: labelOrders,
		keepLedger: keepLedger, learning: served.Learning,
		Checkout: served.Checkout, fillLists: fillLists, announceCases: newCaseEvents(cfg, deps, served.Cases)}, nil
}

// reachedAt is the path under which browsers reach the server, without a slash at its end, and the origins of pages
// that may use it.
func reachedAt(s *configs.Serve) (base string, origins []string) {
	public, err := url.Parse(s.PublicURL)
	if err != nil || public.Host == "" { // Validate accepts only addresses, or none
		return "", s.AllowedOrigins
	}
	return strings.TrimRight(public.Path, "/"), append(slices.Clone(s.AllowedOrigins), public.Scheme+"://"+public.Host)
}

// openTables are the groups' tables, not followed yet; what is open of them is in copies.
func openTables(cfg *configs.Config, deps Deps, adm *kadm.Client, copies *engine.Copies) *views.Views {
	count := func(ctx context.Context, table string) (int, error) {
		found, err := adm.ListTopics(kadm.WithAuthorizedOps(ctx), table) // goes past the client's cache
		return len(found[table].Partitions), err
	}
	return views.Open(views.Deps{Brokers: cfg.Kafka.Brokers, Names: cfg.Names(), Logger: deps.Logger, Copies: copies, Aliases: cfg.Aliases.On,
		Tracer: deps.Tracer,
		Count:  count, Entity: views.ReadEntities(deps.Rules),
		Options: func(ctx context.Context, table string, partitions int) ([]goka.ViewOption, func()) {
			vc := engine.ViewConfig{Kafka: cfg.Kafka, DataDir: cfg.ViewsDir(), Logger: deps.Logger, Registry: deps.Registry,
				Copies: copies, Thrifty: cfg.Kafka.Dial != nil, SeedFrom: deps.Remote, Context: ctx}
			if deps.readsRemotely(cfg, table) {
				vc.Remote, vc.CacheBytes = deps.Remote, int(cfg.CacheBytes)
			}
			if deps.lends(cfg, table) {
				vc.Lent = deps.Lent
				deps.Lent.Await(ctx, table, partitions)
			}
			return engine.ViewOptions(vc, table)
		}})
}

// newHub is live push of all topics, told of what changes in tables.
func newHub(cfg *configs.Config, deps Deps, signIn *signin.Service, auditor *api.Auditor, privacy *api.Privacy, stats prometheus.Registerer, version string,
	rows api.LiveRows, tables *views.Views, metrics live.MetricTopics) *live.Hub {
	var authorize func(*http.Request) access.Check
	if signIn != nil {
		authorize = signIn.Authorize
	}
	var subscribed func(access.Identity, string, string, map[string][]string)
	if auditor != nil {
		subscribed = auditor.Subscribed
	}
	limits := live.DefaultLimits()
	_, origins := reachedAt(&cfg.Serve)
	limits.Connections, limits.PerAddress = cfg.Serve.Connections, cfg.Serve.ConnectionsPerAddress
	limits.PerClient = cfg.Serve.SubscriptionsPerClient
	topics, private := privacy.Live(rows, tables.Alerts, metrics)
	hub := live.New(live.Config{
		Topics: topics, Private: private,
		Limits:         limits,
		Freshness:      func() live.Freshness { return live.FreshnessOf(tables.Metrics.Progress()) },
		Authorize:      authorize,
		Subscribed:     subscribed,
		AllowedOrigins: origins, Build: version, Logger: deps.Logger, Registry: stats,
	})
	tables.Metrics.Subscribe(hub)
	tables.Orders.Subscribe(hub.Orders())
	tables.Alerts.Subscribe(hub.AlertsChanged)
	return hub
}

// checkProvider warns where people can't sign in. The provider is asked again when somebody tries.
func (s *Server) checkProvider(ctx context.Context) error {
	if s.signIn == nil || s.signIn.Provider == nil {
		return nil
	}
	if err := s.signIn.Provider.Check(ctx); err != nil && ctx.Err() == nil {
		s.log.Warn("sign-in provider unavailable; retrying at the next sign-in", "error", err)
	}
	return nil
}

// Run follows the tables and answers requests by listen until ctx ends. It ends in this order: pushes, requests, the tables under
// them.
func (s *Server) Run(ctx context.Context, listen func(context.Context) error) error {
	defer s.kafka.Close()
	tables, stopTables := context.WithCancel(context.WithoutCancel(ctx))
	hub, stopHub := context.WithCancel(ctx) // pushes end first: a stream is a request that would not end by itself
	defer stopHub()
	ended := make(chan error, 2)
	go func() { ended <- s.tables.Run(tables) }()
	go func() { ended <- s.hub.Run(hub) }()
	go func() { ended <- s.status.Follow(hub) }()
	go func() { ended <- s.checkProvider(hub) }()
	go func() { ended <- s.monitor.Run(hub) }()
	go func() { ended <- s.incidents.Run(hub) }()
	go func() { ended <- s.uploads.Run(hub) }()
	go func() { ended <- s.fillLists(hub) }()
	go func() { ended <- s.labelOrders(hub) }()
	go func() { ended <- s.keepLedger(hub) }()
	go func() { ended <- s.pushVerdicts(hub) }()
	go func() { ended <- s.announceCases(hub) }()
	go func() { ended <- s.assessments.Run(tables) }() // until the last request is answered
	go func() { ended <- s.cases.Run(tables) }()
	err := listen(ctx)
	if s.backtests != nil {
		s.backtests.Close()
		s.learning.Close()
	}
	stopHub()
	stopTables()
	for range 14 {
		if e := <-ended; err == nil {
			err = e
		}
	}
	return err
}
