package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"

	"github.com/spf13/cobra"

	ruleledger "weir/views/ledger"
)

func newRulesLedger(sys system) *cobra.Command {
	var from, to string
	c := command(sys, &cobra.Command{
		Use:   "ledger [ID]",
		Short: "Show the fraud that each rule stopped and missed, and the good orders it hit",
		Long: `Compares the rules' matches with the orders' outcomes, in orders and in money, and says what to do
with each rule. It queries the view server (--server).`,
		Example: "  weir rules ledger\n  weir rules ledger card_testing_ip --from now-7d",
		Args:    cobra.MaximumNArgs(1),
	}, func(ctx context.Context, a *app, args []string) error {
		ctx, cancel := context.WithTimeout(ctx, inspectWithin)
		defer cancel()
		params := url.Values{"from": {from}, "to": {to}, "rule": args}
		body, err := a.getFromServer(ctx, "/v1/ledger?"+params.Encode(), "or pass its address with --server")
		if err != nil {
			return err
		}
		var l ruleledger.Ledger
		if err := json.Unmarshal(body, &l); err != nil {
			return fmt.Errorf("invalid response: %w; check that the server runs the same version of weir", err)
		}
		if a.Output.Format == "json" {
			return printJSON(a, &l)
		}
		return l.Print(a.out)
	})
	c.Flags().StringVar(&from, "from", "", "count orders from this date or time on, or now-7d (default: 90 days)")
	c.Flags().StringVar(&to, "to", "", "count orders before this date or time (default: all)")
	return c
}
