package engine

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/util"
)

func TestStopMovesJournalToCompressedTable(t *testing.T) {
	dir := t.TempDir()
	s, p := testStore(t, dir, nil), &promised{sent: map[string][]byte{}}
	const rows, rowBytes = 1000, 1000
	value := func(i int) string { return strings.Repeat(fmt.Sprintf("%04d", i), rowBytes/4) }
	for i := range rows {
		s.Set(fmt.Sprint("row", i), []byte(value(i)))
	}
	commitStore(t, s, p)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	path := s.db.path
	if n := storedBytes(path, ".log"); n < rows*rowBytes {
		t.Fatalf("before the stop, the journal has only %d bytes", n)
	}

	s.rt.levels.close()
	if n := storedBytes(path, ""); n > rows*rowBytes/4 {
		t.Errorf("after the stop, the folder has %d bytes, of which %d are journals", n, storedBytes(path, ".log"))
	}

	s = testStore(t, dir, nil)
	if offset, err := s.GetOffset(-1); err != nil || offset != p.offset {
		t.Errorf("offset after the restart = %d, %v; want %d", offset, err, p.offset)
	}
	for i := range rows {
		want(t, s, fmt.Sprint("row", i), value(i))
	}
}

func TestStopLeavesJournalOfLargeTable(t *testing.T) {
	s, p := testStore(t, t.TempDir(), nil), &promised{sent: map[string][]byte{}}
	write := func(key string, size int) {
		value := make([]byte, size)
		rand.Read(value) // incompressible
		s.Set(key, value)
		commitStore(t, s, p)
		if err := s.flushAll(); err != nil {
			t.Fatal(err)
		}
	}
	write("old", 8*smallestBuffer)
	if err := s.db.CompactRange(util.Range{}); err != nil {
		t.Fatal(err)
	}
	write("new", 2*smallestBuffer)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s.rt.levels.close()
	if n := storedBytes(s.db.path, ".log"); n < 2*smallestBuffer {
		t.Errorf("the journal has %d bytes left; the stop shouldn't have spent time on it", n)
	}
}
