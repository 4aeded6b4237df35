package main

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"weir/internal/operate/backup"
	"weir/topology/broker"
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
	}, func(ctx context.Context, a *app, args []string) error {
		m, err := backup.Save(ctx, a.Env, cmp.Or(a.virtual, broker.Sockets), args[0])
		if err == nil {
			fmt.Fprintf(a.out, "saved %s to %s\n", m.Describe(), args[0])
		}
		return err
	})
}

func newRestore(sys system) *cobra.Command {
	var check, isTrial bool
	c := command(sys, &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a backup",
		Long: long(`Restores a backup of weir up into an empty data folder, or a backup of a cluster into a Kafka
cluster that doesn't have weir's topics yet. It verifies the whole file first, and never overwrites
data.`,
			`The copy polls your real stores and notifies your real receivers, like the original. With --trial,
it does neither until you start it with --end-trial. A copy with another serve.public_url leaves the
original's webhooks alone until you run weir connect move.`,
			`Afterwards, repeat any erasures and token revocations made since the backup.`),
		Example: `  weir restore shop.tar.zst --data /var/lib/weir
  weir restore shop.tar.zst --brokers kafka:9092
  weir restore shop.tar.zst --data copy --trial
  weir restore shop.tar.zst --check`,
		Args: oneName("weir restore FILE"),
	}, func(ctx context.Context, a *app, args []string) error {
		m, err := backup.Verify(args[0])
		if err != nil {
			return err
		}
		if check {
			fmt.Fprintf(a.out, "intact: %s\n", m.Describe())
			return nil
		}
		next := "run weir up with the data folder " + a.DataDir
		if m.Cluster != nil {
			next = "run weir topics --ensure, then start weir with empty data folders"
		}
		acts := "like the original, it will poll your stores and notify your receivers; for a test, restore with --trial"
		if isTrial {
			acts = "it is a trial: it polls and notifies nobody until you start it with --end-trial"
		}
		if err = backup.Restore(ctx, a.Env, args[0], m, isTrial); err == nil {
			fmt.Fprintf(a.out,
				"restored %s\n%s\nnext: %s, and repeat any erasures and token revocations made since the backup\n",
				m.Describe(), acts, next)
		}
		return err
	})
	c.Flags().BoolVar(&isTrial, "trial", false, "make the copy a trial, which polls and notifies nobody")
	c.Flags().BoolVar(&check, "check", false, "verify the file without restoring it")
	return c
}
