package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"weir/views/live"
	"weir/views/personal"
	"weir/views/query"
	"weir/views/search"
)

// LiveRows are the answers of this API as live push keeps them: rows that change, without the meta that changes with every record.
// Deps is set before anyone subscribes.
type LiveRows struct{ Deps *Deps }

var (
	_ live.OrderSource  = LiveRows{}
	_ live.StatusSource = LiveRows{}
)

// Live returns the topics of live push, and the same for roles that see masks.
func (p *Privacy) Live(rows LiveRows, alerts live.AlertSource, metrics live.MetricTopics) (live.Topics, *live.Private) {
	status := &live.StatusTopics{Source: rows,
		Others: live.OrderTopics{Source: rows, Others: live.AlertTopics{Source: alerts, Others: metrics}}}
	all := live.AssessmentTopics{Source: liveAssessments{LiveRows: rows},
		Others: live.CaseTopics{Source: liveCases{LiveRows: rows}, Others: status}}
	if p == nil {
		return all, nil
	}
	metrics.Refuses = personal.Names
	metrics.Mask = func(row query.Row) query.Row { return masked(p.Mask, row) }
	maskAlert := func(a search.Summary) search.Summary { return masked(p.Mask, a) }
	topics := maskedTopics{
		"status":  &live.StatusTopics{Source: rows, Others: metrics},
		"orders":  live.OrderTopics{Source: maskedOrders{rows, p.Mask}, Others: metrics},
		"alerts":  live.AlertTopics{Source: alerts, Whole: true, Mask: maskAlert, Others: metrics},
		"cases":   live.CaseTopics{Source: liveCases{rows, p.Mask}, Others: metrics},
		"metrics": metrics,

		"assessments": live.AssessmentTopics{Source: liveAssessments{rows, p.Mask}, Others: metrics},
	}
	return all, &live.Private{From: p.Hides, Topics: topics, Reveal: p.Mask.RevealFilters, Unnamed: redactedDetail}
}

// maskedTopics are the topics whose feeds mask their rows and keys, by the first part of their name.
type maskedTopics map[string]live.Topics

// Open implements live.Topics. It refuses a topic that isn't listed.
func (m maskedTopics) Open(topic string, filter map[string][]string) (live.Feed, error) {
	name, _, _ := strings.Cut(topic, "/")
	if m[name] == nil {
		return nil, &live.Problem{Title: "Forbidden", Status: http.StatusForbidden, Param: "topic",
			Detail: "this topic may contain personal data, which your role isn't allowed to see"}
	}
	return m[name].Open(topic, filter)
}

// maskedOrders are orders with masks.
type maskedOrders struct {
	LiveRows
	mask *personal.Mask
}

// Order implements live.OrderSource.
func (m maskedOrders) Order(id string) (json.RawMessage, error) { return m.order(id, m.mask) }

// liveOrder is an Order without meta: frames have their own.
type liveOrder struct {
	Order
	Meta *struct{} `json:"meta,omitempty"` // hides the order's
}

// Order implements live.OrderSource.
func (l LiveRows) Order(id string) (json.RawMessage, error) { return l.order(id, nil) }

func (l LiveRows) order(id string, mask *personal.Mask) (json.RawMessage, error) {
	row, partition, err := l.Deps.Orders.Get(id)
	if row == nil || err != nil {
		return nil, err
	}
	order := l.Deps.orderOf(id, partition, row, query.Meta{})
	ended, cancel := context.WithCancel(context.Background())
	cancel() // live push must not wait
	l.Deps.setRisk(ended, &order, row)
	return json.Marshal(liveOrder{Order: masked(mask, order)})
}

// Progress implements live.OrderSource and live.StatusSource: of the table of orders.
func (l LiveRows) Progress() query.Progress { return l.Deps.Orders.Progress() }

// StatusRows implements live.StatusSource: group/<name>, partition/<group>/<topic>/<number>, table/<name>, and each other field of
// the status but time under its own name.
func (l LiveRows) StatusRows(ctx context.Context) (map[string]json.RawMessage, error) {
	out, err := (&server{Deps: l.Deps.withDefaults()}).status(ctx, nil)
	if err != nil {
		return nil, err
	}
	return statusRows(&out.Body)
}

func statusRows(st *Status) (map[string]json.RawMessage, error) {
	whole, err := json.Marshal(st)
	if err != nil {
		return nil, err
	}
	rows := map[string]json.RawMessage{}
	if err := json.Unmarshal(whole, &rows); err != nil {
		return nil, err
	}
	for _, split := range []string{"groups", "tables", "time"} {
		delete(rows, split)
	}
	put := func(key string, v any) {
		data, failed := json.Marshal(v)
		if failed != nil {
			err = failed
			return
		}
		rows[key] = data
	}
	for _, g := range st.Groups {
		for _, p := range g.Partitions {
			put(fmt.Sprintf("partition/%s/%s/%d", g.Name, p.Topic, p.Partition), p)
		}
		g.Partitions = nil
		put("group/"+g.Name, struct {
			GroupStatus
			Partitions *struct{} `json:"partitions,omitempty"` // they are rows of their own
		}{GroupStatus: g})
	}
	for _, t := range st.Tables {
		put("table/"+t.Name, t)
	}
	return rows, err
}
