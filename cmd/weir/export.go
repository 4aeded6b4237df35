package main

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"weir/cmd/weir/internal/metricbook"
	"weir/configs"
	"weir/topology/access"
	"weir/topology/client"
	"weir/topology/event"
	"weir/topology/window"
	"weir/views/books"
	"weir/views/query"
	rows "weir/views/sink"
	"weir/views/sink/files"
)

// export holds the options of one run of `weir export`.
type export struct{ configs.Export }

func newTableExport(sys system) *cobra.Command {
	var tables []string
	for _, t := range rows.Tables {
		tables = append(tables, t.Name)
	}
	return command(sys, &cobra.Command{
		Use:   "export orders|metrics|alerts|decisions",
		Short: "Export a table, such as orders or alerts, as CSV, NDJSON or Parquet",
		Long: long(`Writes a table to a file or standard output. --from and --to filter by the time when an order was
placed, a metric's window started, an alert started, or a decision or assessment was made.`,
			`The table assessments, with weir's answers to checkouts, can be exported too.`,
			`Times look like 2026-05-01, 2026-05-01T12:00:00Z or now-7d. --from is inclusive and --to is
exclusive.`,
			`With --partition, each hour or day (UTC) gets its own file, which replaces any earlier version.
Export the last few days regularly to pick up late changes. S3 credentials are read as in the AWS
CLI, for example from AWS_ACCESS_KEY_ID. Set AWS_ENDPOINT_URL to use another S3-compatible server.`),
		Example: `  weir export orders --from 2026-05-01 --to 2026-06-01 --output may.parquet
  weir export alerts --from now-7d > alerts.csv
  weir export assessments --from now-1d > answers.csv
  weir export metrics --format ndjson | jq .
  weir export orders --partition hour --from now-3d --output s3://lake/weir`,
		ValidArgs: tables,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 || rows.Named(args[0]) == nil {
				return &usageError{errors.New("expected one of these tables: " + strings.Join(tables, ", "))}
			}
			return nil
		},
	}, func(ctx context.Context, a *app, args []string) error {
		return (&export{a.Export}).run(ctx, a, rows.Named(args[0]))
	})
}

func (e *export) run(ctx context.Context, a *app, t *rows.Table) error {
	inRange, err := e.rangeFilter(t)
	if err != nil {
		return err
	}
	if err := e.complete(t); err != nil {
		return &usageError{err}
	}
	if e.Output == "-" && e.Format == files.Parquet && isTerminal(a.out) {
		return &usageError{errors.New("parquet files are binary; write to a file with --output")}
	}
	var store files.Store
	if e.Partition != "" {
		if store, err = a.openStore(e.Output); err != nil {
			return &usageError{err}
		}
	}
	if _, err := a.probe(ctx); err != nil {
		return err
	}
	metrics, err := metricbook.Follow(ctx, &a.Config, books.Process{Logger: a.log, Registry: a.registry})
	if err != nil {
		return err
	}
	cl, err := a.connect()
	if err != nil {
		return err
	}
	defer cl.Close()
	a.auditCommand(ctx, false, access.Deed{Action: access.ActionExport, About: t.Name, Detail: e.detail()})
	s := &rows.Scanner{Kafka: a.Kafka, Admin: kadm.NewClient(cl), Names: a.Names(),
		Metrics: rows.NewMetricRows(metrics.Current().Load()),
		Damaged: func(key string, err error) {
			a.log.Error("cannot decode row; skipping it", "key", key, "error", err)
		}}
	scan := func(write func(rows.Row) error) error {
		var writing error
		err := s.Scan(ctx, t, func(row rows.Row) error {
			if inRange(row) {
				writing = write(row)
			}
			return writing
		})
		if writing != nil {
			return writing
		}
		return client.Diagnose(a.Kafka, err)
	}
	if store != nil {
		return e.writePartitions(t, store, scan)
	}
	write := func(out io.Writer) error {
		w, err := files.New(e.Format, t, out)
		if err != nil {
			return err
		}
		if err := scan(w.Write); err != nil {
			return err
		}
		return w.Close()
	}
	if e.Output == "-" {
		return write(a.out)
	}
	return files.Whole(e.Output, write)
}

// detail formats the time range and the output for the audit log.
func (e *export) detail() string {
	var parts []string
	for _, p := range [][2]string{{"from", e.From}, {"to", e.To}, {"output", e.Output}} {
		if p[1] != "" {
			parts = append(parts, p[0]+" "+p[1])
		}
	}
	return strings.Join(parts, ", ")
}

// complete validates the flags, and picks a format if none was given.
func (e *export) complete(t *rows.Table) error {
	if e.Format == "" {
		e.Format = files.CSV
		if ending := strings.TrimPrefix(filepath.Ext(e.Output), "."); e.Partition != "" {
			e.Format = files.Parquet
		} else if ending != "" {
			e.Format = ending
		}
	}
	if e.Partition != "" && e.Output == "-" {
		return errors.New("--partition needs a folder; pass one with --output")
	}
	_, err := files.New(e.Format, t, io.Discard)
	return err
}

// openStore opens a local folder, or an S3 folder if target starts with s3://.
func (a *app) openStore(target string) (files.Store, error) {
	if strings.HasPrefix(target, "s3://") {
		return files.OpenS3(target, a.getenv)
	}
	return files.Folder(target), nil
}

// getenv returns the value of an environment variable, or "" if it isn't set.
func (s system) getenv(name string) string {
	for _, v := range s.environ {
		if value, is := strings.CutPrefix(v, name+"="); is {
			return value
		}
	}
	return ""
}

func (e *export) writePartitions(t *rows.Table, store files.Store, scan func(func(rows.Row) error) error) (err error) {
	p, err := files.NewPartitions(e.Format, e.Partition, t, store)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, p.Close()) }()
	if err := scan(p.Write); err != nil {
		return err
	}
	return p.Store()
}

// rangeFilter parses --from and --to, and returns a function that reports whether a row is in that range.
func (e *export) rangeFilter(t *rows.Table) (func(rows.Row) bool, error) {
	now, column := time.Now(), t.Index(t.Time)
	var bounds [2]event.UnixMilli
	for i, text := range []string{e.From, e.To} {
		b, err := query.ParseBound([]string{"--from", "--to"}[i], text)
		if err != nil {
			return nil, &usageError{err}
		}
		bounds[i] = b.At(0, now)
	}
	from, to := bounds[0], bounds[1]
	if length := files.Lengths[e.Partition]; length > 0 { // a file covers a whole hour or day, so widen the range
		from = window.Floor(from, length)
		if whole := window.Floor(to, length); whole < to {
			to = whole.Add(length)
		}
	}
	if from != 0 && to != 0 && from >= to {
		return nil, &usageError{errors.New("--from must be before --to")}
	}
	return func(row rows.Row) bool {
		at, known := row[column].(time.Time)
		if !known { // an order whose order.created event hasn't arrived
			return from == 0 && to == 0
		}
		ms := event.UnixMilli(at.UnixMilli())
		return (from == 0 || ms >= from) && (to == 0 || ms < to)
	}, nil
}
