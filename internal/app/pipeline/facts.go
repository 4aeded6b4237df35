package pipeline

import "weir/processors/orders"

// serveFacts adds the store of facts, and the questions that it answers.
func (w *wiring) serveFacts() {
	facts := w.tables.Facts
	w.served.Facts, w.served.DisputeLimits = facts.Source, w.cfg.Shop.LimitsByBrand()
	w.served.ArchivedBefore = facts.ArchivedBefore
	if w.cfg.ClickHouse.URL == "" { // all servers share ClickHouse, so waiting for it would leave checkouts without any
		w.served.FactsComplete = facts.IsComplete
	}
	w.served.WaitingEvents = func() int64 { return w.tables.Orders.Counters()[orders.CounterWaiting] }
	if w.deps.Erasures != nil {
		w.deps.Erasures.AlsoPurge(facts.Purge)
	}
	w.tasks.AddFoundation("facts", facts.Run)
}
