package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"weir/topology"
)

func newTopology(sys system) *cobra.Command {
	return command(sys, &cobra.Command{
		Use:   "topology",
		Short: "Print the graph of topics and groups",
		Long: `Prints what each group and the view server read and write, and every topic that weir uses with your
settings. It doesn't connect to Kafka, so it omits the intake groups that weir has added by itself;
weir topics shows their tables.`,
		Example: `  weir topology
  weir topology --format mermaid`,
		Args: cobra.NoArgs,
	}, showTopology)
}

func showTopology(_ context.Context, a *app, _ []string) error {
	a.AssumeIntake(false)
	a.Forwards = true // weir creates that topic wherever it can
	g, err := a.Topology()
	if err != nil {
		return err
	}
	specs, err := a.TopicSpecs()
	if err != nil {
		return err
	}
	g = g.WithTopics(a.Names(), append(specs, a.OptionalTopics()...))

	switch a.Output.Format {
	case "mermaid":
		_, err = fmt.Fprint(a.out, g.Mermaid())
		return err
	case "json":
		data, err := g.JSON()
		if err == nil {
			_, err = fmt.Fprintf(a.out, "%s\n", data)
		}
		return err
	}
	fmt.Fprintln(a.out, g.Text())
	return printPurposes(a, g)
}

// printPurposes lists all topics of the graph, including those that no group reads or writes.
func printPurposes(a *app, g topology.Graph) error {
	own := topology.OwnTopics()
	w := aligned(a.out)
	fmt.Fprintln(w, "TOPIC\tROLE\tPURPOSE")
	for _, t := range g.Topics {
		purpose := "your data"
		if i := slices.IndexFunc(own, func(o topology.OwnTopic) bool { return a.Names().In(o.Name) == t.Name }); i >= 0 {
			purpose = own[i].Purpose
		} else if slices.ContainsFunc(g.Groups, func(group topology.GroupNode) bool { return group.Table == t.Name }) {
			purpose = "progress of an intake group"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\n", t.Name, t.Role, purpose)
	}
	return w.Flush()
}
