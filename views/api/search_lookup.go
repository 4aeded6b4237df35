package api

import (
	"context"
	"errors"
	"slices"
	"strings"

	"weir/views/links"
	"weir/views/query"
	"weir/views/search"
)

// lookup reads the tables for one search. What isn't ready yet is left out, so that the rest can still be found.
type lookup struct {
	*server
	ctx     context.Context
	links   *links.Index // nil while it is incomplete
	partial bool
}

func (s *server) newLookup(ctx context.Context) *lookup {
	l := &lookup{server: s, ctx: ctx}
	if linker, ok := s.OrderList.(linkIndexer); ok {
		index, complete, _ := linker.Links(ctx) // an error means that it isn't complete
		if l.partial = !complete; complete {
			l.links = index
		}
	}
	return l
}

// unlessStarting returns err, unless it only says that a table isn't ready.
func (l *lookup) unlessStarting(err error) error {
	var starting *query.NotReadyError
	if errors.As(err, &starting) {
		l.partial = true
		return nil
	}
	return err
}

func (l *lookup) IDs(kind, prefix string, limit int) ([]string, error) {
	if kind == "case" {
		return nil, nil
	}
	ids, complete, err := l.Finder.IDs(l.ctx, kind, prefix, limit)
	l.partial = l.partial || !complete
	return ids, err
}

// emailOrders is how many of an email address's newest orders are read to find its customers.
const emailOrders = 100

func (l *lookup) ByEmail(hash string, limit int) (customers, orders []string, err error) {
	if l.links == nil {
		return nil, nil, nil
	}
	uses, _ := l.links.Orders("email:"+hash, links.Span{}, emailOrders)
	for _, use := range uses {
		row, _, err := l.Orders.Get(use.Order)
		if err != nil {
			return nil, nil, l.unlessStarting(err)
		}
		orders = append(orders, use.Order)
		for _, entity := range links.Entities(row) {
			if id, ok := strings.CutPrefix(entity, "customer:"); ok && !slices.Contains(customers, id) {
				customers = append(customers, id)
			}
		}
	}
	return customers[:min(len(customers), limit)], orders[:min(len(orders), limit)], nil
}

// describe fills in what is known of a result.
func (l *lookup) describe(r *SearchResult) error {
	switch r.Kind {
	case "order":
		return l.unlessStarting(l.describeOrder(r))
	case "alert":
		return l.unlessStarting(l.describeAlert(r))
	}
	return l.unlessStarting(l.describeEntity(r))
}

func (l *lookup) describeOrder(r *SearchResult) error {
	row, _, err := l.Orders.Get(r.ID)
	if row == nil {
		return err
	}
	o := orderSummary(r.ID, row)
	r.Status, r.Total, r.At = o.Status, o.Total, o.CreatedAt
	if row.CustomerId != "" {
		r.Entity = "customer:" + row.CustomerId
	}
	return nil
}

func (l *lookup) describeAlert(r *SearchResult) error {
	id, entity, err := l.Alerts.Find(r.ID)
	if id == "" {
		return err
	}
	row, err := l.Alerts.Case(entity)
	for _, a := range search.Of(entity, row, l.Now()) {
		if a.ID == id {
			s := a.Summary()
			r.ID, r.Title, r.Status, r.Severity, r.Entity, r.At = id, s.Title, s.Status, s.Severity, entity, &s.Started
		}
	}
	return err
}

func (l *lookup) describeEntity(r *SearchResult) error {
	entity := r.Kind + ":" + r.ID
	if l.links != nil {
		newest, total := l.links.Orders(entity, links.Span{}, 1)
		if r.Orders = &total; total > 0 {
			r.At = instant(newest[0].AtMs)
		}
	}
	if l.Alerts == nil || l.Alerts.Missing() {
		return nil
	}
	alerts, err := l.Alerts.Search(&search.Query{Entity: []string{entity}, Shadow: "exclude", Limit: 1})
	if err == nil {
		r.Alerts = &alerts.Total
	}
	return err
}
