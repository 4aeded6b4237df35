package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"

	"weir/cmd/weir/internal/ingest"
	"weir/configs"
	"weir/topology/client"
	"weir/views/imports"
)

func newImport(sys system) *cobra.Command {
	var run imports.Command
	write, again := "", "weir up"
	c := command(sys, withEventFiles(&cobra.Command{
		Use:   "import FILE…",
		Short: "Load your shop's history from its exports",
		Long: long(`Reads exports of orders, payments and refunds (CSV, Excel or JSON files, or a folder of them), shows
what it understood, and sends it to weir. Whatever the files leave open is asked, or refused with
the flag that answers it. If no weir is running, it starts one.`,
			`Before it sends anything, it says how many orders are new, unchanged or changed, and stops if weir
has other orders under the same ids. At a terminal, it asks you to confirm columns that it has guessed,
once for each header.`,
			`It ends by comparing every order with what weir counted, and prints the id with which weir imports undo
takes the import back. The exit code is 1 if a row is refused or a figure differs. Importing a file
again is harmless; with other answers, it replaces the earlier reading.`,
			`Common fields for --column are order_id, created_at, total, currency, customer_id, items.product_id,
items.quantity, items.price and items.total. docs/tables.md lists all of them.`),
		Example: `  weir import orders_export.csv
  weir import --dry-run exports/                          # only show what it understands
  weir import --currency EUR --column total=Sales sales.xlsx
  weir import --store outlet outlet.csv                   # its order numbers are also another store's
  weir import --server https://weir.example.com --token-file token orders.csv`,
	}), func(ctx context.Context, a *app, paths []string) error {
		if err := run.Check(); err != nil {
			return &usageError{err}
		}
		if write != "" {
			run.Save = func(mapping string) error { return writeNew(write, []byte(mapping)) }
		}
		return a.importFiles(ctx, &run, paths, again)
	})
	c.PreRun = func(c *cobra.Command, _ []string) {
		for _, name := range []string{configFlag, "preset", "data", "listen", "kafka-listen"} {
			if f := c.Flag(name); f.Changed {
				again += " --" + name + " " + shellWord(f.Value.String())
			}
		}
		run.Line = lineWithoutAnswers(c)
	}
	addAnswerFlags(c, &run.Answers, "currency for amounts that don't specify one")
	c.Flag("time-zone").Usage = "time zone for a table's times that don't specify one, if not the shop's (default UTC)"
	c.Flags().StringVar(&run.Store, "store", "", "keep the orders apart from others with their numbers, as `name`:1001")
	c.Flags().Func("status", "say what a status means, as `value=step`, such as Return=returned", run.SetStatus)
	c.Flags().StringSliceVar(&run.Accept, "accept", nil, "import in spite of a contradiction of this `kind`")
	c.Flags().StringVar(&write, "write", "", "also write the mapping to this new configuration file")
	c.Flags().BoolVar(&run.IsDryRun, "dry-run", false, "show what the files contain, without sending anything")
	return c
}

// lineWithoutAnswers returns the command with the flags that were given, apart from those of imports.Answers.
func lineWithoutAnswers(c *cobra.Command) string {
	line := c.CommandPath()
	answers := []string{"currency", "date-order", "decimal-mark", "time-zone", "money", "column", "store", "accept",
		"status"}
	c.Flags().Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			switch {
			case slices.Contains(answers, f.Name):
			case f.NoOptDefVal == "":
				line += " --" + f.Name + " " + shellWord(value)
			case f.NoOptDefVal == value:
				line += " --" + f.Name
			default:
				line += " --" + f.Name + "=" + shellWord(value)
			}
		}
	})
	return line
}

// addAnswerFlags adds the flags that answer questions about tables.
func addAnswerFlags(c *cobra.Command, to *imports.Answers, currencyHelp string) {
	f := c.Flags()
	f.StringVar(&to.Currency, "currency", "", currencyHelp)
	f.StringVar(&to.DateOrder, "date-order", "", "order of a table's dates: day-first, month-first or year-first")
	f.StringVar(&to.DecimalMark, "decimal-mark", "", `decimal mark of a table's amounts: "." or ","`)
	f.StringVar(&to.TimeZone, "time-zone", "", "time zone for a table's times that don't specify one (default UTC)")
	f.StringVar(&to.Money, "money", "", "unit of a table's amounts: major, or minor for cents")
	f.Func("column", "read a field from this column of a table, as `field=column`; field= reads none", to.SetColumn)
}

func (a *app) importFiles(ctx context.Context, run *imports.Command, paths []string, again string) error {
	if err := a.assumeIntake(a.Aliases.Use == string(configs.IntakeAlways)); err != nil {
		return err
	}
	inputs, err := a.Inputs()
	if err != nil {
		return err
	}
	to := new(imports.Remote)
	if file := a.Inspect.TokenFile; file != "" {
		if to.Token, err = client.ReadSecret("inspect.token_file", file); err != nil {
			return err
		}
	}
	if isTerminal(a.in) && isTerminal(a.err) {
		run.In = a.in
	}
	run.Out, run.Meter, run.IsJSON = a.out, imports.NewMeter(a.err, isTerminal(a.err)), a.Output.Format == "json"
	run.Tables, run.Parser = a.Tables, new(ingest.NewSources(&a.Config, inputs))
	shop := a.Shop.Settings()
	run.ShopZone = shop.Location().String() // a weir that has run before may have stored another
	if !run.IsDryRun {
		if to.URL, err = a.importServer(ctx); err != nil {
			return err
		}
		_, err := os.Stat(a.BrokerDir())
		run.IsNew = to.URL == "" && err != nil
	}
	run.Running = func(ctx context.Context) *imports.Remote {
		if a.Origin("data_dir").Place == configs.Flag {
			return nil // the files are for another weir
		}
		if to.URL = a.runningServer(ctx); to.URL == "" {
			return nil
		}
		return to
	}
	run.UndoFlags = func(to *imports.Remote) (flags string) {
		if to.URL != a.Inspect.Server || a.isGiven("inspect.server") {
			flags = " --server " + shellWord(to.URL)
		}
		if file := a.Inspect.TokenFile; file != "" {
			flags += " --token-file " + shellWord(file)
		}
		return flags
	}
	run.Connect = func(ctx context.Context, send func(context.Context, *imports.Remote) error) error {
		if to.URL != "" {
			return send(ctx, to)
		}
		if run.IsNew { // otherwise it would get a demo shop; a folder in use is marked when it receives events
			if err := imports.PrepareFolder(a.DataDir); err != nil {
				return err
			}
		}
		return a.upFor(ctx, again, func(ctx context.Context, url string) error { to.URL = url; return send(ctx, to) })
	}
	if err = run.Run(ctx, paths); ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return errInterrupted
	}
	return err
}

// runningServer returns the URL of the given weir or of the one on this machine, or "" if there is none.
func (a *app) runningServer(ctx context.Context) string {
	if a.isGiven("inspect.server") {
		return a.Inspect.Server
	}
	return imports.RunningAt(ctx, a.Serve.Listen, a.Serve.TLSCertFile != "")
}

// importServer returns the URL of the weir to import into, or "" if a new one must be started.
func (a *app) importServer(ctx context.Context) (string, error) {
	url := a.runningServer(ctx)
	switch {
	case url == "":
		return "", imports.Advise(a.DataDir, imports.CheckFolder(a.DataDir))
	case a.Origin("data_dir").Place == configs.Flag:
		return "", fmt.Errorf("--data is for a new weir; omit it to import into %s, or stop that one first", url)
	}
	return url, nil
}

// upFor runs weir up without its generator, and calls send with its URL. At a terminal, it then keeps serving. The
// argument again is the command that starts it later.
func (a *app) upFor(ctx context.Context, again string, send func(ctx context.Context, url string) error) error {
	if a.Up.Generate = 0; !a.isGiven("log.level") {
		a.log = newLogger(a.err, configs.Log{Level: "warn", Format: a.Log.Format})
	}
	serving, stop := context.WithCancel(ctx)
	defer stop()
	var sending errgroup.Group
	hasStarted := false
	err := runUp(serving, a, func(dashboard, _ string) {
		hasStarted = true
		sending.Go(func() error {
			err := send(serving, dashboard)
			switch {
			case err != nil && !errors.Is(err, imports.ErrInexact):
				stop()
			case isTerminal(a.out):
				fmt.Fprintf(a.err, "Stop weir with Ctrl-C. To start it again, run: %s\n", again)
			default:
				fmt.Fprintf(a.err, "To open the dashboard, run: %s\n", again)
				stop()
			}
			return err
		})
	})
	if stop(); !hasStarted {
		return firstOf(err, ctx.Err())
	}
	return firstOf(err, sending.Wait())
}
