// Package bodies has the parts that the responses of several features share, such as money, cards and custom fields.
package bodies

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/internal/domain/access"
	"weir/internal/domain/alert"
	"weir/internal/domain/assessment"
	"weir/internal/domain/field"
	"weir/internal/domain/outcome"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/event/provider"
	"weir/views/facts/links"
	"weir/views/route"
	"weir/views/route/personal"
)

// Feature declares the masks of these types. It has no routes.
func Feature() route.Feature {
	return route.Feature{Name: "bodies", Masks: []route.Mask{
		route.Impersonal[alert.Money](),
		route.Shows[OrderSummary]("OrderID Number Status Country RiskStatus"),
		route.Shows[Card]("Country Funding"),
		route.Edits("Name Value Help", maskAttribute),
		route.Impersonal[CaseMoney](),
	}}
}

// Mapped converts each item of a list. The result is never nil, so that it is encoded as [].
func Mapped[From, To any](items []From, convert func(*From) To) []To {
	out := make([]To, len(items))
	for i := range items {
		out[i] = convert(&items[i])
	}
	return out
}

// CaseMoneyOf converts the value of some orders.
func CaseMoneyOf(m *alert.Value) CaseMoney {
	base := MoneyOf(m.Minor, m.Currency)
	out := CaseMoney{Amount: base.Amount, Currency: base.Currency, Exponent: base.Exponent, Orders: m.Orders,
		LeftOut: m.LeftOut, Unknown: m.Orders > 0 && m.LeftOut == m.Orders}
	for _, currency := range slices.Sorted(maps.Keys(m.Unconverted)) {
		out.Unconverted = append(out.Unconverted, MoneyOf(m.Unconverted[currency], currency))
	}
	return out
}

// CaseMoney is the value of some orders in the base currency. Each order counts once.
type CaseMoney struct {
	Amount      string        `json:"amount" doc:"minor units, as a string because it can exceed 2^53"`
	Currency    string        `json:"currency" doc:"the base currency; empty while the shop has none"`
	Exponent    int           `json:"exponent" doc:"decimal places of the currency"`
	Unknown     bool          `json:"unknown,omitempty" doc:"there are orders, but amount includes none of them"`
	Orders      int           `json:"orders" doc:"including those left out"`
	LeftOut     int           `json:"orders_left_out,omitempty" doc:"orders without a total or an exchange rate"`
	Unconverted []alert.Money `json:"unconverted,omitempty" doc:"the orders without an exchange rate, by currency"`
}

// MoneyCells returns three cells: the amount, its currency and its exponent.
func MoneyCells(m *alert.Money) []any {
	if m == nil {
		return []any{nil, nil, route.Decimals{}}
	}
	if m.Unknown {
		return []any{nil, m.Currency, route.Decimals{Exponent: &m.Exponent}}
	}
	return []any{route.Amount{Minor: m.Amount, Exponent: &m.Exponent}, m.Currency,
		route.Decimals{Exponent: &m.Exponent}}
}

// OrderSummary is an order in a list.
type OrderSummary struct {
	OrderID     string       `json:"order_id"`
	Number      string       `json:"number,omitempty" doc:"the order number that customers see"`
	Status      string       `json:"status" enum:"waiting,created,paid,dispatched,partly_delivered,delivered,cancelled,deleted"`
	CreatedAt   *time.Time   `json:"created_at" doc:"null until the order's creation event arrives"`
	LastEventAt *time.Time   `json:"last_event_at"`
	Total       *alert.Money `json:"total" doc:"null until the order's creation event arrives"`
	Captured    *alert.Money `json:"captured"`
	Refunded    *alert.Money `json:"refunded"`
	Country     string       `json:"country,omitempty"`

	Attributes []Attribute `json:"attributes,omitempty" doc:"custom fields"`

	RiskStatus outcome.Status `json:"risk_status" enum:"approved,review,challenged,held,blocked"`
}

// SummaryOf describes an order for a list.
func SummaryOf(id string, row *table.Order) OrderSummary {
	o := OrderSummary{OrderID: id, Number: row.Number, Status: field.StatusOf(row), LastEventAt: Instant(row.LastAtMs),
		Attributes: AttributesOf(row.AttributeValues()), RiskStatus: outcome.StatusOf(row)}
	if row.Created {
		created := event.UnixMilli(row.CreatedAtMs).Time()
		total := MoneyIf(row.HasTotal(false), row.TotalMinor, row.Currency)
		captured, refunded := MoneyOf(row.CapturedMinor, row.Currency), MoneyOf(row.RefundedMinor, row.Currency)
		o.CreatedAt, o.Total, o.Captured, o.Refunded, o.Country = &created, &total, &captured, &refunded, row.Country
	}
	return o
}

// ForCheckout removes from reasons what a checkout's token may not see: entities, alerts, and observed values,
// which tell a shopper's history. For other roles, it returns the reasons unchanged.
func ForCheckout(ctx context.Context, reasons []assessment.Reason) []assessment.Reason {
	if access.From(ctx).Role != access.Checkout {
		return reasons
	}
	reasons = slices.Clone(reasons)
	for i := range reasons {
		reasons[i].Entity, reasons[i].Alert, reasons[i].Observed = "", "", nil
	}
	return reasons
}

// CardOf converts a stored card, which may be nil.
func CardOf(c *table.Card) *Card {
	if c == nil {
		return nil
	}
	return &Card{c.Fingerprint, c.Bin, c.Last4, c.Country, c.Funding}
}

// HideComment replaces free text written by a user. It could mention anyone, in any spelling, so no part of it is safe
// to show.
func HideComment(text *string) {
	if *text != "" {
		*text = "(hidden for your role)"
	}
}

// HideDefinition replaces the YAML of a rule or metric if one of its conditions contains personal data.
func HideDefinition(yaml *string) {
	if personal.HasConstants(*yaml) {
		*yaml = "# hidden for your role: a condition contains personal data\n"
	}
}

// HideRule is like HideDefinition, and also removes the rule's tests, whose events may have been copied from real ones.
func HideRule(yaml *string) {
	HideDefinition(yaml)
	*yaml = personal.WithoutTests(*yaml)
}

// Enforcement says what keeps a decision's held orders from shipping.
type Enforcement struct {
	By         []string `json:"by" doc:"verdicts: the shop asks for them"`
	Unenforced int      `json:"unenforced" doc:"held orders that nothing stops; the summary says so too"`
	Observing  bool     `json:"observing,omitempty" doc:"nothing is enforced, because decide.mode is observe"`
}

// TransformSchema lists the values of By.
func (Enforcement) TransformSchema(_ huma.Registry, s *huma.Schema) *huma.Schema {
	by := []any{"webhook"}
	for _, p := range provider.All() {
		if p.HasHolds {
			by = append(by, p.Name)
		}
	}
	s.Properties["by"].Items.Enum = append(by, "verdicts", "demo")
	return s
}

// MoneyOf returns an amount with its currency's exponent.
func MoneyOf(minor int64, currency string) alert.Money {
	m := alert.Money{Amount: strconv.FormatInt(minor, 10), Currency: currency}
	m.Exponent, _ = event.Exponent(currency)
	return m
}

// MoneyIf is an amount that may be unknown.
func MoneyIf(known bool, minor int64, currency string) alert.Money {
	m := MoneyOf(minor, currency)
	m.Unknown = !known
	return m
}

// AmountOf is what an event says of money; nil where its kind has none.
func AmountOf(e *table.Entry) *alert.Money {
	if e.Currency == "" {
		return nil
	}
	m := MoneyIf(!e.NoAmount, e.AmountMinor, e.Currency)
	return &m
}

// Card is what a payment told of its card.
type Card struct {
	Fingerprint string `json:"fingerprint,omitempty"`
	BIN         string `json:"bin,omitempty"`
	Last4       string `json:"last4,omitempty"`
	Country     string `json:"country,omitempty"`
	Funding     string `json:"funding,omitempty"`
}

// Instant converts Unix milliseconds to a time, and 0 to nil.
func Instant(ms int64) *time.Time {
	if ms == 0 {
		return nil
	}
	t := event.UnixMilli(ms).Time()
	return &t
}

// ScoresForCheckout removes the inputs behind scores for a checkout's token, as ForCheckout does for reasons.
func ScoresForCheckout(ctx context.Context, scores []assessment.ModelScore) []assessment.ModelScore {
	if access.From(ctx).Role != access.Checkout {
		return scores
	}
	scores = slices.Clone(scores)
	for i := range scores {
		scores[i].Drivers = nil
	}
	return scores
}

// Links returns the index of each entity's orders.
type Links func(ctx context.Context) (index *links.Index, complete bool, err error)
