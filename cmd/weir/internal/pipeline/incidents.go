package pipeline

import (
	"weir/configs"
	"weir/views/api"
	"weir/views/incidents"
	"weir/views/monitors"
	"weir/views/normal"
)

// newIncidents wires the checks for incidents to what the view server serves.
func newIncidents(cfg *configs.Config, deps Deps, served *api.Deps, problems func() ([]incidents.Problem, bool),
) *incidents.Service {
	served.Ranges = normal.NewRanges(served.Catalogue)
	settings := normal.Settings{FalseAlarms: cfg.Monitors.FalseAlarms, Least: float64(cfg.Monitors.Least)}
	var past incidents.Period
	if deps.DemoShop != nil {
		past.From, past.To = deps.DemoShop.PastIncident()
	}
	service := incidents.New(incidents.Config{Kafka: cfg.Kafka, Topic: cfg.IncidentsTopic(),
		Events: cfg.IncidentEventsTopic(), Catalogue: served.Catalogue, Metrics: served.Metrics, Logger: deps.Logger,
		Every: cfg.Monitors.Interval, Session: cfg.SessionTimeout, Ranges: served.Ranges, Past: past, Problems: problems,
		Monitors: func() []incidents.Monitor {
			if served.MonitorBook == nil {
				return nil
			}
			book, _ := served.MonitorBook.Newest()
			return monitors.Active(book, served.Catalogue, served.Ranges)
		},
		NewDetector: func() incidents.Detector { return normal.NewDetector(served.Catalogue, settings) }})
	if deps.Registry != nil {
		deps.Registry.MustRegister(service)
	}
	return service
}
