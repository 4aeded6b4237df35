package engine

import (
	"log/slog"
	"os"
	"strconv"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"
)

func TestSyncCoversAJournalWhoseTableIsNotWrittenYet(t *testing.T) {
	for _, thrifty := range []bool{false, true} {
		path := t.TempDir()
		folder, err := storage.OpenFile(path, false)
		if err != nil {
			t.Fatal(err)
		}
		tables := &slowTables{Storage: folder}
		log := slog.New(slog.DiscardHandler)
		db, err := openOn(files{tables, path, log}, &opt.Options{WriteBuffer: 4 << 10}, thrifty)
		if err != nil {
			t.Fatal(err)
		}
		local := &Local{db, path}

		tables.gate.Lock()
		for i := range 5 { // a little more than one journal holds
			if err := local.Write(map[string][]byte{strconv.Itoa(i): make([]byte, 1<<10)}); err != nil {
				t.Error(err)
			}
		}
		var synced []string
		err = local.syncWith(func(f *os.File) error {
			synced = append(synced, f.Name())
			return f.Sync()
		})
		tables.gate.Unlock()

		if err != nil || len(synced) != 2 {
			t.Errorf("thrifty=%t: synced %v, want two journals; error: %v", thrifty, synced, err)
		}
		if err := local.Close(); err != nil {
			t.Error(err)
		}
	}
}
