package views

import (
	"context"
	"errors"
	"time"

	"weir/topology/engine"
	"weir/topology/logic"
	"weir/topology/retry"
	rows "weir/topology/table"
	"weir/views/query"
)

// pageRows is how many rows Each copies at a time. The orders group may have to wait for that long to commit.
const pageRows = 500

// Each passes every order to the callback, which may keep it. Orders that change in the meantime may be of any version.
func (o *Orders) Each(ctx context.Context, fn func(id string, row *rows.Order)) error {
	if ok, _ := o.recovered(); !ok || o.deps.Copies == nil {
		return o.incomplete()
	}
	if err := o.reachable(); err != nil { // don't read most of the table for nothing
		return err
	}
	states, _ := o.Partitions()
	for _, state := range states {
		for start := ""; ; {
			if err := ctx.Err(); err != nil {
				return err
			}
			keys, values, err := o.awaitPage(ctx, state.Partition, start)
			if err != nil {
				return &query.NotReadyError{Table: o.table, Why: err.Error()}
			}
			for i, key := range keys {
				if logic.IsReserved(key) {
					continue
				}
				if row, err := o.decode(key, values[i]); err != nil {
					o.NoteDamaged(key, err)
				} else if row != nil {
					fn(key, row)
				}
			}
			if len(keys) < pageRows {
				break
			}
			start = keys[len(keys)-1] + "\x00"
		}
	}
	return nil
}

// pageWithin is how long a pass over a remote table waits for a restarting instance, rather than starting over.
const pageWithin = 30 * time.Second

func (o *Orders) awaitPage(ctx context.Context, partition int32, start string) ([]string, [][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, pageWithin)
	defer cancel()
	for {
		keys, values, err := o.page(partition, start)
		if !errors.Is(err, engine.ErrUnreachable) || !retry.Pause(ctx, lookEvery) {
			return keys, values, err
		}
	}
}

func (o *Orders) page(partition int32, start string) (keys []string, values [][]byte, err error) {
	o.mu.RLock()
	defer o.mu.RUnlock()
	return o.deps.Copies.Page(o.table, partition, start, pageRows)
}
