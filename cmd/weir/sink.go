package main

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"weir/cmd/weir/internal/metricbook"
	"weir/configs"
	"weir/topology/access"
	"weir/topology/metric"
	"weir/views/books"
	"weir/views/sink/files"
	"weir/views/sink/postgres"
)

func newSink(sys system) *cobra.Command {
	database := below(sys, "sink", "postgres", &cobra.Command{
		Short: "Sync orders, metrics, alerts, decisions and assessments to PostgreSQL",
		Long: long(`Writes weir's tables to a PostgreSQL database, and keeps them up to date. It
creates the schema and its tables. Each change is stored exactly once, even if this command or the
database crashes.`,
			`For failover, start a second instance on another machine. It takes over when the first one stops.`),
		Example: `  weir sink postgres --brokers kafka:9092 --url postgres://weir@db.example.com/shop --password-file /etc/weir/db
  weir sink postgres --url postgres://weir@127.0.0.1/shop --listen 127.0.0.1:9101`,
		Args: cobra.NoArgs,
	}, sinkPostgres)
	var partition string
	var every time.Duration
	lake := below(sys, "sink", "parquet TARGET", &cobra.Command{
		Short: "Sync orders, metrics, alerts, decisions and assessments to Parquet",
		Long: long(`Writes Parquet files to a folder or S3, one per completed hour or day, and replaces a file if its
rows change later. Nothing is lost or duplicated if the command is killed. Run one instance per
target.`,
			`S3 credentials are read as in the AWS CLI, for example from AWS_ACCESS_KEY_ID. Set AWS_ENDPOINT_URL
to use another S3-compatible server.`),
		Example: `  weir sink parquet --brokers kafka:9092 /data/lake
  weir sink parquet --partition day s3://lake/weir`,
		Args: oneName("weir sink parquet TARGET"),
	}, func(ctx context.Context, a *app, args []string) error {
		store, err := a.openStore(args[0])
		if err != nil {
			return &usageError{err}
		}
		h := fnv.New64a()
		_, _ = io.WriteString(h, args[0]+"\x00"+a.Topics.Prefix) // writing to a hash never fails
		scratch := filepath.Join(os.TempDir(), fmt.Sprintf("weir-sink-%x", h.Sum64()))
		return a.runSink(ctx, access.Deed{About: args[0]}, func(metrics *metric.Current) (copier, error) {
			l, err := files.NewLake(files.LakeConfig{Kafka: a.Kafka, Names: a.Names(), Metrics: metrics, Store: store,
				Scratch: scratch, Partition: partition, Every: every, Logger: a.log, Registry: a.registry})
			if err != nil {
				return nil, &usageError{err}
			}
			return l, nil
		})
	})
	lake.Flags().StringVar(&partition, "partition", "hour", "time span of each file: hour, day")
	lake.Flags().DurationVar(&every, "every", time.Hour, "interval between file updates")
	for _, name := range []string{"url", "password-file", "schema"} {
		if err := lake.Flags().MarkHidden(name); err != nil {
			panic(err) // weir sink defines these flags
		}
	}
	return parent(&cobra.Command{
		Use:   "sink",
		Short: "Continuously copy data to PostgreSQL or Parquet files",
		Long:  `Copies orders, metrics, alerts, decisions and assessments to other systems.`,
	}, database, lake)
}

// copier is the interface that the PostgreSQL and Parquet sinks share.
type copier interface {
	Run(ctx context.Context) error
	Ready() (ok bool, why string)
}

func sinkPostgres(ctx context.Context, a *app, _ []string) error {
	if a.Sink.Postgres.URL == "" {
		return &usageError{errors.New("missing database; use --url postgres://USER@HOST/DATABASE")}
	}
	target, err := postgres.Target(a.Sink.Postgres)
	if err != nil {
		return err
	}
	return a.runSink(ctx, access.Deed{About: target}, func(metrics *metric.Current) (copier, error) {
		return postgres.New(postgres.Config{Kafka: a.Kafka, Names: a.Names(), Database: a.Sink.Postgres,
			Metrics: metrics, Logger: a.log, Registry: a.registry})
	})
}

// runSink sets up what every sink needs, records the destination d in the audit log, and runs the sink until ctx ends.
func (a *app) runSink(ctx context.Context, d access.Deed, open func(*metric.Current) (copier, error)) error {
	a.limitMemory()
	parts := newStages(a.log)
	if _, err := a.probe(ctx); err != nil {
		return parts.abandon(ctx, err)
	}
	if err := a.reportACLs(parts, configs.ACLsOfSink); err != nil {
		return parts.abandon(ctx, err)
	}
	metrics, err := metricbook.Follow(ctx, &a.Config, books.Process{Logger: a.log, Registry: a.registry})
	if err != nil {
		return parts.abandon(ctx, err)
	}
	parts.start("metric book", metrics.Run)
	s, err := open(metrics.Current())
	if err != nil {
		return parts.abandon(ctx, err)
	}
	d.Action, d.Detail = access.ActionExport, "weir sink"
	a.auditCommand(ctx, false, d)
	if a.Process.Listen != "" {
		ln, err := listen(a.Process.Listen, "--listen")
		if err != nil {
			return parts.abandon(ctx, err)
		}
		a.log.Info("serving metrics and health", "address", ln.Addr())
		parts.start("metrics endpoint", func(ctx context.Context) error { return a.serveMetrics(ctx, ln, s.Ready) })
	}
	parts.start("sink", s.Run)
	return parts.wait(ctx)
}
