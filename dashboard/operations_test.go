package dashboard_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"weir/internal/dev/testkit/querytest"
	"weir/topology"
	"weir/views/api"
	"weir/views/live"
)

// machinery is an installation of three instances, of which one takes partitions of group entities over.
type machinery struct {
	mu      sync.Mutex
	settled bool
	fails   error
	graph   topology.Graph
}

func openMachinery() *machinery {
	return &machinery{graph: topology.Describe(topology.Names{}, nil, false)}
}

func (m *machinery) into(served *api.Deps, _ *live.Config) {
	served.Status, served.Topology = m, m.graph
}

func (m *machinery) change(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

func of[T any](v T) *T { return &v }

const instances, partitions = 3, 12

// Status implements api.StatusSource.
func (m *machinery) Status(context.Context) (api.Status, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now().UTC()
	st := api.Status{Counters: map[string]int64{}, Measured: api.Measured{At: &now, Over: 30}, Webhooks: []api.WebhookStatus{{Receiver: "fraud-desk", Instances: 1, LagRecords: 3, LagSeconds: of(2.0)}},
		Live:       &api.LiveStatus{Connections: 148, Subscriptions: 444, BytesRate: of(212_000.0), MergedShare: of(0.031), Closed: map[string]int64{"4410": 2}},
		Changes:    []api.GroupChange{{At: now, Group: topology.GroupEntities, Joined: []string{"weir-2"}, Left: []string{}}},
		Recoveries: []api.Recovery{}}
	for name, topics := range map[string][]string{topology.GroupOrders: {"orders", "payments", "shipments"}, topology.GroupMetrics: {topology.Deltas},
		topology.GroupEntities: {topology.Observations}, topology.GroupAlerts: {topology.Findings, topology.Commands}} {
		g := api.GroupStatus{Name: name, State: "Stable", Instances: instances, LagSeconds: of(0.1), Rate: of(49.3)}
		if name == topology.GroupMetrics {
			g.Verdict, g.Left = "catches_up", of(90.0)
		}
		for _, topic := range topics {
			for p := range int32(partitions) {
				part := api.PartitionStatus{Topic: topic, Partition: p, Instance: fmt.Sprint("weir-", p/4), Committed: 1000, End: 1000 + int64(p), LagRecords: int64(p), State: api.PartitionRunning}
				if name == topology.GroupEntities && p > 8 && !m.settled {
					part.State, part.LagRecords = api.PartitionCatchingUp, 40+int64(p)
				}
				if name == topology.GroupEntities && p == 11 && !m.settled {
					part.State = api.PartitionStalled
				}
				g.Partitions = append(g.Partitions, part)
			}
		}
		st.Groups = append(st.Groups, g)
	}
	slices.SortFunc(st.Groups, func(a, b api.GroupStatus) int { return strings.Compare(b.Name, a.Name) })
	for _, e := range m.graph.Edges {
		edge := api.EdgeStatus{Edge: e, Rate: of(float64(len(e.From)) * 2)}
		if e.To == topology.GroupEntities && e.From == topology.Observations && !m.settled {
			edge.LagRecords, edge.LagSeconds, edge.Lagging = 161, of(7.2), true
		}
		st.Edges = append(st.Edges, edge)
	}
	for p := int32(9); p < partitions && !m.settled; p++ {
		st.Recoveries = append(st.Recoveries, api.Recovery{Kind: "group", Name: topology.GroupEntities, Partition: p, Instance: "weir-2", State: "catching_up",
			Progress: of(float64(12-p) / 5), LagRecords: 40, Rate: of(38_400.0), Left: of(float64(p * 3))})
	}
	for i, topic := range []string{"orders", "payments", "shipments"} {
		for p := range int32(partitions) {
			s := api.SourceStatus{Topic: topic, Partition: p, Watermark: now.Add(-time.Duration(p) * time.Second), Behind: float64(p), Idle: p == 3}
			if i == 2 && p == 4 {
				s.Behind, s.Holds = 41, true
			}
			st.Sources = append(st.Sources, s)
		}
	}
	return st, m.fails
}

const panel = `document.querySelector('[aria-labelledby=%s]')`

func panelOf(id string) string { return fmt.Sprintf(panel, id) }

func TestBrowserShowsOperations(t *testing.T) {
	m := openMachinery()
	db := querytest.New()
	db.Watermark(time.Now())
	s := serve(t, db, "127.0.0.1:0", m.into)
	p := startBrowser(t).open(s.url+"/operations?topology=1", 1280, 1400)
	p.until("who joined", `/49 events\/s in · 3 instances · .* weir-2 joined entities/.test(document.querySelector('.head p')?.textContent ?? '')`, "true")
	p.until("the way that lags", `[...document.querySelectorAll('.topo text.lag')].map(e => e.textContent).join('; ')`, "34/s · lag 161")
	p.until("a node that is behind", `document.querySelector('.node.rec').getAttribute('aria-label')`, "entities 1/12 stalled 54/s read")
	p.until("the group that is behind first", `document.querySelector('#p-parts').closest('section').querySelector('[aria-pressed=true]').textContent`, "entities")
	p.until("states of partitions", panelOf("p-parts")+`.querySelector('.legend').innerText.replace(/\s+/g, ' ')`, "Running 9 Catching up 2 Stalled 1")
	p.until("what stalled may mean", panelOf("p-parts")+`.querySelector('footer').lastElementChild.textContent`,
		"stalled: either restoring its table or stuck; check the log")
	p.until("who has which", `[...document.querySelectorAll('.pgrid-t tbody tr')].map(r => r.querySelector('th').textContent + ' ' + r.querySelectorAll('.cell:not(.none)').length).join('; ')`, "weir-0 4; weir-1 4; weir-2 4")
	p.until("time left", panelOf("p-rec")+`.querySelector('footer').textContent`, "115K/s in total33 s left")
	p.until("what holds the watermark", panelOf("p-skew")+`.querySelector('footer').textContent`,
		"shipments p4 is holding back the watermark, 41 s behind the newest event")
	p.until("clients", panelOf("p-live")+`.querySelector('dl').innerText.replace(/\s+/g, ' ')`, "Clients 148 Sent 212 kB/s Merged 3.1% Gaps 0 since start")
	p.until("why connections were closed", panelOf("p-live")+`.querySelector('footer').textContent`,
		"444 subscriptions · closed by this server: 2 × 4410 too slow")
	p.until("a receiver", `document.querySelector('.hooks').innerText.replace(/\s+/g, ' ')`, "Fraud-desk 3 events behind, 2.0 s")
	p.mustBeNamed()
	p.mustFit()

	p.eval(`document.querySelector('.node[aria-label^=metrics]').focus()`)
	p.press("Enter")
	p.until("another group by key", `new URLSearchParams(location.search).get('group')`, "metrics")
	p.until("its partitions", panelOf("p-parts")+`.querySelector('.legend').innerText.replace(/\s+/g, ' ')`, "Running 12")
	p.until("how it does", panelOf("p-parts")+`.querySelector('footer').lastElementChild.textContent`,
		"Will catch up in 1 min 30 s · numbers show the lag in records")

	m.change(func() { m.settled = true })
	p.until("calm", panelOf("p-rec")+`.querySelector('.state b')?.textContent`, "Everything is up to date")
	p.until("no way that lags", `String(document.querySelectorAll('.topo .lag').length)`, "0")
	m.change(func() { m.fails = errors.New("the broker is away") })
	p.until("that it is old",
		`document.querySelector('.strip.warn')?.textContent.includes('Showing earlier data') + ''`, "true")
	for _, e := range p.errors() {
		if !strings.Contains(e, "503") {
			t.Errorf("the browser reports: %s", e)
		}
	}
}

func TestBrowserShowsOperationsOnAPhone(t *testing.T) {
	db := querytest.New()
	db.Watermark(time.Now())
	s := serve(t, db, "127.0.0.1:0", openMachinery().into)
	p := startBrowser(t).open(s.url+"/operations?group=entities", 360, 780)
	p.until("partitions", `String(document.querySelectorAll('.pgrid-t tbody .cell').length)`, "36")
	p.mustFit()
	p.mustBeNamed()
}

func TestBrowserShowsOperationsOfNothing(t *testing.T) {
	db := querytest.New()
	s := serve(t, db, "127.0.0.1:0")
	p := startBrowser(t).open(s.url+"/operations", 1280, 900)
	p.until("what there is of a server alone", `[...document.querySelectorAll('.state b')].map(e => e.textContent).join('; ')`,
		"No group is processing yet; Everything is up to date; No events yet; Live updates are off")
}
