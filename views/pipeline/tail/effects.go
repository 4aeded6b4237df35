package tail

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"weir/internal/domain/metric"
	"weir/internal/domain/rule"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/processors/alerts"
	"weir/processors/orders"
	"weir/topology"
	"weir/views/pipeline/lookup"
	"weir/views/tables"
)

const (
	maxPathWindows  = 300
	maxPathEntities = 100
)

// addStoredEffects adds what an event in an order's row counts for, with the code that the groups count it with.
func (t *trace) addStoredEffects() error {
	counts := t.Catalogue.Set().NewAccumulator()
	orders.CountedFor(t.order, t.entry, func(f *metric.Facts) { counts.Add(f, 1) })
	if err := t.addWindows(counts); err != nil {
		return err
	}
	if !t.entry.Counted && !t.entry.Observed {
		return nil
	}
	return t.addFraud(t.order, t.entry)
}

// addEffectsAlone is like addStoredEffects, for an event without an order.
func (t *trace) addEffectsAlone() error {
	in := orders.Input{Event: &t.part.event, Attributes: true}
	var out orders.Output
	orders.StepAlone(&in, &out)

	counts := t.Catalogue.Set().NewAccumulator()
	for i := range out.Contributions {
		counts.Add(&out.Contributions[i].Facts, out.Contributions[i].Sign)
	}
	if err := t.addWindows(counts); err != nil {
		return err
	}

	if in.Event.Type.IsSetup() {
		row := orders.SetupRow(&in)
		return t.addFraud(row, row.Entries[0])
	}
	for _, c := range out.Contributions[:min(len(out.Contributions), maxPathEntities)] {
		if err := t.addFraud(c.Facts.Order, c.Facts.Entry); err != nil {
			return err
		}
	}
	return nil
}

// addWindows adds the rows of the metrics table that the counts go into.
func (t *trace) addWindows(counts *metric.Accumulator) error {
	set, progress := counts.Set(), t.Tables.Metrics.Progress()
	err := counts.Drain(func(key string, cell *table.Cell) error {
		parsed, err := metric.ParseKey(key)
		if err != nil {
			return err
		}
		m := set.Lookup(parsed.Metric).Rows()
		w := PathWindow{Metric: m.Name, Window: parsed.Window, Key: key, Labels: map[string]string{}}
		names, currency := lookup.LabelNames(m, parsed), ""
		for i, name := range names {
			w.Labels[name] = t.mask.Label(name, parsed.Labels[i])
			if name == "currency" {
				currency = parsed.Labels[i]
			}
		}

		counted := parsed.Window
		if len(cell.Sessions) > 0 {
			counted = m.Windows[0].Name
		}
		if t.part.event.At < progress.Definitions.Since(m, counted) {
			t.note("Metrics that started counting after the event's time are left out.")
			return nil
		}
		if parsed.Start != metric.Placeholder {
			w.Start = new(parsed.Start.Time())
		}
		if w.State, err = t.stateOf(set, key, cell, progress.Watermark); err != nil {
			return err
		}
		w.Key = lookup.MaskMetricKey(t.mask, key, names)
		err = w.setChange(m, cell, currency)
		t.out.Windows = append(t.out.Windows, w)
		return err
	})

	rank := map[string]int{}
	for i, m := range set.Metrics() {
		for k, w := range m.Windows {
			rank[m.Name+"/"+w.Name] = k
		}
		rank[m.Name] = i
	}
	slices.SortFunc(t.out.Windows, func(a, b PathWindow) int {
		return cmp.Or(cmp.Compare(rank[a.Metric], rank[b.Metric]),
			cmp.Compare(rank[a.Metric+"/"+a.Window], rank[b.Metric+"/"+b.Window]), cmp.Compare(a.Key, b.Key))
	})
	if extra := len(t.out.Windows) - maxPathWindows; extra > 0 {
		t.out.Windows = t.out.Windows[:maxPathWindows]
		t.note(fmt.Sprintf("%d more windows aren't listed.", extra))
	}
	return err
}

// setChange says what a cell adds to its row.
func (w *PathWindow) setChange(m *metric.Metric, cell *table.Cell, currency string) error {
	if len(cell.Sessions) > 0 {
		w.Change = "joins a session"
		return nil
	}
	if len(cell.Slices) > 0 { // an event is in one slice of a sliding window
		cell = cell.Slices[0].Cell
	}
	v, err := m.Value(cell)
	w.Count = v.Count

	switch m.Kind {
	case metric.Sum, metric.Top:
		w.Sum, w.Change = v.Sum, lookup.Amount(m, float64(v.Sum)/m.Scale(), currency)
		if v.Sum >= 0 {
			w.Change = "+" + w.Change
		}
	case metric.Distinct:
		w.Change = fmt.Sprintf("+%d if new", v.Distinct)
	case metric.Quantiles:
		w.Change = "a value of " + lookup.Amount(m, v.Average, currency)
		if v.Count != 1 {
			w.Change = fmt.Sprintf("%d values", v.Count)
		}
	default:
		w.Change = fmt.Sprintf("%+d", v.Count)
	}
	return err
}

// stateOf checks a derived window against the table, because the metrics group may have put it elsewhere or nowhere.
func (t *trace) stateOf(set *metric.Set, key string, cell *table.Cell, watermark event.UnixMilli) (string, error) {
	metrics, _ := t.table(topology.GroupMetrics)
	data, partition, err := metrics.Row(key)
	if err != nil {
		return "", err
	}
	hasBeside := func(key string, ok bool) bool { // in the same partition
		data, err := t.Status.Rows.Row(t.Config.Names().In(topology.TableMetrics), partition, key)
		return ok && err == nil && data != nil
	}
	if data != nil || hasBeside(set.RecentKey(key)) {
		return stored, nil
	}

	expiry, ok := set.Expiry(key)
	if !ok {
		expiry, ok = set.CellExpiry(key, cell)
	}
	switch {
	case ok && expiry <= watermark:
		return expired, nil
	case hasBeside(set.OtherKey(key, metric.CellShape(cell))):
		return overflow, nil
	}
	return absent, nil
}

// addFraud adds the entities that an event goes into, and the rules that have matched it or its order.
func (t *trace) addFraud(o *table.Order, e *table.Entry) error {
	if t.Rules == nil {
		return nil
	}
	set, id := t.Rules.Load(), t.out.Event.OrderID
	facts := rule.Facts{Type: event.Type(e.Type).ForRules(), At: event.UnixMilli(e.AtMs), OrderID: id, Order: o, Entry: e,
		Partition: t.partition, Imported: e.Imported}
	var observed rule.Observed
	set.Observe(&facts, &observed)

	subjects := set.Entities(nil, &facts)
	for _, to := range observed.Observations {
		subjects = append(subjects, to.Key)
		if err := t.addEntity(to.Key); err != nil {
			return err
		}
	}
	for _, f := range observed.Findings {
		subjects = append(subjects, f.Entity)
	}
	for _, raised := range o.Raised {
		subjects = append(subjects, raised.Entity)
	}
	if id != "" {
		subjects = append(subjects, table.OrderEntity(id))
	}

	slices.Sort(subjects)
	subjects = slices.Compact(subjects)
	if len(subjects) > maxPathEntities {
		subjects = subjects[:maxPathEntities]
		t.note("The event has too many entities to list all of them, or their matches.")
	}
	return t.addRules(subjects, e)
}

// addEntity adds an entity if it has a row. It has none once it is erased, or the rules no longer need it.
func (t *trace) addEntity(key string) error {
	entities, ok := t.table(topology.GroupEntities)
	isListed := func(e PathEntity) bool { return e.Entity == key }
	if !ok || strings.HasPrefix(key, rule.ShopKind+":") || len(t.out.Entities) >= maxPathEntities ||
		slices.ContainsFunc(t.out.Entities, isListed) {
		return nil
	}
	data, partition, err := entities.Row(key)
	if data != nil {
		t.out.Entities = append(t.out.Entities, PathEntity{key, partition})
	}
	return err
}

// addRules adds the stored alerts of some entities that have a hit on the event or its order.
func (t *trace) addRules(subjects []string, e *table.Entry) error {
	if _, ok := t.table(topology.GroupAlerts); !ok {
		return nil
	}
	for _, entity := range subjects {
		c, err := tables.VerdictRows{Views: t.Tables}.Case(entity)
		if err != nil {
			return err
		}
		for _, a := range c.GetAlerts() {
			onEvent, onOrder := t.hitsOf(a, e)
			isListed := func(r PathRule) bool { return r.Alert == a.Id }
			if (onEvent || onOrder) && !slices.ContainsFunc(t.out.Rules, isListed) {
				t.out.Rules = append(t.out.Rules, PathRule{a.Rule, cmp.Or(a.Title, a.Rule), entity, a.Id, a.Shadow, onEvent})
			}
			if !onEvent && alerts.MayHaveTrimmed(a, e.AtMs) || alerts.MayHaveDropped(c, e.AtMs) {
				t.note("A large alert keeps only its newest matches, so one on this event may be missing.")
			}
		}
	}

	slices.SortStableFunc(t.out.Rules, func(a, b PathRule) int {
		rank := map[bool]int{true: 0, false: 1}
		return cmp.Compare(rank[a.OnEvent], rank[b.OnEvent])
	})
	return nil
}

// hitsOf reports whether an alert has a hit on the event, and whether it has one on its order.
func (t *trace) hitsOf(a *table.Alert, e *table.Entry) (onEvent, onOrder bool) {
	id := t.out.Event.OrderID
	// The hit of a rule about a whole order isn't derived from an event, so only its explanation names one.
	citesEvent := func(hit uint64) bool {
		return slices.ContainsFunc(slices.Concat(a.First, a.Latest), func(f *table.Finding) bool {
			at := f.GetEvent()
			return f.Hit == hit && at.GetId() == e.EventId && at.GetAtMs() == e.AtMs && at.GetOffset() == e.Offset
		})
	}
	for _, h := range a.HitsKept {
		if h.OrderId != id {
			continue
		}
		onOrder = onOrder || id != "" && (len(t.row.Earlier) == 0 || h.AtMs >= t.order.Entries[0].AtMs)
		onEvent = onEvent || h.Hit == rule.HitOf(e.IdHash, e.AtMs) || id != "" && citesEvent(h.Hit)
	}
	return onEvent, onOrder
}
