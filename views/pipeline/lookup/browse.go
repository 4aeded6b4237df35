package lookup

import (
	"slices"
	"strings"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/event"
	"weir/topology"
	"weir/views/tables"
)

const (
	maxKeys      = 30 // of one table
	maxKeysOfAll = 5  // of each table, if all are searched
	// maxScanned limits the keys that are read to find a window's newest ones.
	maxScanned = 1000
	// afterAll sorts after every key with the same beginning, because no UTF-8 has this byte.
	afterAll = "\xff"
)

// browse suggests keys of a table that start with the text.
func (q *question) browse(t tables.Table) error {
	keys, err := q.suggestions(t)
	limit := maxKeys
	switch {
	case !q.isOneTable:
		limit = maxKeysOfAll
	case t.Group.Name == topology.GroupMetrics && !strings.Contains(q.text, "/"):
		limit = len(keys) // every metric must be reachable
	}
	for _, key := range keys[:min(len(keys), limit)] {
		q.out.Keys = append(q.out.Keys, LookupKey{t.Group.Setting(), key})
	}
	return err
}

func (q *question) suggestions(t tables.Table) ([]string, error) {
	if t.Group.Name == topology.GroupMetrics {
		return q.metricKeys(t)
	}
	prefixes := forms[t.Group.Name].prefixes
	if prefixes == nil || strings.Contains(q.text, ":") {
		return q.keysStartingWith(t, q.text)
	}

	keys := slices.DeleteFunc(slices.Clone(prefixes), func(p string) bool { return !strings.HasPrefix(p, q.text) })
	if len(keys) > 0 || !q.isOneTable {
		return keys, nil
	}
	for _, prefix := range prefixes { // the beginning of a bare id
		found, err := q.keysStartingWith(t, prefix+q.text)
		if err != nil {
			return nil, err
		}
		keys = append(keys, found...)
	}
	return keys, nil
}

func (q *question) keysStartingWith(t tables.Table, prefix string) ([]string, error) {
	keys, err := t.Keys(prefix, prefix+afterAll, maxKeys)
	if err != nil {
		return nil, err
	}
	return q.shownKeys(t, keys, prefix)
}

// shownKeys masks keys, and drops those that then no longer start with the prefix: see question. It also drops the rows
// that an undone import has left empty, and shows a buffer of a metric's row as that row.
func (q *question) shownKeys(t tables.Table, keys []string, prefix string) (shown []string, err error) {
	for _, key := range keys {
		key, _ = metric.CutRecent(key)
		var data []byte
		if t.Group.Name == topology.GroupOrders || t.Group.Name == topology.GroupMetrics {
			if data, _, err = q.read(t, key); err != nil {
				return nil, err
			} else if data == nil {
				continue
			}
		}
		key = q.shownKey(t, key, data)
		if strings.HasPrefix(key, prefix) {
			shown = append(shown, key)
		}
	}
	return slices.Compact(shown), nil
}

// metricKeys leads through the parts of a key: first the metrics, then a metric's windows, and then their newest rows.
func (q *question) metricKeys(t tables.Table) (keys []string, err error) {
	name, rest, _ := strings.Cut(q.text, "/")
	set := q.Catalogue.Set()
	m := set.Lookup(name).Rows()
	if m == nil {
		for _, m := range set.Metrics() {
			if m.Rows() != nil && strings.HasPrefix(m.Name, q.text) {
				keys = append(keys, m.Name+"/")
			}
		}
		slices.Sort(keys)
		return keys, nil
	}

	windowName, start, _ := strings.Cut(rest, "/")
	for _, w := range m.Windows {
		if w.Name == windowName && start == "" {
			return q.newestKeys(t, name, w)
		}
		if strings.HasPrefix(w.Name, rest) {
			keys = append(keys, name+"/"+w.Name+"/")
		}
	}
	if len(keys) > 0 {
		return keys, nil
	}
	return q.keysStartingWith(t, q.text)
}

// newestKeys returns the keys of a window's newest rows. Tables can only be read forward, so it starts at the
// watermark, and reaches further back until it has enough.
func (q *question) newestKeys(t tables.Table, name string, w metric.Window) ([]string, error) {
	now := t.Progress().Watermark
	if now <= 0 {
		now = event.UnixMilli(time.Now().UnixMilli())
	}
	prefix := name + "/" + w.Name + "/"

	for back := event.UnixMilli(max(w.Size, time.Second).Milliseconds()); ; back *= 4 {
		from := max(now-back, metric.Placeholder)
		start, _ := metric.Range(name, w.Name, from, now)
		keys, err := t.Keys(start, prefix+afterAll, maxScanned)
		if err != nil {
			return nil, err
		}
		if len(keys) >= maxKeys || from == metric.Placeholder {
			slices.Reverse(keys)
			return q.shownKeys(t, keys[:min(len(keys), maxKeys)], prefix)
		}
	}
}
