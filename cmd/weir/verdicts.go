package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"weir/cmd/weir/internal/pipeline"
)

func newVerdicts(sys system) *cobra.Command {
	return parent(&cobra.Command{
		Use:   "verdicts",
		Short: "Test the systems in which weir holds orders",
		Long: `View servers can hold and release orders by webhook, in Shopify and in WooCommerce. Configure
these targets under verdicts in the configuration file.`,
	}, below(sys, "verdicts", "test", &cobra.Command{
		Short:   "Check each target's address and credentials, without changing an order",
		Example: "  weir verdicts test",
		Args:    cobra.NoArgs,
	}, testVerdicts))
}

func testVerdicts(ctx context.Context, a *app, _ []string) error {
	targets, err := pipeline.HoldTargets(&a.Config, pipeline.Deps{Logger: a.log})
	if err != nil {
		return err
	}
	if len(targets) == 0 {
		return errors.New("no targets configured; add one under verdicts in the configuration file")
	}
	if a.Decide.Observing() {
		a.log.Warn("decide.mode is observe, so no orders are held")
	}
	var errs []error
	for _, t := range targets {
		if found, err := t.Test(ctx); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", t.Name(), err))
		} else {
			fmt.Fprintf(a.out, "%s: %s\n", t.Name(), found)
		}
		t.Close()
	}
	return errors.Join(errs...)
}
