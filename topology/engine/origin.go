package engine

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/IBM/sarama"
	"github.com/syndtr/goleveldb/leveldb"
	lerrors "github.com/syndtr/goleveldb/leveldb/errors"

	"weir/topology/event"
)

// origin is what the brokers say about the changelog partition that a database copies. The database is kept only if everything that it
// missed is still there to be read; otherwise it is removed and filled again from the start.
type origin struct {
	identity       []byte // layout 1, cluster id, topic id
	start, end     int64  // of the log
	inTransactions bool   // the record behind the last row ends its transaction

	// tombstonesLast is how long the brokers keep the record of a deleted row.
	tombstonesLast func() (time.Duration, error)
	// firstAfter is the first offset with a record written after a time, the log's end if there is none. Nil where the topic has an id.
	firstAfter func(time.Time) (int64, error)
}

func newOrigin(t *topicManager, topic string, partition int32) (*origin, error) {
	o := &origin{tombstonesLast: func() (time.Duration, error) { return t.deleteRetention(topic) }}
	identity, named, err := t.identity(topic)
	if o.identity = identity; err == nil {
		o.start, err = t.GetOffset(topic, partition, sarama.OffsetOldest)
	}
	if err == nil {
		o.end, err = t.GetOffset(topic, partition, sarama.OffsetNewest)
	}
	if err != nil {
		return nil, err
	}
	if !named {
		o.firstAfter = func(at time.Time) (int64, error) { return t.firstAfter(topic, partition, at) }
	}
	return o, nil
}

// clockSkew is how far the clocks of brokers and instances may differ.
const clockSkew = time.Minute

// outdated tells why a database cannot be brought up to date by reading on from where it stands; "" where it can.
func (o *origin) outdated(db *leveldb.DB, path string) (string, error) {
	identity, err := getOrNil(db, metaIdentity)
	if err != nil {
		return "", err
	}
	text, err := getOrNil(db, metaOffset)
	if err != nil {
		return "", err
	}
	if identity == nil && text == nil {
		return "", db.Put(metaIdentity, o.identity, nil)
	}
	if copied, ok := bytes.CutPrefix(identity, layout2); ok {
		identity = slices.Concat(layout1, copied)
	}
	if !bytes.Equal(identity, o.identity) {
		return "it copies another topic, or an earlier weir made it", nil
	}
	aheadText, err := getOrNil(db, metaAhead)
	if err != nil {
		return "", err
	}
	if text == nil && aheadText == nil {
		return "", nil
	}
	if text == nil { // nothing tells how old its rows are
		return "its first write was cut short", nil
	}
	offset, err := strconv.ParseInt(string(text), 10, 64)
	ahead := offset
	if err == nil && aheadText != nil {
		ahead, err = strconv.ParseInt(string(aheadText), 10, 64)
	}
	switch {
	case err != nil:
		return "its offset is unreadable", nil
	case offset+1 < o.start:
		return "it ends before its changelog begins", nil
	case max(offset, ahead) >= o.end:
		return "its changelog ends before it", nil
	}
	written, err := writtenAt(db, path)
	if err != nil {
		return "", err
	}
	if o.firstAfter != nil {
		first, err := o.firstAfter(written.Add(clockSkew))
		if err != nil {
			return "", err
		}
		if first <= offset {
			return "its changelog was deleted and created again", nil
		}
	}
	next := offset + 1
	if o.inTransactions {
		next++
	}
	if next >= o.end {
		return "", nil // it missed nothing
	}
	last, err := o.tombstonesLast()
	if err != nil {
		return "", err
	}
	if mayMissDeletes(time.Since(written), last) {
		return "it missed changes for so long that the brokers may have forgotten deleted rows (delete.retention.ms)", nil
	}
	return "", nil
}

// writtenAt is when the newest record that the database has was written. Earlier versions did not note it: then it is when the files were.
func writtenAt(db *leveldb.DB, path string) (time.Time, error) {
	noted, err := notedWritten(db)
	if err != nil || noted > 0 {
		return noted.Time(), err
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return time.Time{}, err
	}
	var newest time.Time
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.ModTime().After(newest) {
			newest = info.ModTime()
		}
	}
	return newest, nil
}

func notedWritten(db *leveldb.DB) (event.UnixMilli, error) {
	text, err := getOrNil(db, metaWritten)
	if err != nil || text == nil {
		return 0, err
	}
	ms, err := strconv.ParseInt(string(text), 10, 64)
	return event.UnixMilli(ms), err
}

// openCopy returns a database that can be brought up to date from its changelog. db is that database if it is open already. One that is damaged
// or outdated is removed, so that it is filled again from the start.
func openCopy(
	db *leveldb.DB, path string, tuned tuning, from *origin, log *slog.Logger, st *stats,
) (*leveldb.DB, error) {
	for again := false; ; again = true {
		why, err := "", error(nil)
		if db == nil {
			db, err = openLevel(path, tuned, log)
		}
		if err == nil {
			why, err = from.outdated(db, path)
		}
		if err == nil && why == "" {
			return db, nil
		}
		if db != nil {
			_ = db.Close() // what it could not write is on the changelog
			db = nil
		}
		if err != nil && !isDamaged(err) {
			return nil, err
		}
		if err != nil {
			why = "it is damaged"
		}
		if again {
			return nil, fmt.Errorf("table %s cannot be created: right after being removed, %s: %w", path, why, err)
		}
		if err := removeCopy(path, why, err, log, st); err != nil {
			return nil, err
		}
	}
}

// removeCopy removes a closed database: recovery fills a new one from the changelog.
func removeCopy(path, why string, cause error, log *slog.Logger, st *stats) error {
	if cause != nil {
		why = fmt.Sprintf("%s: %v", why, cause)
	}
	log.Warn("rebuilding a local table from its changelog", "path", path, "reason", why)
	st.rebuilt.Inc()
	if err := os.RemoveAll(path); err != nil {
		return fmt.Errorf("removing table %s, because %s: %w", path, why, err)
	}
	return nil
}

// isDamaged reports that a database cannot be read as it was written: its blocks are changed, missing, or refused by the disk.
func isDamaged(err error) bool {
	if err == nil {
		return false
	}
	for e := err; e != nil; e = errors.Unwrap(e) {
		if lerrors.IsCorrupted(e) {
			return true
		}
	}
	return errors.Is(err, syscall.EIO) || errors.Is(err, fs.ErrNotExist)
}
