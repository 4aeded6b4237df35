package pipeline

import (
	"time"

	"weir/views"
	"weir/views/query"
	"weir/views/queue"
)

// newQueue returns the service that joins alerts into cases.
func newQueue(deps Deps, tables *views.Views, catalogue *query.Catalogue, onChange func()) *queue.Service {
	cfg := queue.Config{Tables: tables.CaseTables(), Lists: deps.Lists, OnChange: onChange, Logger: deps.Logger,
		Budget:   tables.Derived.Budget,
		Exchange: func() (query.Exchange, error) { return catalogue.Exchange(tables.Metrics, time.Now()) }}
	if deps.Book != nil {
		cfg.Rules = deps.Book.Used
	}
	cases := queue.New(cfg)
	if deps.Registry != nil {
		deps.Registry.MustRegister(cases)
	}
	return cases
}
