package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"weir/topology/client"
	"weir/views/imports"
	"weir/views/labels"
)

func newLabels(sys system) *cobra.Command {
	var mode labels.Mode
	upload := below(sys, "labels", "upload FILE", &cobra.Command{
		Short: "Label orders as fraud or good from a file",
		Long: `Sends a CSV, NDJSON or Excel file to a running weir. It has the columns order_id, fraud and optionally
known_at. A file without a fraud column lists fraudulent orders, or disputes, of which only those
about fraud count. Uploading a file again changes nothing, and a later file corrects an earlier one.
With sign-in, this needs an analyst's token.`,
		Example: "  weir labels upload chargebacks.csv --dry-run\n  weir labels upload - < labels.csv",
		Args:    cobra.ExactArgs(1),
	}, func(ctx context.Context, a *app, args []string) error { return a.uploadLabels(ctx, args[0], mode) })
	upload.Flags().BoolVar(&mode.DryRun, "dry-run", false, "report what would change, without changing anything")
	upload.Flags().BoolVar(&mode.Withdraw, "withdraw", false, "withdraw the labels that uploads gave the file's orders")
	return parent(&cobra.Command{Use: "labels", Short: "Tell weir which orders were fraud"}, upload)
}

func (a *app) uploadLabels(ctx context.Context, path string, mode labels.Mode) (err error) {
	var file []byte
	if path == "-" {
		file, err = io.ReadAll(a.in)
	} else {
		file, err = os.ReadFile(path)
	}
	to := imports.Remote{URL: a.Inspect.Server}
	if err == nil && a.Inspect.TokenFile != "" {
		to.Token, err = client.ReadSecret("inspect.token_file", a.Inspect.TokenFile)
	}
	if err != nil {
		return err
	}
	var report labels.LabelReport
	if err := to.UploadLabels(ctx, file, mode.DryRun, mode.Withdraw, &report); err != nil {
		return err
	}
	if a.Output.Format == "json" {
		err = printJSON(a, report)
	} else {
		_, err = fmt.Fprint(a.out, &report)
	}
	if err == nil && report.Orders > 0 && report.UnknownOrders == report.Orders {
		return errors.New("weir has none of these orders; write their ids exactly as in the events, leading zeros included")
	}
	return err
}
