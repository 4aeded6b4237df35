package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"weir/cmd/weir/internal/connect"
	"weir/cmd/weir/internal/ingest"
	"weir/topology/event"
	"weir/views/doctor"
	"weir/views/imports"
)

// connection holds the state of one run of weir connect.
type connection struct {
	*app
	answers    imports.Answers
	tables     *imports.Proposal // empty if the samples come from a cluster
	write      string
	files      []string // empty if the samples come from a cluster
	isEmbedded bool     // whether the cluster is the embedded broker of weir up
	samples    []connect.Samples
	*connect.Proposal
}

// maxSamples is the number of records sampled per topic or file, which is enough to infer each field's format.
const maxSamples = 500

func newConnect(sys system) *cobra.Command {
	c := &connection{tables: &imports.Proposal{}}
	var topics []string
	command := command(sys, &cobra.Command{
		Use:   "connect [FILE…]",
		Short: "Detect the format of your records and write a configuration",
		Long: long(`Samples the cluster's topics, or the given files, and proposes a configuration for reading them. It
shows the source of each field and the resulting events. It never writes to the cluster.`,
			`Check the assumptions and any fields marked with a question mark. Then save the configuration with
--write, edit it if needed, and run the suggested commands. Use weir mapping try to test changes to
a mapping.`),
		Example: `  weir connect --brokers kafka:9092                       # sample all topics
  weir connect --brokers kafka:9092 --topics checkout,psp --write weir.yaml
  weir connect --currency EUR orders.csv`,
		ValidArgsFunction: completeEventFiles,
	}, func(ctx context.Context, a *app, files []string) error {
		c.app = a
		return c.run(ctx, topics, files)
	})
	command.Flags().StringSliceVar(&topics, "topics", nil, "topics to sample (default: all)")
	addAnswerFlags(command, &c.answers, "currency for amounts that don't specify one (default USD)")
	command.Flags().StringVar(&c.write, "write", "", "write the configuration to this new file (default: print it)")
	return command
}

func (c *connection) run(ctx context.Context, topics, files []string) error {
	err := c.answers.Check()
	if err != nil {
		return &usageError{err}
	}
	switch {
	case len(files) > 0 && len(topics) > 0:
		return &usageError{errors.New("pass either --topics or files, not both")}
	case len(files) > 0:
		c.files, err = files, c.readFiles(ctx, files)
	default:
		err = c.readTopics(ctx, topics)
	}
	if err != nil {
		return err
	}
	if c.Proposal, err = connect.Propose(&c.Config, c.samples, c.answers.Currency); err != nil {
		return err
	}
	if err := c.printSources(); err != nil {
		return err
	}
	if c.IsEmpty() && len(c.tables.Used) == 0 {
		return errors.New("found no records that look like orders, payments or shipments; " +
			"match the fields by hand on the dashboard's Connect page, " +
			"or write a mapping and test it with weir mapping try")
	}
	if err := c.try(); err != nil {
		return err
	}
	return c.save()
}

// readTopics samples the latest records of the named topics. Without names, it samples all of the shop's topics.
func (c *connection) readTopics(ctx context.Context, names []string) error {
	if _, err := c.probe(ctx); err != nil {
		return err
	}
	cl, err := c.connect()
	if err != nil {
		return err
	}
	defer cl.Close()
	c.isEmbedded = doctor.IsEmbedded(ctx, cl)
	cluster := connect.Cluster{Config: &c.Config, Admin: kadm.NewClient(cl)}
	if len(names) == 0 {
		if names, err = cluster.Topics(ctx); err != nil {
			return err
		}
	}
	c.samples, err = cluster.Read(ctx, names, maxSamples)
	return err
}

// readFiles finds mappings for the tables, and samples the first records of the other files. The mapping proposed for
// those applies to a canonical topic, because weir replay sends the records there.
func (c *connection) readFiles(ctx context.Context, names []string) (err error) {
	if c.tables, err = imports.Propose(ctx, names, c.answers); err != nil {
		return err
	}
	if names = slices.Concat(c.tables.Events, c.tables.LeftOut); len(names) == 0 {
		return nil
	}
	sources := &eventSources{isSampling: true}
	files, err := openEventFiles(ctx, sources, c.in, names, func(int) {})
	if err != nil {
		return err
	}
	defer files.close()
	for _, f := range files.files {
		s := connect.Samples{Name: f.name}
		s.Read(f.records.Next, maxSamples)
		if !slices.Contains(c.tables.LeftOut, f.name) || s.IsOptionalStream() {
			c.samples = append(c.samples, s)
			c.tables.Tables = slices.DeleteFunc(c.tables.Tables, func(t imports.Table) bool { return t.Name == f.name })
		}
	}
	return ctx.Err()
}

// try applies the proposed mappings to the samples and prints the resulting events.
func (c *connection) try() error {
	c.Apply(&c.Config)
	inputs, err := c.Inputs()
	if err != nil {
		return err
	}
	sources := ingest.NewSources(&c.Config, inputs)
	supply := connect.NewSupply()
	if own, err := sources.OwnFormat(); err == nil && len(c.tables.Records) > 0 {
		supply.Try(&connect.Look{Samples: connect.Samples{Records: c.tables.Records}}, &own, nil)
	}
	for _, s := range c.Looks {
		if s.Omitted != nil || s.IsTable() {
			continue
		}
		only, err := sources.Only(s.Topic)
		if err != nil {
			return err
		}
		report := &trialReport{show: 1, report: c.out}
		trial := supply.Try(&s, &only, func(r *connect.Placed, isFirst bool) {
			if !errors.Is(r.Cause, event.ErrIgnored) { // an ignored record would be a poor example
				report.add(s.Name, r, isFirst)
			}
		})
		var doubts []string
		if trial.Grouped > 0 {
			doubts = []string{mayBeThousands(trial.Grouped)}
		}
		if err := report.finish(&trial, doubts); err != nil {
			return err
		}
		fmt.Fprintln(c.out)
	}
	return c.printUnusable(supply)
}

func (c *connection) save() error {
	var text bytes.Buffer
	if err := c.WriteWith(&text, c.Proposal.Sources, c.Proposal.Topics, c.Comments()); err != nil {
		return err
	}
	if text.WriteString(c.tables.Mapping); c.write == "" {
		fmt.Fprintf(c.out, "Configuration (save it with --write weir.yaml):\n\n%s", text.Bytes())
		return c.printQuestions()
	}
	if err := writeNew(c.write, text.Bytes()); err != nil {
		return err
	}
	fmt.Fprintf(c.out, "Saved the configuration to %s.\n", c.write)
	if err := c.printQuestions(); err != nil {
		return err
	}
	return c.printNext()
}

// writeNew writes a configuration to a file that must not exist yet.
func writeNew(name string, text []byte) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s already exists; remove it, or pass another file to --write", name)
	}
	if err == nil {
		_, err = f.Write(text)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return fmt.Errorf("write the configuration: %w", err)
	}
	return nil
}
