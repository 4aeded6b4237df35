package dashboard

import (
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// importGraph maps each module to the modules that it imports, by their paths below web.
type importGraph map[string][]string

// The pattern is matched against the source, because esbuild drops type imports, which count here too.
var relativeImport = regexp.MustCompile(`\b(?:from|import)\s*\(?\s*['"](\.\.?/[^'"]+)['"]`)

// readImports returns the import graph of the scripts in the folder web, without the libraries.
func readImports(t *testing.T, files fs.FS) importGraph {
	t.Helper()
	graph := importGraph{}
	err := fs.WalkDir(files, "web", func(file string, _ fs.DirEntry, err error) error {
		if file == "web/vendor" {
			return fs.SkipDir
		}
		module := moduleOf(strings.TrimPrefix(file, "web/"))
		if err != nil || path.Ext(module) != ".js" {
			return err
		}
		source, err := fs.ReadFile(files, file)
		graph[module] = nil
		for _, m := range relativeImport.FindAllStringSubmatch(string(source), -1) {
			graph[module] = append(graph[module], path.Join(path.Dir(module), m[1]))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return graph
}

// chain returns the shortest chain of imports from start to a module that matches, or nil if there is none.
func (g importGraph) chain(start string, matches func(module string) bool) []string {
	seen := map[string]bool{}
	for queue := [][]string{{start}}; len(queue) > 0; queue = queue[1:] {
		for _, next := range g[queue[0][len(queue[0])-1]] {
			chain := append(slices.Clone(queue[0]), next)
			if matches(next) {
				return chain
			}
			if !seen[next] {
				seen[next] = true
				queue = append(queue, chain)
			}
		}
	}
	return nil
}

// violations describes each module that breaks an import rule, directly or through other modules.
func (g importGraph) violations() []string {
	var found []string
	for _, module := range slices.Sorted(maps.Keys(g)) {
		report := func(problem string, matches func(string) bool) {
			if chain := g.chain(module, matches); chain != nil {
				found = append(found, problem+": "+strings.Join(chain, " → "))
			}
		}
		report("import cycle", func(m string) bool { return m == module })
		ofOtherPage := func(m string) bool { return pageName(m) != "" && pageName(m) != pageName(module) }
		if strings.HasPrefix(module, "ui/") {
			report("ui imports a page", ofOtherPage)
		} else if pageName(module) != "" {
			report("page imports another page (move the shared code to ui/)", ofOtherPage)
		}
	}
	return found
}

// folderCycles returns a chain of imports for each folder that depends on itself through other folders.
func (g importGraph) folderCycles() []string {
	folders := importGraph{}
	for _, module := range slices.Sorted(maps.Keys(g)) {
		for _, imported := range g[module] {
			if from, to := path.Dir("web/"+module), path.Dir("web/"+imported); from != to {
				folders[from] = append(folders[from], to)
			}
		}
	}
	var found []string
	for _, folder := range slices.Sorted(maps.Keys(folders)) {
		if chain := folders.chain(folder, func(f string) bool { return f == folder }); chain != nil {
			found = append(found, strings.Join(chain, " → "))
		}
	}
	return found
}

// pageName returns NAME for a module in pages/NAME/, and "" for any other.
func pageName(module string) string {
	rest, inPages := strings.CutPrefix(module, "pages/")
	if !inPages {
		return ""
	}
	name, _, _ := strings.Cut(rest, "/")
	return name
}

func TestImportsGoOneWay(t *testing.T) {
	for _, violation := range readImports(t, web).violations() {
		t.Error(violation)
	}
}

func TestFoldersDontImportEachOther(t *testing.T) {
	for _, cycle := range readImports(t, web).folderCycles() {
		t.Errorf("import cycle between folders: %s (imports go from app to pages to ui to web)", cycle)
	}
}

func TestFolderCyclesAreFound(t *testing.T) {
	graph := importGraph{"app/app.js": {"a.js"}, "a.js": {"b.js", "ui/one.js"}, "ui/two.js": {"b.js"}}
	want := []string{"web → web/ui → web", "web/ui → web → web/ui"}
	if got := graph.folderCycles(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestImportViolationsAreFound(t *testing.T) {
	files := fstest.MapFS{}
	for name, source := range map[string]string{
		"pages/a/a.tsx":    "import './part.js'\nimport { x } from '../../old.js'",
		"pages/a/part.tsx": "",
		"pages/b/b.tsx":    "",
		"old.js":           "import('./pages/b/b.js')",
		"ui/one.ts":        "import { y } from './two.js'",
		"ui/two.ts":        "import type { Z } from './one.js'",
		"ui/three.ts":      "export { x } from '../pages/b/b.js'",
	} {
		files["web/"+name] = &fstest.MapFile{Data: []byte(source)}
	}
	want := []string{
		"page imports another page (move the shared code to ui/): pages/a/a.js → old.js → pages/b/b.js",
		"import cycle: ui/one.js → ui/two.js → ui/one.js",
		"ui imports a page: ui/three.js → pages/b/b.js",
		"import cycle: ui/two.js → ui/one.js → ui/two.js",
	}
	if got := readImports(t, files).violations(); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestEveryModuleIsImported(t *testing.T) {
	graph := readImports(t, web)
	if len(graph) < 10 {
		t.Fatalf("found only %d modules", len(graph))
	}
	for module := range graph {
		if module != "app/app.js" && graph.chain("app/app.js", func(m string) bool { return m == module }) == nil {
			t.Errorf("%s is unused: import it, or delete it", module)
		}
	}
}

// The type checker and the linters only look at TypeScript.
func TestPagesAndUIAreTypeScript(t *testing.T) {
	for module := range readImports(t, web) {
		if _, err := fs.Stat(web, "web/"+module); err == nil && path.Dir(module) != "." && path.Dir(module) != "app" {
			t.Errorf("%s is JavaScript: use .ts or .tsx", module)
		}
	}
}
