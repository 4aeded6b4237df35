package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"weir/cmd/weir/internal/rules"
	"weir/configs"
	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/views/books"
)

// newRules makes weir rules. Each of its commands has a file of its own, rules_NAME.go.
func newRules(sys system) *cobra.Command {
	c := parent(&cobra.Command{
		Use:   "rules",
		Short: "View, test and change fraud rules while weir is running",
		Long: long(`Views and changes the fraud rules while weir is running. They are stored in a Kafka topic with their
history. A change reaches every instance within two seconds, without a restart.`,
			`Until the first change, weir uses rules.file or the built-in rules. A rule's state is draft, shadow
(evaluated, but its alerts aren't published), live, paused or retired. A file with errors is
rejected as a whole: all errors are listed, and the exit code is 2.`),
	})
	for _, sub := range []func(system) *cobra.Command{
		newRulesApply, newRulesDiff, newRulesList, newRulesShow, newRulesExport, newRulesHistory, newRulesRollback,
		newRulesUpgrade, newRulesEnable, newRulesShadow, newRulesDisable, newRulesRetire, newRulesAction, newRulesTune,
		newRulesCheck, newRulesTest, newRulesCost, newRulesCoverage,
		newRulesLedger, newRulesBacktest, newRulesWarm, newRulesSuggest,
	} {
		c.AddCommand(sub(sys))
	}
	return c
}

// rulesCommand is a command below weir rules. use is how it is called.
func rulesCommand(sys system, use string, c *cobra.Command, run func(ctx context.Context, a *app, args []string) error) *cobra.Command {
	return bookCommand(sys, rulebook.Rules, use, c, run)
}

// readRules reads the newest rules.
func (a *app) readRules(ctx context.Context) (*books.Book, rulebook.Book, error) {
	return a.readBook(ctx, rulebook.Rules)
}

// openRules reads the configured file of rules and knocks on the cluster.
func (a *app) openRules(ctx context.Context) (*books.Book, error) {
	if a.Rules.File == configs.RulesOff {
		return nil, fmt.Errorf("%s: rules.file is %s, so fraud detection is disabled; remove the setting to use rules",
			a.Origin("rules.file"), configs.RulesOff)
	}
	book, err := rules.Open(&a.Config, a.log)
	var problems rule.Problems
	if errors.As(err, &problems) {
		return nil, &refusedError{fmt.Errorf("%s: rules.file: %d errors:\n%w", a.Origin("rules.file"), len(problems),
			problems)}
	}
	if err != nil {
		return nil, err
	}
	_, err = a.probe(ctx)
	return book, err
}
