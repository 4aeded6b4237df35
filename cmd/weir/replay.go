package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/cmd/weir/internal/ingest"
	"weir/configs"
	"weir/topology/spelling"
)

func newReplay(sys system) *cobra.Command {
	return command(sys, withEventFiles(&cobra.Command{
		Use:   "replay FILE…",
		Short: "Send events from files to Kafka",
		Long: long(`Sends events from files to Kafka; use - for standard input. Files can be JSON (one event per line,
an array, or pretty-printed) or CSV with a header, optionally compressed with gzip, zstd or bzip2.
Several files are merged by event time. A file can mix streams: each event's type determines its
topic. Events are keyed by order_id, so an order's events stay in sequence.`,
			`Invalid records are refused and reported, and the rest are sent. The exit code is 1 if most are
refused. If preset or sources is configured, each record goes to the first source whose mapping
accepts it. Exports that the setting tables describes are joined by order and sent as history; weir
import does that without a configuration, and checks the result.`),
		Example: `  weir replay events.ndjson.zst
  weir replay --dry-run export.csv                        # check the file, send nothing
  weir replay --speed 60 monday.ndjson tuesday.ndjson     # an hour in a minute
  weir generate --orders 1000 --output - | weir replay -
  weir replay --preset order-events shop.ndjson`,
	}), replay)
}

func replay(ctx context.Context, a *app, files []string) error {
	total, err := sizeOf(files)
	if err != nil {
		return err
	}
	if a.Replay.DryRun {
		if err := a.assumeIntake(a.Aliases.Use == string(configs.IntakeAlways)); err != nil {
			return err
		}
	}
	inputs, err := a.Inputs()
	if err != nil {
		return err
	}
	r := newReplaying(ingest.NewSources(&a.Config, inputs), nil, &pace{})
	r.retention, r.mappings, r.importedAt = a.Orders.Retention, a.Tables, time.Now()
	finish := func() error { return nil }
	if !a.Replay.DryRun {
		var names []string
		for _, in := range inputs {
			names = append(names, in.Topic)
		}
		to, err := a.newKafkaSinkTo(ctx, names)
		if err != nil {
			return err
		}
		a.followIntake(ctx)
		if inputs, err = a.Inputs(); err != nil {
			return errors.Join(err, to.close())
		}
		r.Sources = ingest.NewSources(&a.Config, inputs)
		r.to, r.pace, finish = to, paceOf(a.Replay.Speed), to.close
		if r.pace.factor > 0 {
			total = 0 // files are read far ahead of what is sent, so their share would tell nothing
		}
	}
	err = r.files(ctx, a.in, files, newProgress(a.err, total))
	if finished := finish(); err == nil {
		err = finished
	}
	if told := r.tell(a.out); err == nil {
		err = told
	}
	switch {
	case err != nil:
		return err
	case ctx.Err() != nil:
		return errInterrupted
	case a.Replay.Strict && r.allRefused() > 0:
		return fmt.Errorf("%d lines were refused (--strict)", r.allRefused())
	}
	return r.mostlyRefused()
}

// producer is where replayed events go.
type producer interface {
	produce(topic string, key, value []byte) error
}

// replaying sends events from files.
type replaying struct {
	*eventSources
	to   producer // nil: a dry run
	pace *pace

	began time.Time
	sent  map[string]int64 // by topic

	retention time.Duration // of orders
	old       int64         // events sent that are older
}

const showEvery = 512 // events between looks at the clock of the progress bar

func newReplaying(sources ingest.Sources, to producer, p *pace) *replaying {
	return &replaying{eventSources: &eventSources{Sources: sources}, to: to, pace: p, sent: map[string]int64{},
		began: time.Now()}
}

// files sends the events of all files by time. It stops early when ctx ends.
func (r *replaying) files(ctx context.Context, stdin io.Reader, names []string, bar progress) error {
	defer bar.finish()
	events, err := openEventFiles(ctx, r.eventSources, stdin, names, bar.add)
	if err != nil {
		return err
	}
	defer events.close()
	for n := int64(1); ; n++ {
		next, err := events.next()
		switch {
		case errors.Is(err, io.EOF) || ctx.Err() != nil:
			return nil
		case err != nil && n > 1:
			return fmt.Errorf("%w; the earlier events were sent", err)
		case err != nil:
			return fmt.Errorf("%w; nothing was sent", err)
		}
		if r.pace.wait(ctx, next.at); ctx.Err() != nil {
			return nil
		}
		r.sent[next.topic]++
		if r.retention > 0 && r.began.Sub(next.at.Time()) > r.retention && !events.last.isTables() {
			r.old++
		}
		if r.to != nil {
			markIfHistory(r.to, next.at)
			if err := r.to.produce(next.topic, []byte(next.key), next.value); err != nil {
				return err
			}
		}
		if n%showEvery == 0 || r.pace.factor > 0 {
			bar.events(n)
		}
	}
}

func (r *replaying) all() int64 {
	var n int64
	for _, sent := range r.sent {
		n += sent
	}
	return n
}

// tell says what was sent and what was refused.
func (r *replaying) tell(w io.Writer) error {
	var b strings.Builder
	took := time.Since(r.began)
	if r.tables != nil {
		b.WriteString(r.tables.Text())
	}
	if r.to == nil {
		fmt.Fprintf(&b, "would send %s (--dry-run)\n", spelling.Count(r.all(), "event"))
	} else {
		fmt.Fprintf(&b, "sent %s in %v (%d per second)\n", spelling.Count(r.all(), "event"), took.Round(time.Millisecond),
			int64(float64(r.all())/took.Seconds()))
	}
	for _, t := range sortedNames(r.sent) {
		fmt.Fprintf(&b, "  %-20s %d\n", t, r.sent[t])
	}
	if r.ignored > 0 {
		fmt.Fprintf(&b, "skipped %s whose type the mapping ignores\n", spelling.Count(r.ignored, "line"))
	}
	if r.refused > 0 {
		fmt.Fprintf(&b, "refused %s\n", spelling.Count(r.refused, "line"))
		for _, line := range r.shown {
			fmt.Fprintf(&b, "  %s\n", line)
		}
		if r.refused > int64(len(r.shown)) {
			fmt.Fprintf(&b, "  … and %d more\n", r.refused-int64(len(r.shown)))
		}
	}
	for _, odd := range r.fileWarnings() {
		fmt.Fprintf(&b, "warning: %s\n", odd)
	}
	if r.old > 0 {
		fmt.Fprintf(&b, "warning: found %s older than %d days (orders.retention); "+
			"if weir already has newer events, it will refuse older ones as expired\n",
			spelling.Count(r.old, "event"), r.retention/(24*time.Hour))
	}
	_, err := io.WriteString(w, b.String())
	return err
}
