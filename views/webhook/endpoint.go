package webhook

import (
	"bytes"
	"context"
	"maps"
	"net/http"
	"net/url"
	"time"
)

// maxCallBytes limits the response that Endpoint.Call reads.
const maxCallBytes = 1 << 20

// Endpoint sends single requests to a receiver's address, for packages that have their own messages and retries. As
// with alerts, each request has a deadline, follows no redirect, and keeps the address out of errors.
type Endpoint struct{ p *poster }

// NewEndpoint returns an Endpoint, or an error if one of the receiver's files can't be used.
func NewEndpoint(r Receiver) (*Endpoint, error) {
	p, err := newPoster(r.Filled(), "")
	if err != nil {
		return nil, err
	}
	return &Endpoint{p}, nil
}

// Close closes idle connections.
func (e *Endpoint) Close() { e.p.client.CloseIdleConnections() }

// Post sends a signed message.
func (e *Endpoint) Post(ctx context.Context, id, contentType string, body []byte) Answer {
	return e.send(ctx, 0, func(ctx context.Context, u *url.URL) (*http.Request, error) {
		return e.p.requestOf(ctx, message{u, contentType, body}, id, time.Now())
	})
}

// Call sends an unsigned request to a path below the receiver's address, and keeps the response's body.
func (e *Endpoint) Call(ctx context.Context, method, path string, query url.Values, h http.Header, body []byte) Answer {
	return e.send(ctx, maxCallBytes, func(ctx context.Context, u *url.URL) (*http.Request, error) {
		u = u.JoinPath(path)
		u.RawQuery = query.Encode()
		req, err := http.NewRequestWithContext(ctx, method, u.String(), bytes.NewReader(body))
		if err != nil {
			return nil, e.p.withoutAddress(err)
		}
		maps.Copy(req.Header, h)
		req.Header.Set("User-Agent", "weir")
		return req, nil
	})
}

func (e *Endpoint) send(ctx context.Context, keep int64,
	build func(context.Context, *url.URL) (*http.Request, error),
) Answer {
	ctx, cancel := context.WithTimeout(ctx, e.p.receiver.Timeout)
	defer cancel()
	u, err := e.p.receiver.target()
	if err != nil {
		return Answer{Err: err}
	}
	req, err := build(ctx, u)
	if err != nil {
		return Answer{Err: err}
	}
	return e.p.do(req, time.Now(), keep)
}

// Accepted reports whether the receiver took the request.
func (a Answer) Accepted() bool { return a.meaning() == taken }

// Refused reports whether the same request would be refused again.
func (a Answer) Refused() bool { return a.meaning() == refused }
