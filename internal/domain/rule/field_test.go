package rule

import (
	"strings"
	"testing"

	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/testkit/eventtest"
)

// matches reports whether a rule without features matches an event.
func matches(t *testing.T, condition string, f *Facts) bool {
	t.Helper()
	var out Observed
	load(t, "rules:\n  - id: r\n    on: "+f.Type.String()+"\n    when: "+condition+"\n").Observe(f, &out)
	return len(out.Findings) > 0
}

func TestFieldsOfPayments(t *testing.T) {
	detailed := func(kind event.Type) *Facts {
		f := paymentFacts()
		f.Type, f.Entry = kind, &table.Entry{Type: uint32(kind), PartId: "x1", Presumed: true,
			DisputeReason: "fraud", DisputeOutcome: "won", DeclineReason: "lost_or_stolen",
			Risk:   &table.Risk{HasScore: true, Level: "highest"},
			Checks: &table.Checks{Address: "pass", PostalCode: "fail", Cvc: "unavailable", ThreeDSecure: "fail"}}
		return f
	}
	for condition, kind := range map[string]event.Type{
		`capture.id == "x1" and capture.presumed and not known(refund_id)`:        event.PaymentCaptured,
		`refund_id == "x1" and not known(dispute.id)`:                             event.PaymentRefundFailed,
		`dispute.id == "x1" and dispute.reason == "fraud"`:                        event.PaymentDisputed,
		`dispute.outcome == "won" and not known(capture.id)`:                      event.PaymentDisputeClosed,
		`decline.reason in ["lost_or_stolen", "suspected_fraud"]`:                 event.PaymentFailed,
		`risk.score < 1 and risk.level == "highest"`:                              event.PaymentFraudWarning,
		`checks.address == "pass" and checks.postal_code == "fail"`:               event.PaymentAuthorized,
		`checks.cvc == "unavailable" and checks.three_d_secure != checks.address`: event.PaymentVoided,
	} {
		plain := paymentFacts()
		plain.Type, plain.Entry.Type = kind, uint32(kind)
		if with, without := matches(t, condition, detailed(kind)), matches(t, condition, plain); !with || without {
			t.Errorf("%s: matches with the details: %v, without them: %v", condition, with, without)
		}
	}
}

func TestMissingTermsHaveDefaults(t *testing.T) {
	usual := `terms.payment == "prepaid" and terms.shipping == "required" and terms.origin == "checkout" and ` +
		`terms.buyer == "account" and not known(terms.payment) and not known(terms.ship_by) and customer_age < 1d`
	if !matches(t, usual, orderFacts()) {
		t.Error("an order without terms doesn't have the defaults")
	}
	f := orderFacts()
	f.Order.Terms = &table.Terms{Payment: "on_invoice", Shipping: "none", Origin: "renewal", Buyer: "guest",
		ShipByMs: int64(f.At) + 2000}
	given := `terms.payment == "on_invoice" and terms.shipping == "none" and terms.origin == "renewal" and ` +
		`terms.buyer == "guest" and known(terms.payment) and terms.ship_by - at == 2s and not known(customer_age)`
	if !matches(t, given, f) {
		t.Error("an order's terms aren't seen")
	}
}

func TestEnumeratedValuesAreChecked(t *testing.T) {
	for _, f := range field.BuiltIn(field.Rules) {
		name := f.Name
		for _, condition := range []string{name + ` == "cod"`, name + ` in ["cod"]`} {
			_, err := parseAndCompile("", []byte("rules:\n  - id: r\n    on: payment.failed\n    when: "+condition+"\n"))
			if len(event.Choices(name)) > 0 && (err == nil || !strings.Contains(err.Error(), `"cod"`)) {
				t.Errorf("%s: got %v, want an error about the value", condition, err)
			}
		}
	}
}

func TestNewNamesShadowNothing(t *testing.T) {
	eventtest.Declare(t, event.Attribute{Name: "approx"}, event.Attribute{Name: "checks", Type: "number"})
	document := "features:\n"
	for _, name := range []string{"risk", "terms", "refund_id", "promised_at", "refunded"} {
		document += "  - {name: " + name + ", on: payment.failed, key: card, agg: count, windows: [1h]}\n"
		if IsReserved(name) {
			t.Errorf("%s is reserved", name)
		}
	}
	s := load(t, document+`rules:
  - id: r
    on: payment.failed
    when: >
      risk[1h] > 1 and refund_id > 1 and promised_at > 1 and risk.score > 1 and terms.buyer == "guest" and
      checks > 1 and checks.cvc == "fail" and approx == "x" and approx(amount, "EUR") > 1
`)
	if len(s.Rule("r").Parts) != 1 || IsReserved("approx") {
		t.Error("the features aren't used, or approx is reserved")
	}
	for expression, want := range map[string]bool{
		`approx == "x"`: true, `approx(total, "EUR") == 5`: false, "client.network": true,
		`checks.address == "fail"`: false, "terms.buyer": false,
	} {
		if got := ReadsPersonal(expression, false); got != want {
			t.Errorf("%s is personal: %v, want %v", expression, got, want)
		}
	}
}

func TestTheIPEntityIsTheNetworkButConditionsAreExact(t *testing.T) {
	s := load(t, `rules:
  - {id: many, entity: ip, when: count(1h) > 1}
  - {id: unpaid, entity: ip, expect: {event: paid, within: 1h, after: created}}
`)
	for ip, want := range map[string]string{
		"198.51.100.9": "ip:198.51.100.9", "2001:db8:1:2::7": "ip:2001:db8:1:2::/64", "10.0.0.5": "order:o1",
	} {
		f, o := orderFacts(), life()
		f.Order.Client.Ip, o.Client.Ip = ip, ip
		var out Observed
		s.Observe(f, &out)
		got := "order:o1"
		for _, observation := range out.Observations {
			got = observation.Key
		}
		if hits, _ := s.Judge("o1", o, 0, forever, 0); got != want || len(hits) != 1 || hits[0].Entity != want {
			t.Errorf("%s: counted for %s, with the hits %v; want %s", ip, got, hits, want)
		}
		if !matches(t, `ip == "`+ip+`" and ip != "2001:db8:1:2::8"`, f) {
			t.Errorf("%s isn't compared exactly", ip)
		}
	}
}

func TestADisputeHasTheCardClientAndPayerOfItsPayment(t *testing.T) {
	payment := capture1("12:05", 2000, "p1")
	payment.Card, payment.Client = &table.Card{Fingerprint: "f1"}, &table.Client{DeviceId: "d1"}
	payment.CustomerId, payment.EmailHash = "c9", "e9"
	dispute := happens(event.PaymentDisputed, "13:00", "p1")
	f := &Facts{Type: event.PaymentDisputed, At: at("13:00"), OrderID: "o1", Entry: dispute,
		Order: &table.Order{Entries: []*table.Entry{payment, dispute}}}
	if !matches(t, `card == "f1" and device == "d1" and customer == "c9" and email == "e9"`, f) {
		t.Error("the dispute doesn't know its payment")
	}
}
