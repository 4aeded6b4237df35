package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"weir/topology"
	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/topology/spelling"
	"weir/views/learning"
	"weir/views/sink/files"
)

// learnedOutput holds the flags that say what to do with a learned rules file.
type learnedOutput struct {
	output string
	apply  bool
	by     signature
	weekly *learning.Work // the result, if it is a stored one
}

func (l *learnedOutput) addFlags(c *cobra.Command) {
	c.Flags().StringVar(&l.output, "output", "", "rules file to write, or - for standard output")
	c.Flags().BoolVar(&l.apply, "apply", false, "add the result to the running installation's rules, in shadow")
	l.by.flags(c, rulebook.Rules)
}

// check makes --apply learn against the current rules, whose names the result must avoid.
func (l *learnedOutput) check(data *learningData) error {
	if l.apply && data.against != "" && data.against != currentRules {
		return &usageError{errors.New("--apply adds to the current rules, so it can't be used with --against FILE")}
	}
	if l.apply {
		data.against = currentRules
	}
	return nil
}

// learnedReport is a result that can be printed as JSON, or as text with tabs between columns.
type learnedReport interface{ Text() string }

// deliver prints the report, and then writes or applies the rules file, unless it is empty. `base` has the rules that
// were in force when learning began.
func (l *learnedOutput) deliver(ctx context.Context, a *app, r learnedReport, warnings []string, file string,
	base *rule.Document) error {
	out := a.out
	defer func() { a.out = out }()
	if l.output == "-" { // standard output has only the file, or only the JSON
		a.out = a.err
	}
	if err := printLearned(a, r, warnings); err != nil || file == "" {
		return err
	}
	if a.Output.Format == "json" {
		a.out = a.err
	}
	write := func(w io.Writer) error {
		_, err := io.WriteString(w, file)
		return err
	}
	switch {
	case l.output == "-":
		if err := write(out); err != nil {
			return err
		}
	case l.output != "":
		if err := files.Whole(l.output, write); err != nil {
			return err
		}
		fmt.Fprintf(a.out, "wrote %s\n", l.output)
	case !l.apply:
		fmt.Fprintln(a.out, "nothing was changed; use --apply to start this in shadow, or --output for a rules file")
	}
	if !l.apply {
		return nil
	}
	return l.add(ctx, a, file, base)
}

// deliverWeekly is like deliver, for a result of the last weekly search.
func (l *learnedOutput) deliverWeekly(ctx context.Context, a *app, kind string) error {
	if _, err := a.probe(ctx); err != nil {
		return err
	}
	w, err := learning.ReadWeekly(ctx, a.Kafka, a.Names().In(topology.Learning), kind, a.log)
	switch l.weekly = w; {
	case errors.Is(err, learning.ErrNoWeeklyResult):
		return fmt.Errorf("%w; leave out --weekly to learn now", err)
	case err != nil:
		return err
	case w.Training != nil:
		return l.deliver(ctx, a, w.Training, w.Training.Warnings, w.Training.YAML, nil)
	}
	return l.deliver(ctx, a, w.Suggestions, w.Suggestions.Warnings, w.Suggestions.YAML, nil)
}

func printLearned(a *app, r learnedReport, warnings []string) error {
	if a.Output.Format == "json" {
		return printJSON(a, r)
	}
	w := aligned(a.out)
	fmt.Fprint(w, r.Text())
	for _, warning := range warnings {
		fmt.Fprintln(w, "note:", strings.Join(wrapped(strings.Fields(printable(warning))), "\n      "))
	}
	return w.Flush()
}

func (l *learnedOutput) add(ctx context.Context, a *app, file string, base *rule.Document) error {
	ctx, cancel := context.WithTimeout(ctx, rulesWithin)
	defer cancel()
	to, book, err := a.readRules(ctx)
	if err != nil {
		return err
	}
	var next rulebook.Document
	if l.weekly != nil {
		next, err = l.weekly.Add(book, file)
	} else {
		next, err = learning.Add(book, base, file)
	}
	if err == nil {
		err = a.writeBookWith(ctx, to, book, next, l.by, printLearnedEffects)
	}
	return mistakes(rulebook.Rules, err)
}

// printLearnedEffects sums up new features in one line, because a model has dozens.
func printLearnedEffects(out io.Writer, effects []rulebook.Effect) error {
	var shown []rulebook.Effect
	var rules []string
	for _, e := range effects {
		if e.Kind == rulebook.KindRule {
			rules = append(rules, e.ID)
		}
		if e.Kind != rulebook.KindFeature || e.Change != rulebook.Added {
			shown = append(shown, e)
		}
	}
	if err := printEffects(out, shown); err != nil || len(shown) == len(effects) {
		return err
	}
	_, err := fmt.Fprintf(out, "added %s without history; backfill with: weir rules warm %s\n",
		spelling.Count(len(effects)-len(shown), "feature"), cmp.Or(strings.Join(rules, " "), "--all"))
	return err
}
