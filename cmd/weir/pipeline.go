package main

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"weir/cmd/weir/internal/archive"
	"weir/cmd/weir/internal/forget"
	"weir/cmd/weir/internal/metricbook"
	"weir/cmd/weir/internal/pipeline"
	"weir/cmd/weir/internal/rebuild"
	"weir/cmd/weir/internal/rules"
	"weir/configs"
	"weir/topology/event"
	"weir/topology/products"
	"weir/topology/rule"
	"weir/views/api"
	"weir/views/books"
	"weir/views/election"
	"weir/views/lists"
	"weir/views/status"
)

func (a *app) deps() pipeline.Deps {
	deps := pipeline.Deps{Version: buildVersion(), Tracer: a.tracer, Products: a.products, Logger: a.log, Registry: a.registry, Groups: a.groups, Warnings: a.warnings, Demo: a.runsDemo(),
		DemoShop: a.demo, UpFolder: a.upFolder, WrapTask: a.wrapTask, Settings: a.settings,
		Invitation: a.invitation,
		Address:    a.advertised, Remote: a.remote,
		Lent: a.lent, Hurry: a.hurry, Tokens: a.tokens, Audit: a.audit, Profiles: a.localProfiles()}
	if a.virtual != nil {
		deps.DialProviders = a.virtual.DialContext
	}
	if a.Muted {
		deps.Warnings = append(slices.Clip(a.warnings), "muted: another installation sends alert notifications")
	}
	if a.lists != nil {
		deps.Lists, deps.ListStore = a.lists.Table, a.lists
	}
	if a.erasures != nil {
		deps.Erasures = &a.erasures.Requests
	}
	if a.rules != nil {
		deps.Rules, deps.Book = a.rules.Current(), a.rules
	}
	if a.metrics != nil {
		deps.Metrics, deps.MetricBook = a.metrics.Current(), a.metrics
	}
	return deps
}

// followBooks takes up the metrics and fraud rules in force and keeps them so: the groups and the view server of this process share them.
// processes is whether it has groups.
func (a *app) followBooks(ctx context.Context, parts *stages, processes bool) error {
	in := books.Process{Logger: a.log, Registry: a.registry, RunsGroups: processes}
	m, err := metricbook.Follow(ctx, &a.Config, in)
	if err != nil {
		return err
	}
	a.metrics = m
	parts.start("metric book", m.Run)
	if err := a.followProducts(ctx, parts, processes); err != nil {
		return err
	}
	if processes && !a.Process.StockGoka { // which reaches no row but that of a record
		a.erasures = forget.Open(&a.Config, a.log)
		parts.start("erasures", a.erasures.Run)
	}
	a.lists = lists.NewStore(a.Kafka, a.ListsTopic(), a.log)
	if !processes || a.upFolder != "" { // only view servers may create the topic
		a.lists.Create(ctx)
	}
	if err := a.despiteOutages(ctx, a.lists.Load); err != nil {
		return err
	}
	parts.start("lists", a.lists.Run)
	if a.Rules.File == configs.RulesOff {
		return nil
	}
	f, err := rules.Follow(ctx, &a.Config, in)
	if err != nil {
		return err
	}
	a.rules = f
	f.UseLists(a.lists.Table)
	parts.start("rules", f.Run)
	return nil
}

// storedLists reads the stored lists once, for a command that evaluates rules.
func (a *app) storedLists(ctx context.Context) (rule.StoredLists, error) {
	store := lists.NewStore(a.Kafka, a.ListsTopic(), a.log)
	return store.Table, store.Load(ctx)
}

// productsWithin bounds how long a process waits at its start for what the shop says of its products.
const productsWithin = 2 * time.Minute

// followProducts reads the products, and keeps them as they are. Groups need them for their first event; a view server only shows names.
func (a *app) followProducts(ctx context.Context, parts *stages, processes bool) error {
	if a.Topics.Products == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, productsWithin)
	defer cancel()
	decoder, _, err := a.Decoders()
	if err != nil {
		return err
	}
	var t *products.Table
	err = a.despiteOutages(ctx, func(ctx context.Context) (err error) {
		t, err = products.Open(ctx, a.Kafka, a.Topics.Products, decoder, a.log)
		return err
	})
	if err != nil && processes {
		return err
	}
	if err != nil {
		a.log.Warn("cannot read the products topic; product names are missing until a restart", "error", err)
		return nil
	}
	a.products = t
	if a.Enricher != nil {
		a.Enricher = event.Enrichers{a.Enricher, t}
	} else {
		a.Enricher = t
	}
	parts.start("products", t.Run)
	return nil
}

// watchGroups lets /readyz tell of the groups that will run here. Unmodified goka says nothing of its health.
func (a *app) watchGroups() {
	if !a.Process.StockGoka {
		a.groups = status.NewGroups()
	}
}

// runProcessors runs the groups that the configuration names until ctx ends. The topics exist.
func runProcessors(ctx context.Context, a *app) error {
	deps := a.deps()
	deps.Rebuilds = rebuild.NewTracker(&a.Config, a.log)
	if slices.Contains(a.Groups, "orders") && !a.Process.StockGoka { // stock goka has no timers
		var keeper *archive.Keeper
		err := a.despiteOutages(ctx, func(ctx context.Context) (err error) {
			keeper, err = archive.Open(ctx, &a.Config, a.isGiven, a.log)
			return err
		})
		if ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
		if deps.Archive = &keeper.Settings; a.demo != nil {
			deps.Archive.OrdersSince = a.demo.OrdersSince
		}
		defer election.Background(ctx, keeper.Run)()
	}
	runtimes, err := pipeline.Processors(&a.Config, deps)
	if err != nil {
		return err
	}
	if a.groups != nil {
		a.groups.Watch(runtimes)
	}
	tracking, stop := context.WithCancel(context.WithoutCancel(ctx)) // until the groups' last commit
	var tracker sync.WaitGroup
	defer tracker.Wait()
	defer stop()
	tracker.Go(func() { deps.Rebuilds.Run(tracking) })
	return pipeline.Run(ctx, &a.Config, runtimes)
}

// runServer runs the view server on ln until ctx ends. It closes ln.
func runServer(ctx context.Context, a *app, ln net.Listener) error {
	deps := a.deps()
	if err := pipeline.ReadTeamBooks(ctx, &a.Config, &deps); err != nil {
		return firstOf(err, ln.Close())
	}
	s, err := pipeline.NewServer(&a.Config, deps, buildVersion())
	if err != nil {
		return firstOf(err, ln.Close())
	}
	a.checkout.Store(s.Checkout)
	a.server.Store(s)
	proxies, err := a.Serve.Proxies()
	if err != nil {
		return firstOf(err, ln.Close())
	}
	h := api.Secured(a.Serve.StrictTransport(), unreadyAfter(ctx, api.BehindProxies(proxies, a.guardHosts(s.Handler))))
	return s.Run(ctx, func(ctx context.Context) error {
		ctx, end := delayed(ctx, a.Serve.ShutdownDelay)
		defer end()
		return serveHTTP(ctx, ln, h, a.Serve.Connections+plainConnections, a.certificate, a.log)
	})
}
