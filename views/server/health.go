package server

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"weir/configs"
	"weir/internal/domain/access"
	"weir/internal/lib/statefile"
	"weir/topology/election"
	"weir/views/route"
	"weir/views/status"
)

// fullDiskBytes is the free space below which a view server's next write is likely to fail.
const fullDiskBytes = 1 << 20

// openStatus prepares the status with the probes that find faults, and the check whether this server should lead.
func (c *Server) openStatus() {
	cfg := c.Config
	c.LiveStats = prometheus.NewRegistry()
	c.Status = status.New(status.Config{Admin: c.Admin, Client: c.Kafka, Ping: c.Kafka.Ping, Names: cfg.Names(),
		Graph: cfg.Graph(c.Inputs), Views: c.Tables, Rows: c.copies, Registry: c.LiveStats, Receivers: receivers(cfg),
		Warnings: c.Warnings, Hurry: c.Hurry, Rules: c.Rules, Metrics: c.Deps.Metrics, IsMuted: cfg.Muted})
	c.Routes.KafkaAway = c.Status.KafkaAway
	c.Fitness = election.NewFitness(c.checkFitness, c.Logger)
	c.Fitness.IsExcused = c.Tables.Facts.HadOutage

	p := &c.Status.Probes
	p.Reporter, p.Tasks, p.FailingDuty = c.Reporter, c.tasks.Status, c.Fitness.FailingDuty
	p.Restoration, p.Outputs = c.accessBook.People.Restoration, c.OutputFaults
	if c.Settings != nil {
		p.HasWrongKey = c.Settings.HasWrongKey
	}
	p.IsDiskFull = func() bool { // the broker of weir up gives up earlier
		return c.Groups.Blocked() || statefile.FreeBytes(cfg.ViewsDir()) < fullDiskBytes
	}
	c.Register(c.LiveStats, &status.Tables{Views: c.Tables}, status.Lags{Source: c.Status}, c.Fitness)

	c.Health = &status.Routes{Server: c.Routes, Status: c.Status, LagHistory: c.Status.LagHistory,
		Tasks: c.tasks.Status, RuleBook: c.Book, Alerts: c.Tables.Alerts, Entities: c.Tables.Entities,
		Topology:  cfg.Graph(c.Inputs),
		Ready:     func() (bool, string) { return c.Status.Ready(c.Groups) },
		KafkaAway: func() bool { return c.Status.KafkaAway() || c.Groups.Blocked() }}
	if cfg.ClickHouse.URL == "" { // all servers share ClickHouse, so waiting for it would leave checkouts without any
		c.Health.FactsComplete = c.Tables.Facts.IsComplete
	}
}

// Health returns the feature that reports on this server: its status, its own metrics and Go's profiles.
func Health(c *Server) route.Feature {
	handlers := route.Feature{Routes: func(r route.Router) {
		if c.Registry != nil {
			r.HandleForMasked(access.Viewer, "GET /metrics",
				promhttp.HandlerFor(c.Registry, promhttp.HandlerOpts{EnableOpenMetrics: true}))
		}
		r.Handle(access.Admin, "/debug/pprof/", c.Profiles)
	}}
	return Join("status", c.Health.Feature(), handlers).WithTasks(
		route.Task{Name: "fitness to lead", Run: c.Fitness.Run}, route.Task{Name: "status", Run: c.Status.Follow})
}

// checkFitness returns why this server can do none of a leader's work, and why it can't do some of it.
func (c *Server) checkFitness() (fatal, partial error) {
	fatal, partial = c.Tables.CheckFitness()
	if p := &c.Status.Probes; p.IsDiskFull() { // the copies work until their next write
		partial = errors.New("the disk of the data folder is full")
	} else if p.HasWrongKey != nil && p.HasWrongKey() {
		partial = errors.New("this server's key can't open the stored secrets of connections or receivers")
	}
	return fatal, partial
}

// receivers returns the names of the configured receivers of alerts.
func receivers(cfg *configs.Config) []string {
	var names []string
	for _, r := range cfg.Webhooks {
		names = append(names, r.Name)
	}
	return names
}
