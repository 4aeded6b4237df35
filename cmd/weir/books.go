package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pmezard/go-difflib/difflib"
	"github.com/spf13/cobra"

	"weir/cmd/weir/env"
	"weir/cmd/weir/revisions"
	"weir/internal/lib/spelling"
	"weir/topology/rulebook"
	"weir/views/apply"
	bookroutes "weir/views/figures/definitions"
	"weir/views/fraud/rules"
)

// Settings that some subcommands don't use.
var (
	clusterSettings = []string{"kafka", "topics.prefix", "rules.file", "schema_registry"}
	onlineSettings  = slices.Concat(clusterSettings, []string{"inspect"})
)

// bookCommand builds a subcommand of `weir rules`, `weir metrics` or `weir monitors`, with the given usage line.
func bookCommand(sys system, of rulebook.Subject, use string, c *cobra.Command, run action, without ...string,
) *cobra.Command {
	if c.Args == nil {
		c.Args = wanted(of, use)
	}
	if of == rulebook.Rules { // only its backtests and the like read events
		without = slices.Concat(without, []string{"schema_registry"})
	}
	return below(sys, of.String(), use, c, func(ctx context.Context, a *app, args []string) error {
		ctx, cancel := context.WithTimeout(ctx, revisions.Within)
		defer cancel()
		return revisions.Refused(of, run(ctx, a, args))
	}, without...)
}

// onLatest is the work of a command that needs the latest revision of the rules, metrics or monitors.
type onLatest func(ctx context.Context, a *app, book *revisions.Revision, args []string) error

// latestCommand is like bookCommand, and reads the latest revision first.
func latestCommand(sys system, of rulebook.Subject, use string, c *cobra.Command, run onLatest, without ...string,
) *cobra.Command {
	return bookCommand(sys, of, use, c, func(ctx context.Context, a *app, args []string) error {
		book, err := revisions.Latest(ctx, a.Env, of)
		if err != nil {
			return err
		}
		return run(ctx, a, book, args)
	}, without...)
}

// described returns a subject's definitions as the API lists them at a path, which any role may read.
func described[T any](ctx context.Context, a *app, of rulebook.Subject, path string,
	describe func(rulebook.Book) (T, error)) (T, error) {
	return fromEither(ctx, a, path, func() (list T, err error) {
		book, err := revisions.Latest(ctx, a.Env, of)
		if err != nil {
			return list, err
		}
		return describe(book.Book)
	})
}

// signature holds the --author and --comment of a change.
type signature struct{ author, comment string }

func (s *signature) flags(c *cobra.Command, of fmt.Stringer) {
	c.Flags().StringVar(&s.author, "author", "", "author of this change to the "+of.String()+" (default: $USER)")
	c.Flags().StringVar(&s.comment, "comment", "", "reason for the change, shown in the history")
}

// publish writes the given document as the next revision, and prints the changes.
func (a *app) publish(ctx context.Context, latest *revisions.Revision, next rulebook.Document, by signature) error {
	return a.publishWith(ctx, latest, next, by, printEffects)
}

// publishWith is publish with another way to print the changes.
func (a *app) publishWith(ctx context.Context, latest *revisions.Revision, next rulebook.Document, by signature,
	show func(io.Writer, []rulebook.Effect) error) error {
	revision, effects, err := latest.Publish(ctx, next, by.author, by.comment)
	if err != nil {
		return err
	}
	return a.printRevision(revision, effects, show)
}

// printRevision prints what a change did, and which revision is active.
func (a *app) printRevision(revision int64, effects []rulebook.Effect,
	show func(io.Writer, []rulebook.Effect) error) (err error) {
	if len(effects) == 0 {
		_, err = fmt.Fprintf(a.out, "nothing to change: revision %d is identical\n", revision)
	} else if err = show(a.out, effects); err == nil {
		_, err = fmt.Fprintf(a.out, "revision %d is now active\n", revision)
	}
	return err
}

// wanted returns a validator that requires the arguments that a usage line has outside brackets.
func wanted(of rulebook.Subject, use string) cobra.PositionalArgs {
	required, _, _ := strings.Cut(use, " [")
	return expect(strings.Count(required, " "), math.MaxInt, fmt.Sprintf("missing argument; usage: weir %s %s", of, use))
}

// newApply is the command apply of rules, or of metrics.
func newApply(sys system, of rulebook.Subject, c *cobra.Command) *cobra.Command {
	var by signature
	var prune, dry bool
	c = bookCommand(sys, of, "apply FILE…", c, func(ctx context.Context, a *app, files []string) error {
		book, next, err := revisions.Apply(ctx, a.Env, of, files, prune)
		if err != nil {
			return err
		}
		if !dry {
			return a.publish(ctx, book, next, by)
		}
		if err := printEffects(a.out, rulebook.Compare(&book.Document, &next)); err != nil {
			return err
		}
		_, err = fmt.Fprintf(a.out, "nothing was changed (--dry-run): revision %d is still active\n", book.Revision)
		return err
	}, outputFormat)
	by.flags(c, of)
	c.Flags().BoolVar(&prune, "prune", false, "remove definitions that aren't in the files")
	c.Flags().BoolVar(&dry, "dry-run", false, "show the changes without applying them")
	return c
}

// newDiff is the command diff of rules, or of metrics.
func newDiff(sys system, of rulebook.Subject, c *cobra.Command) *cobra.Command {
	var prune bool
	c = bookCommand(sys, of, "diff FILE…", c, func(ctx context.Context, a *app, files []string) error {
		book, next, err := revisions.Apply(ctx, a.Env, of, files, prune)
		if err != nil {
			return err
		}
		return printDiff(a.out, apply.Compare(of, book.Book, next))
	}, outputFormat)
	c.Flags().BoolVar(&prune, "prune", false, "also show what apply --prune would remove")
	return c
}

// newExport is the command export of rules, or of metrics.
func newExport(sys system, of rulebook.Subject, c *cobra.Command) *cobra.Command {
	c.Args = cobra.NoArgs
	return latestCommand(sys, of, "export", c, func(_ context.Context, a *app, r *revisions.Revision, _ []string) error {
		_, err := a.out.Write(r.Document.YAML())
		return err
	}, outputFormat)
}

// newHistory is the command history of rules, or of metrics.
func newHistory(sys system, of rulebook.Subject, use string, c *cobra.Command) *cobra.Command {
	c.Args = cobra.MaximumNArgs(1)
	return bookCommand(sys, of, use, c, func(ctx context.Context, a *app, args []string) error {
		_, books, err := revisions.History(ctx, a.Env, of)
		if err != nil {
			return err
		}
		if len(args) == 1 {
			return a.printRuleHistory(of, books, args[0])
		}
		return a.printHistory(books)
	})
}

// newRollback is the command rollback of rules, or of metrics.
func newRollback(sys system, of rulebook.Subject, c *cobra.Command) *cobra.Command {
	var by signature
	const use = "rollback REVISION"
	c.Args = func(_ *cobra.Command, args []string) error {
		if len(args) != 1 {
			return env.Usage(fmt.Errorf("expected one revision; usage: weir %s %s", of, use))
		}
		if _, err := strconv.ParseUint(args[0], 10, 62); err != nil {
			return env.Usage(fmt.Errorf("invalid revision %q; see `weir %s history`", args[0], of))
		}
		return nil
	}
	c = bookCommand(sys, of, use, c, func(ctx context.Context, a *app, args []string) error {
		latest, books, err := revisions.History(ctx, a.Env, of)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(books, func(b rulebook.Book) bool { return strconv.FormatInt(b.Revision, 10) == args[0] })
		if i < 0 {
			return fmt.Errorf("revision %s not found; see `weir %s history` for the stored revisions", args[0], of)
		}
		next, err := books[i].Document.Recheck()
		if err != nil {
			return err
		}
		by.comment = cmp.Or(by.comment, "back to revision "+args[0])
		return a.publish(ctx, latest, next, by)
	}, outputFormat)
	by.flags(c, of)
	return c
}

// changedBy formats the author and time of a change for display.
func changedBy(author string, at *time.Time) (by, when string) {
	when = "-"
	if at != nil && !at.IsZero() {
		when = at.Local().Format("2006-01-02 15:04")
	}
	return cmp.Or(author, "-"), when
}

// printEffects tells in a line each what a change does.
func printEffects(out io.Writer, effects []rulebook.Effect) error {
	w := aligned(out)
	for _, e := range effects {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", e.Change, e.Kind, e.ID, move(e))
	}
	return w.Flush()
}

// move is how a rule's state changes.
func move(e rulebook.Effect) string {
	switch {
	case e.Kind != rulebook.KindRule || e.From == e.To:
		return ""
	case e.From == "":
		return e.To
	case e.To == "":
		return "was " + e.From
	}
	return e.From + " → " + e.To
}

// unifiedDiff compares a definition in a revision with another version of it, which has the given label.
func unifiedDiff(before, after string, revision int64, label string) (string, error) {
	return difflib.GetUnifiedDiffString(difflib.UnifiedDiff{
		A: difflib.SplitLines(before), B: difflib.SplitLines(after), Context: 2,
		FromFile: fmt.Sprintf("revision %d", revision), ToFile: label,
	})
}

// printDiff prints the changes to one kind of definition, line by line.
func printDiff(out io.Writer, kind apply.AppliedKind) error {
	for _, e := range kind.Effects() {
		line := strings.TrimRight(fmt.Sprintf("%s %s %s %s", e.Change, e.Kind, e.ID, move(e)), " ")
		if e.Change == rulebook.Changed && e.Before == e.After {
			line += " (same text, but a feature or default that it uses has changed)"
		}
		if e.Recounts {
			line += " (its history starts again)"
		}
		text, err := unifiedDiff(e.Before, e.After, kind.BasedOn, "applied")
		if err != nil {
			return err
		}
		if e.Before == "" || e.After == "" || e.Before == e.After {
			text = "" // all of it is new, or gone
		}
		if _, err := fmt.Fprintf(out, "%s\n%s", line, text); err != nil {
			return err
		}
	}

	unchanged := spelling.Count(kind.Unchanged, strings.TrimSuffix(kind.Kind, "s")) + " stay"
	if kind.Unchanged == 1 {
		unchanged += "s"
	}
	_, err := fmt.Fprintf(out, "%s to revision %d; %s the same\n", spelling.Count(len(kind.Changes), "change"),
		kind.BasedOn, unchanged)
	return err
}

func (a *app) printHistory(books []rulebook.Book) error {
	revisions := bookroutes.RevisionsOf(books)
	return a.show(revisions, func(w io.Writer) {
		fmt.Fprintln(w, "REVISION\tAT\tAUTHOR\tCHANGES\tCOMMENT")
		for _, r := range revisions {
			by, when := changedBy(r.Author, r.At)
			fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\n", r.Revision, when, by, cmp.Or(shortly(r.Effects), "-"), oneLine(r.Comment))
		}
	})
}

// shownEffects bounds how many changes a line names.
const shownEffects = 4

func shortly(effects []bookroutes.RuleEffect) string {
	var parts []string
	for i, e := range effects {
		if i == shownEffects {
			parts = append(parts, fmt.Sprintf("and %d more", len(effects)-i))
			break
		}
		text := e.Change + " " + e.ID
		if e.Change == rulebook.Moved {
			text = e.ID + " " + e.From + " → " + e.To
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ", ")
}

func (a *app) printRuleHistory(of rulebook.Subject, books []rulebook.Book, id string) error {
	history := bookroutes.HistoryOf(books, id)
	if len(history) == 0 {
		history = rules.ModelHistoryOf(books, id)
	}
	if len(history) == 0 {
		return fmt.Errorf("no stored revision has a %s %q; see `weir %s list`", of.One(), id, of)
	}
	return a.show(history, func(w io.Writer) {
		fmt.Fprintln(w, "REVISION\tAT\tAUTHOR\tCHANGE\tSTATE\tVERSION\tCOMMENT")
		for _, h := range history {
			by, when := changedBy(h.Author, h.At)
			fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\t%d\t%s\n", h.Revision, when, by, h.Change, cmp.Or(h.State, "-"), h.Version, oneLine(h.Comment))
		}
	})
}
