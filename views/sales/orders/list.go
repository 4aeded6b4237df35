package orders

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/internal/domain/access"
	"weir/internal/domain/alert"
	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/internal/domain/outcome"
	"weir/internal/domain/table"
	"weir/internal/domain/window"
	"weir/internal/event"
	"weir/internal/lib/zones"
	"weir/views/facts"
	"weir/views/facts/orderlist"
	"weir/views/figures"
	"weir/views/query"
	"weir/views/route"
	"weir/views/route/bodies"
	"weir/views/route/personal"
)

// OrderLister finds orders, newest first unless the filter has a ranking.
type OrderLister interface {
	List(ctx context.Context, f *orderlist.Filter, after *orderlist.Key, limit int,
		each func(id string, o *table.Order)) (orderlist.Result, error)
}

// Page sizes. An export is one large page.
const defaultOrders, maxOrders, maxExportedOrders = 50, 1000, 50_000

// OrderList is the body of GET /v1/orders.
type OrderList struct {
	Orders     []ListedOrder     `json:"orders"`
	NextCursor string            `json:"next_cursor" doc:"cursor for the next page; empty on the last page"`
	Total      int               `json:"total" doc:"number of matching orders across all pages"`
	Sum        *bodies.CaseMoney `json:"sum,omitempty" doc:"with sum=true: the current totals of the orders on all pages, at the exchange rates of the days they were created. Missing if it can't be computed"`
	From       *time.Time        `json:"from,omitempty" doc:"start of the range that was searched"`
	To         *time.Time        `json:"to,omitempty" doc:"end of the range that was searched"`
	Zone       string            `json:"tz" doc:"time zone of the request's dates"`
	KeptSince  *time.Time        `json:"kept_since,omitempty" doc:"orders without an event since then have expired, though metrics still count them. Only set if the range starts earlier"`
	Meta       query.Meta        `json:"meta"`
	Warnings   []string          `json:"warnings,omitempty" doc:"reasons why the list may be incomplete or misleading"`

	showsArchive bool // an export has the column archived
}

// ListedOrder is an order in a list.
type ListedOrder struct {
	ID          string             `json:"id"`
	Number      string             `json:"number,omitempty" doc:"the order number that customers see"`
	Store       string             `json:"store,omitempty"`
	CreatedAt   *time.Time         `json:"created_at" doc:"null until the order's creation event arrives"`
	State       string             `json:"state" enum:"waiting,created,paid,dispatched,partly_delivered,delivered,cancelled,deleted" doc:"the order's status"`
	Total       *alert.Money       `json:"total" doc:"the current total; null until the order's creation event arrives"`
	CustomerID  string             `json:"customer_id,omitempty"`
	Country     string             `json:"country,omitempty"`
	Region      string             `json:"region,omitempty"`
	Channel     string             `json:"channel,omitempty"`
	Method      string             `json:"method,omitempty" doc:"of the latest payment event that names one"`
	DeclineCode string             `json:"decline_code,omitempty" doc:"of the latest failed payment, even if another succeeded"`
	Carrier     string             `json:"carrier,omitempty" doc:"of the latest shipment event that names one"`
	Failed      bool               `json:"failed,omitempty" doc:"a payment has failed"`
	Refunded    bool               `json:"refunded,omitempty" doc:"fully or partly"`
	Disputed    bool               `json:"disputed,omitempty"`
	Attributes  []bodies.Attribute `json:"attributes,omitempty" doc:"custom fields"`

	Product string `json:"product,omitempty" doc:"the name, or else the id, of the product in its most valuable line; missing for archived orders"`
	Lines   int    `json:"lines,omitempty" doc:"the number of its lines; missing for archived orders"`

	PartlyRefunded bool `json:"partly_refunded,omitempty" doc:"only part of the money was refunded"`

	RiskStatus outcome.Status `json:"risk_status" enum:"approved,review,challenged,held,blocked"`
	Outcome    outcome.Kind   `json:"outcome" enum:"pending,fraud,good,unknown" doc:"unknown only with source=facts, for an order that has no row"`
	Archived   bool           `json:"archived,omitempty" doc:"the order has expired, and only its facts are kept"`
}

type orderListInput struct {
	From   string   `query:"from" maxLength:"64" doc:"RFC 3339, a date, now-1h or wall-1h. It applies to the order's creation or, with metric, to the metric's events" example:"now-1h"`
	To     string   `query:"to" maxLength:"64" doc:"same formats as from; exclusive"`
	Zone   string   `query:"tz" maxLength:"64" doc:"IANA zone; defaults to the shop's" example:"Europe/Madrid"`
	State  []string `query:"state,explode" maxItems:"10" doc:"created, paid, unpaid, unshipped, dispatched, delivered, cancelled, refunded, disputed, deleted, or outstanding (not yet shipped, cancelled, refunded or disputed). A delivered order is still paid. Repeat it to require several"`
	Where  []string `query:"where,explode" doc:"label:value filter, as in metric queries; any label or custom field works" example:"country:DE"`
	Metric string   `query:"metric" maxLength:"128" doc:"lists the orders whose events this metric counted"`
	Q      string   `query:"q" maxLength:"1024" doc:"part of an order id or number, or a whole customer id"`
	Limit  int      `query:"limit" minimum:"1" maximum:"50000" doc:"orders per page: by default 50, at most 1,000. If format is csv, excel or ndjson, both are 50,000"`
	Cursor string   `query:"cursor" maxLength:"2048" pattern:"^[A-Za-z0-9_-]*$" doc:"value of next_cursor from the previous page"`
	Sort   string   `query:"sort" enum:"-created_at,created_at,-total,total" doc:"a minus means descending; default -created_at. Totals are compared in the base currency. Those without an exchange rate come last, by currency, followed by orders without a total"`
	Sum    bool     `query:"sum" doc:"also add up the totals of all matching orders. Exports ignore it"`

	RiskStatus []string `query:"risk_status,explode" maxItems:"5" doc:"approved, review, challenged, held or blocked"`
	Outcome    []string `query:"outcome,explode" maxItems:"3" doc:"pending, fraud or good"`

	Source string   `query:"source" doc:"facts lists exactly the orders behind a metric or a query of /v1/facts, including archived ones. Then metric can be any metric in the facts, and where is as in /v1/facts"`
	Table  string   `query:"table" doc:"with source=facts, instead of metric: orders (the default), items or events"`
	Time   string   `query:"time" doc:"with table: the field that from and to apply to"`
	Value  []string `query:"value,explode" maxItems:"16" doc:"with table: an order must count towards one of these values" example:"count(if paid:true)"`

	route.Formats
	route.Freshness
}

func (in *orderListInput) isExport() bool { return in.Format != "" && in.Format != "json" }

type orderListOutput struct{ Body OrderList }

func (s *Routes) registerOrderList(r route.Router) {
	route.Add(r, access.Viewer, route.Op{ID: "list-orders", Path: "GET /v1/orders", Tag: "orders",
		Reveals: "q where",
		Follows: route.OnOrders, Clocks: "kept_since",
		Audit: access.ActionSearch, Queued: true, Summary: "List orders, by default newest first", Errors: []int{503},
		Description: "While the facts catch up, meta.partial is true and orders may be missing."},
		s.listOrders)
}

func (s *Routes) listOrders(ctx context.Context, in *orderListInput) (*orderListOutput, error) {
	progress := s.Orders.Progress()
	if err := in.Check(progress, s.Now()); err != nil {
		return nil, err
	}
	limit := cmp.Or(in.Limit, defaultOrders)
	if in.isExport() {
		limit = cmp.Or(in.Limit, maxExportedOrders)
	} else if limit > maxOrders {
		return nil, route.WrongField("query.limit", "must be at most 1,000; for more, use format=csv or ndjson", limit)
	}
	page, err := s.orderPage(in, limit)
	if err != nil {
		return nil, err
	}
	list := s.listFromRows
	if in.Source == figures.Facts {
		list = s.listFromFacts
	}
	out, err := list(ctx, in, &page)
	isPartial := out.Meta.Partial
	switch {
	case ctx.Err() != nil:
		return nil, huma.Error503ServiceUnavailable("the request was cancelled")
	case err != nil:
		return nil, err
	case isPartial && in.isExport(): // a file can't say that it is incomplete
		return nil, route.TryAgain(huma.Error503ServiceUnavailable(
			"orders are still being indexed, or some can't be read; try again in a moment"))
	case page.lacksOutcomes && in.isExport():
		return nil, route.TryAgain(huma.Error503ServiceUnavailable(
			"weir is still working out which orders are old enough to count as good; try again in a moment"))
	}
	page.addSum(&out)
	out.Zone = s.zoneOf(in)
	if len(in.RiskStatus) > 0 && s.StatusesLag != nil && s.StatusesLag() {
		if isPartial = true; !slices.Contains(out.Warnings, figures.StatusesBehind) {
			out.Warnings = append(out.Warnings, figures.StatusesBehind)
		}
	}
	if out.Meta, err = s.Fresh(in.Freshness, progress, isPartial); err != nil {
		return nil, err
	}
	return &orderListOutput{out}, nil
}

// zoneOf names the time zone of a list's dates, which is the shop's by default, as for the query whose orders it shows.
func (s *Routes) zoneOf(in *orderListInput) string {
	return cmp.Or(in.Zone, s.Catalogue.CurrentShop().Location().String())
}

// listFromRows lists orders that are still in the orders table.
func (s *Routes) listFromRows(ctx context.Context, in *orderListInput, page *orderPage) (out OrderList, err error) {
	watermark := s.Orders.Progress().Watermark
	q, err := s.orderQuery(ctx, in, watermark)
	if err != nil {
		return out, err
	}
	q.RiskStatuses, q.Outcomes, q.Ranking = in.RiskStatus, in.Outcome, page.ranking
	outcomeOf := s.shownOutcomes(ctx, in, page)
	needsAge := slices.ContainsFunc(q.Outcomes, func(kind string) bool { return kind != string(outcome.Fraud) })
	if needsAge {
		waiting, cancel := context.WithTimeout(ctx, outcomeWithin)
		defer cancel()
		q.Maturity = s.Labels.CurrentMaturity(waiting)
		outcomeOf = func(o *table.Order) outcome.Kind { return outcome.Current(o, q.Maturity).Kind }
	}
	filter, err := q.Compile()
	if err != nil {
		return out, s.Problem(err)
	}
	out = OrderList{Orders: []ListedOrder{}, From: bodies.Instant(int64(q.From)), To: bodies.Instant(int64(q.To))}
	result, err := s.OrderList.List(ctx, filter, page.after, page.limit, func(id string, o *table.Order) {
		listed := listedOrder(id, o)
		listed.Outcome = outcomeOf(o)
		out.Orders = append(out.Orders, listed)
	})
	if err != nil {
		return out, s.Problem(err)
	}
	var about []string
	for _, id := range q.Where["customer_id"] {
		about = append(about, "customer:"+id)
	}
	auditOrderList(ctx, out.Orders, q.Customer, about)
	out.Total, out.NextCursor = result.Total, page.cursor(result.Next)
	out.Meta.Partial = result.Partial || needsAge && q.Maturity.After == 0 // still being estimated
	if kept := watermark.Add(-s.OrderRetention); s.OrderRetention > 0 && q.From < kept {
		out.KeptSince = bodies.Instant(int64(kept))
	}
	if slices.Contains(q.States, "unshipped") {
		out.Warnings = s.unshippedWarnings(ctx)
	}
	return out, nil
}

// shownOutcomeWithin is how long a page that only shows outcomes waits for the shop's maturity. That is enough to
// survey a small shop. A large one takes minutes, so waiting longer would only delay its first list. An export
// waits longer, because it fails without the maturity.
const shownOutcomeWithin, exportedOutcomeWithin = 200 * time.Millisecond, 10 * time.Second

// shownOutcomes returns a function that finds the outcomes for a list that doesn't filter by them.
func (s *Routes) shownOutcomes(ctx context.Context, in *orderListInput, page *orderPage,
) func(*table.Order) outcome.Kind {
	within := shownOutcomeWithin
	if in.isExport() {
		within = exportedOutcomeWithin
	}
	return func(o *table.Order) outcome.Kind {
		waiting, cancel := context.WithTimeout(ctx, within) // counts from the survey's start, so waits don't add up
		defer cancel()
		found, isUncertain := s.Labels.OutcomeSoFar(waiting, o, s.Now())
		page.lacksOutcomes = page.lacksOutcomes || isUncertain
		return found.Kind
	}
}

// auditOrderList records whom a list's filters are about, and the customer that its search found.
func auditOrderList(ctx context.Context, orders []ListedOrder, searched string, about []string) {
	isFound := func(o ListedOrder) bool { return o.CustomerID == searched }
	if searched != "" && !slices.Contains(about, "customer:"+searched) && slices.ContainsFunc(orders, isFound) {
		about = append(about, "customer:"+searched)
	}
	route.SetAuditDetail(ctx, "", about...)
}

// orderQuery reads the request's filters.
func (s *Routes) orderQuery(ctx context.Context, in *orderListInput, watermark event.UnixMilli) (
	*orderlist.Query, error,
) {
	q, where := &orderlist.Query{States: in.State}, in.Where
	q.PartOfID, q.Customer = orderSearch(ctx, in.Q)
	if route.Hides(ctx) {
		where = route.SentParams(ctx)["where"]
	}
	var err error
	if q.Where, err = query.ParseLabels(where); err != nil {
		return nil, s.Problem(err)
	}
	if route.Hides(ctx) {
		if err := s.revealOrderQuery(ctx, q); err != nil {
			return nil, err
		}
	}
	if in.Metric != "" {
		if q.Metric = s.Catalogue.Get(in.Metric); q.Metric == nil {
			return nil, route.WrongField("query.metric", "there is no such metric; GET /v1/metrics lists them",
				in.Metric)
		}
		if err := s.Questions.MayQuery(ctx, q.Metric); err != nil {
			return nil, err
		}
		err = s.setMetricRange(q, in)
	} else {
		err = s.setCreationRange(q, in, watermark)
	}
	if err != nil {
		return nil, s.Problem(err)
	}
	return q, nil
}

// revealOrderQuery replaces the masks in a query. It accepts personal values only as masks, because any answer to a
// guessed value would reveal whether the guess is right.
func (s *Routes) revealOrderQuery(ctx context.Context, q *orderlist.Query) error {
	mask := personal.From(ctx)
	for label, values := range q.Where {
		for i, v := range values {
			if v == metric.None || mask.Label(label, v) == v {
				continue
			}
			plain, isMask := mask.RevealWhole(v)
			if !isMask {
				return s.NeedsPersonalData(ctx)
			}
			values[i] = plain
		}
	}
	return nil
}

// orderSearch returns what the parameter q may match. A user who sees masks finds a customer only by their mask.
func orderSearch(ctx context.Context, text string) (partOfID, customer string) {
	if !route.Hides(ctx) {
		return text, text
	}
	mask, sent := personal.From(ctx), route.SentParams(ctx).Get("q")
	if plain, isMask := mask.RevealWhole(sent); isMask {
		return "", plain
	}
	return sent, ""
}

func (s *Routes) setCreationRange(q *orderlist.Query, in *orderListInput, watermark event.UnixMilli) error {
	zone, err := zones.Parse(s.zoneOf(in))
	if err != nil {
		return &query.ParamError{Param: "tz", Detail: err.Error(), Status: http.StatusUnprocessableEntity}
	}
	from, err := query.ParseBoundIn(zone, "from", in.From)
	if err != nil {
		return err
	}
	to, err := query.ParseBoundIn(zone, "to", in.To)
	if err != nil {
		return err
	}
	q.From, q.To = from.At(watermark, s.Now()), to.At(watermark, s.Now())
	if q.To != 0 && q.From >= q.To {
		return &query.ParamError{Param: "to", Detail: "must be after from", Status: http.StatusUnprocessableEntity}
	}
	return nil
}

// setMetricRange rounds the range to the metric's windows, as a query for the metric's total does.
func (s *Routes) setMetricRange(q *orderlist.Query, in *orderListInput) error {
	params := url.Values{"window": {query.WindowAll}, "from": {in.From}, "to": {in.To}, "tz": {s.zoneOf(in)}}
	total, err := s.Catalogue.Parse(in.Metric, params)
	if p, ok := query.IsParam(err); ok && p.Param == "window" { // its windows overlap
		params.Del("window")
		total, err = s.Catalogue.Parse(in.Metric, params)
	}
	if err != nil {
		return err
	}
	plan, _ := total.Plan(s.Metrics.Progress(), s.Now()) // orders may be kept longer than the windows that it needs
	if plan.IsRounded() && s.Questions.Facts != nil {    // the facts answer for exactly that range
		return s.setCreationRange(q, in, s.Metrics.Progress().Now())
	}
	step := max(q.Metric.Windows[0].Advance, time.Second)
	if in.From != "" {
		q.From = window.Floor(plan.From, step)
	}
	if in.To != "" {
		q.To = window.Floor(plan.To.Add(step)-1, step)
	}
	return nil
}

func listedOrder(id string, o *table.Order) ListedOrder {
	failure := orderlist.Last(o, event.PaymentFailed)
	l := ListedOrder{ID: id, State: field.StatusOf(o), CustomerID: o.CustomerId, Country: o.Country, Region: o.Region,
		Number: o.Number, Store: o.Store, Channel: o.Channel, Failed: failure != nil, DeclineCode: failure.GetReason(),
		Refunded:   orderlist.Last(o, event.PaymentRefunded) != nil,
		Disputed:   orderlist.Last(o, event.PaymentDisputed) != nil,
		Attributes: bodies.AttributesOf(o.AttributeValues()), RiskStatus: outcome.StatusOf(o),
		PartlyRefunded: isPartlyRefunded(o.RefundedMinor, o.CapturedMinor, o.TotalMinor)}
	if o.Created {
		l.CreatedAt, l.Total = bodies.Instant(o.CreatedAtMs), new(bodies.MoneyIf(o.HasTotal(false), o.TotalMinor,
			o.Currency))
	}
	for _, e := range o.Entries {
		switch e.EventType().Stream() {
		case "payments":
			l.Method = cmp.Or(e.Source, l.Method)
		case "shipments":
			l.Carrier = cmp.Or(e.Source, l.Carrier)
		}
	}
	l.Product, l.Lines = mainProduct(o), len(o.CurrentItems())
	return l
}

// mainProduct names the product of an order's most valuable line.
func mainProduct(o *table.Order) (name string) {
	var most int64
	for _, item := range o.CurrentItems() {
		if value := cmp.Or(item.AmountMinor, item.Quantity*item.PriceMinor); name == "" || value > most {
			name, most = cmp.Or(item.Name, item.ProductId), value
		}
	}
	return name
}

// isPartlyRefunded reports whether the customer has got back some of the money, but not all of it.
func isPartlyRefunded(refunded, captured, total int64) bool {
	return refunded > 0 && refunded < cmp.Or(captured, total)
}

func (l OrderList) table() *route.Table {
	columns := []string{"id", "created_at", "state", "total", "currency", "exponent", "customer_id", "country",
		"region", "channel", "method", "decline_code", "carrier", "failed", "refunded", "disputed"}
	columns = slices.Concat(columns, bodies.AttributeColumns(), []string{"risk_status", "outcome"})
	if l.showsArchive {
		columns = append(columns, "archived")
	}
	older := len(columns) // new columns come last, unless a custom field has their name
	newer := slices.DeleteFunc([]string{"number", "store"}, func(name string) bool { return !facts.IsBuiltIn(name) })
	columns = append(columns, newer...)
	return route.List(l.NextCursor, columns, l.Orders,
		func(o *ListedOrder) []any {
			cells := slices.Concat([]any{o.ID, o.CreatedAt, o.State}, bodies.MoneyCells(o.Total),
				[]any{o.CustomerID, o.Country, o.Region, o.Channel, o.Method, o.DeclineCode, o.Carrier, o.Failed,
					o.Refunded, o.Disputed}, bodies.AttributeCells(o.Attributes),
				[]any{string(o.RiskStatus), string(o.Outcome), o.Archived})[:older]
			for _, name := range newer {
				cells = append(cells, map[string]string{"number": o.Number, "store": o.Store}[name])
			}
			return cells
		})
}
