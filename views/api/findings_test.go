package api_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"weir/topology/alert"
	"weir/topology/table"
	"weir/views/api"
)

// aFinding returns an operations alert that started some hours before noon.
func aFinding(id, rule string, hoursAgo int, hits ...*table.HitRef) *table.Alert {
	a := anAlert(id, rule, "order:"+id, 40)
	a.Typology, a.HitsKept, a.StartedMs = "operations", hits, noon.Add(-time.Duration(hoursAgo)*time.Hour).UnixMilli()
	return a
}

func waitingHit(order string, minor int64, currency string) *table.HitRef {
	return &table.HitRef{OrderId: order, RiskMinor: minor, Currency: currency, Awaiting: true}
}

func openWithFindings(t *testing.T) *shop {
	t.Helper()
	s := open(t)
	s.fraud.group, s.deps.Catalogue.Shop.Currency = takes, "EUR"
	shipped := &table.HitRef{OrderId: "o-3", RiskMinor: 900_00, Currency: "EUR", EndedMs: noon.UnixMilli()}
	charged := aFinding("charged", "duplicate_charge", 9, &table.HitRef{OrderId: "o-1", RiskMinor: 10_00, Currency: "EUR"})
	charged.Episode = alert.Ended
	closed, shadow := aFinding("closed", "late", 7, waitingHit("o-6", 1, "EUR")), aFinding("shadow", "late", 7, waitingHit("o-7", 1, "EUR"))
	closed.Status, shadow.Shadow = alert.Closed, true
	for _, a := range []*table.Alert{
		aFinding("late", "late", 5, waitingHit("o-1", 10_00, "EUR")),
		aFinding("twice", "late", 4, waitingHit("o-1", 10_00, "EUR"), waitingHit("o-2", 20_00, "EUR"), shipped),
		aFinding("shipped", "late", 8, shipped),
		aFinding("no-rate", "late", 3, waitingHit("o-4", 5000, "JPY")),
		aFinding("no-total", "late", 1, &table.HitRef{OrderId: "o-5", Currency: "EUR", RiskUnknown: true, Awaiting: true}),
		aFinding("sold-out", "sold_out", 2, &table.HitRef{}),
		charged, closed, shadow, anAlert("fraud", "card_testing", "ip:10.0.0.1", 90, "o-1"),
	} {
		s.alert(a)
	}
	return s
}

func (s *shop) findings(t *testing.T) (rows []string) {
	t.Helper()
	var list api.FindingList
	s.get(t, "/v1/findings", &list)
	for _, f := range list.Findings {
		money := "no money"
		if f.Money != nil {
			money = fmt.Sprint(f.Money.Text(), " without ", f.Money.LeftOut)
		}
		rows = append(rows, fmt.Sprintf("%s: %d alerts, %d orders, %s, %v to %v ago", f.Rule, f.Alerts, f.Orders, money,
			noon.Sub(f.Oldest).Hours(), noon.Sub(f.Newest).Hours()))
	}
	return rows
}

func TestFindingsCountEachWaitingOrderOnce(t *testing.T) {
	want := []string{
		"late: 4 alerts, 4 orders, 30.00 EUR without 2, 5 to 1 ago",
		"duplicate_charge: 1 alerts, 1 orders, 10.00 EUR without 0, 9 to 9 ago",
		"sold_out: 1 alerts, 0 orders, no money, 2 to 2 ago",
	}
	if got := openWithFindings(t).findings(t); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestResolvedAlertsKeepTheirStatusAndCanBeFiltered(t *testing.T) {
	s := openWithFindings(t)
	for filter, want := range map[string]int{"": 5, "include": 5, "exclude": 4, "only": 1} {
		var list api.AlertList
		if s.get(t, "/v1/alerts?rule=late&status=open&resolved="+filter, &list); list.Total != want {
			t.Errorf("resolved=%s: got %d alerts, want %d", filter, list.Total, want)
		}
		for _, a := range list.Alerts {
			if a.Resolved != (a.ID == "shipped") {
				t.Errorf("%s: resolved is %v", a.ID, a.Resolved)
			}
		}
	}
	var detail api.AlertDetail
	if s.get(t, "/v1/alerts/shipped", &detail); !detail.Resolved || detail.Alert.Status != alert.Open {
		t.Errorf("got resolved %v and status %s, want true and open", detail.Resolved, detail.Alert.Status)
	}
	s.problem(t, "/v1/alerts?resolved=yes", http.StatusUnprocessableEntity)
}

func TestClosingFindingsSparesNewerAlertsAndOtherRules(t *testing.T) {
	s := openWithFindings(t)
	body := fmt.Sprintf(`{"author":"ann","newest":%q}`, noon.Add(-3*time.Hour).Format(time.RFC3339))
	for rule, want := range map[string]int{"late": 3, "card_testing": 0} {
		var closed api.ClosedFindings
		if w := s.post(t, "/v1/findings/"+rule+"/close", nil, body, &closed); w.Code != 200 || closed.Alerts != want {
			t.Errorf("%s: got %d %s, want %d alerts", rule, w.Code, w.Body, want)
		}
	}
	got := s.findings(t)
	if want := "late: 1 alerts, 1 orders, unknown without 1, 1 to 1 ago"; len(got) != 3 || got[1] != want {
		t.Errorf("got %q, want %q second of three", got, want)
	}
}
