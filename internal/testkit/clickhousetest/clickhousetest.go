// Package clickhousetest runs ClickHouse's own engine, chdb, behind a small server that follows ClickHouse's documented
// HTTP interface. It runs one statement at a time, and has no cluster.
package clickhousetest

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"weir/internal/testkit/kafkatest"
)

//go:embed engine.py
var script string

const maxFieldBytes = 128 << 10 // http_max_field_value_size

// Server is a running engine.
type Server struct {
	URL string // without a database, which is the URL's path
	Dir string // has the engine's files

	intercept atomic.Pointer[func(sql string) bool]
	mu        sync.Mutex
	requests  *json.Encoder
	responses *json.Decoder
}

// Start starts a server that lasts until the test ends. It takes about a second of CPU, so share it between subtests,
// and give each its own database.
func Start(t testing.TB) *Server {
	t.Helper()
	python := kafkatest.Python(t, "chdb")
	s, stop, err := Launch(python, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return s
}

// Launch starts a server outside a test, with a Python that has chdb and a folder that the caller deletes afterwards.
func Launch(python, dir string) (s *Server, stop func(), err error) {
	s = &Server{Dir: dir}
	engine := exec.Command(python, "-c", script, filepath.Join(s.Dir, "db"))
	engine.Stderr = os.Stderr
	in, inErr := engine.StdinPipe()
	out, outErr := engine.StdoutPipe()
	if err := errors.Join(inErr, outErr, engine.Start()); err != nil {
		return nil, nil, err
	}
	s.requests, s.responses = json.NewEncoder(in), json.NewDecoder(out)
	front := httptest.NewServer(s)
	s.URL = front.URL
	return s, func() {
		front.Close()
		_ = engine.Process.Kill() // its files are deleted anyway
		_ = engine.Wait()
	}, nil
}

// Intercept calls allow before each statement, and drops the connection instead of running it if that returns false.
// It may block, and make requests itself. Nil allows all.
func (s *Server) Intercept(allow func(sql string) bool) { s.intercept.Store(&allow) }

// SetAway makes the server drop all connections, or work again with the same data.
func (s *Server) SetAway(isAway bool) { s.Intercept(func(string) bool { return !isAway }) }

// SQL runs a statement, and returns its result in the format TabSeparated, without the last line break.
func (s *Server) SQL(t testing.TB, sql string) string {
	t.Helper()
	body, err := s.run(url.Values{"query": {sql}}, nil)
	if err != nil {
		t.Fatalf("%v\n%s", err, sql)
	}
	return strings.TrimSuffix(string(body), "\n")
}

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	fields, data, err := readRequest(r)
	if allow := s.intercept.Load(); allow != nil && *allow != nil && !(*allow)(strings.Join(fields["query"], "")) {
		panic(http.ErrAbortHandler)
	}
	var body []byte
	if err == nil {
		body, err = s.run(fields, data)
	}
	if err != nil {
		var code int
		if _, notEngine := fmt.Sscanf(err.Error(), "Code: %d", &code); notEngine == nil {
			w.Header().Set("X-ClickHouse-Exception-Code", fmt.Sprint(code))
		}
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_, _ = w.Write(body) // the client may have gone
}

// readRequest returns the fields of the URL and of a form, or else the body as the data of an insert.
func readRequest(r *http.Request) (fields url.Values, data []byte, err error) {
	fields = r.URL.Query()
	form, err := r.MultipartReader()
	if err != nil {
		data, err = io.ReadAll(r.Body)
		return fields, data, err
	}
	values, err := form.ReadForm(1 << 30)
	if err != nil {
		return fields, nil, err
	}
	for name, all := range values.Value {
		for _, value := range all {
			if fields.Add(name, value); len(value) > maxFieldBytes {
				//lint:ignore ST1005 this is how ClickHouse writes its errors
				return fields, nil, errors.New("Code: 1000. HTML Form Exception: Field value too long")
			}
		}
	}
	return fields, nil, nil
}

func (s *Server) run(fields url.Values, data []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sql := strings.Join(fields["query"], "")
	params, settings := map[string]string{}, map[string]string{"max_threads": "1"}
	for name := range fields {
		switch param, isParam := strings.CutPrefix(name, "param_"); {
		case isParam:
			params[param] = fields.Get(name)
		case name != "query" && name != "default_format" && name != "wait_end_of_query" && name != "readonly":
			settings[name] = fields.Get(name) // readonly would last for the whole session
		}
	}
	if len(data) > 0 {
		file := filepath.Join(s.Dir, "insert")
		if err := os.WriteFile(file, data, 0o600); err != nil {
			return nil, err
		}
		defer os.Remove(file)
		sql = strings.Replace(sql, " FORMAT ", " FROM INFILE '"+file+"' FORMAT ", 1)
	}
	var response struct {
		Body  []byte
		Error string
	}
	err := s.requests.Encode(map[string]any{"sql": sql, "params": params, "settings": settings,
		"format": cmp.Or(fields.Get("default_format"), "TabSeparated")})
	if err == nil {
		err = s.responses.Decode(&response)
	}
	if err == nil && response.Error != "" {
		err = errors.New(response.Error)
	}
	return response.Body, err
}
