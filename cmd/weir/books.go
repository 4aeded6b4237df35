package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/cmd/weir/internal/pipeline"
	"weir/topology/access"
	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/topology/spelling"
	"weir/views/books"
)

// bookCommand builds a subcommand of `weir rules`, `weir metrics` or `weir monitors`, with the given usage line.
func bookCommand(sys system, of rulebook.Subject, use string, c *cobra.Command,
	run func(ctx context.Context, a *app, args []string) error) *cobra.Command {
	return below(sys, of.String(), use, c, func(ctx context.Context, a *app, args []string) error {
		ctx, cancel := context.WithTimeout(ctx, rulesWithin)
		defer cancel()
		return refused(of, run(ctx, a, args))
	})
}

// rulesWithin is the timeout of one rules or metrics command. Reading the history and writing a revision are quick.
const rulesWithin = 2 * time.Minute

// refusedError reports an invalid rules or metrics file. The command exits with exitRefused.
type refusedError struct{ error }

func (r *refusedError) Unwrap() error { return r.error }

// refused wraps validation and limit errors in a refusedError, whose message says that nothing was changed.
func refused(of rulebook.Subject, err error) error {
	var already *refusedError
	var problems rule.Problems
	var limit *rulebook.LimitError
	switch {
	case errors.As(err, &already):
	case errors.As(err, &problems):
		return &refusedError{fmt.Errorf("nothing was changed; found %s in the %s:\n%w",
			spelling.Count(len(problems), "error"), of, problems)}
	case errors.As(err, &limit):
		return &refusedError{fmt.Errorf("nothing was changed; the %s exceed a limit:\n%w", of, limit)}
	}
	return err
}

// openBook loads the configured file of a book and checks that Kafka is reachable.
func (a *app) openBook(ctx context.Context, of rulebook.Subject) (*books.Book, error) {
	if of == rulebook.Metrics {
		return a.openMetrics(ctx)
	}
	if of == rulebook.Monitors {
		book, err := pipeline.OpenMonitors(&a.Config)
		if err == nil {
			_, err = a.probe(ctx)
		}
		return book, err
	}
	return a.openRules(ctx)
}

// readBook opens the rules or metrics like openBook, and also reads their latest revision.
func (a *app) readBook(ctx context.Context, of rulebook.Subject) (*books.Book, rulebook.Book, error) {
	book, err := a.openBook(ctx, of)
	if err != nil {
		return nil, rulebook.Book{}, err
	}
	newest, err := book.Newest(ctx)
	return book, newest, err
}

// signature holds the --author and --comment of a change.
type signature struct{ author, comment string }

func (s *signature) flags(c *cobra.Command, of rulebook.Subject) {
	c.Flags().StringVar(&s.author, "author", "", "author of this change to the "+of.String()+" (default: $USER)")
	c.Flags().StringVar(&s.comment, "comment", "", "reason for the change, shown in the history")
}

func (s *signature) by(environ []string) string {
	if s.author != "" {
		return s.author
	}
	for _, name := range []string{"USER=", "LOGNAME="} {
		for _, e := range environ {
			if value, ok := strings.CutPrefix(e, name); ok && value != "" {
				return value
			}
		}
	}
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return fmt.Sprint("user ", os.Getuid())
}

// writeBook publishes the given document as a new revision and prints the changes. If nothing changed, it writes
// nothing.
func (a *app) writeBook(ctx context.Context, to *books.Book, book rulebook.Book, next rulebook.Document, by signature) error {
	return a.writeBookWith(ctx, to, book, next, by, printEffects)
}

// writeBookWith is writeBook with another way to print the changes.
func (a *app) writeBookWith(ctx context.Context, to *books.Book, book rulebook.Book, next rulebook.Document,
	by signature, show func(io.Writer, []rulebook.Effect) error) error {
	effects := rulebook.Compare(&book.Document, &next)
	if len(effects) == 0 {
		_, err := fmt.Fprintf(a.out, "nothing to change: revision %d is identical\n", book.Revision)
		return err
	}
	written, err := to.Write(ctx, book, next, by.by(a.environ), by.comment)
	if err != nil {
		return err
	}
	changed := make([]string, len(effects))
	for i, e := range effects {
		changed[i] = e.ID
	}
	a.auditCommand(ctx, false, access.Deed{Actor: by.by(a.environ), Action: "change-" + to.Store.Of.String(),
		About:  to.Store.Of.String(),
		Detail: fmt.Sprintf("revision %d: %s", written.Revision, strings.Join(changed, ", "))})
	if err := show(a.out, effects); err != nil {
		return err
	}
	_, err = fmt.Fprintf(a.out, "revision %d is now active\n", written.Revision)
	return err
}

// wanted returns a validator that requires a minimum number of arguments.
func wanted(of rulebook.Subject, use string, minimum int) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) < minimum {
			return &usageError{fmt.Errorf("missing argument; usage: weir %s %s", of, use)}
		}
		return nil
	}
}

// changedBy formats the author and time of a change for display.
func changedBy(author string, at time.Time) (by, when string) {
	when = "-"
	if !at.IsZero() {
		when = at.Local().Format("2006-01-02 15:04")
	}
	return cmp.Or(author, "-"), when
}
