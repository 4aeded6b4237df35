package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"weir/cmd/weir/internal/backup"
	"weir/configs"
	"weir/topology/access"
	"weir/topology/broker"
	"weir/topology/client"
)

func newBackup(sys system) *cobra.Command {
	return command(sys, &cobra.Command{
		Use:   "backup FILE",
		Short: "Save orders, metrics, alerts, rules, tokens and the audit log to a file",
		Long: long(`Saves weir's stored data to a new file that only you can read. The file contains personal data.`,
			`To back up weir up, pass its data folder; it can keep running. To back up a cluster, pass --brokers
and stop all weir process instances first. New events wait in Kafka in the meantime.`),
		Example: `  weir backup shop.tar.zst --data /var/lib/weir     # weir up, even while it is running
  weir backup shop.tar.zst --brokers kafka:9092     # a cluster`,
		Args: oneName("weir backup FILE"),
	}, runBackup)
}

func runBackup(ctx context.Context, a *app, args []string) error {
	_, missing := os.Stat(a.BrokerDir())
	onCluster := a.Origin("kafka.brokers").Place == configs.Flag || a.isGiven("kafka.brokers") &&
		a.Origin("data_dir").Place != configs.Flag && (missing != nil || !areLocal(a.Kafka.Brokers, a.Up.KafkaListen))
	if !onCluster && missing != nil {
		return fmt.Errorf("%w; pass the data folder of weir up with --data, or a cluster with --brokers", missing)
	}
	m, err := backup.Create(args[0], func(to io.Writer) error {
		if !onCluster {
			return a.folder().Save(ctx, to, (&signature{}).by(a.environ))
		}
		return a.withCluster(ctx, func(c *backup.Cluster) error {
			if err := a.chooseIntake(ctx); err != nil {
				return err
			}
			a.auditCommand(ctx, false, access.Deed{Action: "backup"})
			return c.Save(ctx, to)
		})
	})
	if err == nil {
		fmt.Fprintf(a.out, "saved %s to %s\n", describeBackup(m), args[0])
	}
	return err
}

func newRestore(sys system) *cobra.Command {
	var check bool
	c := command(sys, &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a backup",
		Long: long(`Restores a backup of weir up into an empty data folder, or a backup of a cluster into a Kafka
cluster that doesn't have weir's topics yet. It verifies the whole file first, and never overwrites
data.`,
			`Afterwards, repeat any erasures and token revocations made since the backup.`),
		Example: `  weir restore shop.tar.zst --data /var/lib/weir
  weir restore shop.tar.zst --brokers kafka:9092
  weir restore shop.tar.zst --check`,
		Args: oneName("weir restore FILE"),
	}, func(ctx context.Context, a *app, args []string) error {
		m, err := backup.Verify(args[0])
		if err != nil {
			return err
		}
		if check {
			fmt.Fprintf(a.out, "intact: %s\n", describeBackup(m))
			return nil
		}
		return a.restore(ctx, args[0], m)
	})
	c.Flags().BoolVar(&check, "check", false, "verify the file without restoring it")
	return c
}

func (a *app) restore(ctx context.Context, file string, m *backup.Manifest) (err error) {
	next := "run weir up with the data folder " + a.DataDir
	switch {
	case m.Cluster == nil && a.Origin("kafka.brokers").Place == configs.Flag:
		return fmt.Errorf("%s is a backup of weir up; pass an empty folder with --data instead of --brokers", file)
	case m.Cluster == nil:
		err = a.folder().Restore(ctx, file)
	case !a.isGiven("kafka.brokers"):
		return fmt.Errorf("%s is a backup of a cluster; pass the target cluster with --brokers", file)
	default:
		next = "run weir topics --ensure, then start weir with empty data folders"
		err = a.withCluster(ctx, func(c *backup.Cluster) error { return c.Restore(ctx, file, m.Cluster) })
		if err == nil {
			a.auditCommand(ctx, false, access.Deed{Action: "restore", Detail: describeBackup(m)})
		}
	}
	if err == nil {
		fmt.Fprintf(a.out,
			"restored %s\nnext: %s, and repeat any erasures and token revocations made since the backup\n",
			describeBackup(m), next)
	}
	return err
}

func describeBackup(m *backup.Manifest) string {
	what := "the data of weir up"
	if m.Cluster != nil {
		what = fmt.Sprintf("%d topics of cluster %s", len(m.Cluster.Topics), m.Cluster.ID)
	}
	return what + " as of " + m.Created.Format(time.RFC3339)
}

func (a *app) folder() backup.Folder {
	return backup.Folder{Config: &a.Config, Version: buildVersion(), Network: a.network()}
}

func (a *app) withCluster(ctx context.Context, fn func(*backup.Cluster) error) error {
	info, err := a.probe(ctx)
	if err != nil {
		return err
	}
	cl, err := a.connect()
	if err != nil {
		return err
	}
	defer cl.Close()
	c := &backup.Cluster{Config: &a.Config, Admin: kadm.NewClient(cl), ID: info.ID, Version: buildVersion(),
		Logger: a.log}
	return client.Diagnose(a.Kafka, fn(c))
}

// offerBackups lets weir backup copy the data folder while weir up is running. If that fails, weir keeps running.
func (a *app) offerBackups(ctx context.Context, kafka *broker.Broker) error {
	audit := func(author string) {
		a.log.Info("writing a backup", "for", author)
		a.auditCommand(ctx, false, access.Deed{Actor: author, Action: "backup"})
	}
	if err := a.folder().Serve(ctx, kafka, audit, a.log); err != nil {
		a.log.Warn("online backups unavailable; stop weir before running `weir backup`", "error", err)
	}
	return nil
}
