package main

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/views/books"
)

func newRulesApply(sys system) *cobra.Command {
	return newApply(sys, rulebook.Rules, &cobra.Command{
		Short: "Add or update rules from files",
		Long: `Adds the rules, features, lists and models in the files, and replaces those with the same name. All
others are kept, unless you pass --prune. A rule without a state keeps its current state, or is live
if it is new.`,
		Example: `  weir rules apply rules.yaml --comment "card testing: tighter"
  weir rules apply rules/*.yaml --prune --dry-run
  weir rules apply - < rules.yaml`,
	})
}

// newApply is the command apply of rules, or of metrics.
func newApply(sys system, of rulebook.Subject, c *cobra.Command) *cobra.Command {
	var by signature
	var prune, dry bool
	const use = "apply FILE…"
	c.Args = wanted(of, use, 1)
	c = bookCommand(sys, of, use, c, func(ctx context.Context, a *app, files []string) error {
		to, book, next, err := a.readOver(ctx, of, files, prune)
		if err != nil {
			return err
		}
		if !dry {
			return a.writeBook(ctx, to, book, next, by)
		}
		if err := printEffects(a.out, rulebook.Compare(&book.Document, &next)); err != nil {
			return err
		}
		_, err = fmt.Fprintf(a.out, "nothing was changed (--dry-run): revision %d is still active\n", book.Revision)
		return err
	})
	by.flags(c, of)
	c.Flags().BoolVar(&prune, "prune", false, "remove definitions that aren't in the files")
	c.Flags().BoolVar(&dry, "dry-run", false, "show the changes without applying them")
	return c
}

// readOver reads the newest book, and what it becomes when files are applied.
func (a *app) readOver(ctx context.Context, of rulebook.Subject, files []string, prune bool) (to *books.Book, book rulebook.Book,
	next rulebook.Document, err error) {
	var over func() (rulebook.Document, error)
	switch of {
	case rulebook.Monitors:
		_, metrics, err := a.readBook(ctx, rulebook.Metrics)
		if err == nil {
			next, err = a.parseMonitors(metrics, files)
		}
		if err != nil {
			return nil, book, next, err
		}
		over = func() (rulebook.Document, error) { return book.OverEntries(next, prune) }
	case rulebook.Metrics:
		d, err := parseMetrics(a.in, files)
		if err != nil {
			return nil, book, next, err
		}
		over = func() (rulebook.Document, error) { return book.OverMetrics(d, prune) }
	default:
		d, err := parseRules(a.in, files)
		if err != nil {
			return nil, book, next, err
		}
		over = func() (rulebook.Document, error) { return book.Over(d, prune) }
	}
	if to, book, err = a.readBook(ctx, of); err != nil {
		return nil, book, next, err
	}
	next, err = over()
	return to, book, next, err
}

// maxRuleFile bounds what is read of a file; the languages have limits of their own below it.
const maxRuleFile = 4 << 20

// parseRules reads files (- is standard input) as one document. What two of them define is a mistake.
func parseRules(stdin io.Reader, files []string) (*rule.Document, error) {
	all := &rule.Document{}
	from := map[string]string{}
	for _, name := range files {
		data, err := readRuleFile(stdin, name)
		if err != nil {
			return nil, err
		}
		d, err := rule.Parse(name, data)
		if err != nil {
			return nil, err
		}
		for _, what := range namesOf(d) {
			if other, twice := from[what]; twice && other != name {
				return nil, rule.Problems{{File: name,
					Message: fmt.Sprintf("%s is also defined in %s; remove one definition", what, other)}}
			}
			from[what] = name
		}
		all = all.Merge(d)
	}
	return all, nil
}

// readRuleFile reads a file of rules or metrics; - is standard input.
func readRuleFile(stdin io.Reader, name string) ([]byte, error) {
	return readUpTo(stdin, name, maxRuleFile)
}

// readUpTo returns at most limit bytes of a file, or of standard input for -.
func readUpTo(stdin io.Reader, name string, limit int64) ([]byte, error) {
	in := stdin
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return nil, fmt.Errorf("cannot read the file: %w", err)
		}
		defer f.Close()
		in = f
	}
	data, err := io.ReadAll(io.LimitReader(in, limit))
	if err != nil {
		return nil, fmt.Errorf("cannot read the file: %s: %w", name, err)
	}
	return data, nil
}

func namesOf(d *rule.Document) (names []string) {
	if d.Defaults != (rule.Defaults{}) {
		names = append(names, "the defaults block")
	}
	for _, f := range d.Features {
		names = append(names, "feature "+f.Name)
	}
	for _, l := range d.Lists {
		names = append(names, "list "+l.Name)
	}
	for _, m := range d.Models {
		names = append(names, "model "+m.Name)
	}
	for _, r := range d.Rules {
		names = append(names, "rule "+r.ID)
	}
	return names
}
