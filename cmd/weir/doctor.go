package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"weir/configs"
	"weir/topology/client"
	"weir/topology/engine"
	"weir/topology/remote"
	"weir/topology/rule"
	"weir/views/doctor"
)

// doctorWithin is the timeout for all checks together.
const doctorWithin = time.Minute

func newDoctor(sys system) *cobra.Command {
	return command(sys, &cobra.Command{
		Use:   "doctor",
		Short: "Check the Kafka cluster, weir's topics and groups, and this machine",
		Long: long(`Checks the brokers, transactions, clocks, topics, replication, ACLs, running instances and their
lag, and this machine's data folder. Each line shows a result (ok, warning, problem or unknown), the
details and a suggested fix. Nothing is changed.`,
			`Run it with the same configuration, user and machine as weir process. The exit code is 1 if it finds
a problem.`),
		Example: `  weir doctor --brokers kafka:9092
  weir doctor --config weir.yaml --format json`,
		Args: cobra.NoArgs,
	}, runDoctor)
}

func runDoctor(ctx context.Context, a *app, _ []string) error {
	ctx, cancel := context.WithTimeout(ctx, doctorWithin)
	defer cancel()
	checks := []doctor.Check{doctor.DataFolder(a.GroupsDir())}
	info, err := client.Probe(ctx, a.Kafka)
	if err == nil {
		err = a.chooseIntake(ctx)
	}
	c, wrong := a.doctorConfig()
	if wrong != nil {
		return wrong
	}
	if err != nil {
		return a.printChecks(append(checks, c.Cluster(info, err)...))
	}
	cl, err := a.connect()
	if err != nil {
		return err
	}
	defer cl.Close()
	c.Embedded = doctor.IsEmbedded(ctx, cl)
	checks = append(checks, c.Cluster(info, nil)...)
	return a.printChecks(append(checks, c.Installation(ctx, cl)...))
}

func (a *app) doctorConfig() (*doctor.Config, error) {
	specs, err := a.TopicSpecs()
	if err != nil {
		return nil, err
	}
	graph, err := a.graph()
	if err != nil {
		return nil, err
	}
	c := &doctor.Config{Kafka: a.Kafka, Specs: specs, Version: buildVersion(), MaxFuture: a.MaxFuture,
		ExactlyOnce: a.Guarantee == string(engine.ExactlyOnce),
		ACLsOf:      []string{configs.ACLsOfProcess, configs.ACLsOfServe}}
	c.Archive, c.ArchiveOff = a.ArchiveTopic(), a.Facts.Retention == 0
	if c.Names = a.Names(); a.Rules.File != configs.RulesOff {
		c.Rules = a.newestRules
	}
	for _, g := range graph.Groups {
		c.Groups = append(c.Groups, g.Name)
	}
	if a.RemoteTables.Listen != "" || a.Serve.Tables == configs.TablesRemote {
		config, err := a.remoteTLS()
		if err != nil {
			return nil, err
		}
		c.Remote = remote.NewClient(config)
	}
	c.MissingACLs = func(ctx context.Context, command string) ([]string, error) {
		needs, err := a.ACLs(command)
		if err != nil {
			return nil, err
		}
		return a.missingACLs(ctx, needs)
	}
	return c, nil
}

func (a *app) newestRules(ctx context.Context) (*rule.Set, error) {
	book, err := a.openRules(ctx)
	if err != nil {
		return nil, err
	}
	newest, err := book.Newest(ctx)
	if err != nil {
		return nil, err
	}
	return newest.Compile()
}

// printChecks prints the results, and returns an error if any check found a problem.
func (a *app) printChecks(checks []doctor.Check) error {
	problems := 0
	for _, c := range checks {
		if c.Level == doctor.Problem {
			problems++
		}
	}
	if a.Output.Format == "json" {
		if err := printJSON(a, checks); err != nil {
			return err
		}
	} else {
		w := aligned(a.out)
		for _, c := range checks {
			line := oneLine(c.Finding)
			if c.Remedy != "" {
				line += " → " + oneLine(c.Remedy)
			}
			fmt.Fprintf(w, "%s\t%s\t%s\n", c.Level, c.Name, line)
		}
		if err := w.Flush(); err != nil {
			return err
		}
	}
	if problems > 0 {
		return fmt.Errorf("problems found: %d", problems)
	}
	return nil
}
