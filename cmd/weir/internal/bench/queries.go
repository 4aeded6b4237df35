package bench

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"
)

// queries are typical requests that dashboards and scripts send to the HTTP API.
var queries = []string{
	"/v1/metrics/orders?window=1m&from=now-15m",
	"/v1/metrics/revenue?window=1m&from=now-15m&by=method",
	"/v1/metrics/gmv?window=1h&from=now-1d&by=currency",
	"/v1/metrics/orders?window=1h&from=now-1d&by=region",
	"/v1/metrics/items_sold?window=1m&from=now-5m&by=category",
}

const (
	maxConcurrentQueries = 256 // if the server falls behind, further queries wait for a slot
	queryTimeout         = 10 * time.Second
)

// sendQueries sends the given number of queries per second until ctx is cancelled.
func (l *loaded) sendQueries(ctx context.Context, listen string, rate int) {
	client := newQueryClient()
	defer client.CloseIdleConnections()
	atRate(ctx, rate, func(n int, due time.Time) {
		address := "http://" + listen + queries[n%len(queries)]
		status, err := query(ctx, client, address, io.Discard)
		if ctx.Err() != nil {
			return
		}
		if err == nil && status != http.StatusOK {
			err = fmt.Errorf("%s returned status %d", address, status)
		}
		l.note(err)
		if l.measuring.Load() {
			l.asked.add(time.Since(due))
		}
	})
}

func newQueryClient() *http.Client {
	return &http.Client{Timeout: queryTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: maxConcurrentQueries}}
}

// atRate calls send on a fixed schedule until ctx is cancelled, and then waits for the running calls. Measure latency
// from due, so that it includes any time spent waiting for a slot.
func atRate(ctx context.Context, rate int, send func(n int, due time.Time)) {
	var all sync.WaitGroup
	defer all.Wait()
	free := make(chan struct{}, maxConcurrentQueries)
	began := time.Now()
	for n := 0; ; n++ {
		due := began.Add(time.Duration(n) * time.Second / time.Duration(rate))
		if early := time.Until(due); early > 0 && wait(ctx, early) != nil {
			return
		}
		select {
		case free <- struct{}{}:
		case <-ctx.Done():
			return
		}
		all.Go(func() {
			defer func() { <-free }()
			send(n, due)
		})
	}
}

// query sends a GET request, and copies the response to body.
func query(ctx context.Context, client *http.Client, address string, body io.Writer) (status int, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return 0, err
	}
	resp, err := client.Do(r)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	if _, err := io.Copy(body, resp.Body); err != nil {
		return 0, fmt.Errorf("reading the response from %s: %w", address, err)
	}
	return resp.StatusCode, nil
}
