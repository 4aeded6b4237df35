package pipeline

import (
	"time"

	"weir/views"
	"weir/views/cases"
	"weir/views/query"
	"weir/views/queue"
)

// newQueue returns the service that joins alerts into cases.
func newQueue(deps Deps, tables *views.Views, catalogue *query.Catalogue, onChange func()) *queue.Service {
	return queue.New(queue.Config{Tables: tables.CaseTables(), OnChange: onChange, Logger: deps.Logger,
		Options: func() (cases.Options, string, error) {
			exchange, err := catalogue.Exchange(tables.Metrics, time.Now())
			return cases.Options{Exchange: exchange}, "", err
		}})
}
