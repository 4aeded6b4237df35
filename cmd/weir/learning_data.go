package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"weir/cmd/weir/internal/ingest"
	"weir/cmd/weir/internal/rules"
	"weir/configs"
	"weir/topology/client"
	"weir/topology/enrich"
	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/topology/table"
	"weir/views/dataset"
	"weir/views/query"
	rows "weir/views/sink"
)

// learningSources is the paragraph of help that the commands with learningData share.
const learningSources = `Orders are read from the orders table of the running installation (--brokers), or from files
(--events) as in weir rules backtest. Their outcomes come from disputes, fraud warnings and labels,
and with --events also from --truth. Unless you set them, weir chooses a training period and a later
test period. Training sees only the labels that had arrived when the test period began.`

// learningData holds the flags that say what to learn from.
type learningData struct {
	backtesting
	periods         [4]string // in the order of periodFlags
	skipsCaught     bool
	fits            bool // weir itself learns from the table, and so can allow for missing reports
	noRefit, weekly bool
}

var periodFlags = [4][2]string{
	{"train-from", "start of the training period: a date, a time or an age (default: the first order)"},
	{"train-to", "end of the training period, exclusive (default: as near to --test-from as labels allow)"},
	{"test-from", "start of the test period (default: so that it has a third of the frauds)"},
	{"test-to", "end of the test period, exclusive (default: where orders are still pending)"},
}

func (l *learningData) addFlags(c *cobra.Command) {
	f := c.Flags()
	f.StringSliceVar(&l.events, "events", nil, "event files to read instead of the orders table, merged by time")
	f.StringVar(&l.truth, "truth", "", "file of labels for the orders in --events, as in weir rules backtest")
	l.addDelayFlag(c)
	f.StringVar(&l.against, "against", "",
		"the rules in force: current, or a file (default: current, or with --events those of --rules)")
	for i, flag := range periodFlags {
		f.StringVar(&l.periods[i], flag[0], "", flag[1])
	}
}

// addFittingFlags adds all flags of a command that learns.
func (l *learningData) addFittingFlags(c *cobra.Command) {
	l.addFlags(c)
	l.fits = true
	c.Flags().BoolVar(&l.noRefit, "no-refit", false, "keep the result as it was tested, without fitting it on all labels")
	c.Flags().BoolVar(&l.weekly, "weekly", false, "use the result of weir's last weekly search instead of learning now")
	for _, name := range strings.Fields("events truth against train-from train-to test-from test-to no-refit name force") {
		if c.Flags().Lookup(name) != nil {
			c.MarkFlagsMutuallyExclusive("weekly", name)
		}
	}
}

// learningGarbage is the garbage that is always allowed while a table is built. Each event leaves a copy of its rows.
const learningGarbage = 256 << 20

// learned is what learningData has loaded.
type learned struct {
	table   *dataset.Table
	split   *dataset.Split
	current *rule.Document
}

// load builds the table, and shows its progress.
func (l *learningData) load(ctx context.Context, a *app) (d *learned, err error) {
	var p dataset.Periods
	now := time.Now()
	for i, at := range []*time.Time{&p.TrainFrom, &p.TrainTo, &p.TestFrom, &p.TestTo} {
		if *at, err = moment("--"+periodFlags[i][0], l.periods[i], now); err != nil {
			return nil, err
		}
	}
	if err := p.Check(); err != nil {
		return nil, &usageError{err}
	}
	if l.truth != "" && len(l.events) == 0 {
		return nil, &usageError{errors.New("--truth needs --events; to add labels to a running installation, use " +
			"`weir labels upload`")}
	}
	if tables, ok := a.Enricher.(*enrich.Tables); ok {
		if err := tables.Load(); err != nil {
			return nil, err
		}
	}
	d = &learned{}
	if d.current, err = l.rulesInForce(ctx, a); err != nil {
		return nil, err
	}
	tuneGC(atLeast(processGC, learningGarbage))
	steps := &stepProgress{w: a.err, shown: now}
	defer steps.finish()
	o := dataset.Options{Current: d.current, SkipCaught: l.skipsCaught, Maturity: a.Outcomes.Maturity,
		Exchange: query.Exchange{Base: a.Shop.Currency, Rate: a.Shop.Rate}, Progress: steps.show}
	if len(l.events) > 0 {
		d.table, err = l.fromFiles(ctx, a, o)
	} else {
		d.table, err = fromTable(ctx, a, o)
	}
	if ctx.Err() != nil {
		return nil, errInterrupted
	} else if err != nil {
		return nil, err
	}
	if !l.fits {
		d.split, err = d.table.Split(p)
	} else if d.split, err = d.table.SplitForLearning(p); err == nil && l.noRefit {
		d.split.Final = nil
	}
	return d, err
}

// rulesInForce returns the rules to compare with. With event files, it needs Kafka only if --against asks for that.
func (l *learningData) rulesInForce(ctx context.Context, a *app) (*rule.Document, error) {
	switch {
	case l.against != "":
		return l.other(ctx, a)
	case a.Rules.File == configs.RulesOff:
		return &rule.Document{}, nil
	case len(l.events) == 0:
		return (&backtesting{against: currentRules}).other(ctx, a)
	}
	book, err := rules.Open(&a.Config, a.log)
	if err != nil {
		return nil, err
	}
	return (&rulebook.Book{Document: book.File}).Parse()
}

func (l *learningData) fromFiles(ctx context.Context, a *app, o dataset.Options) (*dataset.Table, error) {
	if err := a.assumeIntake(a.Aliases.Use != string(configs.IntakeNever)); err != nil {
		return nil, err
	}
	replay, err := rules.BacktestOptions(&a.Config)
	if err != nil {
		return nil, err
	}
	if err := l.readLabels(a, &replay); err != nil {
		return nil, err
	}
	total, err := sizeOf(l.events)
	if err != nil {
		return nil, err
	}
	inputs, err := a.Inputs()
	if err != nil {
		return nil, err
	}
	var read atomic.Int64
	sources := &eventSources{Sources: ingest.NewSources(&a.Config, inputs), mappings: a.Tables}
	events, err := openEventFiles(ctx, sources, a.in, l.events, func(n int) { read.Add(int64(n)) })
	if err != nil {
		return nil, err
	}
	defer events.close()
	replay.Events, replay.Aliases = events.records(), rules.AliasesOf(&a.Config)
	o.IsExport = slices.ContainsFunc(events.files, (*eventFile).isExport)
	replay.Progress = func(int64) { o.Progress("reading events", read.Load(), total) }
	t, err := dataset.Build(ctx, dataset.Replayed(replay), o)
	if refused := sources.mostlyRefused(); refused != nil || err != nil {
		for _, warning := range sources.warnings() {
			fmt.Fprintln(a.err, warning)
		}
		return nil, cmp.Or(refused, err)
	}
	t.Notes = append(sources.warnings(), t.Notes...)
	return t, nil
}

func fromTable(ctx context.Context, a *app, o dataset.Options) (*dataset.Table, error) {
	if _, err := a.probe(ctx); err != nil {
		return nil, err
	}
	cl, err := a.connect()
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	s := rows.Scanner{Kafka: a.Kafka, Admin: kadm.NewClient(cl), Names: a.Names(), Damaged: func(key string, err error) {
		a.log.Error("cannot decode row; skipping it", "key", key, "error", err)
	}}
	return dataset.Build(ctx, dataset.Stored(func(ctx context.Context, add func(string, *table.Order)) error {
		return client.Diagnose(a.Kafka, s.Orders(ctx, add))
	}), o)
}

// stepProgress shows the progress of work that has several steps: in one line on a terminal, and elsewhere in a new
// line every few seconds.
type stepProgress struct {
	w     io.Writer
	shown time.Time
}

const clearLine = "\r\x1b[K"

func (p *stepProgress) show(step string, done, total int64) {
	every, format := progressEvery, "%s: %s\n"
	if time.Since(p.shown) < 200*time.Millisecond {
		return
	} else if isTerminal(p.w) {
		every, format = 0, clearLine+"%s: %s"
	}
	if time.Since(p.shown) < every {
		return
	}
	p.shown = time.Now()
	amount := strconv.FormatInt(done, 10)
	if total > 0 {
		amount = fmt.Sprintf("%d%%", min(100, 100*done/total))
	}
	fmt.Fprintf(p.w, format, step, amount)
}

func (p *stepProgress) finish() {
	if isTerminal(p.w) {
		fmt.Fprint(p.w, clearLine)
	}
}
