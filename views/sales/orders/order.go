// Package orders is the home of orders in the API. It lists them with views/facts/orderlist, or from the facts.
package orders

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/internal/domain/access"
	"weir/internal/domain/alert"
	"weir/internal/domain/assessment"
	"weir/internal/domain/field"
	"weir/internal/domain/lists"
	"weir/internal/domain/marks"
	"weir/internal/domain/outcome"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/views/figures/questions"
	"weir/views/fraud/cases"
	"weir/views/fraud/labels"
	"weir/views/fraud/verdicts"
	"weir/views/query"
	"weir/views/route"
	"weir/views/route/bodies"
	"weir/views/route/personal"
)

// Routes serves single orders and lists of them.
type Routes struct {
	*route.Server
	OrderList      OrderLister
	OrderRetention time.Duration // how long an order is kept after its last event; 0: unknown
	// FindArchived returns the ids that have an archived order. It is nil in weir order.
	FindArchived func(ctx context.Context, ids []string) (map[string]bool, error)
	Questions    *questions.Routes
	ProductName  func(id string) string
	Verdicts     *verdicts.Judge // nil if there are no rules
	Cases        *cases.Service
	Labels       *labels.Service // nil in weir order, where no order becomes good by age
	Lists        *lists.Table    // has the decisions on orders; nil in weir order
}

// Feature returns what the feature adds to a view server.
func (s *Routes) Feature() route.Feature {
	return route.Feature{Name: "orders", Routes: s.routes, Masks: masks,
		Exports: []route.Export{route.Exports(OrderList.table)}}
}

var masks = []route.Mask{
	route.Impersonal[Item](),
	route.Impersonal[Units](),
	route.Impersonal[Terms](),
	route.Impersonal[Risk](),
	route.Impersonal[Checks](),
	route.Shows[orderOutput]("ETag"),
	route.Shows[Order]("OrderID Status RiskStatus CaseID Revision"),
	route.Impersonal[RiskChange](),
	route.Shows[OrderList]("Zone Warnings"),
	route.Shows[ListedOrder](
		"ID Number Store State Country Region Channel Method DeclineCode Carrier Product RiskStatus Outcome"),
	route.Shows[OrderState]("Findings"),
	route.Impersonal[OrderOutcome](),
	route.Impersonal[OrderLabel](),
	route.Shows[Facts]("Number Store Region Country Channel Category Coupon BillingCountry ShippingCountry"),
	route.Edits("ID Type Topic Source Reference Country Reason PartID DeclineReason DisputeReason DisputeOutcome",
		maskEntry),
	route.Shows[Raised]("Rule"),
	route.Shows[Client](""),
}

func maskEntry(m *personal.Mask, e *Entry) {
	t, _ := event.ParseType(e.Type) // the zero type has the stricter test
	e.Reason = m.Label(t.ReasonField(), e.Reason)
}

func (s *Routes) routes(r route.Router) {
	route.Add(r, access.Viewer, route.Op{ID: "get-order", Path: "GET /v1/orders/{id}", Tag: "orders",
		Follows: route.OnOrders | route.OnAlerts | route.OnTimer,
		Audit:   access.ActionView, Summary: "Get an order with its state and event timeline", Errors: []int{404, 503}},
		s.getOrder)
	s.registerOrderList(r)
}

// Order is the body of GET /v1/orders/{id}.
type Order struct {
	OrderID    string             `json:"order_id"`
	Partition  int32              `json:"partition"`
	Status     string             `json:"status" enum:"waiting,created,paid,dispatched,partly_delivered,delivered,cancelled,deleted" doc:"waiting means that payments or shipments arrived before the order itself"`
	Facts      *Facts             `json:"facts" doc:"null while the status is waiting"`
	State      OrderState         `json:"state"`
	Attributes []bodies.Attribute `json:"attributes,omitempty" doc:"custom fields, each with its value from the last event that has it"`
	Timeline   []Entry            `json:"timeline" doc:"all applied events, ordered by event time"`
	Meta       query.Meta         `json:"meta"`

	Outcome OrderOutcome `json:"outcome"`
	Labels  []OrderLabel `json:"labels,omitempty" doc:"reports that the order is fraud or good, oldest first"`

	RiskStatus  outcome.Status      `json:"risk_status" enum:"approved,review,challenged,held,blocked"`
	RiskReasons []assessment.Reason `json:"risk_reasons,omitempty" doc:"the verdict's reasons, the deciding one first"`
	RiskHistory []RiskChange        `json:"risk_history,omitempty" doc:"changes of the risk status, oldest first"`
	CaseID      string              `json:"case_id,omitempty" doc:"the case that has the order"`
	Revision    string              `json:"revision,omitempty" doc:"changes with its events and decisions; for If-Match"`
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
	CreatedAt         time.Time    `json:"created_at"`
	Number            string       `json:"number,omitempty" doc:"the order number that customers see"`
	Store             string       `json:"store,omitempty"`
	CustomerID        string       `json:"customer_id"`
	CustomerSince     *time.Time   `json:"customer_created_at,omitempty"`
	Total             alert.Money  `json:"total"`
	CreatedTotal      alert.Money  `json:"created_total" doc:"the total at creation, as counted in gmv"`
	Tax               *alert.Money `json:"tax,omitempty" doc:"the tax in the total, if the shop stated it"`
	Shipping          *alert.Money `json:"shipping,omitempty" doc:"the shipping in the total, if the shop stated it"`
	Region            string       `json:"region,omitempty"`
	Country           string       `json:"country,omitempty"`
	Channel           string       `json:"channel,omitempty"`
	Category          string       `json:"category,omitempty"`
	Coupon            string       `json:"coupon,omitempty"`
	PromisedAt        *time.Time   `json:"promised_at,omitempty"`
	BillingCountry    string       `json:"billing_country,omitempty"`
	ShippingCountry   string       `json:"shipping_country,omitempty"`
	ShippingAddressID string       `json:"shipping_address_hash,omitempty"`
	ShippingDoorID    string       `json:"shipping_door_hash,omitempty" doc:"the same for all spellings of the address"`
	EmailHash         string       `json:"email_hash,omitempty"`
	EmailDomain       string       `json:"email_domain,omitempty"`
	Client            *Client      `json:"client,omitempty"`
	Terms             *Terms       `json:"terms,omitempty"`
	Items             []Item       `json:"items"`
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
	ProductID string      `json:"product_id"`
	Name      string      `json:"name,omitempty" doc:"product name, if the shop provided one"`
	Category  string      `json:"category,omitempty"`
	SellerID  string      `json:"seller_id,omitempty"`
	Quantity  int64       `json:"quantity"`
	Price     alert.Money `json:"price" doc:"unit price"`

	ID       string       `json:"id,omitempty" doc:"id of the line"`
	Discount *alert.Money `json:"discount,omitempty" doc:"taken off the whole line"`
}

// Units are some units of one of an order's lines.
type Units struct {
	ProductID string `json:"product_id"`
	Name      string `json:"name,omitempty"`
	Quantity  int64  `json:"quantity"`
}

// OrderState follows from the timeline.
type OrderState struct {
	Captured     *alert.Money `json:"captured" doc:"in the order's currency"`
	Refunded     *alert.Money `json:"refunded"`
	PaidAt       *time.Time   `json:"paid_at" doc:"when the captured amount reached the total"`
	DispatchedAt *time.Time   `json:"dispatched_at"`
	DeliveredAt  *time.Time   `json:"delivered_at" doc:"when the last parcel was delivered; null while any is outstanding"`
	CancelledAt  *time.Time   `json:"cancelled_at"`
	DeletedAt    *time.Time   `json:"deleted_at,omitempty" doc:"when the shop deleted the order"`
	LastEventAt  *time.Time   `json:"last_event_at"`
	Duplicates   int64        `json:"duplicates" doc:"number of duplicate events detected"`
	Findings     []string     `json:"findings"`
	Raised       []Raised     `json:"raised" doc:"rules that match this order on its own, by its amounts, event sequence or missing events"`

	Unshipped []Units `json:"unshipped,omitempty" doc:"what a partly shipped order is still waiting for"`
}

// Raised is a rule that holds of an order.
type Raised struct {
	Rule   string `json:"rule"`
	Entity string `json:"entity" doc:"the entity that the alert is about" example:"order:o-1001"`
}

// Entry is one event of an order's life.
type Entry struct {
	ID         string       `json:"id,omitempty" doc:"event id"`
	Type       string       `json:"type"`
	Time       time.Time    `json:"time" doc:"event time"`
	ArrivedAt  *time.Time   `json:"arrived_at" doc:"the record's Kafka timestamp"`
	Topic      string       `json:"topic"`
	Partition  int32        `json:"partition"`
	Offset     int64        `json:"offset"`
	Amount     *alert.Money `json:"amount,omitempty"`
	Source     string       `json:"source,omitempty" doc:"payment method or carrier"`
	Reference  string       `json:"reference,omitempty" doc:"payment or shipment id"`
	Country    string       `json:"country,omitempty" doc:"country of the card or shipment"`
	Reason     string       `json:"reason,omitempty" doc:"decline code or cancellation reason"`
	ExpectedAt *time.Time   `json:"expected_at,omitempty"`
	Card       *bodies.Card `json:"card,omitempty"`
	Client     *Client      `json:"client,omitempty" doc:"the client that made the payment"`
	Counted    bool         `json:"counted" doc:"false while the event is waiting for its order"`

	Undone         bool         `json:"undone,omitempty" doc:"no longer counts: another event undid, replaced or covers it"`
	Imported       bool         `json:"imported,omitempty" doc:"the event comes from an import"`
	TimeAssumed    bool         `json:"time_assumed,omitempty" doc:"its time is borrowed from an earlier step"`
	Stated         *alert.Money `json:"stated,omitempty" doc:"what a summary reported; its amount is the uncovered part"`
	Presumed       bool         `json:"presumed,omitempty" doc:"the capture was inferred from an authorization"`
	PartID         string       `json:"part_id,omitempty" doc:"id of the capture, refund or dispute"`
	DeclineReason  string       `json:"decline_reason,omitempty" doc:"the decline code in weir's own vocabulary"`
	DisputeReason  string       `json:"dispute_reason,omitempty"`
	DisputeOutcome string       `json:"dispute_outcome,omitempty" doc:"won, lost or withdrawn"`
	Risk           *Risk        `json:"risk,omitempty"`
	Checks         *Checks      `json:"checks,omitempty"`

	Attributes []bodies.Attribute `json:"attributes,omitempty" doc:"custom fields of this event"`
	Items      []Units            `json:"items,omitempty" doc:"the lines that a refund or parcel covers"`
}

type orderInput struct {
	ID string `path:"id" maxLength:"512" doc:"the order's id" example:"o-1001"`
	route.Freshness
}

type orderOutput struct {
	ETag string `header:"ETag" doc:"send it as If-Match with a decision"`
	Body Order
}

func (s *Routes) getOrder(ctx context.Context, in *orderInput) (*orderOutput, error) {
	progress := s.Orders.Progress()
	if err := in.Check(progress, s.Now()); err != nil {
		return nil, err
	}
	row, partition, err := s.Orders.Get(in.ID)
	if err != nil {
		return nil, s.Problem(err)
	}
	if row == nil {
		detail := fmt.Sprintf("there is no order %q", in.ID)
		if progress.Present < progress.Expected {
			detail += fmt.Sprintf(" in the %d of %d partitions that are recovered; try again", progress.Present, progress.Expected)
			return nil, route.TryAgain(huma.Error503ServiceUnavailable(detail))
		}
		if isArchived, _ := s.findArchived(ctx, in.ID); isArchived[in.ID] { // this only adds to the message
			detail += " any more: it is archived, so it still counts in metrics, but its details have expired"
		}
		return nil, s.NotFound(detail, in.ID, progress)
	}
	ctx, cancel := context.WithTimeout(ctx, outcomeWithin)
	defer cancel()
	order := s.orderOf(in.ID, partition, row, progress.Meta())
	order.Revision = marks.Revision(s.Lists, in.ID, row) // first, so that it is never newer than the risk status
	o, isPartial := s.Labels.OutcomeSoFar(ctx, row, s.Now())
	order.Outcome, order.Meta.Partial = outcomeOf(o), order.Meta.Partial || isPartial
	s.setRisk(ctx, &order, row)
	return &orderOutput{order.Revision, order}, nil
}

func (s *Routes) orderOf(id string, partition int32, row *table.Order, meta query.Meta) Order {
	o := Order{OrderID: id, Partition: partition, Status: field.StatusOf(row), Meta: meta,
		Timeline:   make([]Entry, 0, len(row.Entries)),
		Attributes: bodies.AttributesOf(row.AttributeValues()),
		State: OrderState{PaidAt: bodies.Instant(row.PaidAtMs), DispatchedAt: bodies.Instant(row.DispatchedAtMs),
			DeliveredAt: bodies.Instant(field.DeliveredAt(row)),
			CancelledAt: bodies.Instant(row.CancelledAtMs), LastEventAt: bodies.Instant(row.LastAtMs),
			Duplicates: row.Duplicates, Findings: append([]string{}, row.Findings...),
			DeletedAt: bodies.Instant(row.DeletedAtMs()), Raised: make([]Raised, 0, len(row.Raised))}}
	for _, r := range row.Raised {
		o.State.Raised = append(o.State.Raised, Raised{r.Rule, r.Entity})
	}
	if row.Created {
		o.Facts = factsOf(row, s.ProductName)
		captured, refunded := bodies.MoneyOf(row.CapturedMinor, row.Currency), bodies.MoneyOf(row.RefundedMinor,
			row.Currency)
		o.State.Captured, o.State.Refunded = &captured, &refunded
	}
	if row.IsPartlyShipped() && row.CalledOffAtMs() == 0 {
		for i, units := range row.OwedUnits() {
			o.State.Unshipped = s.appendUnits(o.State.Unshipped, row.CurrentItems()[i], units)
		}
	}
	for _, e := range row.Entries {
		entry := Entry{ID: e.EventId, Type: e.EventType().String(),
			Time: event.UnixMilli(e.AtMs).Time(), ArrivedAt: bodies.Instant(e.ArrivedAtMs),
			Topic: e.Topic, Partition: e.PartitionOr(partition), Offset: e.Offset, Source: e.Source, Reference: e.Reference, Country: e.Country,
			Reason: e.Reason, ExpectedAt: bodies.Instant(e.ExpectedAtMs), Client: clientOf(e.Client),
			Counted: e.Counted,
			Amount:  bodies.AmountOf(e), Attributes: bodies.AttributesOf(e.Attributes)}
		entry.Undone, entry.Imported, entry.TimeAssumed = e.Undone, e.Imported, e.TimeAssumed
		entry.setPayment(e)
		for _, named := range e.Items {
			row.Allot(named, row.Quantities(), func(i int, units int64) {
				entry.Items = s.appendUnits(entry.Items, row.CurrentItems()[i], units)
			})
		}
		o.Timeline = append(o.Timeline, entry)
	}
	ended, cancel := context.WithCancel(context.Background())
	cancel() // live push must not wait
	o.Outcome, o.Labels = outcomeOf(s.Labels.Outcome(ended, row, s.Now())), labelsOf(row)
	return o
}

// appendUnits appends some units of a line, unless there are none.
func (s *Routes) appendUnits(all []Units, line *table.Item, units int64) []Units {
	if units == 0 {
		return all
	}
	return append(all, Units{line.ProductId, cmp.Or(s.ProductName(line.ProductId), line.Name), units})
}

// setPayment copies the details of a stored payment event.
func (out *Entry) setPayment(e *table.Entry) {
	out.Presumed, out.PartID, out.DeclineReason = e.Presumed, e.PartId, e.DeclineReason
	out.DisputeReason, out.DisputeOutcome = e.DisputeReason, e.DisputeOutcome
	if e.Summary && e.Currency != "" {
		out.Stated = new(bodies.MoneyIf(!e.NoAmount, e.StatedMinor, e.Currency))
	}
	out.Card = bodies.CardOf(e.Card)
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

func factsOf(row *table.Order, nameOf func(product string) string) *Facts {
	f := &Facts{CreatedAt: event.UnixMilli(row.CreatedAtMs).Time(), CustomerID: row.CustomerId,
		CustomerSince: bodies.Instant(row.CustomerCreatedAtMs),
		Total:         bodies.MoneyIf(row.HasTotal(false), row.TotalMinor, row.Currency),
		CreatedTotal:  bodies.MoneyIf(row.HasCreatedTotal(), row.CreatedTotalMinor, row.Currency),
		Region:        row.Region, Country: row.Country, Channel: row.Channel, Category: row.Category,
		Coupon: row.Coupon, PromisedAt: bodies.Instant(row.PromisedAtMs),
		BillingCountry: row.BillingCountry, ShippingCountry: row.ShippingCountry, ShippingAddressID: row.ShippingAddressHash,
		ShippingDoorID: row.ShippingDoorHash,
		EmailHash:      row.EmailHash, EmailDomain: row.EmailDomain, Number: row.Number, Store: row.Store,
		Items: make([]Item, 0, len(row.Items))}
	f.Client = clientOf(row.Client)
	b := breakdownOf(row)
	if b.GetHasTax() {
		f.Tax = new(bodies.MoneyOf(b.TaxMinor, row.Currency))
	}
	if b.GetHasShipping() {
		f.Shipping = new(bodies.MoneyOf(b.ShippingMinor, row.Currency))
	}
	if t := row.Terms; t != nil {
		f.Terms = &Terms{t.Payment, t.Shipping, bodies.Instant(t.ShipByMs), t.Origin, t.Buyer}
	}
	for _, it := range row.Items {
		item := Item{it.ProductId, cmp.Or(nameOf(it.ProductId), it.Name), it.Category, it.SellerId,
			it.Quantity, bodies.MoneyIf(!it.NoPrice, it.PriceMinor, row.Currency), it.Id, nil}
		if it.DiscountMinor != 0 {
			item.Discount = new(bodies.MoneyOf(it.DiscountMinor, row.Currency))
		}
		f.Items = append(f.Items, item)
	}
	return f
}

// breakdownOf returns the latest breakdown of an order's current total, or nil.
func breakdownOf(row *table.Order) *table.Breakdown {
	for _, e := range slices.Backward(row.Entries) {
		if e.Breakdown != nil && !e.Undone && !e.EventType().IsPayment() && e.Currency == row.Currency &&
			e.AmountMinor == row.TotalMinor {
			return e.Breakdown
		}
	}
	return nil
}

func clientOf(c *table.Client) *Client {
	if c == nil || c.Ip == "" && c.DeviceId == "" && c.SessionId == "" && c.UserAgent == "" {
		return nil
	}
	return &Client{c.Ip, c.DeviceId, c.SessionId, c.UserAgent}
}

// setRisk sets an order's risk status, its reasons and its case. If a table can't be read, the order still has the
// status that its row has recorded. It waits for the list of cases only until ctx ends.
func (s *Routes) setRisk(ctx context.Context, o *Order, row *table.Order) {
	o.RiskStatus = outcome.StatusOf(row)
	for _, c := range row.Statuses {
		o.RiskHistory = append(o.RiskHistory,
			RiskChange{outcome.Status(c.Status), event.UnixMilli(c.AtMs).Time(), c.Rules, c.Lists})
	}
	if s.Verdicts == nil || len(row.Entries) == 0 {
		return
	}
	if v, _, err := s.Verdicts.StatusChange(o.OrderID, row, s.Now()); err == nil {
		o.RiskStatus, o.RiskReasons = v.RiskStatus, v.Reasons
	}
	// Looking up an ordinary order isn't worth indexing all orders.
	if len(o.RiskReasons)+len(o.RiskHistory) > 0 || s.Cases.IsBuilt() {
		if found, _ := s.Cases.Holding(ctx, nil, []string{o.OrderID}); len(found) > 0 {
			o.CaseID = found[0].ID
		}
	}
}

// OrderOutcome says whether an order is fraud.
type OrderOutcome struct {
	Outcome string     `json:"outcome" enum:"fraud,good,pending"`
	Source  string     `json:"source,omitempty" enum:"dispute,fraud_warning,analyst,upload,shop,age,cancellation,marked"`
	KnownAt *time.Time `json:"known_at,omitempty" doc:"since when the outcome is known"`
}

// OrderLabel is a label event of an order.
type OrderLabel struct {
	Type   string    `json:"type" enum:"order.labelled_fraud,order.labelled_good,order.unlabelled"`
	Source string    `json:"source" enum:"analyst,upload,shop"`
	Time   time.Time `json:"time"`
}

func outcomeOf(o outcome.Outcome) OrderOutcome {
	return OrderOutcome{string(o.Kind), string(o.Source), bodies.Instant(int64(o.KnownAt))}
}

// labelsOf returns an order's labels. One decision labels it for its case and for each alert, which is shown once.
func labelsOf(row *table.Order) (all []OrderLabel) {
	for _, l := range row.Labels {
		if !outcome.IsRelease(l) && !outcome.IsSpare(l) {
			all = append(all, OrderLabel{event.Type(l.Type).String(), string(outcome.SourceOf(l.EventId)),
				event.UnixMilli(l.AtMs).Time()})
		}
	}
	return slices.CompactFunc(all, func(a, b OrderLabel) bool {
		return a.Type == b.Type && a.Source == b.Source && a.Source == string(outcome.Analyst) &&
			a.Time.Sub(b.Time).Abs() <= time.Millisecond
	})
}

// liveOrder is an Order without meta: frames have their own.
type liveOrder struct {
	Order
	Meta *struct{} `json:"meta,omitempty"` // hides the order's
}

// outcomeWithin is how long a request for an order waits for the shop's maturity.
const outcomeWithin = time.Second

// Row returns an order as a row of live push, after passing it through mask. It returns nil for an unknown order.
func (s *Routes) Row(id string, mask func(Order) Order) (json.RawMessage, error) {
	row, partition, err := s.Orders.Get(id)
	if row == nil || err != nil {
		return nil, err
	}
	order := s.orderOf(id, partition, row, query.Meta{})
	ended, cancel := context.WithCancel(context.Background())
	cancel() // live push must not wait
	s.setRisk(ended, &order, row)
	return json.Marshal(liveOrder{Order: mask(order)})
}
