package fraud

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"

	"weir/internal/app/core"
	"weir/internal/fraud/alerts"
	"weir/internal/fraud/entities"
	"weir/internal/shops/settings"
	"weir/internal/support/peers"
	"weir/views/caseevents"
	"weir/views/find"
	"weir/views/queue"
	"weir/views/route"
	"weir/views/webhook"
)

// Cases is the feature that shows alerts and entities, joins them into cases, and finds all three.
type Cases struct {
	route.Feature
	Queue    *queue.Routes
	Entities *entities.Routes
	// OnChange is called when a case has changed. Set it before the tasks run.
	OnChange func()
}

// NewCases returns the feature of cases.
func NewCases(c *core.Server) *Cases {
	f, tables := &Cases{OnChange: func() {}}, c.Tables
	cfg := queue.Config{Tables: tables.CaseTables(), Lists: c.Lists, OnChange: func() { f.OnChange() }, Logger: c.Logger,
		Budget: tables.Derived.Budget, Exchange: c.Exchange, Dir: filepath.Join(c.Config.ViewsDir(), "cases"),
		Program: program(c.Version)}
	if c.Book != nil {
		cfg.Rules = c.Book.Used
	}
	if c.Peers != nil {
		cfg.FromPeer = c.Peers.CopyCases
	}
	cases := queue.New(cfg)
	if c.Peers != nil {
		c.Peers.Offer(peers.Offer{Cases: cases})
	}
	c.Register(cases)
	c.Health.CasesReady = func() bool { return tables.Alerts.Missing() || cases.IsReady() }
	if c.Erasures != nil {
		c.Erasures.AlsoPurge(func(id string) bool { // replaces the callback for the facts alone
			hasFacts, hasCases := tables.Facts.Purge(id), cases.Purge(id)
			return hasFacts && hasCases
		})
	}
	f.Queue = &queue.Routes{Server: c.Routes, Cases: cases, Alerts: tables.Alerts}
	f.Entities = &entities.Routes{Server: c.Routes, Entities: tables.Entities, Alerts: tables.Alerts,
		Links: tables.List.Links, OrderList: tables.List, ProductName: c.Products.Name}
	search := &find.Routes{Server: c.Routes, Finder: tables, Alerts: tables.Alerts, Cases: cases, Links: tables.List.Links}
	f.Feature = core.Join("cases", []route.Feature{(&alerts.Routes{Server: c.Routes, Alerts: tables.Alerts}).Feature(),
		f.Queue.Feature(), f.Entities.Feature(), search.Feature()},
		route.Task{Name: "case events", Run: announceCases(c, cases)})
	return f
}

// program identifies this build of weir. The size of its file tells apart builds that have no version of their own.
func program(version string) string {
	var size int64
	if path, err := os.Executable(); err == nil {
		if file, err := os.Stat(path); err == nil {
			size = file.Size()
		}
	}
	if build, ok := debug.ReadBuildInfo(); ok {
		version += " " + build.Main.Version // names the commit
	}
	return fmt.Sprint(version, " ", size)
}

// announceCases returns the task that announces cases while a receiver wants them.
func announceCases(c *core.Server, cases *queue.Service) func(context.Context) error {
	wanted := func(receivers []webhook.Receiver) []string {
		if slices.ContainsFunc(receivers, func(r webhook.Receiver) bool { return r.CasesGroup() != "" }) {
			return []string{"cases"}
		}
		return nil
	}
	cfg := c.Config
	return settings.WhileWanted(cfg, c.Settings, wanted, func(ctx context.Context, _ []string) error {
		return caseevents.Run(ctx, caseevents.Config{Kafka: cfg.Kafka, Topic: cfg.CasesTopic(), Logger: c.Logger,
			Events: cfg.CaseEventsTopic(), Snapshot: cases.Snapshots(), Session: cfg.SessionTimeout})
	})
}
