package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/topology/rulebook"
	"weir/views/api"
)

// onlyScore stands for a rule without an action.
const onlyScore = "score"

var ruleActions = []string{"review", "challenge", "block", "approve", "none", onlyScore}

func newRulesAction(sys system) *cobra.Command {
	var by signature
	const use = "action ID… ACTION"
	c := rulesCommand(sys, use, &cobra.Command{
		Short: "Change what a rule's match means for a payment",
		Long: `Sets the action of rules to review, challenge, block or approve. With none, a rule only raises alerts.
With score, it only adds its score. Bands keep their own actions.`,
		Example: `  weir rules action velocity_card block --comment "no false positives in May"`,
		Args:    wanted(rulebook.Rules, use, 2),
	}, func(ctx context.Context, a *app, args []string) error {
		ids, action := args[:len(args)-1], args[len(args)-1]
		if !slices.Contains(ruleActions, action) {
			return &usageError{fmt.Errorf("unknown action %q; end the command with one of %s", action,
				strings.Join(ruleActions, ", "))}
		}
		if action == onlyScore {
			action = ""
		}
		rules, book, err := a.readRules(ctx)
		if err != nil {
			return err
		}
		next, err := book.Edited(ids, func(r rulebook.Rule) (string, error) {
			return rulebook.WithKey(r.YAML, "action", action), nil
		})
		if err != nil {
			return err
		}
		if err := a.writeBook(ctx, rules, book, next, by); err != nil {
			return err
		}
		return a.noteBandActions(rulebook.Book{Document: next}, ids)
	})
	by.flags(c, rulebook.Rules)
	return c
}

// noteBandActions says which of the rules act differently at higher scores.
func (a *app) noteBandActions(book rulebook.Book, ids []string) error {
	set, err := book.Compile()
	for _, r := range api.DescribeRules(book, set, "").Rules {
		if slices.Contains(ids, r.ID) && len(r.BandActions) > 0 {
			fmt.Fprintf(a.out, "%s has bands with their own action (%s); to change those, edit the rule\n", r.ID,
				strings.Join(r.BandActions, ", "))
		}
	}
	return err
}
