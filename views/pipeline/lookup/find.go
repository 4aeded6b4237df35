package lookup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/domain/table"
	"weir/internal/lib/partitioner"
	"weir/topology"
	"weir/views/facts/links"
	"weir/views/facts/links/linkkeys"
	"weir/views/query"
	"weir/views/route/personal"
	"weir/views/server"
	"weir/views/tables"
)

// question is one lookup, with its answer so far.
//
// Whoever sees masks finds a row only by the key that they would be shown. So they can neither confirm a guess at a
// person's id, nor make a mask appear where its value isn't masked.
type question struct {
	*server.Server
	mask       *personal.Mask // nil if the user may see personal data
	text       string
	isOneTable bool

	out    KeyLookup
	viewed []string // subjects for the audit log
}

// answer finds the rows that the text names, or else suggests keys.
func (q *question) answer(ctx context.Context, copies []tables.Table) error {
	if q.text == "" && !q.isOneTable {
		return nil
	}
	var readable []tables.Table
	for _, t := range copies {
		keys := forms[t.Group.Name].candidates(q.text)
		if t.Group.Name == topology.GroupOrders && q.text != "" {
			keys = append(keys, q.ordersOfPayment(ctx)...)
		}
		err := q.find(t, keys)
		switch {
		case err == nil:
			readable = append(readable, t)
		case q.isOneTable || !errors.As(err, new(*query.NotReadyError)):
			return err
		default:
			q.note(fmt.Sprintf("The table %s wasn't searched, because it can't be read right now.", t.Group.Setting()))
		}
	}
	if len(q.out.Rows) > 0 {
		return nil
	}

	for _, t := range readable {
		if err := q.browse(t); err != nil && !errors.As(err, new(*query.NotReadyError)) {
			return err
		}
	}
	if q.text != "" {
		q.explainAbsence(readable)
	}
	return nil
}

func (q *question) note(text string) { q.out.Notes = append(q.out.Notes, text) }

// reveal replaces the masks in a text with their values.
func (q *question) reveal(text string) string {
	if q.mask == nil {
		return text
	}
	return q.mask.Reveal(text, new(bool))
}

// ordersOfPayment returns the orders that have a payment with the text as its id.
func (q *question) ordersOfPayment(ctx context.Context) (ids []string) {
	index, isComplete, err := q.Tables.List.Links(ctx)
	if err != nil || !isComplete {
		q.note("Payment ids weren't searched, because weir is still loading the orders.")
		return nil
	}
	uses, _ := index.Orders(linkkeys.OfPayment(q.text), links.Span{}, maxKeysOfAll)
	for _, use := range uses {
		ids = append(ids, use.Order)
	}
	return ids
}

// find adds the rows of a table that have one of the keys.
func (q *question) find(t tables.Table, keys []string) error {
	for _, asked := range keys {
		key := q.reveal(asked)
		data, partition, err := q.read(t, key)
		if err != nil {
			return err
		}
		if data == nil || q.shownKey(t, key, data) != asked {
			continue
		}

		row := LookupRow{KeyHome: KeyHome{Table: t.Group.Setting(), Key: asked, Partition: partition}, Bytes: len(data)}
		if row.Summary, row.Value, err = q.decode(t, key, data); err != nil {
			if errors.As(err, new(*query.NotReadyError)) {
				return err
			}
			row.Summary, row.Value = "This row can't be decoded.", map[string]any{}
		}
		q.out.Rows = append(q.out.Rows, row)
		q.viewed = append(q.viewed, subject(t.Group.Name, key))
	}
	return nil
}

// read returns a key's encoded row, or nil, and its partition.
func (q *question) read(t tables.Table, key string) ([]byte, int32, error) {
	switch t.Group.Name {
	case topology.GroupOrders: // an order may be in the partition that its producer chose
		row, partition, err := q.Tables.Orders.Get(key)
		if row == nil || err != nil {
			return nil, partition, err
		}
		data, err := row.MarshalVT()
		return data, partition, err
	case topology.GroupMetrics:
		data, partition, err := t.Row(key)
		if recent, ok := q.Catalogue.Set().RecentKey(key); ok && data == nil && err == nil {
			data, err = q.Status.Rows.Row(q.Config.Names().In(t.Group.Table()), partition, recent)
		}
		return data, partition, err
	}
	return t.Row(key)
}

// shownKey returns a row's key as the user may see it.
func (q *question) shownKey(t tables.Table, key string, data []byte) string {
	switch t.Group.Name {
	case topology.GroupMetrics:
		_, names := q.definitionOf(key, data)
		return MaskMetricKey(q.mask, key, names)
	case topology.GroupEntities, topology.GroupAlerts:
		return q.mask.Entity(key)
	}
	return key
}

// subject returns what a row is about, as the audit log names it.
func subject(group, key string) string {
	switch group {
	case topology.GroupOrders:
		return table.OrderEntity(key)
	case topology.GroupMetrics:
		name, _, _ := strings.Cut(key, "/")
		return "metric:" + name
	}
	return key
}

// explainAbsence says where the row would be, and why it may be missing.
func (q *question) explainAbsence(tables []tables.Table) {
	for _, t := range tables {
		if progress := t.Progress(); progress.CatchingUp(time.Now()) {
			q.note("weir is catching up, so the row may still appear.")
			break
		}
	}
	if len(q.out.Keys) > 0 && !q.isOneTable {
		return
	}
	if q.mask != nil && len(q.out.Keys) == 0 {
		q.note("Your role finds customers, cards and addresses only by their masks, which start with ~.")
	}
	if !q.isOneTable {
		return
	}

	t := tables[0]
	form := forms[t.Group.Name]
	isComplete := form.isComplete(t.Group.Name, q.text)
	if isComplete || len(q.out.Keys) == 0 {
		q.note(form.absent)
	}
	// With masks, the partition would be that of the mask, or a row could be there although it isn't shown.
	isPlain := q.mask == nil || t.Group.Name == topology.GroupOrders || t.Group.Name == topology.GroupAliases
	if n := t.Progress().Expected; isComplete && isPlain && n > 0 && q.reveal(q.text) == q.text {
		q.out.Absent = &KeyHome{Table: t.Group.Setting(), Key: q.text,
			Partition: partitioner.Partition([]byte(q.text), int32(n))}
	}
}

// definitionOf returns the metric of a row and the names of its labels. Both are nil if the row was counted under
// another definition than today's.
func (q *question) definitionOf(key string, data []byte) (*metric.Metric, []string) {
	plain, _ := metric.CutShape(key)
	parsed, err := metric.ParseKey(plain)
	m := q.Catalogue.Set().Lookup(parsed.Metric).Rows()
	if err != nil || m == nil || len(LabelNames(m, parsed)) != len(parsed.Labels) {
		return nil, nil
	}

	reading, err := m.NewReader(q.Tables.Metrics.Progress().Definitions).Reading(len(parsed.Labels), data)
	if err != nil || reading.Other || !slices.Equal(reading.Values(nil, parsed.Labels), parsed.Labels) {
		return nil, nil
	}
	return m, m.Labels
}
