package main

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"weir/configs"
	"weir/topology/access"
	"weir/topology/client"
	"weir/topology/testkit/tier"
	"weir/views/tokens"
)

// writeCertificate writes a self-signed certificate for name and 127.0.0.1, and its key.
func writeCertificate(t *testing.T, certFile, keyFile, name string) *x509.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	for file, block := range map[string]*pem.Block{certFile: {Type: "CERTIFICATE", Bytes: der}, keyFile: {Type: "PRIVATE KEY", Bytes: secret}} {
		if err := os.WriteFile(file, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

func TestChangedCertificateIsReloaded(t *testing.T) {
	dir := t.TempDir()
	c := &certificate{certFile: filepath.Join(dir, "tls.crt"), keyFile: filepath.Join(dir, "tls.key"), log: slog.New(slog.DiscardHandler)}
	if err := c.read(); err == nil {
		t.Error("read succeeded although the certificate files are missing")
	}
	first := writeCertificate(t, c.certFile, c.keyFile, "first.example")
	if err := c.read(); err != nil {
		t.Fatal(err)
	}
	ln, err := listen("127.0.0.1:0", "--listen")
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	hello := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.Proto) })
	go func() { ended <- serveHTTP(t.Context(), ln, hello, 10, c, c.log) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	protocol := func(trusted *x509.Certificate) string {
		pool := x509.NewCertPool()
		pool.AddCert(trusted)
		client := &http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}, DisableKeepAlives: true,
			ForceAttemptHTTP2: true}}
		resp, err := client.Get("https://" + ln.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		return string(body)
	}
	if got := protocol(first); got != "HTTP/1.1" {
		t.Errorf("protocol = %q, want HTTP/1.1", got)
	}
	// A container's health check doesn't know the scheme or the certificate's host name, and must still pass.
	if r := weir(t, invocation{args: []string{"health", "--server", "http://" + ln.Addr().String()}}); r.code != 0 {
		t.Errorf("weir health: %s", r.err)
	}
	second := writeCertificate(t, c.certFile, c.keyFile, "the-second.example")
	c.checked = time.Time{}
	protocol(second)
	if err := os.WriteFile(c.keyFile, []byte("no key"), 0o600); err != nil {
		t.Fatal(err)
	}
	c.checked = time.Time{}
	protocol(second) // the last valid certificate stays in use
}

func TestTokensReachAllServersOfACluster(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	brokers := cluster.ListenAddrs()
	weir := func(args ...string) string {
		t.Helper()
		var stdout, stderr bytes.Buffer
		environ := []string{"WEIR_KAFKA_BROKERS=" + strings.Join(brokers, ","), "USER=ops"}
		if code := run(append([]string{"tokens"}, args...),
			system{in: strings.NewReader(""), out: &stdout, err: &stderr, environ: environ}); code != 0 {
			t.Fatalf("%v: exit %d\n%s", args, code, stderr.String())
		}
		return strings.TrimSpace(stdout.String())
	}
	// Start a server before any token exists.
	cfg := configs.Config{Kafka: client.Config{Brokers: brokers}}
	server := tokens.Open(cfg.Kafka, cfg.TokensTopic(), slog.New(slog.DiscardHandler))
	ctx, stop := context.WithCancel(t.Context())
	if err := server.Load(ctx); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error)
	go func() { ended <- server.Run(ctx) }()
	secret := weir("create", "checkout", "--role", "analyst", "--expires", "12h")
	tier.Until(t, "the token", func() bool {
		who, err := server.Identify(secret, time.Now())
		return err == nil && who.Name == "checkout" && who.Role == access.Analyst
	})
	if who, err := server.Identify(secret, time.Now().Add(13*time.Hour)); err == nil {
		t.Errorf("still valid after 13 hours: %+v", who)
	}
	list := weir("list")
	if !strings.Contains(list, "checkout") || !strings.Contains(list, "ops") || strings.Contains(list, secret) {
		t.Errorf("want the token's name and creator, but not its secret, in:\n%s", list)
	}
	id, _, _ := strings.Cut(strings.Split(list, "\n")[1], " ")
	weir("revoke", id)
	tier.Until(t, "the revocation", func() bool { _, err := server.Identify(secret, time.Now()); return err != nil })
	file := filepath.Join(t.TempDir(), "token")
	for range 2 { // the second run reuses the token in the file
		weir("create", "prometheus", "--role", "viewer", "--file", file)
	}
	kept, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	tier.Until(t, "the token in the file", func() bool {
		who, err := server.Identify(strings.TrimSpace(string(kept)), time.Now())
		return err == nil && who.Name == "prometheus"
	})
	// Sign-ins and removals of people are stored in the same topic as tokens.
	other := tokens.Open(cfg.Kafka, cfg.TokensTopic(), slog.New(slog.DiscardHandler))
	began := time.Now()
	if err := errors.Join(other.People.Note(ctx, access.Person{ID: "p-1", Name: "ann", Role: access.Admin,
		SignedIn: began}),
		other.People.End(ctx, access.Ending{Of: "p-1", At: time.Now(), By: "ops"})); err != nil {
		t.Fatal(err)
	}
	tier.Until(t, "the removal", func() bool { return errors.Is(server.People.Check("p-1", "s", began), access.ErrRemoved) })
	if _, removed, err := server.People.Person("p-1"); err != nil || removed.By != "ops" {
		t.Errorf("%+v %v", removed, err)
	}
	if err := other.People.Restore(ctx, access.Ending{Of: "p-1", At: began, Until: time.Now()}); err != nil {
		t.Fatal(err)
	}
	if err := other.People.Note(ctx, access.Person{ID: "p-2", Name: "ben", Role: access.Viewer,
		SignedIn: began}); err != nil {
		t.Fatal(err)
	}
	tier.Until(t, "the cancelled removal", func() bool { return server.People.Check("p-1", "s", began) == nil })
	if list := weir("list"); strings.Contains(list, "ann") {
		t.Errorf("people are listed as tokens: %s", list)
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestPublicServerWithoutSignInWarns(t *testing.T) {
	for listen, warns := range map[string]bool{"0.0.0.0:8080": true, "127.0.0.1:8080": false} {
		var log bytes.Buffer
		a := &app{Loaded: &configs.Loaded{Config: configs.Config{Serve: configs.Serve{Listen: listen}}}, log: slog.New(slog.NewTextHandler(&log, nil))}
		a.followTokens(t.Context(), newStages(a.log)) // doesn't open a listener
		if got := strings.Contains(log.String(), "access.sign_in"); got != warns || len(a.deps().Warnings) > 0 != warns {
			t.Errorf("%s: log %q, warnings for /v1/status %q", listen, log.String(), a.deps().Warnings)
		}
	}
}
