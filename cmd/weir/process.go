package main

import (
	"context"
	"fmt"
	"net"
	"net/http"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/spf13/cobra"

	"weir/configs"
	"weir/topology/access"
	"weir/topology/statefile"
	"weir/views/api"
	"weir/views/signin"
)

func newProcess(sys system) *cobra.Command {
	return command(sys, &cobra.Command{
		Use:   "process",
		Short: "Run the processor groups against a Kafka cluster",
		Long: long(`Runs the processor groups against a Kafka cluster. They join each order's events, update the metrics
and evaluate the rules. Start as many instances as you need; they share the partitions. Missing
topics are created, and existing ones are checked.`,
			`Each instance needs its own name and data folder. Keep both across restarts: an instance that
returns within session_timeout gets its partitions back without pausing the others, and reuses its
tables on disk.`),
		Example: `  weir process --brokers kafka:9092
  weir process --brokers kafka:9092 --instance a --data /var/lib/weir-a
  weir process --config weir.yaml --groups metrics --listen :9100`,
		Args: cobra.NoArgs,
	}, process)
}

func process(ctx context.Context, a *app, _ []string) error {
	a.limitMemory()
	tuneGC(processPercent)
	release, err := claimFolder(a.GroupsDir())
	if err != nil {
		return err
	}
	defer release()
	var ln net.Listener
	if a.Process.Listen != "" {
		if ln, err = listen(a.Process.Listen, "--listen"); err != nil {
			return err
		}
	}
	a.watchGroups()
	parts := newStages(a.log)
	parts.start("cores", a.shareCores)
	var ready func() (bool, string) // nil: unmodified goka does not say
	if a.groups != nil {
		ready = a.groups.Ready
	}
	if ln != nil {
		a.log.Info("serving metrics, health and profiles", "address", ln.Addr())
		parts.start("metrics endpoint", func(ctx context.Context) error { return a.serveMetrics(ctx, ln, ready) })
	}
	if err := a.answerViewServers(parts); err != nil {
		return parts.abandon(ctx, err)
	}
	if err := a.startTraces(ctx, parts); err != nil {
		return parts.abandon(ctx, err)
	}
	if _, err := a.probe(ctx); err != nil {
		return parts.abandon(ctx, err)
	}
	if err := a.despiteOutages(ctx, a.prepareTopics); err != nil {
		return parts.abandon(ctx, a.withACLs(ctx, configs.ACLsOfProcess, err))
	}
	if err := a.reportACLs(parts, configs.ACLsOfProcess); err != nil {
		return parts.abandon(ctx, err)
	}
	if err := a.followSettings(ctx, parts, false); err != nil {
		return parts.abandon(ctx, err)
	}
	if err := a.followBooks(ctx, parts, true); err != nil {
		return parts.abandon(ctx, err)
	}
	parts.start("groups", func(ctx context.Context) error { return runProcessors(ctx, a) })
	if err := a.startWebhooks(parts); err != nil {
		return parts.abandon(ctx, err)
	}
	a.log.Info("processing", "groups", a.Groups, "instance", a.Instance, "guarantee", a.Guarantee, "brokers", a.Kafka.Brokers)
	return parts.wait(ctx)
}

// operatorConnections is what the endpoint of a process without a view server takes: those who watch it are few.
const operatorConnections = 100

// operators knows who may look at a process without a view server; nil: everybody.
func (a *app) operators() (*signin.Service, error) {
	if a.Process.TokensFile == "" {
		return nil, nil
	}
	desk, err := signin.New(signin.Config{Tokens: new(access.Tokens),
		Lines: api.SecretFile(a.Process.TokensFile).Secrets, Logger: a.log})
	if err != nil {
		return nil, fmt.Errorf("process.tokens_file: %w", err)
	}
	return desk, nil
}

// serveMetrics is /metrics, /healthz, /readyz and /debug/pprof of a process without a view server.
func (a *app) serveMetrics(ctx context.Context, ln net.Listener, ready func() (bool, string)) error {
	desk, err := a.operators()
	if err != nil {
		return firstOf(err, ln.Close())
	}
	cert, err := openCertificate("process.tls_cert_file", a.Process.TLSCertFile, a.Process.TLSKeyFile, a.log)
	if err != nil {
		return firstOf(err, ln.Close())
	}
	mux := http.NewServeMux()
	metrics := promhttp.HandlerFor(a.registry, promhttp.HandlerOpts{EnableOpenMetrics: true})
	mux.Handle("GET /metrics", api.TokensOnly(desk, access.Viewer, metrics))
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	if ready != nil {
		mux.Handle("GET /readyz", api.ReadyHandler(ready))
	}
	mux.Handle("/debug/pprof/", api.TokensOnly(desk, access.Admin, profiles()))
	return serveHTTP(ctx, ln, api.Secured("", a.guardHosts(mux)), operatorConnections, cert, a.log)
}

// firstOf is the cause, where stopping failed as well.
func firstOf(cause, other error) error {
	if cause != nil {
		return cause
	}
	return other
}

// claimFolder creates a data folder if needed, and locks it.
func claimFolder(dir string) (release func(), err error) {
	if err := statefile.MakeFolder(dir); err != nil {
		return nil, fmt.Errorf("cannot create the data folder: %w; choose another with --data", err)
	}
	return statefile.LockFolder(dir, "weir.lock")
}
