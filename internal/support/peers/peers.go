// Package peers copies the facts, tables and cases from a running view server to a new one, which is far cheaper
// than building them again. Calls use the client and the mutual TLS of remote tables.
package peers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"weir/internal/figures/facts/store"
	"weir/topology/engine"
	"weir/topology/remote"
	"weir/topology/retry"
)

const (
	factsPath = "/v1/facts"

	copyWithin  = time.Hour   // including the wait for a busy peer
	stallWithin = time.Minute // for each read or write
)

var (
	errBusy       = errors.New("it is sending its store to another server")
	errIncomplete = errors.New("its store isn't complete")
)

// Peers is one view server's link to the others.
type Peers struct {
	Client *remote.Client
	// Addresses returns where the other running view servers offer their stores.
	Addresses func(context.Context) ([]string, error)
	Logger    *slog.Logger

	offer         atomic.Pointer[Offer]
	cases         atomic.Pointer[Cases]
	isSending     atomic.Bool // the facts
	sendingFolder sync.Mutex
	sources       folderSources
}

// Offer is what a view server sends to others.
type Offer struct {
	Facts  func() *store.Store // returns nil while the store isn't complete
	Tables *engine.Copies
}

// Offer sets what this server sends. Until then, it refuses all requests.
func (p *Peers) Offer(o Offer) { p.offer.Store(&o) }

// Handler sends what this server offers. It doesn't authenticate callers, so serve it only with the settings from
// remote.TLS.
func (p *Peers) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+factsPath, p.sendFacts)
	mux.HandleFunc("GET "+tablesPath+"{table}/{partition}", p.sendTable)
	mux.HandleFunc("GET "+casesPath+"{program}", p.sendCases)
	return mux
}

// sendFacts serves one copy at a time, so that this server's own requests keep most of its disk and network.
func (p *Peers) sendFacts(w http.ResponseWriter, r *http.Request) {
	var s *store.Store
	if offer := p.offer.Load(); offer != nil {
		s = offer.Facts()
	}
	if s == nil || s.Damage() != nil {
		http.Error(w, errIncomplete.Error(), http.StatusServiceUnavailable)
		return
	}
	if !p.isSending.CompareAndSwap(false, true) {
		http.Error(w, errBusy.Error(), http.StatusTooManyRequests)
		return
	}
	defer p.isSending.Store(false)
	if err := s.Send(newTimedWriter(w)); err != nil {
		p.Logger.Info("sending the store of facts ended early", "to", r.RemoteAddr, "reason", err)
		return // the other side notices that bytes are missing
	}
	p.Logger.Info("sent the store of facts", "to", r.RemoteAddr)
}

// timedWriter gives each write its own deadline, so that a receiver that hangs can't hold up purges or other copies.
type timedWriter struct {
	to  http.ResponseWriter
	end time.Time
}

func newTimedWriter(w http.ResponseWriter) timedWriter {
	w.Header().Set("Content-Type", "application/octet-stream")
	return timedWriter{w, time.Now().Add(copyWithin)}
}

func (w timedWriter) Write(data []byte) (int, error) {
	wait := min(stallWithin, time.Until(w.end))
	if err := http.NewResponseController(w.to).SetWriteDeadline(time.Now().Add(wait)); err != nil {
		return 0, err
	}
	return w.to.Write(data)
}

// CopyFacts fills an empty, closed store from the first peer whose copy is usable; see store.Receive. It waits for
// busy peers. If none is left, it logs that, and the store stays empty.
func (p *Peers) CopyFacts(ctx context.Context, cfg store.Config, accept func(context.Context, []byte) error) {
	limited, cancel := context.WithTimeout(ctx, copyWithin)
	defer cancel()
	failed, pauses := map[string]bool{}, retry.Growing{First: 250 * time.Millisecond, Longest: 15 * time.Second}
	for hasWaited := false; ; hasWaited = true {
		isCopied, mustWait := p.tryAll(limited, cfg, accept, failed)
		if isCopied {
			return
		}
		if mustWait && !hasWaited {
			p.Logger.Info("waiting for a view server that is sending its store of facts to another")
		}
		if !mustWait || !retry.Pause(limited, pauses.Next()) {
			break
		}
	}
	if ctx.Err() == nil {
		p.Logger.Info("no view server could send the store of facts; filling it from Kafka")
	}
}

// tryAll asks each peer that hasn't failed yet, until one has sent its store.
func (p *Peers) tryAll(ctx context.Context, cfg store.Config, accept func(context.Context, []byte) error,
	failed map[string]bool) (isCopied, mustWait bool) {
	receive := func(body io.Reader) error {
		return store.Receive(ctx, cfg, body, func(checkpoint []byte) error { return accept(ctx, checkpoint) })
	}
	for _, address := range p.lookUp(ctx) {
		if failed[address] {
			continue
		}
		began := time.Now()
		switch err := p.fetch(ctx, address, factsPath, receive); {
		case err == nil:
			p.Logger.Info("copied the store of facts", "from", address,
				"took", time.Since(began).Round(time.Millisecond))
			return true, false
		case errors.Is(err, errBusy):
			mustWait = true
		case errors.Is(err, errIncomplete): // it may be complete by the next round
		case ctx.Err() == nil:
			failed[address] = true
			p.Logger.Warn("cannot copy a view server's store of facts", "from", address, "reason", err)
		}
	}
	return false, mustWait
}

// lookUp returns the peers in random order, which spreads the copies among them.
func (p *Peers) lookUp(ctx context.Context) []string {
	addresses, err := p.Addresses(ctx)
	if err != nil && ctx.Err() == nil {
		p.Logger.Warn("cannot look up the other view servers", "error", err)
	}
	rand.Shuffle(len(addresses), func(i, j int) { addresses[i], addresses[j] = addresses[j], addresses[i] })
	return addresses
}

// fetch passes a peer's response to receive. It gives up if the peer stalls.
func (p *Peers) fetch(ctx context.Context, address, path string, receive func(io.Reader) error) error {
	request, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(stallWithin, func() { cancel(fmt.Errorf("it sent nothing for %v", stallWithin)) })
	response, err := p.Client.Get(request, address, path)
	if stall.Stop(); err != nil {
		return err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		return receive(timedReader{response.Body, stall})
	case http.StatusTooManyRequests:
		return errBusy
	case http.StatusServiceUnavailable:
		return errIncomplete
	}
	return fmt.Errorf("it responded with %s", response.Status)
}

// timedReader runs a timer during each read.
type timedReader struct {
	from  io.Reader
	stall *time.Timer
}

func (r timedReader) Read(data []byte) (int, error) {
	r.stall.Reset(stallWithin)
	defer r.stall.Stop()
	return r.from.Read(data)
}
