package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"weir/views/api"
	"weir/views/audit"
	"weir/views/tokens"
)

// exposedWarning is shown when anyone on the network can use the view server.
const exposedWarning = "the view server is reachable from other machines without sign-in, " +
	"so anyone can read all data and change rules; set access.sign_in, or listen on 127.0.0.1"

// followTokens keeps the API tokens up to date and opens the audit log, if sign-in is required.
func (a *app) followTokens(ctx context.Context, parts *stages) error {
	if !a.Access.On() {
		if a.IsExposed() {
			a.log.Warn(exposedWarning, "listen", a.Serve.Listen)
			a.warnings = append(a.warnings, exposedWarning)
		}
		return nil
	}
	log, err := audit.Open(a.Kafka, a.AuditTopic(), a.registry, a.log)
	if err != nil {
		return err
	}
	a.audit = log
	parts.start("audit log", log.Run)
	a.tokens = tokens.Open(a.Kafka, a.TokensTopic(), a.log)
	if err = a.tokens.Load(ctx); err != nil {
		a.log.Warn("cannot load API tokens yet; rejecting tokens until they are loaded", "error", err)
	}
	parts.start("API tokens", a.tokens.Run)
	if err == nil && a.Access.Issuer == "" && a.Access.TokensFile == "" && len(a.tokens.List()) == 0 {
		a.invitation = api.NewInvitation(time.Now())
		a.log.Warn("sign-in is required, but there is no API token yet; open the link for the first admin, " +
			"or create one with: weir tokens create NAME --role admin")
	}
	return nil
}

// invite returns the lines with the link for the first admin, or "" if there is none. They are printed, not logged,
// because logs often have more readers.
func (a *app) invite(dashboard string) string {
	if a.invitation == nil {
		return ""
	}
	return "to become the first admin, open this link; it works once, for a day:\n  " +
		a.invitation.Link(cmp.Or(strings.TrimRight(a.Serve.PublicURL, "/"), dashboard)) + "\n"
}

// addressOf returns the URL of the view server that listens on ln.
func (a *app) addressOf(ln net.Listener) string {
	if a.certificate != nil {
		return "https://" + ln.Addr().String()
	}
	return "http://" + ln.Addr().String()
}

// openCertificate loads the view server's TLS certificate, if one is configured.
func (a *app) openCertificate() (err error) {
	a.certificate, err = openCertificate("serve.tls_cert_file", a.Serve.TLSCertFile, a.Serve.TLSKeyFile, a.log)
	return err
}

// openCertificate loads a TLS certificate, or returns nil if certFile is empty. Errors start with the setting's name.
func openCertificate(setting, certFile, keyFile string, log *slog.Logger) (*certificate, error) {
	if certFile == "" {
		return nil, nil
	}
	c := &certificate{certFile: certFile, keyFile: keyFile, log: log}
	if err := c.read(); err != nil {
		return nil, fmt.Errorf("%s: %w", setting, err)
	}
	return c, nil
}

// certificate is an HTTP server's TLS certificate. It is reloaded when its files change.
type certificate struct {
	certFile, keyFile string
	log               *slog.Logger

	mu      sync.Mutex
	current *tls.Certificate
	version string // filesVersion at the last load
	checked time.Time
}

// checkCertificateEvery is the minimum time between checks for changed certificate files.
const checkCertificateEvery = time.Second

func (c *certificate) config() *tls.Config {
	// HTTP/2 is off because it allows many requests per connection, which would bypass the connection limit.
	return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.get(time.Now()), nil }}
}

// get returns the most recent certificate that loaded successfully.
func (c *certificate) get(now time.Time) *tls.Certificate {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now.Sub(c.checked) < checkCertificateEvery {
		return c.current
	}
	c.checked = now
	if version := c.filesVersion(); version != c.version {
		if err := c.read(); err != nil {
			c.log.Error("cannot reload the TLS certificate; keeping the previous one", "error", err)
			return c.current
		}
		c.log.Info("TLS certificate reloaded", "file", c.certFile, "expires", c.current.Leaf.NotAfter)
	}
	return c.current
}

func (c *certificate) read() error {
	c.version = c.filesVersion()
	pair, err := tls.LoadX509KeyPair(c.certFile, c.keyFile)
	if err != nil {
		return err
	}
	c.current = &pair
	return nil
}

// filesVersion returns a string that changes when either file does. It follows symlinks, because Kubernetes updates a
// secret by swapping one.
func (c *certificate) filesVersion() (version string) {
	for _, name := range []string{c.certFile, c.keyFile} {
		if info, err := os.Stat(name); err == nil {
			version += fmt.Sprint(info.ModTime().UnixNano(), " ", info.Size(), " ")
		}
	}
	return version
}
