package pipeline

import (
	"net/url"
	"time"

	"weir/internal/app/loading"
	"weir/internal/files/register"
	"weir/views/query"
)

// serveLoading makes responses say whether their stores are still being filled.
func (w *wiring) serveLoading() {
	startedAt := time.Now()
	w.routes.Loading = func(u *url.URL) func(query.Meta) bool {
		if !loading.Affects(u.Path) {
			return nil
		}
		s := loading.State{Now: time.Now(), StartedAt: startedAt, Zone: w.routes.Catalogue.CurrentShop().Location(),
			IsKafkaAway: w.status.KafkaAway(), Facts: w.tables.Facts.Status}
		if imports, ok := w.served.Register.(*register.Service); ok {
			s.ImportAt = imports.UnfinishedSince()
		}
		if shop := w.deps.DemoShop; shop != nil && !shop.Stopped && !shop.IsLegacy() {
			demo := shop.Status(s.Now)
			s.IsDemoStarting, s.CompleteFrom = demo.Progress < 1, demo.CompleteFrom
		}
		return func(m query.Meta) bool { return s.IsLoading(u, m) }
	}
}
