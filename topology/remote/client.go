package remote

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"
)

// connectWithin limits a connection attempt, and how long an open connection may ignore a ping.
const connectWithin = 2 * time.Second

// Client sends queries to instances, over one connection to each. It is safe for concurrent use.
type Client struct{ transport *http.Transport }

// NewClient returns a client that uses the settings from TLS. It ignores the environment's proxies.
func NewClient(config *tls.Config) *Client {
	return &Client{&http.Transport{
		TLSClientConfig:     config.Clone(),
		ForceAttemptHTTP2:   true,
		DisableCompression:  true,
		MaxConnsPerHost:     1,
		DialContext:         (&net.Dialer{Timeout: connectWithin}).DialContext,
		TLSHandshakeTimeout: connectWithin,
		IdleConnTimeout:     time.Minute,
		HTTP2:               &http.HTTP2Config{SendPingTimeout: 5 * time.Second, PingTimeout: connectWithin},
	}}
}

// Get requests a path from the process at host:port. The caller must close the response's body.
func (c *Client) Get(ctx context.Context, address, path string) (*http.Response, error) {
	target := url.URL{Scheme: "https", Host: address, Path: path}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String(), nil)
	if err != nil {
		return nil, err
	}
	return c.transport.RoundTrip(request)
}

// Ask sends queries to the instance at host:port, and returns an answer for each. The context must have a deadline.
func (c *Client) Ask(ctx context.Context, address string, queries ...Query) ([]Answer, error) {
	var body bytes.Buffer
	if err := gob.NewEncoder(&body).Encode(queries); err != nil {
		return nil, err
	}
	target := url.URL{Scheme: "https", Host: address, Path: path}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, target.String(), &body)
	if err != nil {
		return nil, err
	}
	response, err := c.transport.RoundTrip(request) // unlike http.Client, it doesn't follow redirects
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the instance responded with %s", response.Status)
	}
	var answers []Answer
	if err := gob.NewDecoder(io.LimitReader(response.Body, maxResponseBytes)).Decode(&answers); err != nil {
		return nil, fmt.Errorf("reading the response: %w", err)
	}
	if len(answers) != len(queries) {
		return nil, errors.New("the instance didn't answer every query")
	}
	return answers, nil
}
