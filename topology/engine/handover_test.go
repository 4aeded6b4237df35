package engine

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/util"
)

func TestAPeersTableIsCheckedAndLosesItsOldRows(t *testing.T) {
	const erased, kept = "ZQXJWVKY", "PLMOKNIJ" // compression can't shorten them
	log, tp := slog.New(slog.DiscardHandler), topicPartition{"table", 3}
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	from, _ := unchanged("", 0)
	st, peerPath := newStats(nil, "view"), filepath.Join(t.TempDir(), "3")
	db, err := openCopy(nil, peerPath, tuning{buffer: smallestBuffer}, from, log, st)
	check(err)
	peer, err := newViewStore(&level{DB: db, path: peerPath}, log, st, false)
	check(err)
	defer peer.Close()
	copies := new(Copies)
	copies.add(tp, peer)
	check(peer.Set("a", []byte(erased)), peer.Set("b", []byte(kept)), peer.SetOffset(6), peer.settle(),
		peer.MarkRecovered(), db.CompactRange(util.Range{}))
	check(peer.Set("a", []byte("forgotten")), peer.SetOffset(7), peer.settle()) // only in memory

	for name, c := range map[string]struct {
		identity, harm string
		isCut, isUsed  bool
	}{
		"whole":         {identity: "identity", isUsed: true},
		"another topic": {identity: "other"},
		"corrupt":       {identity: "identity", harm: kept},
		"cut short":     {identity: "identity", isCut: true},
	} {
		here := *from
		here.identity, here.start, here.end = []byte(c.identity), -minSeedRecords, 7 // before the peer's last row
		fromPeer := func(_ context.Context, table string, partition int32, dir string) bool {
			here.end++
			check(os.MkdirAll(dir, 0o700), copies.OpenFiles(table, partition, func(file *os.File, size int64) {
				data, err := io.ReadAll(io.LimitReader(file, size))
				if c.harm != "" {
					data = bytes.ReplaceAll(data, []byte(c.harm), []byte("12345678"))
				}
				check(err, file.Close(), os.WriteFile(filepath.Join(dir, filepath.Base(file.Name())), data, 0o600))
			}))
			return !c.isCut
		}
		dir, lookUp := t.TempDir(), func() (*origin, error) { return new(here), nil }
		path := filepath.Join(dir, "3")
		check(os.MkdirAll(filepath.Join(path+".incoming", "left by a crash"), 0o700))
		now, err := copyFromPeer(ViewConfig{FromPeer: fromPeer}, path, tp, lookUp, log)
		check(err)
		left, _ := filepath.Glob(filepath.Join(dir, "*"))
		if c.isUsed && (len(left) != 1 || left[0] != path) || !c.isUsed && left != nil {
			t.Fatalf("%s: the folder has %v", name, left)
		}
		if !c.isUsed {
			continue
		}
		files, _ := filepath.Glob(filepath.Join(path, "*"))
		for _, file := range files {
			if data, _ := os.ReadFile(file); bytes.Contains(data, []byte(erased)) {
				t.Errorf("%s has the erased value", file)
			}
		}
		copied, err := openCopy(nil, path, tuning{buffer: smallestBuffer}, now, log, st)
		check(err)
		for key, want := range map[string]string{"ra": "forgotten", "rb": kept, string(metaOffset): "7"} {
			if got, err := getOrNil(copied, []byte(key)); string(got) != want {
				t.Errorf("%s is %q, %v; want %q", key, got, err, want)
			}
		}
		check(copied.Close())
	}
}
