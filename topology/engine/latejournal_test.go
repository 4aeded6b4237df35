package engine

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"
	"github.com/syndtr/goleveldb/leveldb/util"
)

// slowTables is a LevelDB storage that blocks SSTable creation while its gate is locked, so that journals pile up.
type slowTables struct {
	storage.Storage
	gate sync.Mutex
}

func (s *slowTables) Create(fd storage.FileDesc) (storage.Writer, error) {
	if fd.Type == storage.TypeTable {
		s.gate.Lock()
		defer s.gate.Unlock()
	}
	return s.Storage.Create(fd)
}

// After a kill or a power cut, the database contains a prefix of the writes. After a clean close, it has all of them.
func TestLateJournalsKeepTheOrderOfWrites(t *testing.T) {
	for seed := range uint64(5) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rnd := rand.New(rand.NewPCG(seed, 1))
			path, log := filepath.Join(t.TempDir(), "0"), slog.New(slog.NewTextHandler(t.Output(), nil))
			folder, err := storage.OpenFile(path, false)
			if err != nil {
				t.Fatal(err)
			}
			tables := &slowTables{Storage: folder}
			journals := &lateJournals{files: files{tables, path, log}}
			o := &opt.Options{WriteBuffer: 4 << 10, DisableLargeBatchTransaction: true, Strict: opt.StrictAll,
				// never compact, so no SSTable is removed
				CompactionL0Trigger: 1000, WriteL0SlowdownTrigger: 1000, WriteL0PauseTrigger: 1000}
			db, err := leveldb.Open(journals, o)
			if err != nil {
				t.Fatal(err)
			}
			written := 0
			write := func() {
				written++
				key, value := fmt.Append(nil, written%lateKeys), fmt.Appendf(nil, "%d %*d", written, rnd.IntN(3000)+1, 0)
				if err := db.Put(key, value, nil); err != nil {
					t.Fatal(err)
				}
			}
			for range 20 {
				for range rnd.IntN(10) {
					write()
				}
				if err := db.CompactRange(util.Range{}); err != nil { // flush all rows to SSTables
					t.Fatal(err)
				}
				tables.gate.Lock()
				for journals.count() < 2 {
					write()
				}
				_ = journals.waiting[rnd.IntN(2)].Sync()
				killed, older := copyOpen(t, path), journals.waiting[0].fd.String()
				tables.gate.Unlock()
				if rnd.IntN(2) == 0 { // the power was cut before the older journal reached the disk
					if err := os.Truncate(filepath.Join(killed, older), 0); err != nil {
						t.Fatal(err)
					}
				}
				if state := stateOf(t, killed, o, log); state > written {
					t.Errorf("killed after write %d, the database has write %d", written, state)
				}
			}
			if err := db.Close(); err != nil {
				t.Fatal(err)
			}
			if state := stateOf(t, path, o, log); state != written {
				t.Errorf("closed after write %d, the database has write %d", written, state)
			}
		})
	}
}

const lateKeys = 10 // number of keys that the writes cycle through

func (s *lateJournals) count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.waiting)
}

// copyOpen copies an open database's folder, as a kill would leave it. It copies the manifest first, so that every
// SSTable listed there already exists.
func copyOpen(t *testing.T, path string) string {
	t.Helper()
	to := t.TempDir()
	for _, pattern := range []string{"MANIFEST-*", "CURRENT", "*.ldb", "*.log"} {
		files, err := filepath.Glob(filepath.Join(path, pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			b, err := os.ReadFile(f)
			if errors.Is(err, fs.ErrNotExist) { // an obsolete SSTable that LevelDB has just deleted
				continue
			}
			if err == nil {
				err = os.WriteFile(filepath.Join(to, filepath.Base(f)), b, 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	return to
}

// stateOf opens a database and returns the number of its last write, after checking that no earlier write is missing.
func stateOf(t *testing.T, path string, o *opt.Options, log *slog.Logger) int {
	t.Helper()
	db, err := openFiles(path, o, true, log)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var of [lateKeys]int
	for k := range of {
		v, err := getOrNil(db, fmt.Append(nil, k))
		if err == nil && v != nil {
			_, err = fmt.Sscan(string(v), &of[k])
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	last := slices.Max(of[:])
	for i := max(last-lateKeys+1, 1); i <= last; i++ {
		if of[i%lateKeys] != i {
			t.Errorf("the database has write %d, but not %d", last, i)
		}
	}
	return last
}
