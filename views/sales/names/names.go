// Package names looks up what a shop calls its orders and customers, and where its admin shows them. It stores nothing:
// a customer is named after their first order.
package names

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"weir/internal/domain/access"
	"weir/internal/domain/field"
	"weir/internal/domain/metric"
	"weir/views/connections"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/figures/questions"
	"weir/views/route"
	"weir/views/route/personal"
	"weir/views/server"
)

const order, customer = "order", "customer"

// Routes serves the names.
type Routes struct {
	*route.Server
	Facts       questions.OpenFacts
	Connections func() []connections.ProviderConnection
}

// NewFeature returns the feature that looks up names, and links to the admins of the connected stores.
func NewFeature(c *server.Server, stores func() []connections.ProviderConnection) route.Feature {
	return (&Routes{Server: c.Routes, Facts: c.Tables.Facts.Source, Connections: stores}).Feature()
}

// Feature returns what the feature adds to a view server.
func (s *Routes) Feature() route.Feature {
	// The only personal data is the id in a customer's link, which listNames leaves out for users who see masks.
	return route.Feature{Name: "names", Routes: s.routes, Masks: []route.Mask{route.Impersonal[output]()}}
}

func (s *Routes) routes(r route.Router) {
	route.Add(r, access.Viewer, route.Op{ID: "list-names", Path: "GET /v1/names", Tag: "orders", Queued: true,
		Reveals: "entity",
		Summary: "Get what the shop calls orders and customers", Errors: []int{422, 503}}, s.listNames)
}

type input struct {
	Entities []string `query:"entity,explode" maxItems:"100" doc:"order:ID or customer:ID. A guest's id is the email hash" example:"order:o-1"`
}

// ShopNames is the response body of GET /v1/names.
type ShopNames struct {
	Names []ShopName `json:"names" doc:"one for each entity, in the same order"`
}

// ShopName is how the shop's staff know an order or a customer.
type ShopName struct {
	Name    string     `json:"name" doc:"such as #1001, or Customer of #1001; empty for an unknown entity"`
	Country string     `json:"country,omitempty" doc:"of the order, or of the customer's first order"`
	Admin   *AdminPage `json:"admin,omitempty" doc:"its page in the shop's admin. For a guest, that of the first order"`
}

type output struct{ Body ShopNames }

// namesake is the order that gives an entity its name.
type namesake struct{ id, number, country string }

func (s *Routes) listNames(ctx context.Context, in *input) (*output, error) {
	blankGuesses(ctx, in.Entities)
	found, err := s.namesakes(ctx, in.Entities)
	if err != nil {
		return nil, s.Problem(err)
	}
	stores := sync.OnceValue(s.stores)
	out := ShopNames{make([]ShopName, len(in.Entities))}
	for i, entity := range in.Entities {
		o, ok := found[entity]
		if !ok {
			continue
		}
		row, _, err := s.Orders.Get(o.id)
		if err != nil {
			return nil, s.Problem(err)
		}
		name := ShopName{Name: cmp.Or(o.number, o.id), Country: o.country}
		id, isCustomer := strings.CutPrefix(entity, customer+":")
		if isCustomer {
			name.Name = "Customer of " + name.Name
		}
		// If the order's id was reused, the row is somebody else's.
		if row != nil && row.Store != "" && (!isCustomer || field.CustomerOf(row) == id) {
			name.Admin = adminPage(row, stores(), isCustomer && !route.Hides(ctx))
		}
		out.Names[i] = name
	}
	return &output{out}, nil
}

// blankGuesses blanks the customers that a user who sees masks didn't send as masks, so that ids can't be probed.
func blankGuesses(ctx context.Context, entities []string) {
	mask := personal.From(ctx)
	if mask == nil {
		return
	}
	sent := route.SentParams(ctx)["entity"]
	for i, entity := range entities {
		id, isCustomer := strings.CutPrefix(entity, customer+":")
		if isCustomer && (i >= len(sent) || sent[i] != customer+":"+mask.Hide(id)) {
			entities[i] = ""
		}
	}
}

// namesakes finds each entity's order. It scans the facts only for what the table of orders can't answer.
func (s *Routes) namesakes(ctx context.Context, entities []string) (map[string]namesake, error) {
	found, missing := map[string]namesake{}, map[string][]string{}
	for _, entity := range entities {
		kind, id, _ := strings.Cut(entity, ":")
		if kind == order {
			row, _, err := s.Orders.Get(id)
			if err != nil {
				return nil, err
			} else if row.GetCreated() {
				found[entity] = namesake{id, row.Number, row.Country}
				continue
			}
		}
		if (kind == order || kind == customer) && known(id) != "" {
			missing[kind] = append(missing[kind], id)
		}
	}
	if len(missing) == 0 {
		return found, nil
	}
	source, release, err := s.Facts(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	for kind, ids := range missing {
		if err := addFirstOrders(ctx, source, kind, ids, found); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// addFirstOrders adds the oldest stored order of each id. It asks for their times first, because one customer may have
// any number of orders.
func addFirstOrders(ctx context.Context, source facts.Source, kind string, ids []string, to map[string]namesake) error {
	field := map[string]string{order: facts.OrderID, customer: customer}[kind]
	q := facts.Query{By: []string{field}, Sort: []string{"first"}, GuestsApart: true,
		Where:  []facts.Condition{is(field, ids...), is("created", "true")},
		Values: []facts.Value{{Name: "first", Aggregate: facts.Aggregate{Function: facts.Min, Field: facts.CreatedAt}}}}
	firsts, err := scan.Engine{}.Run(ctx, source, q)
	if err != nil || len(firsts.Groups) == 0 {
		return err
	}
	var times []string
	for _, g := range firsts.Groups {
		times = append(times, time.UnixMilli(int64(g.Values[0])).UTC().Format(time.RFC3339Nano))
	}
	q.Where, q.By = append(q.Where, is(facts.CreatedAt, times...)), []string{facts.OrderID, customer}
	for _, column := range []string{facts.OrderNumber, "country"} {
		if facts.IsBuiltIn(column) { // the shop's own field of that name may be personal
			q.By = append(q.By, column)
		}
	}
	orders, err := scan.Engine{}.Run(ctx, source, q)
	for _, g := range orders.Groups {
		labels := map[string]string{}
		for i, name := range q.By {
			labels[name] = known(g.Labels[i])
		}
		if entity := kind + ":" + labels[field]; to[entity].id == "" {
			to[entity] = namesake{labels[facts.OrderID], labels[facts.OrderNumber], labels["country"]}
		}
	}
	return err
}

func is(field string, values ...string) facts.Condition {
	return facts.Condition{Field: field, Operator: facts.Is, Values: values}
}

func known(label string) string {
	if label == metric.None {
		return ""
	}
	return label
}
