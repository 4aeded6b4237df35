package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"weir/cmd/weir/internal/rules"
	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/topology/spelling"
)

func newRulesCheck(sys system) *cobra.Command {
	const use = "check FILE…"
	return rulesCommand(sys, use, &cobra.Command{
		Short: "Validate rule files, without Kafka",
		Long: `Validates and compiles the files as one document, and prints a summary. Errors are shown with file,
line and column, and the exit code is then 2.`,
		Example: "  weir rules check rules.yaml\n  weir rules check rules/*.yaml && weir rules test rules/*.yaml",
		Args:    wanted(rulebook.Rules, use, 1),
	}, func(_ context.Context, a *app, files []string) error {
		d, set, err := compileRules(a, files)
		if err != nil {
			return err
		}
		return printSummary(a, d, set)
	})
}

// compileRules reads files as one document.
func compileRules(a *app, files []string) (*rule.Document, *rule.Set, error) {
	d, err := parseRules(a.in, files)
	if err != nil {
		return nil, nil, mistakes(rulebook.Rules, err)
	}
	set, err := rule.Compile(d)
	return d, set, mistakes(rulebook.Rules, err)
}

// mistakes is for commands that change nothing anyway.
func mistakes(of rulebook.Subject, err error) error {
	var problems rule.Problems
	if !errors.As(err, &problems) {
		return err
	}
	return &refusedError{fmt.Errorf("found %s in the %s:\n%s", spelling.Count(len(problems), "error"), of, problems)}
}

func printSummary(a *app, d *rule.Document, set *rule.Set) error {
	states, kinds, tests := map[string]int{}, map[string]int{}, 0
	for _, r := range set.Rules() {
		states[string(r.State)]++
		kinds[r.Kind]++
		tests += len(r.Tests)
	}
	cost := set.Cost()
	w := aligned(a.out)
	fmt.Fprintf(w, "rules\t%d\t%s\n", len(set.Rules()), counted(states))
	fmt.Fprintf(w, "\t\t%s\n", counted(kinds))
	fmt.Fprintf(w, "tests\t%d\t%s\n", tests, "run them with weir rules test")
	fmt.Fprintf(w, "features\t%d\tdefined by name; all rules together use %d series for %s\n", len(d.Features),
		len(cost.Series), spelling.Count(len(cost.Kinds), "entity kind"))
	fmt.Fprintf(w, "lists\t%d\n", len(d.Lists))
	if len(d.Models) > 0 {
		fmt.Fprintf(w, "models\t%d\n", len(d.Models))
	}
	fmt.Fprintf(w, "cost\t%.1f µs\tper event, estimated; see weir rules cost for details\n", cost.Micros)
	if err := w.Flush(); err != nil {
		return err
	}
	printLateRules(a, set)
	for _, warning := range set.Warnings() {
		fmt.Fprintln(a.err, "warning: "+warning.String())
	}
	for _, warning := range rules.LowLimits(set, int32(a.Topics.Partitions)) {
		fmt.Fprintln(a.err, "warning: "+warning)
	}
	return nil
}

// printLateRules lists the fraud rules that can't judge the order or payment that a checkout asks about.
func printLateRules(a *app, set *rule.Set) {
	heading := "\nThese rules can't match before payment. POST /v1/decide sees only their alerts on earlier events:\n"
	for _, r := range set.Rules() {
		if r.State.Evaluated() && r.Typology != rule.Operations && !r.BeforePayment() {
			fmt.Fprintf(a.out, "%s  %s\n", heading, r.ID)
			heading = ""
		}
	}
}

// counted is "3 live, 1 shadow".
func counted(counts map[string]int) string {
	var all []string
	for _, name := range sortedNames(counts) {
		all = append(all, fmt.Sprintf("%d %s", counts[name], name))
	}
	return strings.Join(all, ", ")
}
