package broker

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Limits for external connections. kfake allocates as much memory as a request's first four bytes claim, and crashes
// the process on an unknown request type, so every request is validated before kfake sees it.
const (
	maxConnections = 1000
	maxRequest     = 100 << 20 // same as Kafka's socket.request.max.bytes
	smallRequest   = 64 << 10  // larger requests count towards maxReceiving, and are decoded one at a time
	maxReceiving   = 128 << 20 // total size of large requests being received on all connections

	idleTimeout    = 10 * time.Minute // same as Kafka's connections.max.idle.ms
	receiveTimeout = 30 * time.Second // from a request's first byte to its last
	warnEvery      = time.Minute
)

// gate enforces the limits across all external connections, and logs rejections at most once a minute.
type gate struct {
	log       *slog.Logger
	conns     atomic.Int64
	receiving atomic.Int64
	decoding  sync.Mutex // held while a request may take many times its own size in memory

	// These are set before the listener opens.
	cluster      *kfake.Cluster
	transactions *txnLog // nil without a data folder
	unpacker     *unpacker
	logins       map[string]*verifier // by mechanism; nil: clients need no login

	mu   sync.Mutex
	last time.Time
}

func (g *gate) refused(err error, from net.Addr) {
	if errors.Is(err, net.ErrClosed) {
		return // the broker or the connection is shutting down
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.last) < warnEvery {
		return
	}
	g.last = time.Now()
	g.log.Warn("embedded broker: connection refused", "from", from, "error", err)
}

// admit wraps a connection so that its requests are validated, or closes it if there are too many connections.
func (g *gate) admit(conn net.Conn) (net.Conn, bool) {
	if g.conns.Add(1) > maxConnections {
		g.conns.Add(-1)
		g.refused(fmt.Errorf("more than %d connections", maxConnections), conn.RemoteAddr())
		conn.Close()
		return nil, false
	}

	c := &guarded{Conn: conn, gate: g}
	if g.logins != nil {
		c.login = &login{deadline: time.Now().Add(loginTimeout)}
	}
	return c, true
}

// guarded is a connection from another program. It passes on only requests that kfake can handle, and corrects the
// responses. One goroutine may read from it, and one may write.
type guarded struct {
	net.Conn
	gate   *gate
	closed sync.Once
	login  *login // nil once the client may send any request

	ready []byte       // the part of the current request that kfake hasn't read yet
	taken atomic.Int64 // this connection's share of gate.receiving

	mu      sync.Mutex
	pending []exchange // kfake answers in order, and reads at most two requests ahead
}

// exchange is what the response to a request needs before the client gets it.
type exchange struct {
	transactionalID string // of the producer whose state must be on the disk
	amendment
}

func (c *guarded) Close() error {
	c.closed.Do(func() { c.gate.conns.Add(-1) })
	c.release()
	return c.Conn.Close()
}

// Read implements net.Conn.
func (c *guarded) Read(p []byte) (int, error) {
	for len(c.ready) == 0 {
		if err := c.next(); err != nil {
			c.release()
			return 0, err
		}
	}
	n := copy(p, c.ready)
	c.ready = c.ready[n:]
	if len(c.ready) == 0 {
		c.ready = nil
		c.release()
	}
	return n, nil
}

func (c *guarded) release() { c.gate.receiving.Add(-c.taken.Swap(0)) }

// Write implements net.Conn. kfake writes each response with one call.
func (c *guarded) Write(response []byte) (int, error) {
	current, err := c.takePending()
	if current.transactionalID != "" {
		err = c.gate.transactions.save(current.transactionalID)
	}
	amended := response
	if err == nil {
		amended, err = current.apply(response)
	}
	if err != nil {
		c.gate.refused(err, c.RemoteAddr())
		return 0, err
	}
	if err := c.SetWriteDeadline(time.Now().Add(idleTimeout)); err != nil {
		return 0, err
	}
	if _, err := c.Conn.Write(amended); err != nil {
		return 0, err
	}
	return len(response), nil
}

func (c *guarded) takePending() (exchange, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.pending) == 0 {
		return exchange{}, errors.New("a request was answered twice")
	}
	first := c.pending[0]
	c.pending = slices.Delete(c.pending, 0, 1)
	return first, nil
}

// readDeadline returns the end of a wait that starts now. A client that has yet to log in gets less time.
func (c *guarded) readDeadline(wait time.Duration) time.Time {
	if c.login != nil {
		return c.login.deadline
	}
	return time.Now().Add(wait)
}

// next waits for the next request, and checks it.
func (c *guarded) next() error {
	head := make([]byte, 8)
	if err := c.SetReadDeadline(c.readDeadline(idleTimeout)); err != nil {
		return err
	}
	if _, err := io.ReadFull(c.Conn, head[:1]); err != nil {
		return err // closed, or idle for too long
	}
	if err := c.SetReadDeadline(c.readDeadline(receiveTimeout)); err != nil {
		return err
	}

	frame, err := c.receive(head)
	if err == nil {
		c.ready, err = c.check(frame)
	}
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, io.EOF) {
		c.gate.refused(err, c.RemoteAddr())
	}
	return err
}

// check returns the frame that kfake gets in place of the client's, and notes what its response will need. It
// returns no frame for a request that it has answered itself.
func (c *guarded) check(frame []byte) ([]byte, error) {
	req, header, err := c.gate.decode(frame)
	if err != nil {
		return nil, err
	}
	if c.login != nil && req.Key() != kmsg.ApiVersions.Int16() {
		return nil, c.answerLogin(req, header)
	}

	amend := c.gate.review(req)
	if amend.isRewritten {
		frame = withSize(req.AppendTo(slices.Clone(header)))
	}
	if produce, ok := req.(*kmsg.ProduceRequest); ok && produce.Acks == 0 {
		return frame, nil // it gets no response
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pending = append(c.pending, exchange{transactionalID(req), amend})
	return frame, nil
}

// withSize fills in the first four bytes of a frame.
func withSize(frame []byte) []byte {
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	return frame
}

var errNotKafka = errors.New("not a Kafka request; is another program connecting to this port?")

func checkHead(head []byte) error {
	size, kind := binary.BigEndian.Uint32(head), kmsg.Key(binary.BigEndian.Uint16(head[4:]))
	if size < 8 || kind.Request() == nil {
		return errNotKafka
	}
	if limit := sizeLimit(kind); size > limit {
		return fmt.Errorf("%s request of %d bytes exceeds the limit of %d MiB", kind.Name(), size, limit>>20)
	}
	return nil
}

// receive reads the rest of a request, given its first byte at the start of head. It allocates as data arrives instead
// of trusting the declared size.
func (c *guarded) receive(head []byte) ([]byte, error) {
	if _, err := io.ReadFull(c.Conn, head[1:]); err != nil {
		return nil, err
	}
	if err := checkHead(head); err != nil {
		return nil, err
	}

	frame, size := head, 4+int(binary.BigEndian.Uint32(head))
	if c.login != nil && size > maxLoginRequest {
		return nil, errNoLogin
	}
	for len(frame) < size {
		at := len(frame)
		n := min(size-at, max(at, smallRequest)) // double the buffer each time
		if size > smallRequest {
			c.taken.Add(int64(n))
			if c.gate.receiving.Add(int64(n)) > maxReceiving {
				return nil, fmt.Errorf("concurrent requests exceed %d MiB in total", maxReceiving>>20)
			}
		}
		frame = append(frame, make([]byte, n)...)
		if _, err := io.ReadFull(c.Conn, frame[at:]); errors.Is(err, os.ErrDeadlineExceeded) {
			return nil, fmt.Errorf("request took longer than %v to arrive", receiveTimeout)
		} else if err != nil {
			return nil, err
		}
	}
	return frame, nil
}
