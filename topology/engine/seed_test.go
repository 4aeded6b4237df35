package engine

import (
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/client"
	"weir/topology/remote"
)

// seedLogEnd is the end of the changelog in these tests.
const seedLogEnd = 100

// overwritten is a record that the changelog has lost. Another one has its offset now.
var overwritten = &kgo.Record{Offset: seedLogEnd / 2, Timestamp: time.UnixMilli(1), Value: []byte("lost")}

// seeded seeds a new database from an instance, and calls between after each page.
func seeded(t *testing.T, from *instance, between func() error) (*level, error) {
	t.Helper()
	db, err := openLevel(t.TempDir(), tuning{buffer: smallestBuffer}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	if err := db.Put(metaIdentity, []byte("1 cluster topic"), nil); err != nil {
		t.Fatal(err)
	}
	copied := &level{DB: db}
	return copied, seed(copied, func(q remote.Query) (remote.Answer, error) {
		q.Origin = from.store.origin
		a, err := from.store.answer(q)
		return a, errors.Join(err, between())
	}, func(a remote.Answer) error {
		return verifySeed(a, seedLogEnd, func(p client.Proof) error {
			if p.Offset() == overwritten.Offset {
				return client.ErrHistoryLost
			}
			return nil
		})
	})
}

func TestSeededCopyReadsOnFromItsOldestPage(t *testing.T) {
	owner, offset := startInstance(t, false), int64(7)
	for i := range 2*maxAnswerRows + 1 {
		owner.has(fmt.Sprintf("m-%05d", i), "old", offset)
	}
	db, err := seeded(t, owner, func() error {
		offset++
		owner.has("m-00000", "new", offset)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 2*maxAnswerRows + 1 {
		if row, err := db.get(fmt.Sprintf("m-%05d", i)); string(row) != "old" {
			t.Fatalf("row %d is %q, %v", i, row, err)
		}
	}
	if got, err := getOrNil(db.DB, metaOffset); string(got) != "7" {
		t.Errorf("the offset is %q, %v; want 7, so that the changelog brings the change of the first row", got, err)
	}
}

func TestInterruptedSeedIsDiscarded(t *testing.T) {
	owner, pages := startInstance(t, false), 0
	for i := range maxAnswerRows + 1 {
		owner.has(fmt.Sprintf("m-%05d", i), "old", 7)
	}
	db, err := seeded(t, owner, func() error {
		if pages++; pages == 2 {
			return errors.New("the instance is gone")
		}
		return nil
	})
	why, _ := (&origin{identity: []byte("1 cluster topic"), end: 9}).outdated(db.DB, db.path)
	if err == nil || why != "weir stopped while it was saving this table for the first time" {
		t.Errorf("got %v and %q, want an error and a copy that is rebuilt", err, why)
	}
}

func TestRowsThatTheChangelogHasLostAreNoSeed(t *testing.T) {
	owner := startInstance(t, false)
	owner.has("m-1", "lost", seedLogEnd)
	db, err := seeded(t, owner, func() error { return nil })
	why, _ := (&origin{identity: []byte("1 cluster topic"), end: 2 * seedLogEnd}).outdated(db.DB, db.path)
	if !errors.Is(err, client.ErrHistoryLost) || why == "" {
		t.Errorf("got %v and %q, want an error and a copy that is rebuilt", err, why)
	}
}

func TestLostRowsAreNoSeedOnceTheChangelogHasGrownPastThem(t *testing.T) {
	owner := startInstance(t, false)
	owner.has("m-1", "lost", overwritten.Offset)
	owner.store.proof = client.ProofOf(overwritten)
	if _, err := seeded(t, owner, func() error { return nil }); !errors.Is(err, client.ErrHistoryLost) {
		t.Errorf("got %v", err)
	}
}
