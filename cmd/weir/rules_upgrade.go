package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/cmd/weir/internal/rules"
	"weir/topology/rulebook"
	"weir/topology/spelling"
)

func newRulesUpgrade(sys system) *cobra.Command {
	var by signature
	var yes bool
	c := rulesCommand(sys, "upgrade [NAME…]", &cobra.Command{
		Short: "Show or apply new and improved built-in rules",
		Long: long(`Compares your rules, features and lists with the built-in ones, and shows the differences. Nothing
changes unless you pass --yes or names.`,
			`--yes applies everything that is new or improved, as one revision. It leaves alone what you have edited
or removed: name such a definition to replace it. Existing rules keep their state.`),
		Example: "  weir rules upgrade\n  weir rules upgrade --yes\n  weir rules upgrade paid_not_shipped",
	}, func(ctx context.Context, a *app, names []string) error {
		to, book, err := a.readRules(ctx)
		if err != nil {
			return err
		}
		u, err := rules.Upgrade(a.Config, book)
		switch applies := yes || len(names) > 0; {
		case err != nil:
			return err
		case !applies && a.Output.Format == "json":
			return printJSON(a, u)
		case !applies:
			return printUpgrade(a.out, u)
		}
		next, err := u.Take(yes, names...)
		if err != nil {
			return err
		}
		by.comment = cmp.Or(by.comment, "upgrade built-in rules")
		if err := a.writeBook(ctx, to, book, next, by); err != nil {
			return err
		}
		return printAfterUpgrade(a.out, u, rulebook.Compare(&book.Document, &next))
	})
	by.flags(c, rulebook.Rules)
	c.Flags().BoolVar(&yes, "yes", false, "apply all new and improved definitions that you haven't edited or removed")
	return c
}

// printUpgrade prints the differences, followed by a summary and the next step.
func printUpgrade(out io.Writer, u *rulebook.Upgrade) error {
	for _, o := range u.Offers {
		before, _, _ := strings.Cut(o.Before, "\ntests:") // tests would bury the change
		after, _, _ := strings.Cut(o.After, "\ntests:")
		diff, err := unifiedDiff(strings.TrimSpace(before), strings.TrimSpace(after), u.Revision, "built-in")
		if err != nil {
			return err
		}
		if before == "" {
			diff = "+" + strings.ReplaceAll(strings.TrimSpace(after), "\n", "\n+") + "\n"
		}
		fmt.Fprintf(out, "%s %s %s\n%s\n", o.Status, o.Kind, o.ID, cmp.Or(diff, "only its tests differ\n"))
	}
	if err := printOffers(out, u.Offers); err != nil {
		return err
	}
	if u.Pending() == 0 {
		_, err := fmt.Fprintf(out, "revision %d is up to date\n", u.Revision)
		return err
	}
	_, err := fmt.Fprintf(out, "nothing was changed; `weir rules upgrade --yes` applies %s to revision %d\n",
		spelling.Count(u.Pending(), "change"), u.Revision)
	return err
}

func printOffers(out io.Writer, offers []rulebook.Offer) error {
	w := aligned(out)
	for _, o := range offers {
		var notes []string
		if !o.Safe() {
			notes = append(notes, "skipped unless you name it")
		}
		if len(o.EditedFeatures) > 0 {
			notes = append(notes, "uses your version of "+strings.Join(o.EditedFeatures, ", "))
		}
		if len(o.Affects) > 0 {
			notes = append(notes, "used by your "+strings.Join(o.Affects, ", "))
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", o.Status, o.Kind, o.ID, strings.Join(notes, "; "))
	}
	return w.Flush()
}

// printAfterUpgrade prints what was skipped to protect the shop's edits, and how to fill the features that changed.
func printAfterUpgrade(out io.Writer, u *rulebook.Upgrade, effects []rulebook.Effect) error {
	skipped := slices.DeleteFunc(slices.Clone(u.Offers), func(o rulebook.Offer) bool {
		return o.Safe() || slices.ContainsFunc(effects, func(e rulebook.Effect) bool {
			return e.Kind == o.Kind && e.ID == o.ID && e.Before != e.After
		})
	})
	err := printOffers(out, skipped)
	if err == nil && slices.ContainsFunc(effects, func(e rulebook.Effect) bool { return e.Kind == rulebook.KindFeature }) {
		_, err = fmt.Fprintln(out, "new and redefined features start empty; fill them with `weir rules warm --all`")
	}
	return err
}

// hintAtUpgrade points to `weir rules upgrade` if the book has outdated built-in rules. That command reports any error.
func (a *app) hintAtUpgrade(book rulebook.Book) {
	if u, err := rules.Upgrade(a.Config, book); err == nil && u.UsesBuiltIn() && u.Pending() > 0 {
		fmt.Fprintln(a.err, "new or improved built-in rules are available; see `weir rules upgrade`")
	}
}
