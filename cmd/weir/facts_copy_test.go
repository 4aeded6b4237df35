package main

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/topology"
)

// sharingFacts adds the setting with which view servers copy each other's facts.
func sharingFacts(settings string) string {
	return strings.Replace(settings, "remote_tables: {", "remote_tables: {serve_listen: '127.0.0.1:0', ", 1)
}

func TestANewViewServerCopiesTheFactsFromARunningOne(t *testing.T) {
	t.Parallel()
	s := startRemoteShop(t, "")
	s.settings = sharingFacts(s.settings)
	const derived, filled = "weir_facts_derived_orders_total", "filling it from Kafka"
	first := s.serve() // the reference offers nothing, like an older release
	first.says(filled)
	if got := first.gauge(derived); got < 120 {
		t.Errorf("the first server derived %.0f orders, want at least 120", got)
	}
	first.listOrders(allOrders, false)
	first.wait("it has stored its cases", func() bool {
		data := first.cmd.Args[slices.Index(first.cmd.Args, "--data")+1]
		_, err := os.Stat(filepath.Join(data, "views", "cases", "CURRENT"))
		return err == nil
	})

	copied := s.serve()
	copied.says("copied the store of facts")
	copied.says("copied a table's partition.*" + topology.TableMetrics)
	copied.says("copied the cases")
	const period = "&from=2025-12-01T00:00:00Z&to=2027-01-01T00:00:00Z"
	paths := []string{allOrders, "/v1/cases", "/v1/facts/orders?by=country&value=n=count" + period,
		"/v1/facts/items?by=product&value=units=sum(quantity)" + period,
		"/v1/metrics/revenue?window=1d&from=2026-01-01T00:00:00Z&to=2026-03-01T00:00:00Z", "/v1/alerts"}
	for _, o := range s.orders[:5] {
		paths = append(paths, "/v1/search?q="+url.QueryEscape(o.ID[:len(o.ID)-1]),
			"/v1/entities/customer/"+url.PathEscape(o.CustomerID)+"/links")
	}
	for _, path := range paths {
		copied.answersLike(s.copying, path)
		copied.must(path, nil)
	}
	if got := copied.gauge(derived); got > 12 { // a risk status may still change a row
		t.Errorf("%.0f orders were derived after the copy, want hardly any", got)
	}
	if log := copied.log.String(); strings.Contains(log, "cannot copy") || strings.Contains(log, "cannot use") {
		t.Errorf("a copy failed:\n%s", log)
	}

	t.Log("the copy follows Kafka, here for an erasure")
	erased := s.orders[0].CustomerID
	start(t, "forget", s.config(), "forget", "customer", erased).finished()
	copied.wait("the facts lose the customer", func() bool {
		status, body := copied.get("/v1/facts/orders?by=customer&value=n=count&limit=1000"+period, nil)
		return status == http.StatusOK && strings.Contains(body, "forgotten") && !strings.Contains(body, `"`+erased+`"`)
	})
	copied.neverFailed()
	copied.stop()

	for _, c := range []struct{ settings, reason string }{
		{sharingFacts(remoteSettings(t, "b")), "a different remote_tables.secret_file"},
		{s.settings + "attributes: [{name: tier}]\n", "other custom fields"},
	} {
		s.settings = c.settings
		refused := startServe(t, s.config())
		refused.says("cannot copy a view server's store of facts.*" + c.reason)
		refused.says(filled)
		refused.ready()
		if got := refused.listOrders(allOrders, false).Total; got != len(s.orders) {
			t.Errorf("%s: %d orders after the fill, want %d", c.reason, got, len(s.orders))
		}
		refused.stop()
	}
	first.neverFailed()
}
