package store

import (
	"encoding/gob"
	"io"
	"path/filepath"

	"weir/internal/figures/facts"
	"weir/internal/support/filecopy"
)

// contents starts a copy of a store, and the files' bytes follow in its order. It is sent as a gob, so fields may be
// added but must keep their names and types.
type contents struct {
	Format, Checkpoint []byte
	Segments, Index    []filecopy.File
}

// Send writes a copy of the store for Receive. Changes, merges and scans continue meanwhile, but a purge waits. It
// needs no temporary files: a snapshot keeps the segments on disk, and LevelDB's files stay open.
func (s *Store) Send(w io.Writer) error {
	c, index := contents{Format: s.format}, new(filecopy.Opened)
	s.editMu.Lock()
	snap := s.Snapshot()
	defer snap.Close()
	defer index.Close()
	checkpoint, err := s.Checkpoint() // fails if the store is closed
	if err == nil {
		err = s.db.OpenFiles(index.Add)
	}
	if s.editMu.Unlock(); err != nil {
		return err
	}
	c.Checkpoint, c.Index = checkpoint, index.List
	for _, g := range snap.segments {
		for _, t := range facts.Tables {
			if !g.isOverlay() {
				c.Segments = append(c.Segments, filecopy.File{Name: filepath.Base(s.path(g, t)), Size: g.Files[t].Bytes})
			}
		}
	}
	if err := gob.NewEncoder(w).Encode(c); err != nil {
		return err
	}
	if err := filecopy.Send(w, s.dir, c.Segments); err != nil {
		return err
	}
	return index.Send(w)
}
