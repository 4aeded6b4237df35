package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"

	"weir/configs"
	"weir/topology/engine"
	"weir/topology/remote"
	"weir/topology/textfile"
)

// viewServerConnections limits the connections from view servers. Each needs only a few.
const viewServerConnections = 1_000

// answerViewServers lets remote view servers read this instance's tables, if remote_tables.listen is set. Call it
// before the groups start, because they publish the address when they join.
func (a *app) answerViewServers(parts *stages) error {
	if a.RemoteTables.Listen == "" {
		return nil
	}
	if a.Process.StockGoka {
		return errors.New("stock goka can't answer view servers; unset remote_tables.listen")
	}
	config, err := a.remoteTLS()
	if err != nil {
		return err
	}
	ln, err := listen(a.RemoteTables.Listen, "remote_tables.listen")
	if err != nil {
		return err
	}
	if a.advertised, err = advertisedAddress(a.RemoteTables.Advertise, ln.Addr().(*net.TCPAddr)); err != nil {
		return firstOf(err, ln.Close())
	}
	a.lent = new(engine.Lent)
	a.log.Info("answering view servers", "address", ln.Addr(), "advertised", a.advertised)
	bounded := &boundedListener{Listener: ln, limit: viewServerConnections, files: openFilesLimit(), log: a.log}
	server := newHTTPServer(remote.Handler(a.lent.Answer), a.log)
	server.ErrorLog = slog.NewLogLogger(a.log.Handler(), slog.LevelDebug) // view servers log failed handshakes
	parts.start("remote tables", func(ctx context.Context) error {
		context.AfterFunc(ctx, func() { _ = server.Close() }) // the groups have stopped, so there is nothing to finish
		if err := server.Serve(tls.NewListener(bounded, config)); !errors.Is(err, http.ErrServerClosed) {
			return err
		}
		return nil
	})
	return nil
}

// advertisedAddress returns the host:port that view servers connect to. Whatever the setting leaves out comes from the
// listener, and from the host name if the listener accepts all addresses.
func advertisedAddress(setting string, listener *net.TCPAddr) (string, error) {
	host, port, err := net.SplitHostPort(setting)
	if err != nil {
		host, port = strings.Trim(setting, "[]"), strconv.Itoa(listener.Port)
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || strings.ContainsAny(host, "/@?# ") {
		return "", fmt.Errorf("remote_tables.advertise: %q is not a host or host:port", setting)
	}
	if !listener.IP.IsUnspecified() {
		host = cmp.Or(host, listener.IP.String())
	}
	if host == "" {
		if host, err = os.Hostname(); err != nil {
			return "", fmt.Errorf("cannot get the host name; set remote_tables.advertise: %w", err)
		}
	}
	return net.JoinHostPort(host, port), nil
}

// openRemoteTables prepares the view server to ask the instances for rows, if serve.tables says so.
func (a *app) openRemoteTables() error {
	if a.Serve.Tables != configs.TablesRemote {
		return nil
	}
	config, err := a.remoteTLS()
	if err == nil {
		a.remote = remote.NewClient(config)
	}
	return err
}

func (a *app) remoteTLS() (*tls.Config, error) {
	if a.RemoteTables.SecretFile == "" {
		return nil, errors.New("remote tables need remote_tables.secret_file; create it with `openssl rand -hex 32`, " +
			"and give the same file to every weir process and weir serve")
	}
	text, err := os.ReadFile(a.RemoteTables.SecretFile)
	if err == nil {
		text, err = io.ReadAll(textfile.Decode(bufio.NewReader(bytes.NewReader(text))))
	}
	var config *tls.Config
	if err == nil {
		config, err = remote.TLS(strings.Fields(string(text)))
	}
	if err != nil {
		return nil, fmt.Errorf("remote_tables.secret_file: %w", err)
	}
	return config, nil
}
