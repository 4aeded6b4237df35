package engine

import (
	"bufio"
	"errors"
	"log/slog"
	"sync"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"
)

// The files type wraps LevelDB's file storage to buffer writes to SSTables.
type files struct {
	storage.Storage
	path string
	log  *slog.Logger
}

// tableBufferSize is the size of the write buffer for SSTables. Without it, LevelDB makes a system call per block.
const tableBufferSize = 128 << 10

var tableBuffers = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, tableBufferSize) }}

// openFiles opens the database at the given path. In thrifty mode, its journals are buffered in memory; see
// lateJournals.
func openFiles(path string, o *opt.Options, thrifty bool, log *slog.Logger) (*leveldb.DB, error) {
	disk, err := storage.OpenFile(path, false)
	if err != nil {
		return nil, err
	}
	if err := dropJournalsAfterGap(disk); err != nil {
		return nil, errors.Join(err, disk.Close())
	}
	return openOn(files{disk, path, log}, o, thrifty)
}

func openOn(f files, o *opt.Options, thrifty bool) (*leveldb.DB, error) {
	var in storage.Storage = f
	if thrifty {
		in = &lateJournals{files: f}
	}
	db, err := leveldb.Open(in, o)
	if err != nil {
		_ = f.Close() // LevelDB has already closed it, unless it couldn't get the lock
	}
	return db, err
}

// Create implements storage.Storage.
func (f files) Create(fd storage.FileDesc) (storage.Writer, error) {
	file, err := f.Storage.Create(fd)
	if err != nil || fd.Type != storage.TypeTable {
		return file, err
	}
	buf := tableBuffers.Get().(*bufio.Writer)
	buf.Reset(file)
	return &tableFile{file, buf}, nil
}

// Lock implements storage.Storage. Unlock is the last call a database makes when it closes, so the returned lock also
// closes the storage.
func (f files) Lock() (storage.Locker, error) {
	lock, err := f.Storage.Lock()
	return closingLock{lock, f}, err
}

type closingLock struct {
	storage.Locker
	files files
}

func (l closingLock) Unlock() {
	l.Locker.Unlock()
	if err := l.files.Close(); err != nil {
		l.files.log.Warn("closing a local table failed", "path", l.files.path, "error", err)
	}
}

type tableFile struct {
	storage.Writer
	buf *bufio.Writer // nil after Close
}

// Write implements storage.Writer.
func (t *tableFile) Write(b []byte) (int, error) { return t.buf.Write(b) }

// Sync implements storage.Writer.
func (t *tableFile) Sync() error {
	if err := t.buf.Flush(); err != nil {
		return err
	}
	return t.Writer.Sync()
}

// Close implements storage.Writer. It doesn't flush: LevelDB syncs every SSTable it keeps, so any buffered data belongs
// to one that is being discarded.
func (t *tableFile) Close() error {
	if t.buf != nil {
		t.buf.Reset(nil)
		tableBuffers.Put(t.buf)
		t.buf = nil
	}
	return t.Writer.Close()
}
