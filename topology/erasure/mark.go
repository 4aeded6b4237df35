package erasure

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/topology/logic"
)

// A mark is a reserved row that holds the hash of an erased entity. The Parquet sink needs marks because its files
// contain rows that have already expired in weir, and because it may not be running during the erasure.
const markPrefix = "\x00erased/"

// MarksLast is how long Progress lists a mark. An id can be guessed from its hash, so the mark is then deleted, unless
// the group is a Keeper.
const MarksLast = 7 * 24 * time.Hour

// Fingerprint returns the hash that a mark stores for an entity, such as customer:c-7, or for the old key of a moved
// row.
func Fingerprint(entity string) string {
	sum := sha256.Sum256([]byte("weir erased " + entity))
	return hex.EncodeToString(sum[:16])
}

// MarkKey returns the key of an entity's mark.
func MarkKey(entity string) string { return MarkKeyOf(Fingerprint(entity)) }

// MarkKeyOf returns the key of the mark with a fingerprint.
func MarkKeyOf(fingerprint string) string { return markPrefix + fingerprint }

// ParseMark decodes a table row as a mark. It returns false if the row isn't a mark or was deleted.
func ParseMark(key string, value []byte) (fingerprint string, at time.Time, ok bool) {
	fingerprint, ok = strings.CutPrefix(key, markPrefix)
	if !ok {
		return "", at, false
	}
	ms, err := strconv.ParseInt(string(value), 10, 64)
	return fingerprint, time.UnixMilli(ms), err == nil
}

// marked returns the names under which a request's customer gets marks.
func (r *Request) marked() []string {
	// Mark both forms of a long id: orders store it in full, and entities store it shortened.
	names := slices.Compact([]string{r.Entity(), r.kind() + r.Customer})
	for _, hash := range slices.Concat(r.Emails, r.Mailboxes().Own) {
		if hash != r.Customer || len(r.Emails) == 0 {
			names = append(names, "email:"+hash)
		}
	}
	for _, hash := range r.Mailboxes().Shared {
		names = append(names, SharedMailbox(hash))
	}
	return names
}

// maxMarks limits the recent marks per partition. The progress row lists them all and must fit in one record.
const maxMarks = 10_000

// mark writes an entity's mark. If the partition then has more than maxMarks, it retires the oldest one early.
func (e *eraser) mark(at *Progress, p logic.Partition, entity string, erased time.Time) error {
	if at.Marks == nil {
		at.Marks = map[string]int64{}
	}
	newest := Fingerprint(entity)
	at.Marks[newest] = erased.UnixMilli()
	if len(at.Marks) > maxMarks {
		oldest := newest
		for fingerprint, ms := range at.Marks {
			if fingerprint != newest && ms <= at.Marks[oldest] {
				oldest = fingerprint
			}
		}
		if err := e.retire(at, p, oldest); err != nil {
			return err
		}
	}
	return p.Set(MarkKey(entity), strconv.AppendInt(nil, erased.UnixMilli(), 10))
}

// retire takes a mark off the list of recent ones.
func (e *eraser) retire(at *Progress, p logic.Partition, fingerprint string) error {
	ms := at.Marks[fingerprint]
	delete(at.Marks, fingerprint)
	if _, keeps := e.Processor.(Keeper); keeps {
		return at.keep(p, fingerprint, ms)
	}
	return p.Delete(MarkKeyOf(fingerprint))
}

// expireMarks retires a partition's marks that are older than MarksLast, and deletes those that a Keeper no longer
// needs. Timers can't do this, because reserved rows have none.
func (e *eraser) expireMarks(p logic.Partition) error {
	at, err := progressOf(p)
	if err != nil {
		return err
	}

	recent, firstPage := len(at.Marks), at.FirstPage
	for fingerprint, ms := range at.Marks {
		if p.Now().Sub(time.UnixMilli(ms)) < MarksLast {
			continue
		}
		if err := e.retire(&at, p, fingerprint); err != nil {
			return err
		}
	}
	if keeper, keeps := e.Processor.(Keeper); keeps {
		keptFor, err := keeper.KeepsMarksFor(p)
		if err == nil {
			err = at.expirePages(p, p.Now().Add(-keptFor))
		}
		if err != nil {
			return err
		}
	}

	if len(at.Marks) == recent && at.FirstPage == firstPage {
		return nil
	}
	return at.store(p)
}
