package outputs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
)

// Limits on what one transaction scans, so that live events don't wait long.
const (
	scanRows  = 5_000
	scanBytes = 4 << 20
	pageKeys  = 1_000
)

type budget struct{ rows, bytes int }

func (b *budget) isSpent() bool { return b.rows <= 0 || b.bytes <= 0 }

// catchUp continues the work of the outputs that are behind, and can be written.
func (r *run) catchUp() error {
	for _, out := range r.outputs {
		at := r.progress(out)
		if !out.isOpen {
			continue
		}
		for at.Pages > 0 && !r.left.isSpent() {
			if err := r.sendPage(out, at); err != nil {
				return err
			}
		}
		if at.IsBehind {
			send := func(key string) error {
				return errors.Join(r.source.Prepare(r.p, out, key), r.sendRow(&visit{key: key}))
			}
			if err := r.scan(at, out.prefix, send); err != nil {
				return err
			}
		}
		r.hasMore = r.hasMore || at.IsBehind || at.Pages > 0
	}
	return nil
}

// scan calls each for the next rows with the given prefix, as far as the budget allows, and notes how far it got.
func (r *run) scan(at *Progress, prefix string, each func(key string) error) error {
	if r.left.isSpent() {
		return nil
	}
	var keys []string
	at.IsBehind = false
	err := r.p.Rows(cmp.Or(string(at.Reached), prefix), func(key string, row []byte) bool {
		if !strings.HasPrefix(key, prefix) {
			return false
		}
		if r.left.isSpent() {
			at.IsBehind = true
			return false
		}
		r.left.rows, r.left.bytes = r.left.rows-1, r.left.bytes-len(row)
		keys = append(keys, key)
		return true
	})
	if err != nil {
		return err
	}

	at.Reached = nil
	if at.IsBehind {
		at.Reached = []byte(keys[len(keys)-1])
	}
	for _, key := range keys {
		if err := each(key); err != nil {
			return err
		}
	}
	return nil
}

func pageKey(id string, n int) string { return fmt.Sprintf("%s/%s/%d", progressKey, id, n) }

// IsPageKey reports whether a reserved row lists tombstones that a paused output has yet to send.
func IsPageKey(key string) bool { return strings.HasPrefix(key, progressKey+"/") }

// storeGone keeps the keys that need a tombstone. No scan could find them, because their rows are deleted.
func (r *run) storeGone() error {
	for _, out := range r.outputs {
		for keys := range slices.Chunk(r.gone[out], pageKeys) {
			var page []byte
			for _, key := range keys {
				page = protowire.AppendString(page, key)
			}
			at := r.progress(out)
			at.Pages++
			if err := r.p.Set(pageKey(out.ID, at.Pages), page); err != nil {
				return err
			}
		}
	}
	return nil
}

// sendPage sends the tombstones of the last page, and deletes it. It skips keys that have been sent again since.
func (r *run) sendPage(out *Output, at *Progress) error {
	page, err := r.p.Get(pageKey(out.ID, at.Pages))
	if err != nil {
		return err
	}
	for len(page) > 0 {
		key, n := protowire.ConsumeString(page)
		if n < 0 {
			break
		}
		page = page[n:]
		row, err := r.p.Get(key)
		if err != nil {
			return err
		}
		if _, stamps := cutStamps(row); out.stampIn(stamps).Hash == 0 {
			r.publish(out, key, nil)
		}
		r.p.Count(out.unsent, -1)
		r.left.rows--
	}
	at.Pages--
	return r.p.Delete(pageKey(out.ID, at.Pages+1))
}

// dropRemoved deletes what removed outputs have left. An output that this instance doesn't know yet will need a scan,
// because its rows may change unnoticed.
func (r *run) dropRemoved() error {
	for _, id := range slices.Sorted(maps.Keys(r.state.byID)) {
		at := r.state.byID[id]
		switch {
		case r.set.Output(id) != nil:
		case !r.set.HasRemoved(id):
			at.Setup = ""
		default:
			if err := r.drop(id, at); err != nil {
				return err
			}
		}
	}
	return nil
}

// removed is the Setup of an output whose rows are being deleted.
const removed = "removed"

func (r *run) drop(id string, at *Progress) (err error) {
	if at.Setup != removed {
		at.Setup = removed
		at.startScan()
		for _, counter := range []string{CounterSent, CounterUnsent, CounterLate} {
			if n := r.p.Counter(counter + at.Name); n != 0 {
				r.p.Count(counter+at.Name, -n)
			}
		}
	}
	for ; at.Pages > 0; at.Pages-- {
		err = errors.Join(err, r.p.Delete(pageKey(id, at.Pages)))
	}

	prefix := r.source.Prefix(id)
	if prefix != "" {
		err = errors.Join(err, r.scan(at, prefix, func(key string) error { return r.source.Drop(r.p, key) }))
	}
	if prefix != "" && at.IsBehind {
		r.hasMore = true
	} else {
		delete(r.state.byID, id)
	}
	return err
}
