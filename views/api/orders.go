package api

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/alert"
	"weir/topology/assessment"
	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/outcome"
	"weir/topology/table"
	"weir/views/query"
)

// Money is an amount in minor units of its currency.
type Money = alert.Money

func money(minor int64, currency string) Money {
	m := Money{Amount: strconv.FormatInt(minor, 10), Currency: currency}
	m.Exponent, _ = event.Exponent(currency)
	return m
}

// moneyIf is an amount that may be unknown.
func moneyIf(known bool, minor int64, currency string) Money {
	m := money(minor, currency)
	m.Unknown = !known
	return m
}

// amountOf is what an event says of money; nil where its kind has none.
func amountOf(e *table.Entry) *Money {
	if e.Currency == "" {
		return nil
	}
	m := moneyIf(!e.NoAmount, e.AmountMinor, e.Currency)
	return &m
}

// Order is the body of GET /v1/orders/{id}.
type Order struct {
	OrderID    string      `json:"order_id"`
	Partition  int32       `json:"partition"`
	Status     string      `json:"status" enum:"waiting,created,paid,dispatched,partly_delivered,delivered,cancelled,deleted" doc:"waiting means that payments or shipments arrived before the order itself"`
	Facts      *Facts      `json:"facts" doc:"null while the status is waiting"`
	State      OrderState  `json:"state"`
	Attributes []Attribute `json:"attributes,omitempty" doc:"custom fields, each with its value from the last event that has it"`
	Timeline   []Entry     `json:"timeline" doc:"all applied events, ordered by event time"`
	Meta       query.Meta  `json:"meta"`

	Outcome OrderOutcome `json:"outcome"`
	Labels  []OrderLabel `json:"labels,omitempty" doc:"label events, oldest first"`

	RiskStatus  outcome.Status      `json:"risk_status" enum:"approved,review,challenged,held,blocked"`
	RiskReasons []assessment.Reason `json:"risk_reasons,omitempty" doc:"the verdict's reasons, the deciding one first"`
	RiskHistory []RiskChange        `json:"risk_history,omitempty" doc:"changes of the risk status, oldest first"`
	CaseID      string              `json:"case_id,omitempty" doc:"the case that has the order"`
}

// RiskChange is a change of an order's risk status.
type RiskChange struct {
	RiskStatus outcome.Status `json:"risk_status" enum:"approved,review,challenged,held,blocked"`
	Time       time.Time      `json:"time"`
	Rules      []string       `json:"rules,omitempty" doc:"the rules behind it, the deciding one first"`
	Lists      []string       `json:"lists,omitempty" doc:"the lists behind it"`
}

// Facts are what order.created told, and the current total.
type Facts struct {
	CreatedAt         time.Time  `json:"created_at"`
	Number            string     `json:"number,omitempty" doc:"the order number that customers see"`
	Store             string     `json:"store,omitempty"`
	CustomerID        string     `json:"customer_id"`
	CustomerSince     *time.Time `json:"customer_created_at,omitempty"`
	Total             Money      `json:"total"`
	CreatedTotal      Money      `json:"created_total" doc:"the total at creation, as counted in gmv"`
	Region            string     `json:"region,omitempty"`
	Country           string     `json:"country,omitempty"`
	Channel           string     `json:"channel,omitempty"`
	Category          string     `json:"category,omitempty"`
	Coupon            string     `json:"coupon,omitempty"`
	PromisedAt        *time.Time `json:"promised_at,omitempty"`
	BillingCountry    string     `json:"billing_country,omitempty"`
	ShippingCountry   string     `json:"shipping_country,omitempty"`
	ShippingAddressID string     `json:"shipping_address_hash,omitempty"`
	EmailHash         string     `json:"email_hash,omitempty"`
	EmailDomain       string     `json:"email_domain,omitempty"`
	Client            *Client    `json:"client,omitempty"`
	Terms             *Terms     `json:"terms,omitempty"`
	Items             []Item     `json:"items"`
}

// Terms says how an order was placed, and how it is to be paid and delivered.
type Terms struct {
	Payment  string     `json:"payment,omitempty" doc:"prepaid, on_delivery or on_invoice; missing counts as prepaid"`
	Shipping string     `json:"shipping,omitempty" doc:"required, none or pickup"`
	ShipBy   *time.Time `json:"ship_by,omitempty" doc:"when a pre-order is due to leave"`
	Origin   string     `json:"origin,omitempty" doc:"checkout, renewal, till, staff or marketplace"`
	Buyer    string     `json:"buyer,omitempty" doc:"account or guest"`
}

// Risk is the payment provider's assessment of a payment.
type Risk struct {
	Score *float64 `json:"score,omitempty" doc:"0 to 100"`
	Level string   `json:"level,omitempty" doc:"normal, elevated or highest"`
}

// Checks are the results of the issuer's checks of a payment.
type Checks struct {
	Address      string `json:"address,omitempty" doc:"pass, fail or unavailable"`
	PostalCode   string `json:"postal_code,omitempty" doc:"pass, fail or unavailable"`
	CVC          string `json:"cvc,omitempty" doc:"pass, fail or unavailable"`
	ThreeDSecure string `json:"three_d_secure,omitempty" doc:"pass, fail or unavailable"`
}

// Client is where the shopper came from.
type Client struct {
	IP        string `json:"ip,omitempty"`
	DeviceID  string `json:"device_id,omitempty"`
	SessionID string `json:"session_id,omitempty"`
	UserAgent string `json:"user_agent,omitempty"`
}

// Item is one line of an order.
type Item struct {
	ProductID string `json:"product_id"`
	Name      string `json:"name,omitempty" doc:"product name, if the shop provided one"`
	Category  string `json:"category,omitempty"`
	SellerID  string `json:"seller_id,omitempty"`
	Quantity  int64  `json:"quantity"`
	Price     Money  `json:"price" doc:"unit price"`
}

// OrderState follows from the timeline.
type OrderState struct {
	Captured     *Money     `json:"captured" doc:"in the order's currency"`
	Refunded     *Money     `json:"refunded"`
	PaidAt       *time.Time `json:"paid_at" doc:"when the captured amount reached the total"`
	DispatchedAt *time.Time `json:"dispatched_at"`
	DeliveredAt  *time.Time `json:"delivered_at" doc:"when the last parcel was delivered; null while any is outstanding"`
	CancelledAt  *time.Time `json:"cancelled_at"`
	DeletedAt    *time.Time `json:"deleted_at,omitempty" doc:"when the shop deleted the order"`
	LastEventAt  *time.Time `json:"last_event_at"`
	Duplicates   int64      `json:"duplicates" doc:"number of duplicate events detected"`
	Findings     []string   `json:"findings"`
	Raised       []Raised   `json:"raised" doc:"rules that match this order on its own, by its amounts, event sequence or missing events"`
}

// Raised is a rule that holds of an order.
type Raised struct {
	Rule   string `json:"rule"`
	Entity string `json:"entity" doc:"the entity that the alert is about" example:"order:o-1001"`
}

// Card is what a payment told of its card.
type Card struct {
	Fingerprint string `json:"fingerprint,omitempty"`
	BIN         string `json:"bin,omitempty"`
	Last4       string `json:"last4,omitempty"`
	Country     string `json:"country,omitempty"`
	Funding     string `json:"funding,omitempty"`
}

// Entry is one event of an order's life.
type Entry struct {
	ID         string     `json:"id,omitempty" doc:"event id"`
	Type       string     `json:"type"`
	Time       time.Time  `json:"time" doc:"event time"`
	ArrivedAt  *time.Time `json:"arrived_at" doc:"the record's Kafka timestamp"`
	Topic      string     `json:"topic"`
	Partition  int32      `json:"partition"`
	Offset     int64      `json:"offset"`
	Amount     *Money     `json:"amount,omitempty"`
	Source     string     `json:"source,omitempty" doc:"payment method or carrier"`
	Reference  string     `json:"reference,omitempty" doc:"payment or shipment id"`
	Country    string     `json:"country,omitempty" doc:"country of the card or shipment"`
	Reason     string     `json:"reason,omitempty" doc:"decline code or cancellation reason"`
	ExpectedAt *time.Time `json:"expected_at,omitempty"`
	Card       *Card      `json:"card,omitempty"`
	Client     *Client    `json:"client,omitempty" doc:"the client that made the payment"`
	Counted    bool       `json:"counted" doc:"false while the event is waiting for its order"`

	Undone         bool    `json:"undone,omitempty" doc:"no longer counts: another event undid, replaced or covers it"`
	Imported       bool    `json:"imported,omitempty" doc:"the event comes from an import"`
	TimeAssumed    bool    `json:"time_assumed,omitempty" doc:"its time is borrowed from an earlier step"`
	Stated         *Money  `json:"stated,omitempty" doc:"what a summary reported; its amount is the uncovered part"`
	Presumed       bool    `json:"presumed,omitempty" doc:"the capture was inferred from an authorization"`
	PartID         string  `json:"part_id,omitempty" doc:"id of the capture, refund or dispute"`
	DeclineReason  string  `json:"decline_reason,omitempty" doc:"the decline code in weir's own vocabulary"`
	DisputeReason  string  `json:"dispute_reason,omitempty"`
	DisputeOutcome string  `json:"dispute_outcome,omitempty" doc:"won, lost or withdrawn"`
	Risk           *Risk   `json:"risk,omitempty"`
	Checks         *Checks `json:"checks,omitempty"`

	Attributes []Attribute `json:"attributes,omitempty" doc:"custom fields of this event"`
}

type orderInput struct {
	ID string `path:"id" maxLength:"512" doc:"the order's id" example:"o-1001"`
	Freshness
}

type orderOutput struct{ Body Order }

func (s *server) getOrder(ctx context.Context, in *orderInput) (*orderOutput, error) {
	progress := s.Orders.Progress()
	if err := in.enough(progress, s.Now()); err != nil {
		return nil, err
	}
	row, partition, err := s.Orders.Get(in.ID)
	if err != nil {
		return nil, s.problem(err)
	}
	if row == nil {
		detail := fmt.Sprintf("there is no order %q", in.ID)
		if progress.Present < progress.Expected {
			detail += fmt.Sprintf(" in the %d of %d partitions that are recovered; try again", progress.Present, progress.Expected)
			return nil, tryAgain(huma.Error503ServiceUnavailable(detail))
		}
		if s.isArchived(in.ID) {
			detail += " any more: it is archived, so it still counts in figures, but its details have expired"
		}
		return nil, s.notFound(detail, in.ID, progress)
	}
	ctx, cancel := context.WithTimeout(ctx, outcomeWithin)
	defer cancel()
	order := s.orderOf(in.ID, partition, row, progress.Meta())
	order.Outcome = s.outcomeOf(ctx, row)
	s.setRisk(ctx, &order, row)
	return &orderOutput{order}, nil
}

func instant(ms int64) *time.Time {
	if ms == 0 {
		return nil
	}
	t := event.UnixMilli(ms).Time()
	return &t
}

func (d *Deps) orderOf(id string, partition int32, row *table.Order, meta query.Meta) Order {
	o := Order{OrderID: id, Partition: partition, Status: metric.StatusOf(row), Meta: meta, Timeline: make([]Entry, 0, len(row.Entries)),
		Attributes: attributesOf(row.AttributeValues()),
		State: OrderState{PaidAt: instant(row.PaidAtMs), DispatchedAt: instant(row.DispatchedAtMs), DeliveredAt: instant(metric.DeliveredAt(row)),
			CancelledAt: instant(row.CancelledAtMs), LastEventAt: instant(row.LastAtMs), Duplicates: row.Duplicates, Findings: append([]string{}, row.Findings...),
			DeletedAt: instant(row.DeletedAtMs()), Raised: make([]Raised, 0, len(row.Raised))}}
	for _, r := range row.Raised {
		o.State.Raised = append(o.State.Raised, Raised{r.Rule, r.Entity})
	}
	if row.Created {
		o.Facts = factsOf(row, d.nameOf)
		captured, refunded := money(row.CapturedMinor, row.Currency), money(row.RefundedMinor, row.Currency)
		o.State.Captured, o.State.Refunded = &captured, &refunded
	}
	for _, e := range row.Entries {
		entry := Entry{ID: e.EventId, Type: e.EventType().String(),
			Time: event.UnixMilli(e.AtMs).Time(), ArrivedAt: instant(e.ArrivedAtMs),
			Topic: e.Topic, Partition: e.PartitionOr(partition), Offset: e.Offset, Source: e.Source, Reference: e.Reference, Country: e.Country,
			Reason: e.Reason, ExpectedAt: instant(e.ExpectedAtMs), Client: clientOf(e.Client), Counted: e.Counted,
			Amount: amountOf(e), Attributes: attributesOf(e.Attributes)}
		entry.Undone, entry.Imported, entry.TimeAssumed = e.Undone, e.Imported, e.TimeAssumed
		entry.setPayment(e)
		o.Timeline = append(o.Timeline, entry)
	}
	ended, cancel := context.WithCancel(context.Background())
	cancel() // live push must not wait
	o.Outcome, o.Labels = d.outcomeOf(ended, row), labelsOf(row)
	return o
}

// setPayment copies the details of a stored payment event.
func (out *Entry) setPayment(e *table.Entry) {
	out.Presumed, out.PartID, out.DeclineReason = e.Presumed, e.PartId, e.DeclineReason
	out.DisputeReason, out.DisputeOutcome = e.DisputeReason, e.DisputeOutcome
	if e.Summary && e.Currency != "" {
		out.Stated = new(moneyIf(!e.NoAmount, e.StatedMinor, e.Currency))
	}
	if c := e.Card; c != nil {
		out.Card = &Card{c.Fingerprint, c.Bin, c.Last4, c.Country, c.Funding}
	}
	if r := e.Risk; r != nil {
		out.Risk = &Risk{Level: r.Level}
		if r.HasScore {
			out.Risk.Score = new(r.Score)
		}
	}
	if c := e.Checks; c != nil {
		out.Checks = &Checks{c.Address, c.PostalCode, c.Cvc, c.ThreeDSecure}
	}
}

// nameOf is the name of a product, "" if it isn't known.
func (d *Deps) nameOf(product string) string {
	if d.ProductName == nil {
		return ""
	}
	return d.ProductName(product)
}

func factsOf(row *table.Order, nameOf func(product string) string) *Facts {
	f := &Facts{CreatedAt: event.UnixMilli(row.CreatedAtMs).Time(), CustomerID: row.CustomerId, CustomerSince: instant(row.CustomerCreatedAtMs),
		Total:        moneyIf(row.HasTotal(false), row.TotalMinor, row.Currency),
		CreatedTotal: moneyIf(row.HasCreatedTotal(), row.CreatedTotalMinor, row.Currency),
		Region:       row.Region, Country: row.Country, Channel: row.Channel, Category: row.Category, Coupon: row.Coupon, PromisedAt: instant(row.PromisedAtMs),
		BillingCountry: row.BillingCountry, ShippingCountry: row.ShippingCountry, ShippingAddressID: row.ShippingAddressHash,
		EmailHash: row.EmailHash, EmailDomain: row.EmailDomain, Number: row.Number, Store: row.Store,
		Items: make([]Item, 0, len(row.Items))}
	f.Client = clientOf(row.Client)
	if t := row.Terms; t != nil {
		f.Terms = &Terms{t.Payment, t.Shipping, instant(t.ShipByMs), t.Origin, t.Buyer}
	}
	for _, it := range row.Items {
		f.Items = append(f.Items, Item{it.ProductId, cmp.Or(nameOf(it.ProductId), it.Name), it.Category, it.SellerId,
			it.Quantity, moneyIf(!it.NoPrice, it.PriceMinor, row.Currency)})
	}
	return f
}

func clientOf(c *table.Client) *Client {
	if c == nil || c.Ip == "" && c.DeviceId == "" && c.SessionId == "" && c.UserAgent == "" {
		return nil
	}
	return &Client{c.Ip, c.DeviceId, c.SessionId, c.UserAgent}
}
