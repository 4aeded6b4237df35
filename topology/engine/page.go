package engine

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"weir/topology/remote"
)

// Page returns copies of up to `limit` rows of one partition, starting at the given key and including reserved rows.
// Use it instead of a Snapshot to read a large table: a group that lends its rows can't commit during a snapshot, and a
// remote table has no snapshots.
func (c *Copies) Page(table string, partition int32, start string, limit int) (
	keys []string, rows [][]byte, err error,
) {
	found, err := c.page(topicPartition{table, partition}, remote.Query{Key: start, Limit: limit})
	for _, r := range found {
		keys, rows = append(keys, r.Key), append(rows, r.Value)
	}
	return keys, rows, err
}

func (c *Copies) page(tp topicPartition, q remote.Query) ([]remote.Row, error) {
	if t := c.remote(tp.topic); t != nil {
		return t.page(tp.partition, q)
	}
	c.mu.RLock() // keeps the copy open
	defer c.mu.RUnlock()
	var part *sharedSnapshot
	if v := c.open[tp]; v != nil {
		var err error
		if part, err = v.snapshot(); err != nil {
			return nil, err
		}
	}
	if part == nil {
		return nil, fmt.Errorf("partition %d is not available", tp.partition)
	}
	defer part.release()
	rows, _, err := part.page(q, math.MaxInt)
	return rows, err
}

// Keys is like Snapshot.Keys, but also works for a remote table.
func (c *Copies) Keys(table, start, end string, limit, skip int) ([]string, error) {
	if t := c.remote(table); t != nil {
		rows, err := t.pages(keysQuery(start, end, limit))
		return firstKeys(rows, limit, skip), err
	}
	s, err := c.Snapshot(table)
	if err != nil {
		return nil, err
	}
	defer s.Release()
	return s.Keys(start, end, limit, skip)
}

// Keys returns the first `limit` keys with start ≤ key < end in all partitions. They are sorted, and lack their first
// `skip` bytes.
func (s *Snapshot) Keys(start, end string, limit, skip int) ([]string, error) {
	var all []remote.Row
	for _, p := range s.parts {
		rows, _, err := p.page(keysQuery(start, end, limit), math.MaxInt)
		if err != nil {
			return nil, err
		}
		all = append(all, rows...)
	}
	return firstKeys(all, limit, skip), nil
}

func keysQuery(start, end string, limit int) remote.Query {
	return remote.Query{Key: start, End: end, Limit: limit, KeysOnly: true}
}

func firstKeys(rows []remote.Row, limit, skip int) (keys []string) {
	for _, r := range rows {
		keys = append(keys, r.Key[skip:])
	}
	slices.Sort(keys)
	return keys[:min(len(keys), limit)]
}

// page returns copies of the rows in the query's range. It stops early once they take maxBytes, and then reports that
// there are more.
func (s *sharedSnapshot) page(q remote.Query, maxBytes int) (rows []remote.Row, more bool, err error) {
	err = s.scan(q.Key, q.End, func(key string, value []byte) error {
		if more = len(rows) < q.Limit && maxBytes <= 0; more || len(rows) >= q.Limit {
			return errEnough
		}
		if q.KeysOnly {
			value = nil
		}
		rows, maxBytes = append(rows, remote.Row{Key: key, Value: bytes.Clone(value)}), maxBytes-len(key)-len(value)
		return nil
	})
	if err != nil && err != errEnough {
		return nil, false, err
	}
	return rows, more, nil
}
