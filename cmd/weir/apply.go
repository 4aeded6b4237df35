package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/spf13/cobra"

	"weir/cmd/weir/env"
	"weir/cmd/weir/revisions"
	"weir/internal/domain/rule"
	"weir/internal/lib/spelling"
	"weir/topology/rulebook"
	"weir/views/apply"
	"weir/views/fraud/backtest"
)

// errDiffers ends weir apply --diff with its own exit code, and no message.
var errDiffers = errors.New("the files differ from the current definitions")

// applyOptions holds the flags of weir apply.
type applyOptions struct {
	signature
	prune, check, diff, export bool
}

// newApplyFolder builds weir apply. It has the settings of weir monitors, apart from the schema registry.
func newApplyFolder(sys system) *cobra.Command {
	var o applyOptions
	c := below(sys, rulebook.Monitors.String(), "apply DIR|FILE…", &cobra.Command{
		Short: "Apply a folder of metrics, rules and monitors together",
		Long: long(`Applies the metrics, rules and monitors in a folder's YAML files, including those in subfolders.
Either all of them take effect, or none. They replace the definitions with the same name. Others are
kept, unless you pass --prune.`,
			`The exit code is 2 if a file has errors, and 1 for any other failure, such as a failed test. With
--diff, it is 3 if something would change, and 0 if nothing would.`),
		Example: `  weir apply definitions --export    # write the current definitions to a new folder
  weir apply definitions --check     # validate them and run their tests, without a running weir
  weir apply definitions --diff      # show what would change
  weir apply definitions --prune --comment "release 42"`,
		Args: func(c *cobra.Command, args []string) error { return o.validate(c, args) },
	}, func(ctx context.Context, a *app, paths []string) error {
		ctx, cancel := context.WithTimeout(ctx, revisions.Within)
		defer cancel()
		switch {
		case o.export:
			return a.exportFolder(ctx, paths[0])
		case o.check:
			return revisions.Mistakes(revisions.All, a.checkFolder(paths, o))
		case o.diff:
			return revisions.Mistakes(revisions.All, a.applyFolder(ctx, paths, o))
		}
		return revisions.Refused(revisions.All, a.applyFolder(ctx, paths, o))
	}, "schema_registry")

	flags := c.Flags()
	flags.BoolVar(&o.check, "check", false, "only validate the files and run their tests; needs no running weir")
	flags.BoolVar(&o.diff, "diff", false, "only show what would change, and exit with 3 if anything would")
	flags.BoolVar(&o.export, "export", false, "write the current definitions to the folder instead")
	flags.BoolVar(&o.prune, "prune", false, "remove definitions that aren't in the files, of the kinds that are")
	o.flags(c, revisions.All)
	return c
}

func (o *applyOptions) validate(c *cobra.Command, args []string) error {
	switch {
	case o.check && o.diff, o.export && (o.check || o.diff):
		return env.Usage(errors.New("pass only one of --check, --diff and --export"))
	case o.export && (len(args) != 1 || args[0] == "-" || o.prune || o.signature != signature{}):
		return env.Usage(errors.New("--export takes one folder, and no --prune, --author or --comment"))
	}
	return expect(1, math.MaxInt, "missing argument; usage: weir apply DIR")(c, args)
}

// readFolder reads the definitions, and says what it leaves alone.
func (a *app) readFolder(paths []string, o applyOptions) (*apply.Folder, error) {
	folder, err := revisions.ReadFolder(a.Env, paths)
	if errors.Is(err, apply.ErrNoDefinitions) {
		return nil, &revisions.RefusedError{Err: fmt.Errorf("%s: %w", strings.Join(paths, ", "), err)}
	}
	if err != nil {
		return nil, err
	}

	for _, name := range folder.Skipped {
		fmt.Fprintf(a.err, "note: skipped %s, which has no definitions\n", name)
	}
	for _, of := range apply.Kinds {
		if o.prune && !folder.Prunes(of) {
			fmt.Fprintf(a.err, "note: --prune keeps all %s, because no file has a list `%[1]s:`\n", of)
		}
	}
	return folder, nil
}

func (a *app) applyFolder(ctx context.Context, paths []string, o applyOptions) error {
	folder, err := a.readFolder(paths, o)
	if err != nil {
		return err
	}
	applied, err := revisions.ApplyFolder(ctx, a.Env, folder,
		apply.Request{Prune: o.prune, DryRun: o.diff, Author: o.author, Comment: o.comment})
	if err != nil {
		return err
	}

	switch {
	case a.Output.Format == "json":
		err = printJSON(a, applied)
	case o.diff:
		for _, kind := range applied.Kinds {
			err = errors.Join(err, printDiff(a.out, kind))
		}
	default:
		err = a.printApplied(applied)
	}
	if err == nil && o.diff && applied.Differs() {
		return errDiffers
	}
	return err
}

// printApplied prints a line for each change, and then the revision of each kind.
func (a *app) printApplied(applied apply.Applied) error {
	var effects []rulebook.Effect
	for _, kind := range applied.Kinds {
		effects = append(effects, kind.Effects()...)
	}
	if err := printEffects(a.out, effects); err != nil {
		return err
	}

	w := aligned(a.out)
	for _, kind := range applied.Kinds {
		if len(kind.Changes) == 0 {
			fmt.Fprintf(w, "%s:\tnothing to change; revision %d stays active\n", kind.Kind, kind.Revision)
		} else {
			fmt.Fprintf(w, "%s:\trevision %d is now active\n", kind.Kind, kind.Revision)
		}
	}
	return w.Flush()
}

// checkFolder validates the definitions, and runs their tests.
func (a *app) checkFolder(paths []string, o applyOptions) error {
	folder, err := a.readFolder(paths, o)
	if err != nil {
		return err
	}
	plan, err := revisions.Check(a.Env, folder, o.prune)
	if err != nil {
		return err
	}
	own, err := folder.OwnRules(plan)
	if err != nil {
		return err
	}
	results, err := backtest.RunTests(own)
	if err != nil {
		return err
	}
	failed := failedTests(folder, rulebook.Rules, results)

	all, metrics, err := folder.OwnMetrics(plan)
	if err == nil && metrics != nil {
		var more []backtest.TestResult
		more, err = testMetrics(all, metrics)
		results, failed = append(results, more...), append(failed, failedTests(folder, rulebook.Metrics, more)...)
	}
	if err != nil {
		return err
	}

	if a.Output.Format != "json" {
		fmt.Fprintf(a.out, "no errors in %s\n", describeFolder(folder))
	}
	if err := printTests(a, append([]backtest.TestResult{}, results...)); err != nil { // JSON has [] for none
		return fmt.Errorf("%w\n%s", err, failed)
	}
	return nil
}

// describeFolder returns a text such as "2 files: 1 metric, 3 rules".
func describeFolder(folder *apply.Folder) string {
	counts := folder.Counts()
	var parts []string
	for _, list := range sortedNames(counts) {
		parts = append(parts, spelling.Count(counts[list], strings.TrimSuffix(list, "s")))
	}
	return strings.TrimSuffix(spelling.Count(len(folder.Files), "file")+": "+strings.Join(parts, ", "), ": ")
}

// failedTests says where the definitions are whose tests have failed.
func failedTests(folder *apply.Folder, of rulebook.Subject, results []backtest.TestResult) (failed rule.Problems) {
	for _, r := range results {
		if !r.OK {
			failed = append(failed, folder.Problem(of, r.Rule, fmt.Sprintf("the test %q failed", r.Name)))
		}
	}
	return failed
}

func (a *app) exportFolder(ctx context.Context, dir string) error {
	names, err := revisions.Export(ctx, a.Env, dir)
	if err != nil {
		return err
	}
	if a.Output.Format == "json" {
		return printJSON(a, names)
	}
	_, err = fmt.Fprintf(a.out, "wrote %s\n", strings.Join(names, ", "))
	return err
}
