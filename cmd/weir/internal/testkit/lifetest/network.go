package lifetest

import (
	"context"
	"net"
	"os"
	"sync"
	"syscall"
)

// network implements broker.Network with pipes.
type network struct{ listeners sync.Map }

func (n *network) Listen(kind, address string) (net.Listener, error) {
	l := &listener{addr: &net.UnixAddr{Net: kind, Name: address}, conns: make(chan net.Conn),
		closed: make(chan struct{})}
	l.close = sync.OnceFunc(func() {
		n.listeners.Delete(address)
		close(l.closed)
	})
	if _, taken := n.listeners.LoadOrStore(address, l); taken {
		return nil, syscall.EADDRINUSE
	}
	if kind == "unix" { // its owner sets the file's permissions
		return l, os.WriteFile(address, nil, 0o600)
	}
	return l, nil
}

func (n *network) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	found, _ := n.listeners.Load(address)
	l, ok := found.(*listener)
	if !ok {
		return nil, syscall.ECONNREFUSED
	}
	client, server := net.Pipe()
	select {
	case l.conns <- server:
		return client, nil
	case <-l.closed:
		return nil, syscall.ECONNREFUSED
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

type listener struct {
	addr   net.Addr
	conns  chan net.Conn
	closed chan struct{}
	close  func()
}

func (l *listener) Addr() net.Addr { return l.addr }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.close()
	return nil
}
