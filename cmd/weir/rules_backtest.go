package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"weir/cmd/weir/internal/ingest"
	"weir/cmd/weir/internal/rules"
	"weir/configs"
	"weir/topology/client"
	"weir/topology/event"
	"weir/topology/outcome"
	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/topology/table"
	"weir/topology/window"
	"weir/views/backtest"
	rows "weir/views/sink"
)

// backtesting is what weir rules backtest is asked for.
type backtesting struct {
	from, to string
	against  string
	events   []string
	truth    string
	delay    string
	limit    int64
	alerts   int
	live     bool
}

func newRulesBacktest(sys system) *cobra.Command {
	var b backtesting
	const use = "backtest FILE…"
	c := below(sys, "rules", use, &cobra.Command{
		Short: "Test rules against past events",
		Long: long(`Runs the rules in the files over past events, inside this process, and reports what they would have
found: alerts by rule and day, amounts at risk, overlap between rules, examples and cost. No alerts
are published, and nothing is changed.`,
			`Events are read from the source topics, as far back as they go, or from files (--events) in the
formats of weir replay. --from excludes alerts that started earlier, but earlier events still fill
the features.`,
			`--against runs a second set of rules over the same events for comparison: a file, or "current" for
the active rules. With "current", your files are merged into the active rules, as weir rules apply
would do; otherwise they are used alone. Draft and shadow rules are reported individually, and count
toward the totals only with --live.`,
			`If the events contain fraud disputes, fraud warnings or labels, or with --truth, the report adds the
fraud caught and missed, the good orders hit, their money, recall and precision. These figures are
of the orders placed between --from and --to. A rule catches an order only if it matched before the
order was known as fraud.`,
			`The --truth file is CSV or JSON with the fields order_id and fraud (true or false), or just a list
of fraudulent orders, such as chargebacks. Without a known_at field, a label becomes known
--label-delay after the payment. A file from weir generate --truth also gives recall by pattern.`),
		Example: `  weir rules backtest rules.yaml --from 2026-03-01 --against current
  weir generate --orders 50000 --seed 7 --output events.ndjson --truth truth.ndjson
  weir rules backtest rules.yaml --events events.ndjson --truth truth.ndjson
  weir rules backtest new.yaml --live --events monday.ndjson.zst --format json`,
		Args: wanted(rulebook.Rules, use, 1),
	}, func(ctx context.Context, a *app, files []string) error {
		return mistakes(rulebook.Rules, b.run(ctx, a, files))
	})
	f := c.Flags()
	f.StringVar(&b.from, "from", "",
		"report only alerts and orders from this time on: a date, a time (2026-03-01T12:00:00Z) or an age (36h)")
	f.StringVar(&b.to, "to", "", "end of the period; later events only decide the outcomes of earlier orders")
	f.StringVar(&b.against, "against", "", "rules to compare with: current, or a file")
	f.StringSliceVar(&b.events, "events", nil, "event files to read instead of the source topics, merged by time")
	f.StringVar(&b.truth, "truth", "",
		"file of labelled orders (order_id and fraud), or one written by weir generate --truth")
	b.addDelayFlag(c)
	f.Int64Var(&b.limit, "limit-events", 0, "stop after this many events, counted from --from (0: no limit)")
	f.IntVar(&b.alerts, "alerts", 1000, "maximum number of alerts listed with --format json")
	f.BoolVar(&b.live, "live", false, "treat draft and shadow rules as live")
	return c
}

func (b *backtesting) addDelayFlag(c *cobra.Command) {
	c.Flags().StringVar(&b.delay, "label-delay", window.FormatSpan(outcome.DefaultDelay),
		"how long after an order's payment a label without a time becomes known")
}

func (b *backtesting) run(ctx context.Context, a *app, files []string) error {
	if len(b.events) > 0 { // they may find their order by a payment, as in a new installation
		if err := a.assumeIntake(a.Aliases.Use != string(configs.IntakeNever)); err != nil {
			return err
		}
	}
	o, err := b.options(ctx, a, files)
	if err != nil {
		return err
	}
	var bar progress
	var sources *eventSources // of files
	var unlabelled error
	if len(b.events) > 0 {
		total, err := sizeOf(b.events)
		if err != nil {
			return err
		}
		inputs, err := a.Inputs()
		if err != nil {
			return err
		}
		bar = newProgress(a.err, total)
		sources = &eventSources{Sources: ingest.NewSources(&a.Config, inputs), mappings: a.Tables}
		events, err := openEventFiles(ctx, sources, a.in, b.events, bar.add)
		if err != nil {
			return err
		}
		defer events.close()
		o.Events, o.Aliases = events.records(), rules.AliasesOf(&a.Config)
	} else {
		if _, err := a.probe(ctx); err != nil {
			return err
		}
		a.followIntake(ctx)
		stored, err := a.storedLists(ctx)
		if err != nil {
			return err
		}
		o.Set.UseLists(stored)
		o.Against.UseLists(stored)
		o.StoredLabels, unlabelled = storedLabels(ctx, a)
		h, err := rules.OpenHistory(ctx, &a.Config, &o)
		if err != nil {
			return err
		}
		defer h.Close()
		bar = newProgress(a.err, h.Total()) // in records
		total := int64(0)
		o.Progress = func(done int64) { bar.add(int(done - total)); total = done; bar.events(done) }
	}
	if o.Progress == nil {
		o.Progress = bar.events
	}
	report, err := backtest.Run(ctx, o)
	bar.finish()
	if err != nil {
		return err
	}
	if sources != nil {
		report.Warnings = append(sources.warnings(), report.Warnings...)
	}
	if unlabelled != nil {
		report.Warnings = append(report.Warnings, rules.LabelsMissing(unlabelled))
	}
	if err := b.print(a, report); err != nil {
		return err
	}
	switch {
	case report.Partial == backtest.Cancelled:
		return errInterrupted
	case sources != nil:
		return sources.mostlyRefused()
	}
	return nil
}

// storedLabels reads the labels in the orders table, because the source topics have only those that the shop sent.
func storedLabels(ctx context.Context, a *app) (func(id string) []*table.Entry, error) {
	cl, err := a.connect()
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	labels := map[string][]*table.Entry{}
	s := rows.Scanner{Kafka: a.Kafka, Admin: kadm.NewClient(cl), Names: a.Names(), Damaged: func(string, error) {}}
	err = s.Orders(ctx, func(id string, row *table.Order) {
		for _, l := range row.Labels {
			labels[id] = append(labels[id], &table.Entry{Type: l.Type, AtMs: l.AtMs, EventId: l.EventId})
		}
	})
	return func(id string) []*table.Entry { return labels[id] }, client.Diagnose(a.Kafka, err)
}

// options reads everything but the events.
func (b *backtesting) options(ctx context.Context, a *app, files []string) (o backtest.Options, err error) {
	if o, err = rules.BacktestOptions(&a.Config); err != nil {
		return o, err
	}
	o.MaxEvents, o.MaxAlerts = b.limit, b.alerts
	now := time.Now()
	if o.From, err = moment("--from", b.from, now); err == nil {
		o.To, err = moment("--to", b.to, now)
	}
	if err != nil {
		return o, err
	}
	if err := b.readLabels(a, &o); err != nil {
		return o, err
	}
	d, err := parseRules(a.in, files)
	if err != nil {
		return o, err
	}
	if b.against != "" {
		var other *rule.Document
		if other, err = b.other(ctx, a); err != nil {
			return o, err
		}
		if b.against == currentRules {
			d = other.Merge(d.WithStates(stateIn(other)))
		}
		if o.Against, err = rule.Compile(other); err != nil {
			return o, err
		}
	}
	o.Set, err = rule.Compile(rules.Tried(d, b.live))
	return o, err
}

// currentRules names the rules in force.
const currentRules = "current"

// other are the rules to compare with.
func (b *backtesting) other(ctx context.Context, a *app) (*rule.Document, error) {
	if b.against != currentRules {
		return parseRules(a.in, []string{b.against})
	}
	ctx, cancel := context.WithTimeout(ctx, rulesWithin)
	defer cancel()
	_, book, err := a.readRules(ctx)
	if err != nil {
		return nil, err
	}
	return book.Parse()
}

// stateIn is the state that a rule has in a document; "": none.
func stateIn(d *rule.Document) func(id string) rule.State {
	return func(id string) rule.State {
		if i := slices.IndexFunc(d.Rules, func(r rule.Definition) bool { return r.ID == id }); i >= 0 {
			return d.Rules[i].State
		}
		return ""
	}
}

// moment reads a date, a time, or a duration before now. "" is the zero time.
func moment(flag, text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if at, ok := event.ParseTime(text, event.Zone{Location: time.UTC}); ok {
		return at.Time(), nil
	}
	if ago, err := window.ParseDuration(text); err == nil && ago > 0 {
		return now.Add(-ago), nil
	}
	return time.Time{}, &usageError{fmt.Errorf(
		"%s: invalid time %q (examples: 2026-03-01, 2026-03-01T12:00:00Z, or an age such as 36h or 7d)", flag, text)}
}

// readLabels applies --truth and --label-delay.
func (b *backtesting) readLabels(a *app, o *backtest.Options) (err error) {
	if o.LabelDelay, err = window.ParseDuration(b.delay); err != nil || o.LabelDelay < time.Second {
		return &usageError{fmt.Errorf("--label-delay: invalid duration %q; it must be at least 1s (examples: 12h, 30d)",
			b.delay)}
	}
	if b.truth == "" {
		return nil
	}
	f, err := os.Open(b.truth)
	if err != nil {
		return fmt.Errorf("cannot read the --truth file: %w", err)
	}
	o.Truth, err = backtest.ReadTruthIn(f, a.Shop.Settings().Location())
	return errors.Join(err, f.Close())
}
