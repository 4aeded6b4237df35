package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/views/learning"
	"weir/views/sink/files"
)

// learnedOutput holds the flags that say what to do with a learned rules file.
type learnedOutput struct {
	output string
	apply  bool
	by     signature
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
	next, err := learning.Add(book, base, file)
	if err == nil {
		err = a.writeBook(ctx, to, book, next, l.by)
	}
	if err != nil {
		return mistakes(rulebook.Rules, err)
	}
	_, err = fmt.Fprintln(a.out, "new features start empty; fill them from past events with weir rules warm RULE_ID")
	return err
}
