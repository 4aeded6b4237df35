package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"weir/topology/rulebook"
	"weir/views/api"
)

func newRulesList(sys system) *cobra.Command {
	return rulesCommand(sys, "list", &cobra.Command{
		Short: "List all rules with their states",
		Long: `Lists all rules with their states. It also asks the view server which built-in rules match too many
of your orders. If you pass --brokers, pass --server too for that.`,
		Annotations: map[string]string{moreKeys: "tune"},
		Example:     "  weir rules list\n  weir rules list --format json",
		Args:        cobra.NoArgs,
	}, func(ctx context.Context, a *app, _ []string) error {
		book, list, err := a.listRules(ctx)
		if err != nil {
			return err
		}
		if a.addNoise(ctx, &list); a.Output.Format == "json" {
			return printJSON(a, list)
		}
		w := aligned(a.out)
		fmt.Fprintln(w, "RULE\tSTATE\tVERSION\tSEVERITY\tKIND\tENTITY\tTITLE\tAUTHOR\tCHANGED")
		for _, r := range list.Rules {
			by, when := changedBy(r.Author, timeOf(r.ChangedAt))
			fmt.Fprintf(w, "%s\t%s\t%d\t%s\t%s\t%s\t%s\t%s\t%s\n", r.ID, r.State, r.Version, r.Severity, r.Kind, r.Entity, r.Title, by, when)
		}
		if err := w.Flush(); err != nil {
			return err
		}
		_, err = fmt.Fprintf(a.out, "revision %d, %d rules\n", list.Revision, len(list.Rules))
		a.printNoise(list)
		a.hintAtUpgrade(book)
		return err
	})
}

// listRules reads the newest rules. Those that this weir cannot compile are shown as far as the book knows them.
func (a *app) listRules(ctx context.Context) (rulebook.Book, api.Rules, error) {
	_, book, err := a.readRules(ctx)
	if err != nil {
		return book, api.Rules{}, err
	}
	set, err := book.Compile()
	problem := ""
	if err != nil {
		problem = err.Error()
		a.log.Warn("these rules do not compile with this version of weir", "revision", book.Revision, "problems", err)
	}
	list := api.DescribeRules(book, set, problem)
	slices.SortFunc(list.Rules, func(x, y api.Rule) int {
		if x.ID < y.ID {
			return -1
		}
		return 1
	})
	return book, list, nil
}

func newRulesShow(sys system) *cobra.Command {
	const use = "show ID"
	return rulesCommand(sys, use, &cobra.Command{
		Short:   "Show a rule's current definition",
		Example: "  weir rules show card_testing\n  weir rules show card_testing --format json",
		Args:    wanted(rulebook.Rules, use, 1),
	}, func(ctx context.Context, a *app, args []string) error {
		_, list, err := a.listRules(ctx)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(list.Rules, func(r api.Rule) bool { return r.ID == args[0] })
		if i < 0 {
			return fmt.Errorf("unknown rule %q; see `weir rules list`", args[0])
		}
		r := list.Rules[i]
		if a.Output.Format == "json" {
			return printJSON(a, r)
		}
		by, when := changedBy(r.Author, timeOf(r.ChangedAt))
		_, err = fmt.Fprintf(a.out, "# %s: %s, version %d, changed by %s, %s; revision %d\n%s", r.ID, r.State, r.Version, by, when, list.Revision, r.Text)
		return err
	})
}

func newRulesExport(sys system) *cobra.Command {
	return newExport(sys, rulebook.Rules, &cobra.Command{
		Short:   "Print all rules, features and lists as one file",
		Long:    `Prints all current rules, features and lists as one file that weir rules apply accepts.`,
		Example: "  weir rules export > rules.yaml",
	})
}

// newExport is the command export of rules, or of metrics.
func newExport(sys system, of rulebook.Subject, c *cobra.Command) *cobra.Command {
	c.Args = cobra.NoArgs
	return bookCommand(sys, of, "export", c, func(ctx context.Context, a *app, _ []string) error {
		_, book, err := a.readBook(ctx, of)
		if err != nil {
			return err
		}
		_, err = a.out.Write(book.Document.YAML())
		return err
	})
}

func timeOf(at *time.Time) time.Time {
	if at == nil {
		return time.Time{}
	}
	return *at
}
