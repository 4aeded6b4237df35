package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/cmd/weir/internal/connect"
	"weir/configs"
	"weir/topology/event/infer"
	"weir/topology/metric"
	"weir/topology/rule"
	"weir/topology/spelling"
)

// minConfidence is the confidence below which a matched field is marked with a question mark.
const minConfidence = 0.75

// printSources prints what was found in each file or topic, or why it was skipped.
func (c *connection) printSources() error {
	if err := c.tables.Print(c.out); err != nil {
		return err
	}
	if r := c.tables.Preview; r != nil {
		fmt.Fprintln(c.out, r.Text())
	}
	for _, look := range c.Looks {
		switch {
		case errors.Is(look.Omitted, connect.ErrSameKind):
			fmt.Fprintf(c.err,
				"%s has the same kind of events as an earlier file; run weir connect separately for each\n",
				printable(look.Name))
		case look.Omitted != nil:
			fmt.Fprintf(c.err, "%s was skipped: %s\n", printable(look.Name), strings.TrimSpace(look.Omitted.Error()))
		case look.Provider != "":
			fmt.Fprintf(c.out, "%s contains webhooks that match the preset %s\n\n", printable(look.Name), look.Provider)
		default:
			c.printShape(look.Name, look.Shape)
		}
	}
	return nil
}

// printShape prints the source of each event field, and the assumptions behind the mapping.
func (c *connection) printShape(name string, shape *infer.Shape) {
	w := aligned(c.out)
	if shape.Preset != "" {
		fmt.Fprintf(w, "%s contains events that match the preset %s\n", printable(name), shape.Preset)
	} else {
		fmt.Fprintf(w, "%s contains %s\n", printable(name), strings.Join(shape.Streams(), ", "))
		for _, m := range shape.Matches {
			doubt := ""
			if m.Sure < minConfidence {
				doubt = "  ?"
			}
			fmt.Fprintf(w, "  %s\t%s%s\n", m.Field, printable(m.Source), doubt)
		}
	}
	for _, assumed := range shape.Assumed {
		fmt.Fprintf(w, "assumed\t%s\n", printable(assumed))
	}
	if len(shape.Unknown) > 0 {
		printRow(w, "ignored types", listed(shape.Unknown))
	}
	fmt.Fprintln(w)
	w.Flush() // write errors are reported later, by save
}

// printUnusable lists the metrics and rules that need event types or fields that are missing from the samples.
func (c *connection) printUnusable(supply *connect.Supply) error {
	name, data, err := c.MetricsFile()
	if err != nil {
		return err
	}
	metrics, err := metric.Parse(name, data)
	if err != nil {
		return err
	}
	err = c.printMissing("metrics need events or fields that the samples don't have", "metric",
		supply.BlindMetrics(metrics), len(metrics.Metrics))
	if err != nil || c.Rules.File == configs.RulesOff {
		return err
	}
	if name, data, err = c.RulesFile(); err != nil {
		return err
	}
	rules, err := rule.Parse(name, data)
	if err != nil {
		return err
	}
	set, err := rule.Compile(rules)
	if err != nil {
		return err
	}
	return c.printMissing("fraud rules need events or fields that the samples don't have", "rule",
		supply.BlindRules(set), len(set.Rules()))
}

func (c *connection) printMissing(problem, noun string, blind map[string][]string, total int) error {
	if len(blind) == 0 {
		return nil
	}
	missing := map[string]int{}
	for _, names := range blind {
		for _, name := range names {
			missing[name]++
		}
	}
	w := aligned(c.out)
	fmt.Fprintf(w, "%d of %d %s:\n", len(blind), total, problem)
	var list []string
	for _, name := range sortedNames(missing) {
		list = append(list, name+" ("+spelling.Count(missing[name], noun)+")")
	}
	printRow(w, "missing", strings.SplitAfter(strings.Join(list, ", "), ", "))
	fmt.Fprintln(w)
	return w.Flush()
}

// printQuestions prints the guesses that the user must confirm, each with the setting to change if it is wrong.
func (c *connection) printQuestions() (err error) {
	for _, q := range c.Questions {
		_, err = fmt.Fprintf(c.out, `
Check this: weir reads %[2]s in %[1]s as %[3]s.
If it is %[4]s, change "%[5]s: %[6]s" to "%[5]s: %[7]s".
`, printable(q.Topic), q.Written, q.Read, q.Other, q.Key, q.Value, q.Correct)
	}
	return err
}

// printNext prints the commands to run with the new configuration file.
func (c *connection) printNext() error {
	config := ""
	if c.write != "weir.yaml" {
		config = " --config " + shellWord(c.write)
	}
	next := fmt.Sprintf(`To start reading the topics, run:
  weir topics --ensure%[1]s
  weir process%[1]s
  weir serve%[1]s
`, config)
	switch {
	case len(c.files) > 0:
		var read []string
		for _, name := range c.files {
			isRead := func(l connect.Look) bool { return l.Name == name && l.Omitted == nil && !l.IsTable() }
			if slices.Contains(c.tables.Used, name) || slices.ContainsFunc(c.Looks, isRead) {
				read = append(read, shellWord(name))
			}
		}
		next = fmt.Sprintf(`To load the records as history, run:
  weir import%[1]s %[2]s
To send them as live events instead, run:
  weir up%[1]s
  weir replay%[1]s %[2]s
`, config, strings.Join(read, " "))
	case c.isEmbedded:
		next = fmt.Sprintf("Restart weir up to read the topics:\n  weir up%s\n", config)
	}
	_, err := fmt.Fprintf(c.out, "\n%s", next)
	return err
}
