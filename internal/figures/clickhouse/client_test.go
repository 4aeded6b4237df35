package clickhouse

import (
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/views/sink"
)

func TestTLSAndLogin(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "weir" || password != "s3cret" {
			http.Error(w, "Code: 516. DB::Exception: weir: Authentication failed", http.StatusForbidden)
		} else if r.FormValue("param_n") == "1" {
			_, _ = io.WriteString(w, "\x01\x01n\x05Int16\xfe\xff")
		} else {
			_, _ = io.WriteString(w, "\x01\x01n\x05Int16\xfe")
		}
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	file := func(text string) string {
		path := filepath.Join(t.TempDir(), "file")
		check(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	ca := file(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	for _, c := range []struct {
		ca, password string
		n            int
		want         string
	}{{ca, "s3cret\n", 1, ""}, {"", "s3cret", 1, "unknown authority"}, {ca, "s3cret-2", 1, "Authentication failed"},
		{ca, "s3cret", 2, "incomplete response"}} {
		db, err := Open(sink.ClickHouse{URL: strings.Replace(server.URL, "//", "//weir@", 1), CAFile: c.ca,
			PasswordFile: file(c.password)})
		check(t, err)
		var got int64
		err = db.Query(t.Context(), "SELECT", Params{"n": c.n},
			func(row []Value) error { got = row[0].Number; return nil })
		if c.want == "" && (err != nil || got != -2) || c.want != "" && (!errors.Is(err, ErrUnavailable) ||
			!strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "s3cret")) {
			t.Errorf("got %d and %v, want %q", got, err, c.want)
		}
		db.Close()
	}
}

func TestAnInvalidURLIsNeverQuoted(t *testing.T) {
	for _, url := range []string{"https://weir:s3cret@host/weir", "https://host/?password=s3cret", "tcp://s3cret:9000",
		"https://weir:s3cret%@host", "https://host/s3cret`"} {
		if _, err := Open(sink.ClickHouse{URL: url}); err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: got %v", url, err)
		}
	}
}

func TestChunksFitIntoAParameter(t *testing.T) {
	ids := slices.Repeat([]string{"o-1", "größe'\n", ""}, 10_000)
	chunks := Chunks(ids)
	for _, chunk := range chunks {
		if n := len(appendParam(nil, chunk)); n > MaxParamBytes {
			t.Errorf("a chunk has %d bytes", n)
		}
	}
	if len(chunks) != 3 || !slices.Equal(slices.Concat(chunks...), ids) {
		t.Errorf("got %d chunks, or other ids", len(chunks))
	}
}
