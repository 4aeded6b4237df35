package main

import (
	"context"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/spf13/cobra"
	"golang.org/x/term"

	"weir/cmd/weir/internal/forget"
	"weir/cmd/weir/internal/metricbook"
	"weir/cmd/weir/internal/pipeline"
	"weir/cmd/weir/internal/rules"
	stored "weir/cmd/weir/internal/settings"
	"weir/configs"
	"weir/topology/engine"
	"weir/topology/enrich"
	"weir/topology/event"
	"weir/topology/products"
	"weir/topology/remote"
	"weir/topology/tracing"
	"weir/views/api"
	"weir/views/audit"
	answers "weir/views/checkout"
	"weir/views/demo"
	"weir/views/lists"
	"weir/views/status"
	"weir/views/tokens"
)

const configFlag = "config"

// app is what every command has: the configuration, a log, its process's metrics.
type app struct {
	*configs.Loaded
	system
	log         *slog.Logger
	registry    *prometheus.Registry
	rules       *rules.Follower // nil: no fraud rules are in force here
	metrics     *metricbook.Follower
	products    *products.Table // nil: the shop says nothing of them
	lists       *lists.Store
	settings    *stored.Service  // from the dashboard; nil in commands that don't follow them
	invitation  *api.Invitation  // nil: there is no link for the first admin
	tokens      *tokens.Book     // nil: nobody has to sign in
	audit       *audit.Log       // nil: as tokens
	erasures    *forget.Requests // of customers; nil: no groups run here
	certificate *certificate     // of the view server; nil: HTTP without TLS
	groups      *status.Groups   // nil: none run here
	advertised  string           // where this process answers remote view servers; "": it doesn't
	remote      *remote.Client   // nil: the view server reads no remote tables
	lent        *engine.Lent     // nil: no group of this process lends the view server its table
	hurry       *engine.Hurry    // nil unless groups and view server share this process
	warnings    []string         // about the cluster, for /v1/status
	demo        *demo.Shop       // nil: the data folder has no demo shop
	upFolder    string           // the data folder of weir up; empty in other commands
	tracer      *tracing.Tracer  // nil: no traces

	newAliases bool // group aliases has never run

	checkout atomic.Pointer[answers.Service] // for the demo shop; nil until the view server has started
	server   atomic.Pointer[pipeline.Server] // likewise
}

// command adds the flags of c's settings to it, and makes it load the configuration before it calls run.
func command(sys system, c *cobra.Command, run func(ctx context.Context, a *app, args []string) error) *cobra.Command {
	var flags []*keyFlag
	for _, k := range append(configs.KeysOf(c.Name()), configs.KeysOf(c.Annotations[moreKeys])...) {
		f := &keyFlag{key: k}
		flags = append(flags, f)
		flag := c.Flags().VarPF(f, k.Flag, "", k.Help)
		flag.DefValue = configs.DefaultText(k.Path)
		if k.IsBool() {
			flag.NoOptDefVal = "true"
		}
		// The choices of output.format depend on the command, so tailorHelp adds them.
		if choices := k.Choices(); len(choices) > 0 && k.Path != outputFormat {
			offerChoices(c, flag, choices)
		}
	}
	c.RunE = func(cmd *cobra.Command, args []string) error {
		in := configs.Sourced{Environ: sys.environ, Flags: map[string]string{}}
		if f := cmd.Flags().Lookup(configFlag); f.Value.Type() == "string" { // the root command's; bench has another
			in.File = f.Value.String()
		}
		for _, f := range flags {
			if f.given {
				in.Flags[f.key.Path] = f.text
			}
		}
		loaded, err := configs.Load(in)
		if err != nil {
			return err
		}
		a := &app{Loaded: loaded, system: sys, log: newLogger(sys.err, loaded.Log), registry: newRegistry()}
		if sys.virtual != nil { // see runUp
			a.Kafka.Dial, a.Kafka.Compression = sys.virtual.DialContext, "snappy"
		}
		if err := a.checkFormat(cmd); err != nil {
			return err
		}
		if a.Enrich.HasFiles() {
			tables := enrich.New(a.Enrich, a.log)
			if a.Enricher = tables; a.Enrich.RatesFile != "" {
				a.Shop.Rate = tables.Rate
			}
			if path := cmd.CommandPath(); path == "weir rules backtest" || path == "weir mapping try" {
				if err := tables.Load(); err != nil {
					return err
				}
			}
		}
		return run(cmd.Context(), a, args)
	}
	return c
}

// newRegistry returns a registry with the metrics that every process has.
func newRegistry() *prometheus.Registry {
	r := prometheus.NewRegistry()
	r.MustRegister(collectors.NewGoCollector(), buildInfo(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return r
}

// below is a command that stands below another, and has its keys. use is how it is called there.
func below(sys system, parent, use string, c *cobra.Command, run func(ctx context.Context, a *app, args []string) error) *cobra.Command {
	c.Use = parent // the name under which the keys' flags are found
	c = command(sys, c, run)
	c.Use = use
	return c
}

// parent does nothing itself: others stand below it.
func parent(c *cobra.Command, others ...*cobra.Command) *cobra.Command {
	c.Args = cobra.NoArgs
	c.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	c.AddCommand(others...)
	return c
}

// moreKeys is the annotation with a second name under which a command finds its flags in configs.Key.On.
const moreKeys = "keys"

// keyFlag is a flag that stands for a key of the configuration: it keeps the text, which configs reads.
type keyFlag struct {
	key   configs.Key
	text  string
	given bool
}

func (f *keyFlag) String() string { return f.text }
func (f *keyFlag) Type() string   { return f.key.Type() }

// Set takes a list's values in one or in several flags.
func (f *keyFlag) Set(text string) error {
	if f.given && f.key.IsList() {
		text = f.text + "," + text
	}
	f.text, f.given = text, true
	return nil
}

// isGiven tells whether a person chose the value of a key.
func (a *app) isGiven(path string) bool { return a.Origin(path).Place != configs.Default }

func isTerminal(w any) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

func newLogger(w io.Writer, c configs.Log) *slog.Logger {
	options := &slog.HandlerOptions{ReplaceAttr: withoutCardNumbers}
	levels := map[string]slog.Level{"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError}
	options.Level = levels[c.Level]
	if c.Format == "json" {
		return slog.New(slog.NewJSONHandler(w, options))
	}
	if isTerminal(w) {
		options.ReplaceAttr = func(groups []string, a slog.Attr) slog.Attr {
			if len(groups) == 0 && a.Key == slog.TimeKey {
				return slog.String(slog.TimeKey, a.Value.Time().Format("15:04:05.000"))
			}
			return withoutCardNumbers(groups, a)
		}
	}
	return slog.New(slog.NewTextHandler(w, options))
}

// withoutCardNumbers masks the card numbers in a log field. The field's name shows whether the value is an id.
func withoutCardNumbers(_ []string, a slog.Attr) slog.Attr {
	if kind := a.Value.Kind(); kind == slog.KindString || kind == slog.KindAny {
		field := a.String()
		if masked := event.MaskCardNumbers(field); masked != field {
			return slog.String(a.Key, strings.TrimPrefix(masked, a.Key+"="))
		}
	}
	return a
}

// long joins the lines of a help text's paragraphs.
func long(paragraphs ...string) string { return strings.Join(paragraphs, "\n\n") }
