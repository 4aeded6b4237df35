package peers

import (
	"bufio"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"weir/internal/support/filecopy"
)

const (
	tablesPath = "/v1/tables/"
	// sourcesLast is how long a list of peers is kept after its last use.
	sourcesLast = time.Minute
)

// tableSources are the peers that a starting server asks for partitions. Its dozens of partitions take turns, so that
// they look the peers up only once, and only the first waits for one that hangs.
type tableSources struct {
	mu        sync.Mutex
	addresses []string
	usedAt    time.Time
}

// sendTable serves one partition at a time. Others wait, because a partition takes far less time than the facts.
func (p *Peers) sendTable(w http.ResponseWriter, r *http.Request) {
	p.sendingTable.Lock()
	defer p.sendingTable.Unlock()
	var files filecopy.Opened
	defer files.Close()
	partition, err := strconv.ParseInt(r.PathValue("partition"), 10, 32)
	if offer := p.offer.Load(); offer == nil || offer.Facts() == nil { // it may still be reading the tables too
		err = errIncomplete
	} else if err == nil {
		err = offer.Tables.OpenFiles(r.PathValue("table"), int32(partition), files.Add)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	if out := newTimedWriter(w); gob.NewEncoder(out).Encode(files.List) == nil {
		_ = files.Send(out) // the other side notices that bytes are missing
	}
}

// CopyTable writes a peer's files of a table's partition to a new folder, and reports whether any peer had them. It is
// an engine.ViewConfig.FromPeer.
func (p *Peers) CopyTable(ctx context.Context, table string, partition int32, dir string) bool {
	s := &p.sources
	s.mu.Lock()
	defer s.mu.Unlock()
	defer func() { s.usedAt = time.Now() }()
	ctx, cancel := context.WithTimeout(ctx, copyWithin)
	defer cancel()
	if time.Since(s.usedAt) > sourcesLast {
		s.addresses = p.lookUp(ctx)
	}
	receive := func(body io.Reader) error {
		r := bufio.NewReader(body) // otherwise gob would read ahead
		var list []filecopy.File
		if err := errors.Join(os.RemoveAll(dir), gob.NewDecoder(r).Decode(&list)); err != nil {
			return err
		}
		return filecopy.Receive(dir, list, r)
	}
	for _, address := range slices.Clone(s.addresses) {
		err := p.fetch(ctx, address, fmt.Sprint(tablesPath, table, "/", partition), receive)
		if err == nil {
			p.Logger.Info("copied a table's partition", "table", table, "partition", partition, "from", address)
			return true
		}
		if !errors.Is(err, errIncomplete) && ctx.Err() == nil {
			s.addresses = slices.DeleteFunc(s.addresses, func(a string) bool { return a == address })
			p.Logger.Warn("cannot copy a view server's tables", "from", address, "reason", err)
		}
	}
	return false
}
