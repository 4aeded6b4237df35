package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/cmd/weir/revisions"
	"weir/internal/domain/rule"
	"weir/internal/domain/window"
	"weir/internal/lib/spelling"
	"weir/topology/rulebook"
	"weir/views/fraud/backtest"
	"weir/views/fraud/rules"
)

func newRulesCheck(sys system) *cobra.Command {
	return bookCommand(sys, rulebook.Rules, "check FILE…", &cobra.Command{
		Short: "Validate rule files, without Kafka",
		Long: `Validates and compiles the files as one document, and prints a summary. Errors are shown with file,
line and column, and the exit code is then 2.`,
		Example: "  weir rules check rules.yaml\n  weir rules check rules/*.yaml && weir rules test rules/*.yaml",
	}, func(_ context.Context, a *app, files []string) error {
		d, set, err := revisions.CompileRules(a.Env, files)
		if err != nil {
			return err
		}
		return printSummary(a, d, set)
	}, slices.Concat(onlineSettings, []string{outputFormat})...)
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

func newRulesTest(sys system) *cobra.Command {
	return bookCommand(sys, rulebook.Rules, "test FILE…", &cobra.Command{
		Short: "Run the tests defined in rule files",
		Long: long(`Runs the rules' tests in the simulator. Each test feeds in its events, with all features and lists
in the files, and compares its rule's alerts with the expected ones. The rule is treated as live.`,
			`Event time follows the newest event. To let a deadline pass, add a line "advance TIME" to the
events.`,
			`The exit code is 1 if a test fails.`),
		Example: "  weir rules test rules.yaml\n  weir rules test rules/*.yaml --format json",
	}, func(_ context.Context, a *app, files []string) error {
		d, _, err := revisions.CompileRules(a.Env, files)
		if err != nil {
			return err
		}
		results, err := backtest.RunTests(d)
		if err != nil {
			return revisions.Mistakes(rulebook.Rules, err)
		}
		return printTests(a, results)
	}, onlineSettings...)
}

func printTests(a *app, results []backtest.TestResult) error {
	failed := 0
	for _, r := range results {
		if !r.OK {
			failed++
		}
	}
	if a.Output.Format == "json" {
		if err := printJSON(a, results); err != nil {
			return err
		}
	} else {
		for _, r := range results {
			printTest(a, r)
		}
		fmt.Fprintf(a.out, "%d of %d tests ok\n", len(results)-failed, len(results))
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d tests failed", failed, len(results))
	}
	return nil
}

func printTest(a *app, r backtest.TestResult) {
	if r.OK {
		fmt.Fprintf(a.out, "ok      %s: %s\n", r.Rule, r.Name)
		return
	}
	fmt.Fprintf(a.out, "FAILED  %s: %s\n", r.Rule, r.Name)
	if r.Mistake != "" {
		fmt.Fprintf(a.out, "        %s\n", r.Mistake)
		return
	}
	if len(r.Wrong) > 0 {
		fmt.Fprintf(a.out, "        %s\n", strings.Join(r.Wrong, "\n        "))
		return
	}
	for _, line := range r.Missing {
		fmt.Fprintf(a.out, "      - %s (expected, but missing)\n", line)
	}
	for _, line := range r.Extra {
		fmt.Fprintf(a.out, "      + %s (raised, but not expected)\n", line)
	}
	fmt.Fprintf(a.out, "        event time ended at %s; add a line \"advance TIME\" to move it forward\n",
		r.Reached.Format(time.RFC3339))
}

func newRulesCost(sys system) *cobra.Command {
	var size costSize
	c := bookCommand(sys, rulebook.Rules, "cost FILE…", &cobra.Command{
		Short: "Estimate the storage and CPU cost of rules",
		Long: `Estimates the cost of the rules and features in the files: the series that each kind of entity
stores, their entries and bytes, the total for many entities, and the CPU time per event. MAX BYTES
is an upper bound. EXPECTED sizes and all times are estimates; use weir rules backtest to measure
the time.`,
		Example: "  weir rules cost rules.yaml\n  weir rules cost rules.yaml --entities 5000000 --events 12",
	}, func(_ context.Context, a *app, files []string) error {
		_, set, err := revisions.CompileRules(a.Env, files)
		if err != nil {
			return err
		}
		cost := set.Cost()
		return a.show(&cost, func(w io.Writer) { printCost(w, &cost, size) })
	}, onlineSettings...)
	c.Flags().Int64Var(&size.entities, "entities", 1_000_000, "number of active entities of each kind")
	c.Flags().Int64Var(&size.events, "events", 5, "average number of events that features retain per entity")
	return c
}

// costSize is what the state is estimated for.
type costSize struct{ entities, events int64 }

func printCost(w io.Writer, c *rule.Cost, size costSize) {
	fmt.Fprintf(w, "ENTITY\tSERIES\tREADINGS\tRETENTION\tENTRIES\tMAX BYTES\tEXPECTED FOR %d WITH %d EVENTS EACH\n",
		size.entities, size.events)
	for _, k := range c.Kinds {
		each := min(k.EventB*size.events, k.MostB)
		fmt.Fprintf(w, "%s\t%d\t%d\t%s\t%d\t%s\t%s\n", k.Kind, k.Series, k.Readings, span(k.Horizon), k.Entries, bytesText(k.MostB),
			bytesText(each*size.entities))
	}
	fmt.Fprintln(w, "\nSERIES\tRETENTION\tENTRIES\tBUCKETS\tMAX BYTES\tFEATURES\tRULES")
	for _, s := range c.Series {
		fmt.Fprintf(w, "%s\t%s\t%d\t%d\t%s\t%s\t%s\n", s.Text, span(s.Horizon), s.Entries, s.Buckets, bytesText(s.MostB),
			namesText(s.Features), namesText(s.Rules))
	}
	fmt.Fprintln(w, "\nRULE\tSTATE\tENTITIES\tREADINGS\tSERIES\tMAX BYTES\tUNSHARED\tµS PER EVENT")
	for _, r := range c.Rules {
		fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%d\t%s\t%s\t%.3f\n", r.ID, r.State, namesText(r.Kinds), r.Readings, r.Series,
			bytesText(r.MostB), bytesText(r.AloneB), r.Micros)
	}
	fmt.Fprintln(w, "\nEVENT\tCLAUSES\tENTITIES\tVALUES\tGATES\tµS")
	for _, e := range c.Events {
		fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%.1f\n", e.Type, e.Clauses, e.Entities, e.Values, e.Gates, e.Micros)
	}
	fmt.Fprintf(w,
		"\n%.1f µs per event for a typical mix of events, most of it for events that no rule applies to\n", c.Micros)
}

func span(d time.Duration) string {
	if d == 0 {
		return "all"
	}
	return window.FormatSpan(d)
}

func namesText(names []string) string {
	if len(names) == 0 {
		return "-"
	}
	const shown = 4
	if len(names) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], " "), len(names)-shown)
	}
	return strings.Join(names, " ")
}

func bytesText(n int64) string {
	switch {
	case n >= 10<<30:
		return fmt.Sprintf("%d GiB", n>>30)
	case n >= 10<<20:
		return fmt.Sprintf("%d MiB", n>>20)
	case n >= 10<<10:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	return fmt.Sprintf("%d B", n)
}
