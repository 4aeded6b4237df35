package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"weir/topology/client"
	"weir/topology/retry"
	"weir/views/api"
	"weir/views/imports"
)

const (
	importKeys = "import" // the commands find a weir as weir import does, so they share its flags
	undoPoll   = 200 * time.Millisecond
)

func newImports(sys system) *cobra.Command {
	c := below(sys, importKeys, "imports", &cobra.Command{Short: "List your imports, or take one back",
		Long: long(`Lists the imports, newest first, with who ran them, their files and their sums.`,
			`These commands ask the weir on this machine, or the one at --server. If none is running, they start
one on --data for as long as they need it.`),
		Example: "  weir imports\n  weir imports undo k3xw7a2m", Args: cobra.NoArgs,
	}, func(ctx context.Context, a *app, _ []string) error { return a.withRegister(ctx, a.listImports) })
	show := below(sys, importKeys, "show ID", &cobra.Command{Short: "Show how an import read its files",
		Long:    "Shows an import's files, sums, answers and mapping, and what an undo can't take back.",
		Example: "  weir imports show k3xw7a2m", Args: oneImport,
	}, func(ctx context.Context, a *app, args []string) error {
		return a.withRegister(ctx, func(ctx context.Context, from imports.Register) error {
			return a.showImport(ctx, from, args[0])
		})
	})
	var wait time.Duration
	undo := below(sys, importKeys, "undo ID", &cobra.Command{Short: "Take an import back",
		Long: long(`Removes what an import added to orders, metrics, features and facts. What other imports or live events
also reported stays. With sign-in, it needs an admin's token.`,
			`The server finishes the undo even if this command is interrupted. The exit code is 1 if some orders
keep what the import said.`),
		Example: "  weir imports undo k3xw7a2m", Args: oneImport,
	}, func(ctx context.Context, a *app, args []string) error {
		return a.withRegister(ctx, func(ctx context.Context, from imports.Register) error {
			return a.undoImport(ctx, from, args[0], wait)
		})
	})
	undo.Flags().DurationVar(&wait, "wait", 30*time.Minute, "how long to wait for the result (0: don't wait)")
	c.AddCommand(show, undo)
	return c
}

func oneImport(_ *cobra.Command, args []string) error {
	if len(args) != 1 || args[0] == "" {
		return &usageError{errors.New("expected one import's id; `weir imports` lists them")}
	}
	return nil
}

// errAnswered stops the weir that withRegister has started. After a success, upFor would keep serving the dashboard.
var errAnswered = errors.New("answered")

// withRegister calls use with the running weir, or with one that it starts on an existing data folder.
func (a *app) withRegister(ctx context.Context, use func(context.Context, imports.Register) error) (err error) {
	to := new(imports.Remote)
	if file := a.Inspect.TokenFile; file != "" {
		if to.Token, err = client.ReadSecret("inspect.token_file", file); err != nil {
			return err
		}
	}
	to.URL, err = a.importServer(ctx)
	switch {
	case to.URL != "":
		err = use(ctx, to)
	case err != nil && !errors.Is(err, imports.ErrDemo) && !errors.Is(err, imports.ErrGenerated):
	case !imports.IsPrepared(a.DataDir):
		err = fmt.Errorf("no weir is running at %s, and nothing was imported into %s; pass a data folder with --data, "+
			"or a server's address with --server", a.Serve.Listen, a.DataDir)
	default:
		var used error
		err = a.upFor(ctx, "", func(ctx context.Context, url string) error {
			to.URL = url
			used = use(ctx, to)
			return errAnswered
		})
		if errors.Is(err, errAnswered) {
			err = used
		}
	}
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return errInterrupted
	}
	return err
}

func (a *app) listImports(ctx context.Context, from imports.Register) error {
	records, err := from.Imports(ctx)
	switch {
	case err != nil:
		return err
	case a.Output.Format == "json":
		return printJSON(a, api.ImportList{Imports: records})
	}
	return printImports(a.out, records)
}

func (a *app) showImport(ctx context.Context, from imports.Register, id string) error {
	records, err := from.Imports(ctx)
	i := slices.IndexFunc(records, func(r imports.Record) bool { return r.ID == id })
	switch {
	case err != nil:
		return err
	case i < 0:
		return fmt.Errorf("there is no import %.100q; `weir imports` lists them", id)
	case a.Output.Format == "json":
		return printJSON(a, records[i])
	}
	_, err = io.WriteString(a.out, importText(&records[i])+readingText(&records[i]))
	return err
}

func (a *app) undoImport(ctx context.Context, from imports.Register, id string, wait time.Duration) error {
	r, err := from.Undo(ctx, id, "")
	if err != nil {
		return err
	}
	isJSON := a.Output.Format == "json"
	if !isJSON {
		fmt.Fprint(a.out, importText(&r))
	}
	progress := progressNotes{w: a.err}
	for end := time.Now().Add(wait); r.State != imports.StateUndone && time.Now().Before(end); {
		if !retry.Pause(ctx, undoPoll) {
			return ctx.Err()
		}
		if r, err = from.Undo(ctx, id, ""); err != nil {
			return fmt.Errorf("%w\nthe request is stored, and weir finishes it whenever it runs", err)
		}
		if u := r.Undo; u != nil && r.State != imports.StateUndone {
			progress.show("undoing", cmp.Or(u.Problem, fmt.Sprintf("%d of %d orders", u.Removed+u.Remaining, r.Orders)))
		}
	}
	if isJSON {
		err = printJSON(a, r)
	} else {
		_, err = io.WriteString(a.out, "\n"+undoText(&r))
	}
	switch {
	case err != nil || wait <= 0:
		return err
	case r.State != imports.StateUndone:
		return fmt.Errorf("no result after %v; weir goes on whenever it runs, so check `weir imports` later", wait)
	case r.Undo.Inexact > 0:
		return fmt.Errorf("import %s wasn't taken back exactly", id)
	}
	return nil
}
