package pipeline

import (
	"weir/views/incidents"
	"weir/views/monitors"
	"weir/views/normal"
)

// newIncidents wires the checks for incidents to what the view server serves.
func (w *wiring) newIncidents(problems func() ([]incidents.Problem, bool)) *incidents.Service {
	cfg, deps, served := w.cfg, w.deps, w.served
	served.Ranges = normal.NewRanges(served.Catalogue)
	watcher := monitors.NewWatcher(monitors.Source{Catalogue: served.Catalogue, Metrics: served.Metrics,
		Ranges: served.Ranges, Figures: served.OpenFigures}, cfg.Monitors.Interval, deps.Logger)
	w.tasks.Add("monitors on facts", watcher.Run)
	settings := normal.Settings{FalseAlarms: cfg.Monitors.FalseAlarms, Least: float64(cfg.Monitors.Least)}
	var past incidents.Period
	var isDemoLoading func() bool
	if deps.Demo {
		isDemoLoading = deps.DemoShop.IsLoading
	}
	if deps.DemoShop != nil {
		past.From, past.To = deps.DemoShop.PastIncident()
	}
	service := incidents.New(incidents.Config{Kafka: cfg.Kafka, Topic: cfg.IncidentsTopic(),
		Events: cfg.IncidentEventsTopic(), Catalogue: served.Catalogue, Metrics: served.Metrics, Logger: deps.Logger,
		Every: cfg.Monitors.Interval, Session: cfg.SessionTimeout, Ranges: served.Ranges, Past: past, Problems: problems,
		IsDemoLoading: isDemoLoading,
		Monitors: func() []incidents.Monitor {
			if served.MonitorBook == nil {
				return nil
			}
			book, _ := served.MonitorBook.Newest()
			return watcher.Active(book)
		},
		NewDetector: func() incidents.Detector { return normal.NewDetector(served.Catalogue, settings) }})
	if deps.Registry != nil {
		deps.Registry.MustRegister(service)
	}
	return service
}
