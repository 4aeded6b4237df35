package remote

import (
	"context"
	"crypto/tls"
	"io"
	"log"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

var oldSecret, newSecret = strings.Repeat("o", minSecret), strings.Repeat("n", minSecret)

func settings(t *testing.T, secrets ...string) *tls.Config {
	t.Helper()
	config, err := TLS(secrets)
	if err != nil {
		t.Fatal(err)
	}
	return config
}

// ask sends a query to a new server, and reports whether the server saw it.
func ask(t *testing.T, client, server *tls.Config) (arrived bool, err error) {
	t.Helper()
	var seen atomic.Bool
	s := httptest.NewUnstartedServer(Handler(func(q Query) Answer {
		seen.Store(true)
		return Answer{Rows: []Row{{Key: q.Key}}}
	}))
	s.TLS, s.EnableHTTP2, s.Config.ErrorLog = server, true, log.New(io.Discard, "", 0)
	s.StartTLS()
	defer s.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	const key = "o-1\x00\xff"
	answers, err := NewClient(client).Ask(ctx, s.Listener.Addr().String(), Query{Key: key})
	if err == nil && answers[0].Rows[0].Key != key {
		t.Errorf("got %+v, want the key %q", answers, key)
	}
	return seen.Load(), err
}

func TestBothSidesMustKnowTheSecret(t *testing.T) {
	trusting := func(secret string) *tls.Config { // it accepts any peer, as an intruder would
		config := settings(t, secret)
		config.VerifyConnection = nil
		return config
	}
	anonymous := trusting(newSecret)
	anonymous.Certificates = nil
	copied := trusting(newSecret) // it shows the right certificate, which is public, but lacks its key
	copied.Certificates[0].Certificate = settings(t, oldSecret).Certificates[0].Certificate
	for name, intruder := range map[string]*tls.Config{
		"another secret": trusting(newSecret), "no certificate": anonymous, "a copied certificate": copied,
	} {
		if arrived, err := ask(t, intruder, settings(t, oldSecret)); arrived || err == nil {
			t.Errorf("a client with %s was answered", name)
		}
		if arrived, err := ask(t, settings(t, oldSecret), intruder); arrived || err == nil {
			t.Errorf("a server with %s was asked", name)
		}
	}
}

func TestSecretsRotateWithoutAGap(t *testing.T) {
	steps := [][]string{{oldSecret}, {oldSecret, newSecret}, {newSecret, oldSecret}, {newSecret}}
	for i, next := range steps[1:] {
		for _, pair := range [][2][]string{{steps[i], next}, {next, steps[i]}} {
			if _, err := ask(t, settings(t, pair[0]...), settings(t, pair[1]...)); err != nil {
				t.Errorf("step %d: %v", i+1, err)
			}
		}
	}
}

func TestShortSecretsAreRefused(t *testing.T) {
	for _, secrets := range [][]string{nil, {"password"}, {oldSecret, "password"}} {
		if _, err := TLS(secrets); err == nil || strings.Contains(err.Error(), "password") {
			t.Errorf("%q: got %v, want an error without the secret", secrets, err)
		}
	}
}
