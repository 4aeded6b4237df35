package dashboard_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"weir/internal/dev/testkit/querytest"
	"weir/views/api"
	"weir/views/live"
)

// machinery is an installation with live clients, a receiver, and a source that is behind the others.
type machinery struct {
	mu    sync.Mutex
	fails error
}

func (m *machinery) into(served *api.Deps, _ *live.Config) { served.Status = m }

func (m *machinery) change(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

func of[T any](v T) *T { return &v }

const partitions = 12

// Status implements api.StatusSource.
func (m *machinery) Status(context.Context) (api.Status, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now().UTC()
	st := api.Status{Counters: map[string]int64{}, Measured: api.Measured{At: &now, Over: 30}, Webhooks: []api.WebhookStatus{{Receiver: "fraud-desk", Instances: 1, LagRecords: 3, LagSeconds: of(2.0)}},
		Live: &api.LiveStatus{Connections: 148, Subscriptions: 444, BytesRate: of(212_000.0), MergedShare: of(0.031), Closed: map[string]int64{"4410": 2}},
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
	m := new(machinery)
	db := querytest.New()
	db.Watermark(time.Now())
	s := serve(t, db, "127.0.0.1:0", m.into)
	p := startBrowser(t).open(s.url+"/operations", 1280, 1400)
	p.until("what holds the watermark", panelOf("p-skew")+`.querySelector('footer').textContent`,
		"shipments p4 is holding back the watermark, 41 s behind the newest event")
	p.until("clients", panelOf("p-live")+`.querySelector('dl').innerText.replace(/\s+/g, ' ')`, "Clients 148 Sent 212 kB/s Merged 3.1% Gaps 0 since start")
	p.until("why connections were closed", panelOf("p-live")+`.querySelector('footer').textContent`,
		"444 subscriptions · closed by this server: 2 × 4410 too slow")
	p.until("a receiver", `document.querySelector('.hooks').innerText.replace(/\s+/g, ' ')`, "Fraud-desk 3 events behind, 2.0 s")
	p.mustBeNamed()
	p.mustFit()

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
	s := serve(t, db, "127.0.0.1:0", new(machinery).into)
	p := startBrowser(t).open(s.url+"/operations", 360, 780)
	p.until("partitions", `String(document.querySelectorAll('.skew .track i').length)`, "36")
	p.mustFit()
	p.mustBeNamed()
}

func TestBrowserShowsOperationsOfNothing(t *testing.T) {
	db := querytest.New()
	s := serve(t, db, "127.0.0.1:0")
	p := startBrowser(t).open(s.url+"/operations", 1280, 900)
	p.until("what there is of a server alone", `[...document.querySelectorAll('.state b')].map(e => e.textContent).join('; ')`,
		"No events yet; Live updates are off")
}
