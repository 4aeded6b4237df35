package figures

import (
	"weir/internal/app/core"
	"weir/internal/figures/definitions"
	"weir/internal/figures/orders"
	"weir/topology/access"
	"weir/views/labels"
	"weir/views/prom"
	"weir/views/queue"
	"weir/views/route"
	"weir/views/verdict"
)

// NewOrders returns the feature that lists and shows orders, and its routes, for live push. The judge may be nil.
func NewOrders(c *core.Server, judge *verdict.Judge, cases *queue.Service,
	outcomes *labels.Service) (route.Feature, *orders.Routes) {
	routes := &orders.Routes{Server: c.Routes, OrderList: c.Tables.List, OrderRetention: c.Config.Orders.Retention,
		Questions: c.Questions, ProductName: c.Products.Name, Verdicts: judge, Cases: cases, Labels: outcomes,
		FindArchived: c.Tables.List.FindArchived, Lists: c.Lists}
	return routes.Feature(), routes
}

// NewDefinitions returns the feature that edits the definitions of streaming metrics.
func NewDefinitions(c *core.Server) route.Feature {
	routes := &definitions.Routes{Server: c.Routes}
	if c.MetricBook != nil {
		routes.Book = c.MetricBook
	}
	return routes.Feature()
}

// NewPromQL returns the feature that answers Prometheus's query API.
func NewPromQL(c *core.Server) route.Feature {
	handler := prom.New(prom.Config{Catalogue: c.Catalogue, Metrics: c.Tables.Metrics, Alerts: c.Tables.Alerts,
		Figures: c.Questions.OpenFigures, Version: c.Routes.Version, Logger: c.Logger, Registry: c.Registry})
	return route.Feature{Name: "PromQL",
		Routes: func(r route.Router) { r.HandleForMasked(access.Viewer, route.PromPattern, handler) }}
}
