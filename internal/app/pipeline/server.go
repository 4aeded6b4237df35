package pipeline

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lovoo/goka"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/configs"
	"weir/dashboard"
	"weir/internal/app/supervisor"
	"weir/internal/fraud/rules"
	"weir/internal/shops/ingest"
	"weir/topology"
	"weir/topology/access"
	"weir/topology/engine"
	"weir/topology/table"
	"weir/views"
	"weir/views/api"
	"weir/views/checkout"
	"weir/views/coverage"
	"weir/views/decide"
	"weir/views/election"
	"weir/views/holdout"
	"weir/views/imports"
	"weir/views/learning"
	"weir/views/live"
	"weir/views/panics"
	"weir/views/prom"
	"weir/views/query"
	"weir/views/route"
	"weir/views/status"
	"weir/views/verdict/push"
)

// Server is a view server without its listener.
type Server struct {
	Handler http.Handler
	// Checkout answers POST /v1/decide.
	Checkout *checkout.Service
	parts    *wiring
}

// LiveChanges returns the number of changes to orders that the server has followed live. The server may be nil.
func (s *Server) LiveChanges() int64 {
	if s == nil {
		return 0
	}
	return s.parts.tables.Orders.LiveChanges()
}

// wiring is what the parts of a view server share while NewServer connects them.
type wiring struct {
	cfg    *configs.Config
	deps   Deps
	kafka  *kgo.Client
	adm    *kadm.Client
	tasks  *supervisor.Supervisor
	served *api.Deps

	// Earlier parts set these for later ones.
	routes  *route.Server
	events  *ingest.Ingest
	tables  *views.Views
	hub     *live.Hub
	status  *status.Source
	fitness *election.Fitness
	holds   *push.Service // may be nil
	endJobs []func()
	leads   func() bool // whether this server is elected; set before any task runs
}

// NewServer wires a view server. Run fills it.
func NewServer(cfg *configs.Config, deps Deps, version string) (*Server, error) {
	cl, err := cfg.Kafka.Client(producing()...)
	if err != nil {
		return nil, err
	}
	tasks := &supervisor.Supervisor{Logger: deps.Logger, Wrap: deps.WrapTask}
	base, origins := reachedAt(&cfg.Serve)
	w := &wiring{cfg: cfg, deps: deps, kafka: cl, adm: kadm.NewClient(cl), tasks: tasks, served: &api.Deps{
		Tasks: tasks.Status, Gatherer: deps.Registry, Profiles: deps.Profiles, Version: version, Logger: deps.Logger,
		Demo: deps.DemoShop != nil, DemoShop: deps.DemoShop, UpFolder: deps.UpFolder, Trial: cfg.IsTrial,
		Dashboard: dashboard.Handler(base), IsFile: dashboard.IsFile, Base: base, Origins: origins,
		Exposed: cfg.IsExposed(), QueriesPerClient: cfg.Serve.QueriesPerClient, Invitation: deps.Invitation,
	}}
	w.register(tasks, panics.Counter)
	for _, serve := range []func() error{w.serveInput, w.serveAccess, w.serveTables, w.serveCheckout} {
		if err := serve(); err != nil {
			cl.Close()
			return nil, err
		}
	}
	w.serveSettings()
	w.serveBooks()
	w.serveFindings()
	w.serveFaults()
	w.serveImports()
	w.routes = w.served.Server()
	w.serveFreshness()
	features := w.features(w.routes)
	for _, f := range features {
		tasks.AddAll(f.Tasks)
	}
	return &Server{Handler: w.routes.Handler(features...), Checkout: w.served.Checkout, parts: w}, nil
}

// Run runs the server's tasks, and answers requests by listen, until ctx ends. Live push ends first, because a stream
// is a request that wouldn't end by itself. The tables close after the last request.
func (s *Server) Run(ctx context.Context, listen func(context.Context) error) error {
	defer s.parts.kafka.Close()
	return s.parts.tasks.Run(s.parts.fitness.Attach(ctx), func(ctx context.Context) error {
		err := listen(ctx)
		for _, end := range s.parts.endJobs {
			end()
		}
		return err
	})
}

func (w *wiring) register(collectors ...prometheus.Collector) {
	if w.deps.Registry != nil {
		w.deps.Registry.MustRegister(collectors...)
	}
}

// serveInput adds the ways in which events arrive, and their dead letters.
func (w *wiring) serveInput() error {
	cfg, deps, served := w.cfg, w.deps, w.served
	inputs, err := cfg.Inputs()
	if err != nil {
		return err
	}
	tokens := api.TokenFile(cfg.Serve.EventsTokenFile)
	if _, err := tokens.Tokens(); err != nil {
		return fmt.Errorf("serve.events_token_file: %w", err)
	}
	if w.events, err = ingest.New(cfg, inputs, w.kafka, deps.Registry, deps.Logger); err != nil {
		return err
	}
	served.Events, served.EventTokens, served.Topology = w.events, tokens, cfg.Graph(inputs)
	served.Connector = connector(cfg, deps, w.adm)
	served.Uploads = imports.NewUploads(filepath.Join(cfg.DataDir, "uploads"), deps.Logger)
	served.Uploads.Tables = cfg.Tables
	served.Letters, err = deadLetters(cfg, w.adm, deps.Logger, deps.Settings)
	return err
}

// serveAccess adds sign-in, the audit log and masks.
func (w *wiring) serveAccess() (err error) {
	cfg, deps, served := w.cfg, w.deps, w.served
	if deps.Tokens != nil {
		served.Tokens, served.People = deps.Tokens, &deps.Tokens.People
	}
	served.Audit = newAuditor(deps)
	if served.SignIn, err = newSignIn(cfg, deps, served.Audit); err != nil {
		return err
	}
	served.Privacy, err = newPrivacy(cfg, deps)
	return err
}

// serveTables adds the groups' tables, with their queries, live push and status.
func (w *wiring) serveTables() error {
	cfg, deps, served := w.cfg, w.deps, w.served
	current, err := deps.metrics(cfg)
	if err != nil {
		return err
	}
	catalogue := query.Follow(current)
	catalogue.ProductName, catalogue.Shop = deps.Products.Name, cfg.Shop.Settings()
	copies := new(engine.Copies)
	tables := openTables(cfg, deps, w.adm, copies)
	served.Catalogue, served.Metrics, served.ProductName = catalogue, tables.Metrics, deps.Products.Name
	served.Orders, served.OrderList, served.OrderRetention = tables.Orders, tables.List, cfg.Orders.Retention
	served.Alerts, served.Entities, served.Finder = tables.Alerts, tables.Entities, tables
	served.Prom = prom.New(prom.Config{Catalogue: catalogue, Metrics: tables.Metrics, Alerts: tables.Alerts,
		Figures: served.OpenFigures, Version: served.Version, Logger: deps.Logger, Registry: deps.Registry})

	hubStats := prometheus.NewRegistry() // apart, so that the status need not gather everything for it
	w.tables, w.hub = tables, newHub(cfg, served, tables, deps.Hurry, hubStats)
	w.status = status.New(status.Config{Admin: w.adm, Ping: w.kafka.Ping, Names: cfg.Names(), Graph: served.Topology,
		Views: tables, Rows: copies, Registry: hubStats, Receivers: receivers(cfg), Warnings: deps.Warnings,
		Hurry: deps.Hurry, Rules: deps.Rules, IsMuted: cfg.Muted})
	served.Live, served.Status = w.hub, w.status
	if served.Stream, err = w.orderStream(); err != nil {
		return err
	}
	served.Ready = func() (bool, string) { return w.status.Ready(deps.Groups) }
	served.KafkaAway = func() bool { return w.status.KafkaAway() || deps.Groups.Blocked() }
	w.register(hubStats, &status.Tables{Views: tables}, status.Lags{Source: w.status})
	w.tasks.AddFoundation("tables", tables.Run)
	w.serveFacts()
	w.serveFitness()
	w.tasks.Add("live push", w.hub.Run)
	w.tasks.Add("status", w.status.Follow)
	return nil
}

// serveCheckout adds answers to checkouts, verdicts and holds, and the ledger that accounts for them.
func (w *wiring) serveCheckout() error {
	cfg, deps, served, tables := w.cfg, w.deps, w.served, w.tables
	served.Verdicts = newJudge(cfg, deps, tables)
	recent := decide.NewRecent(cfg.Decide.Remember, decide.DefaultRecentBytes)
	sampler := holdout.New(decide.Thresholds(cfg.Decide.Thresholds), cfg.Decide.Retention)
	hooks := assessmentHooks(deps, tables, recent, served.Verdicts)
	hooks.Stopped, hooks.Answered = sampler.Note, w.serveStatuses()
	records, err := newAssessments(cfg, deps, hooks)
	if err != nil {
		return err
	}
	sampler.Ready = records.IsCurrent
	if served.Verdicts != nil {
		served.Verdicts.Answers = records.OfOrder
	}
	served.Assessments = records
	served.Checkout = newCheckout(cfg, deps, tables, w.events, recent, records, sampler, w.status.IsBlind)
	w.serveLedger(records)
	served.Enforcers = newEnforcers(cfg, deps)
	return w.serveHolds()
}

// serveBooks adds the rules, metrics, monitors and panels that people edit, and the jobs that try and learn rules.
func (w *wiring) serveBooks() {
	cfg, deps, served := w.cfg, w.deps, w.served
	if deps.Book != nil {
		backtests := rules.NewBacktests(cfg, deps.Book, deps.Logger)
		backtests.Order = views.VerdictRows{Views: w.tables}.Order
		backtests.Shop = served.Catalogue.CurrentShop
		noise := rules.NewNoiseWatch(deps.Book, w.tables, deps.Logger)
		served.RuleBook, served.Backtests, served.AddNoise = deps.Book, backtests, noise.Annotate
		w.tasks.Add("noisy rules", noise.Run)
		served.Learning = learning.New(w.ordersToLearnFrom(), cfg.Outcomes.Maturity, deps.Logger)
		served.Learning.Budget = w.tables.Derived.Budget
		w.endJobs = append(w.endJobs, backtests.Close, served.Learning.Close)
	}
	if deps.MonitorBook != nil {
		served.MonitorBook, served.PanelBook = deps.MonitorBook, deps.PanelBook
		served.NotifiesIncidents = cfg.NotifiesIncidents()
	}
	if deps.MetricBook != nil {
		served.Book = deps.MetricBook
	}
}

// serveFindings adds cases, incidents and coverage, and what follows from analysts' decisions.
func (w *wiring) serveFindings() {
	cfg, deps, served, tables := w.cfg, w.deps, w.served, w.tables
	served.Cases = newQueue(deps, tables, served.Catalogue, func() { w.hub.AlertsChanged(); w.hub.FindingsChanged() })
	served.Triage = newTriage(cfg, deps, tables.Alerts, w.status)
	served.Commands = &commands{cfg.Kafka, w.kafka, cfg.Names().In(topology.Commands), commandsWithin}
	w.tasks.Add("lists", serveLists(deps, tables.Alerts, served))
	w.tasks.Add("labels", serveLabels(cfg, deps, tables, served))

	incidents := w.newIncidents(w.serveConnections())
	served.Incidents, w.leads = incidents, incidents.Leads

	monitor := coverage.NewMonitor(tables.Orders, deps.Rules, cfg.Connected())
	if deps.Settings != nil {
		monitor.Connected = cfg.Connected
	}
	monitor.Follow(tables.Derived)
	monitor.Features, served.Coverage = tables.Entities, monitor
	w.register(monitor)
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
		Tracer: deps.Tracer, Kafka: cfg.Kafka, FactsDir: filepath.Join(cfg.ViewsDir(), "facts"),
		ClickHouse: cfg.ClickHouse, Count: count, Entity: views.ReadEntities(deps.Rules),
		Options: func(ctx context.Context, table string, partitions int) ([]goka.ViewOption, func()) {
			vc := engine.ViewConfig{Kafka: cfg.Kafka, DataDir: cfg.ViewsDir(), Logger: deps.Logger, Registry: deps.Registry,
				Copies: copies, Thrifty: cfg.Kafka.Dial != nil, SeedFrom: deps.Remote, Context: ctx}
			group, _ := deps.writerOf(cfg, table)
			vc.IsLarge = group.RemoteTable
			if deps.readsRemotely(cfg, table) {
				vc.Remote, vc.CacheBytes = deps.Remote, int(cfg.CacheBytes)
				vc.Polled = table != cfg.Names().In(topology.TableOrders) // only its changes are of interest
			}
			if deps.lends(cfg, table) {
				vc.Lent = deps.Lent
				deps.Lent.Await(ctx, table, partitions)
			}
			return engine.ViewOptions(vc, table)
		}})
}

// newHub is live push of all topics, told of what changes in tables.
func newHub(cfg *configs.Config, served *api.Deps, tables *views.Views, hurry *engine.Hurry,
	stats prometheus.Registerer,
) *live.Hub {
	var authorize func(*http.Request) access.Check
	if served.SignIn != nil {
		authorize = served.SignIn.Authorize
	}
	var subscribed func(access.Identity, string, string, map[string][]string)
	if served.Audit != nil {
		subscribed = served.Audit.Subscribed
	}
	limits := live.DefaultLimits()
	limits.Connections, limits.PerAddress = cfg.Serve.Connections, cfg.Serve.ConnectionsPerAddress
	limits.PerClient = cfg.Serve.SubscriptionsPerClient
	topics, private := served.Privacy.Live(api.LiveRows{Deps: served}, tables.Alerts,
		live.MetricTopics{Catalogue: served.Catalogue, Source: tables.Metrics})
	hub := live.New(live.Config{
		Topics: topics, Private: private,
		Limits:         limits,
		Freshness:      func() live.Freshness { return live.FreshnessOf(tables.Metrics.Progress()) },
		Authorize:      authorize,
		Subscribed:     subscribed,
		Watched:        hurry.Watch,
		AllowedOrigins: served.Origins, Build: served.Version, Logger: served.Logger, Registry: stats,
	})
	tables.Metrics.Subscribe(hub)
	tables.Orders.Subscribe(hub.Orders())
	tables.Alerts.Subscribe(hub.AlertsChanged)
	tables.Alerts.Observe(func(string, *table.Case) { hub.FindingsChanged() })
	return hub
}
