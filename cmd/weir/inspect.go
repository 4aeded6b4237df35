package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology"
	"weir/topology/access"
	"weir/topology/client"
	"weir/topology/table"
	"weir/views/api"
	"weir/views/query"
)

func newInspect(sys system) *cobra.Command {
	order := below(sys, "inspect", "order ID", &cobra.Command{
		Short: "Show an order's details, amounts, state and events",
		Long: long(`Shows an order as weir stores it: its details, amounts and state, and each applied event with its
position in Kafka.`,
			`By default it queries the view server (--server). With --brokers, it reads the committed row from
Kafka instead.`),
		Example: `  weir inspect order o-1001
  weir inspect order o-1001 --server http://weir:8080
  weir inspect order o-1001 --brokers kafka:9092
  weir inspect order o-1001 --format json`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 || args[0] == "" {
				return &usageError{errors.New("expected one order id; usage: weir inspect order ID")}
			}
			return nil
		},
	}, inspectOrder)
	return parent(&cobra.Command{
		Use:   "inspect",
		Short: "Show a stored order with its event history",
		Long:  `Shows one stored row with its event history. Only orders are supported.`,
	}, order)
}

const inspectWithin = 30 * time.Second

func inspectOrder(ctx context.Context, a *app, args []string) error {
	ctx, cancel := context.WithTimeout(ctx, inspectWithin)
	defer cancel()
	fromKafka := a.Inspect.From == "kafka" || a.Inspect.From == "auto" && a.isGiven("kafka.brokers") && !a.isGiven("inspect.server")
	ask := a.askServer
	if fromKafka {
		ask = a.readOrder
	}
	body, err := ask(ctx, args[0])
	if err != nil {
		return err
	}
	if fromKafka { // a view server notes it by itself
		a.auditCommand(ctx, false, access.Deed{Action: access.ActionView, About: "order:" + args[0]})
	}
	if a.Output.Format == "json" {
		_, err := a.out.Write(append(bytes.TrimRight(body, "\n"), '\n'))
		return err
	}
	var o api.Order
	if err := json.Unmarshal(body, &o); err != nil {
		return fmt.Errorf("invalid response: %w; check that the server runs the same version of weir", err)
	}
	return printOrder(a.out, &o)
}

// askServer gets an order's JSON from the view server.
func (a *app) askServer(ctx context.Context, id string) ([]byte, error) {
	return a.getFromServer(ctx, "/v1/orders/"+url.PathEscape(id),
		"pass its address with --server, or read from Kafka with --brokers")
}

// getFromServer returns the view server's response for a path. The advice ends the error if it can't be reached.
func (a *app) getFromServer(ctx context.Context, path, advice string) ([]byte, error) {
	return a.sendToServer(ctx, http.MethodGet, path, nil, advice)
}

// sendToServer is like getFromServer, for any method. The content is JSON, or nil.
func (a *app) sendToServer(ctx context.Context, method, path string, content []byte, advice string) ([]byte, error) {
	target := strings.TrimSuffix(a.Inspect.Server, "/") + path
	req, err := http.NewRequestWithContext(ctx, method, target, bytes.NewReader(content))
	if err != nil {
		return nil, fmt.Errorf("inspect.server: %w (example: http://127.0.0.1:8080)", err)
	}
	if content != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if file := a.Inspect.TokenFile; file != "" {
		token, err := client.ReadSecret("inspect.token_file", file)
		if err != nil {
			return nil, err
		}
		req.Header.Set("Authorization", "Bearer "+strings.TrimSpace(token))
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, fmt.Errorf("cannot reach the view server: %w; start it (`weir up` or `weir serve`), %s", err, advice)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, 16<<20))
	if err != nil {
		return nil, fmt.Errorf("reading the view server's response: %w", err)
	}
	if resp.StatusCode == http.StatusUnauthorized {
		return nil, fmt.Errorf("%s requires sign-in; create a token with `weir tokens create`, "+
			"and pass its file with --token-file", a.Inspect.Server)
	}
	return orderBody(resp.StatusCode, body, a.Inspect.Server)
}

// orderBody is the body of an answer, or the problem in it.
func orderBody(status int, body []byte, from string) ([]byte, error) {
	if status == http.StatusOK {
		return body, nil
	}
	var problem struct{ Title, Detail string }
	if json.Unmarshal(body, &problem) == nil && cmp.Or(problem.Detail, problem.Title) != "" {
		return nil, errors.New(cmp.Or(problem.Detail, problem.Title))
	}
	return nil, fmt.Errorf("%s returned status %d; is it a weir server?", from, status)
}

// readOrder gets the JSON that a view server would give, from the table's topic.
func (a *app) readOrder(ctx context.Context, id string) ([]byte, error) {
	if _, err := a.probe(ctx); err != nil {
		return nil, err
	}
	row, partition, err := a.scanOrder(ctx, id)
	if err != nil {
		return nil, err
	}
	one := oneOrder{row: row, partition: partition}
	if row == nil {
		if one.waiting, err = a.unprocessed(ctx); err != nil {
			return nil, err
		}
	}
	var w answer
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "/v1/orders/"+url.PathEscape(id), nil)
	if err != nil {
		return nil, err
	}
	api.New(api.Deps{Orders: one, Version: buildVersion()}).ServeHTTP(&w, r)
	return orderBody(cmp.Or(w.status, http.StatusOK), w.body.Bytes(), "the table")
}

// unprocessed is how many events the group that fills the table has yet to read.
func (a *app) unprocessed(ctx context.Context) (int64, error) {
	cl, err := a.connect()
	if err != nil {
		return 0, err
	}
	defer cl.Close()
	group := a.Names().In(topology.GroupOrders)
	lags, err := kadm.NewClient(cl).Lag(ctx, group)
	of := lags[group]
	if err = cmp.Or(err, of.Error()); errors.Is(err, kerr.GroupIDNotFound) {
		return 0, nil // it has never run
	}
	if err != nil {
		return 0, fmt.Errorf("cannot get the lag of group %s: %w", group, client.Diagnose(a.Kafka, err))
	}
	return of.Lag.Total(), nil
}

// oneOrder is a table of at most one row, so that the answer is made by the same code as the server's.
type oneOrder struct {
	row       *table.Order
	partition int32
	waiting   int64
}

func (o oneOrder) Get(string) (*table.Order, int32, error) { return o.row, o.partition, nil }
func (o oneOrder) Progress() query.Progress {
	return query.Progress{Present: 1, Expected: 1, Waiting: o.waiting}
}

// answer keeps what a handler writes.
type answer struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (w *answer) Header() http.Header {
	if w.header == nil {
		w.header = http.Header{}
	}
	return w.header
}
func (w *answer) WriteHeader(status int)      { w.status = status }
func (w *answer) Write(b []byte) (int, error) { return w.body.Write(b) }

// scanOrder reads the order's partition of the table up to the last committed offset. It returns the order's latest
// row, or nil if there is none, and the partition.
func (a *app) scanOrder(ctx context.Context, id string) (*table.Order, int32, error) {
	topic := a.Names().In(topology.TableOrders)
	admin, err := a.connect()
	if err != nil {
		return nil, 0, err
	}
	defer admin.Close()
	if err := a.needTopics(ctx, admin, false, topic); err != nil {
		return nil, 0, err
	}
	starts, ends, err := client.Bounds(ctx, kadm.NewClient(admin), topic)
	if err != nil {
		return nil, 0, client.Diagnose(a.Kafka, err)
	}
	partition := client.Partition([]byte(id), int32(len(ends[topic])))
	span := client.Span{From: starts[topic][partition].Offset, To: ends[topic][partition].Offset}
	if span.From >= span.To {
		return nil, partition, nil
	}
	var value []byte // stays nil if the row never existed, or was deleted
	err = client.ReadSpans(ctx, a.Kafka, topic, map[int32]client.Span{partition: span}, func(batch []*kgo.Record) error {
		for _, r := range batch {
			if string(r.Key) == id {
				value = r.Value
			}
		}
		return nil
	}, func(int32, int64) {})
	if err != nil && ctx.Err() != nil {
		return nil, 0, fmt.Errorf("could not read the table within %v: %w", inspectWithin, ctx.Err())
	}
	if err != nil {
		return nil, 0, client.Diagnose(a.Kafka, err)
	}
	if value == nil {
		return nil, partition, nil
	}
	row := new(table.Order)
	if err := row.UnmarshalVT(value); err != nil {
		return nil, 0, fmt.Errorf("cannot decode the row of order %q: %w", id, err)
	}
	if row.IsAbsent() {
		return nil, partition, nil
	}
	return row, partition, nil
}
