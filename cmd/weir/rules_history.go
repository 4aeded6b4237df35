package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"weir/topology/rulebook"
	"weir/views/api"
)

func newRulesHistory(sys system) *cobra.Command {
	return newHistory(sys, rulebook.Rules, "history [ID]", &cobra.Command{
		Short: "Show who changed the rules, when and why",
		Long: fmt.Sprintf("Shows who changed the rules, when and why, newest first. "+
			"Pass an id to see only that rule or model.\nThe last %d revisions are kept, in addition to the current one.",
			rulebook.Kept),
		Example: "  weir rules history\n  weir rules history card_testing",
	})
}

// newHistory is the command history of rules, or of metrics.
func newHistory(sys system, of rulebook.Subject, use string, c *cobra.Command) *cobra.Command {
	c.Args = cobra.MaximumNArgs(1)
	return bookCommand(sys, of, use, c, func(ctx context.Context, a *app, args []string) error {
		book, err := a.openBook(ctx, of)
		if err != nil {
			return err
		}
		books, err := book.History(ctx)
		if err != nil {
			return err
		}
		if len(args) == 1 {
			return a.printRuleHistory(of, books, args[0])
		}
		return a.printHistory(books)
	})
}

func (a *app) printHistory(books []rulebook.Book) error {
	revisions := api.RevisionsOf(books)
	if a.Output.Format == "json" {
		return printJSON(a, revisions)
	}
	w := aligned(a.out)
	fmt.Fprintln(w, "REVISION\tAT\tAUTHOR\tCHANGES\tCOMMENT")
	for _, r := range revisions {
		by, when := changedBy(r.Author, timeOf(r.At))
		fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\n", r.Revision, when, by, cmp.Or(shortly(r.Effects), "-"), oneLine(r.Comment))
	}
	return w.Flush()
}

// shownEffects bounds how many changes a line names.
const shownEffects = 4

func shortly(effects []api.RuleEffect) string {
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
	history := api.HistoryOf(books, id)
	if len(history) == 0 {
		history = api.ModelHistoryOf(books, id)
	}
	if len(history) == 0 {
		return fmt.Errorf("no stored revision has a %s %q; see `weir %s list`", of.One(), id, of)
	}
	if a.Output.Format == "json" {
		return printJSON(a, history)
	}
	w := aligned(a.out)
	fmt.Fprintln(w, "REVISION\tAT\tAUTHOR\tCHANGE\tSTATE\tVERSION\tCOMMENT")
	for _, h := range history {
		by, when := changedBy(h.Author, timeOf(h.At))
		fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\t%d\t%s\n", h.Revision, when, by, h.Change, cmp.Or(h.State, "-"), h.Version, oneLine(h.Comment))
	}
	return w.Flush()
}

func newRulesRollback(sys system) *cobra.Command {
	return newRollback(sys, rulebook.Rules, &cobra.Command{
		Short: "Roll back to an earlier revision",
		Long: `Publishes the rules of an earlier revision, with their states, as a new revision. Revision 0 is the
configured file.`,
		Example: "  weir rules history\n  weir rules rollback 41 --comment \"too many alerts\"",
	})
}

// newRollback is the command rollback of rules, or of metrics.
func newRollback(sys system, of rulebook.Subject, c *cobra.Command) *cobra.Command {
	var by signature
	const use = "rollback REVISION"
	c.Args = func(_ *cobra.Command, args []string) error {
		if len(args) != 1 {
			return &usageError{fmt.Errorf("expected one revision; usage: weir %s %s", of, use)}
		}
		if _, err := strconv.ParseUint(args[0], 10, 62); err != nil {
			return &usageError{fmt.Errorf("invalid revision %q; see `weir %s history`", args[0], of)}
		}
		return nil
	}
	c = bookCommand(sys, of, use, c, func(ctx context.Context, a *app, args []string) error {
		book, err := a.openBook(ctx, of)
		if err != nil {
			return err
		}
		books, err := book.History(ctx)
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
		return a.writeBook(ctx, book, books[0], next, by)
	})
	by.flags(c, of)
	return c
}
