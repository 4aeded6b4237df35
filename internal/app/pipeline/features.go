package pipeline

import (
	"weir/internal/app/core"
	"weir/internal/app/livepush"
	"weir/internal/app/loading"
	"weir/internal/figures"
	"weir/internal/figures/names"
	"weir/internal/figures/windowed"
	"weir/internal/files/connect"
	"weir/internal/files/register"
	"weir/internal/fraud"
	"weir/internal/operate/dataflow"
	"weir/internal/operate/deadletters"
	"weir/internal/operate/lookup"
	"weir/internal/operate/tail"
	"weir/internal/shops/connections"
	"weir/internal/shops/connections/shopify"
	"weir/internal/shops/connections/stripe"
	"weir/internal/shops/connections/woocommerce"
	"weir/internal/shops/demoshop"
	"weir/internal/shops/ingest"
	"weir/internal/shops/settings"
	"weir/views/route"
)

// features constructs a view server's features. Those that others build on come first. Add a new one at the end of the
// returned list, whose order is also the one in which foundation tasks start.
func (s *Server) features(c *core.Server) ([]route.Feature, error) {
	intake, events, err := ingest.NewFeature(c)
	if err != nil {
		return nil, err
	}
	verdicts := fraud.NewVerdicts(c, events.AwaitSent)
	holds, holder, err := fraud.NewHolds(c, verdicts)
	if err != nil {
		return nil, err
	}
	stores := connections.NewFeature(c, events, holder, woocommerce.Provider, stripe.Provider, shopify.Provider)
	imports, imported := register.NewFeature(c, events, verdicts.Stream.CountedAt)
	incidents, detected := figures.NewIncidents(c, stores.Problems, imported)
	statuses, answered := fraud.NewStatuses(c, verdicts, detected.Leads)
	checkout, err := fraud.NewCheckout(c, events, verdicts.Judge, answered)
	if err != nil {
		return nil, err
	}
	ledger, results := fraud.NewLedger(c, checkout.Records)
	cases := fraud.NewCases(c)
	decisions := fraud.NewDecisions(c, cases, verdicts.Enforcers)
	orders, orderRows := figures.NewOrders(c, verdicts.Judge, cases.Queue.Cases, decisions.Labels)
	boards, arranged := figures.NewBoards(c)
	s.Demo = demoshop.NewFeature(c, checkout.Service, verdicts.Judge, cases, decisions, arranged)
	return []route.Feature{
		core.Tables(c), core.Health(c), core.Access(c),
		intake, verdicts.Feature, holds, stores.Feature, incidents, statuses, checkout.Feature, ledger, cases.Feature,
		decisions.Feature, imports, orders, boards, s.Demo.Feature,
		settings.NewFeature(c.SettingsRoutes, c.Settings, c.Registry),
		connect.NewFeature(c),
		deadletters.NewFeature(c),
		dataflow.NewFeature(c),
		tail.NewFeature(c),
		lookup.NewFeature(c),
		names.NewFeature(c, stores.List),
		figures.NewDefinitions(c),
		windowed.NewFeature(c),
		figures.NewPromQL(c),
		figures.NewDigests(c, arranged, detected, cases.Queue.Cases, results),
		fraud.NewRules(c, cases.Queue, results, detected.Leads),
		loading.NewFeature(c, imported),
		livepush.NewFeature(c, orderRows, cases, checkout.Records),
		newDashboard(c),
	}, nil
}
