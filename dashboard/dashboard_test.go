package dashboard_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"weir/dashboard"
)

// root is the handler of all tests that need no other: making one compiles and compresses every file.
var root = sync.OnceValue(func() http.Handler { return dashboard.Handler("") })

func get(path string, header ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodGet, path, nil)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	root().ServeHTTP(w, r)
	return w
}

func TestPagesAndFiles(t *testing.T) {
	for path, kind := range map[string]string{
		"/": "text/html", "/orders/o-1": "text/html", "/app/app.js": "text/javascript", "/vendor/preact.mjs": "text/javascript", "/weir.css": "text/css", "/icon.svg": "image/svg+xml",
	} {
		if w := get(path); w.Code != 200 || !strings.HasPrefix(w.Header().Get("Content-Type"), kind) {
			t.Errorf("%s: %d %s", path, w.Code, w.Header().Get("Content-Type"))
		}
	}
	for _, path := range []string{"/nothing.js", "/../dashboard.go", "/web/index.html"} {
		if w := get(path); w.Code != 404 {
			t.Errorf("%s: %d, want 404", path, w.Code)
		}
	}
	r := httptest.NewRecorder()
	root().ServeHTTP(r, httptest.NewRequest(http.MethodPost, "/", nil))
	if r.Code != http.StatusMethodNotAllowed {
		t.Errorf("POST: %d", r.Code)
	}
}

func TestFilesAreAskedForOnceAndCompressed(t *testing.T) {
	plain := get("/app/app.js")
	packed := get("/app/app.js", "Accept-Encoding", "br, gzip")
	z, err := gzip.NewReader(packed.Body)
	if err != nil {
		t.Fatal(err)
	}
	var unpacked bytes.Buffer
	if _, err := unpacked.ReadFrom(z); err != nil {
		t.Fatal(err)
	}
	if packed.Header().Get("Content-Encoding") != "gzip" || !bytes.Equal(unpacked.Bytes(), plain.Body.Bytes()) {
		t.Error("the compressed file differs from the plain one")
	}
	tag, other := plain.Header().Get("ETag"), packed.Header().Get("ETag")
	if tag == other || tag == "" {
		t.Errorf("both forms have the ETag %s", tag)
	}
	for seen, want := range map[string]int{tag: 304, "W/" + tag: 304, `"a", ` + tag: 304, "*": 304, other: 200, `"a"`: 200} {
		if w := get("/app/app.js", "If-None-Match", seen); w.Code != want || want == 304 && w.Body.Len() > 0 {
			t.Errorf("If-None-Match %s: %d, want %d", seen, w.Code, want)
		}
	}
	for accept, want := range map[string]string{"gzip;q=0": "", "gzip; q=0.0, *": "", "*": "gzip", "*;q=0": "", "br": "", "GZIP;q=0.5": "gzip"} {
		if got := get("/app/app.js", "Accept-Encoding", accept).Header().Get("Content-Encoding"); got != want {
			t.Errorf("Accept-Encoding %s: %q, want %q", accept, got, want)
		}
	}
}

// The policy must name the inline scripts that the page has, and allow no other origin.
func TestContentSecurityPolicy(t *testing.T) {
	policy := get("/").Header().Get("Content-Security-Policy")
	if n := strings.Count(policy, "'sha256-"); n != 2 {
		t.Errorf("%d inline scripts are allowed: %s", n, policy)
	}
	if strings.Contains(policy, "unsafe") || strings.Contains(policy, "http") || !strings.Contains(policy, "default-src 'none'") {
		t.Errorf("the policy is too wide: %s", policy)
	}
}

// Everything that the page needs is in the binary.
func TestNothingIsLoadedFromElsewhere(t *testing.T) {
	elsewhere := regexp.MustCompile(`(?i)(?:src|href|from|import|url|fetch)\s*[=(]?\s*['"(]\s*(?:https?:)?//[a-z]`)
	check := func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.Contains(path, "vendor") {
			return err
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if m := elsewhere.Find(data); m != nil {
			t.Errorf("%s loads from elsewhere: %s", path, m)
		}
		return nil
	}
	if err := errors.Join(filepath.WalkDir("web", check), filepath.WalkDir("storybook", check)); err != nil {
		t.Fatal(err)
	}
}

func TestVendoredFilesAreAsPublished(t *testing.T) {
	f, err := os.Open("web/vendor/SHA256SUMS")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	pinned := map[string]string{}
	for s := bufio.NewScanner(f); s.Scan(); {
		sum, name, ok := strings.Cut(s.Text(), "  ")
		if !ok {
			t.Fatalf("line %q", s.Text())
		}
		pinned[name] = sum
	}
	var found []string
	err = filepath.WalkDir("web/vendor", func(path string, d fs.DirEntry, err error) error {
		name := strings.TrimPrefix(filepath.ToSlash(path), "web/vendor/")
		if err != nil || d.IsDir() || name == "SHA256SUMS" || name == "README.md" {
			return err
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		sum := sha256.Sum256(data)
		if hex.EncodeToString(sum[:]) != pinned[name] {
			t.Errorf("%s is not what SHA256SUMS pins", name)
		}
		found = append(found, name)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for name := range pinned {
		if !slices.Contains(found, name) {
			t.Errorf("%s is pinned but missing", name)
		}
	}
	for _, library := range []string{"preact-1", "preact-signals-core", "preact-signals-2", "htm"} {
		if !slices.ContainsFunc(found, func(n string) bool { return strings.HasPrefix(n, "licences/"+library) }) {
			t.Errorf("the licence of %s is missing", library)
		}
	}
}

// Behind a proxy that serves weir under a path, the page loads everything from there.
func TestThePageUnderAPath(t *testing.T) {
	w := httptest.NewRecorder()
	dashboard.Handler("/tools/we ir").ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/orders/o-1", nil))
	index := w.Body.String()
	for _, m := range regexp.MustCompile(`(?:src|href|":)="?"(/[^"]*)"`).FindAllStringSubmatch(index, -1) {
		if !strings.HasPrefix(m[1], "/tools/we%20ir/") {
			t.Errorf("the page asks for %s", m[1])
		}
	}
	sum := sha256.Sum256([]byte(regexp.MustCompile(`(?s)<script type="importmap">(.*?)</script>`).FindStringSubmatch(index)[1]))
	if policy := w.Header().Get("Content-Security-Policy"); !strings.Contains(policy, base64.StdEncoding.EncodeToString(sum[:])) {
		t.Errorf("the policy refuses the import map: %s", policy)
	}
}

func TestOnlyTheLibraryIsForPagesOfOtherOrigins(t *testing.T) {
	for path, want := range map[string]string{"/live.js": "*", "/app/app.js": "", "/": ""} {
		if got := get(path).Header().Get("Access-Control-Allow-Origin"); got != want {
			t.Errorf("%s is for %q, want %q", path, got, want)
		}
	}
}

// The page begins with one script, which loads the others.
func TestThePageLoadsOneScript(t *testing.T) {
	index := get("/").Body.String()
	if found := regexp.MustCompile(`(?:src|href)="(/[^"]+js)"`).FindAllStringSubmatch(index, -1); len(found) != 1 || found[0][1] != "/all.js" {
		t.Fatalf("the page loads %v", found)
	}
	if w := get("/all.js", "Accept-Encoding", "gzip"); w.Code != 200 || w.Header().Get("Content-Encoding") != "gzip" {
		t.Errorf("%d %v", w.Code, w.Header())
	}
}

func TestThePageLoadsItsStyleSheetsAsOne(t *testing.T) {
	source, err := os.ReadFile("web/index.html")
	if err != nil {
		t.Fatal(err)
	}
	sheet := regexp.MustCompile(`/[^"]+\.css`)
	if found := sheet.FindAllString(get("/").Body.String(), -1); !slices.Equal(found, []string{"/all.css"}) {
		t.Errorf("the page loads %v", found)
	}
	want := ""
	for _, name := range sheet.FindAllString(string(source), -1) {
		want += get(name).Body.String()
	}
	if got := get("/all.css").Body.String(); got != want {
		t.Errorf("/all.css has %d bytes, which differ from the %d of the style sheets", len(got), len(want))
	}
}
