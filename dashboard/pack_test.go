package dashboard

import (
	"encoding/json"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func packedFrom(t *testing.T, files map[string]string) (bundle, error) {
	t.Helper()
	in := fstest.MapFS{"vendor/lib.mjs": {Data: []byte("export const lib = () => '  from the library'")}}
	for name, source := range files {
		in[name] = &fstest.MapFile{Data: []byte(source)}
	}
	return pack(in, "a.js", map[string]string{"lib": "vendor/lib.mjs"})
}

func TestModulesAndLibrariesBecomeOneScript(t *testing.T) {
	got, err := packedFrom(t, map[string]string{
		"a.js": "// A comment.\nimport { x as y } from './b.js'\nimport { lib } from 'lib'\n\nconsole.log(y, lib(), `one\n    two`)\n",
		"b.js": "/** Doc. */\nexport const x = 'from b', unused = 'nobody asks for this'\n",
	})
	if err != nil {
		t.Fatal(err)
	}
	script := string(got.scripts[entry])
	for _, want := range []string{"from b", "  from the library", "one\ntwo"} {
		if !strings.Contains(script, want) {
			t.Errorf("%q is not in the script:\n%s", want, script)
		}
	}
	for _, not := range []string{"comment", "Doc", "import", "nobody asks"} {
		if strings.Contains(script, not) {
			t.Errorf("%q is in the script:\n%s", not, script)
		}
	}
	if modules := got.describe(t).Inputs; len(modules) != 3 {
		t.Errorf("made of %v, want three modules", modules)
	}
}

func TestTypeScriptIsPackedAsItIs(t *testing.T) {
	files := map[string]string{
		"a.js":     "import { Page } from './page.js'\nconsole.log(Page)\n",
		"html.js":  "export const h = (...all) => all\n",
		"page.tsx": "import { h } from './html.js'\nexport const Page = (p: { name: string }) => <b class=\"x\">{p.name}</b>\n",
	}
	got, err := packedFrom(t, files)
	if err != nil {
		t.Fatal(err)
	}
	if script := string(got.scripts[entry]); !strings.Contains(script, `("b",{class:"x"}`) {
		t.Errorf("the script is:\n%s", script)
	}
	files["page.tsx"] = "\nconst Page: = 1"
	if _, err := packedFrom(t, files); err == nil || !strings.Contains(err.Error(), "page.tsx:2") {
		t.Errorf("a mistake is reported as: %v", err)
	}
}

func TestImportsReachParentFolders(t *testing.T) {
	got, err := packedFrom(t, map[string]string{
		"a.js":             "import { page } from './pages/one/one.js'\nconsole.log(page)\n",
		"pages/one/one.ts": "import { part } from '../../ui/part.js'\nexport const page: string = part\n",
		"ui/part.ts":       "export const part = 'a shared part'\n",
	})
	if err != nil {
		t.Fatal(err)
	}
	if script := string(got.scripts[entry]); !strings.Contains(script, "a shared part") {
		t.Errorf("the script lacks ui/part.ts:\n%s", script)
	}
}

// A page that is imported when it is gone to is a script of its own, and what both need is in a third.
func TestPagesAreScriptsOfTheirOwn(t *testing.T) {
	got, err := packedFrom(t, map[string]string{
		"a.js":    "import { both } from './both.js'\nconsole.log(both, import('./page.js'))\n",
		"page.js": "import { both } from './both.js'\nexport const page = () => 'the page' + both\n",
		"both.js": "export const both = 'what both need'\n",
	})
	if err != nil {
		t.Fatal(err)
	}
	if all := got.describe(t).with(entry); len(all) != 2 || len(got.scripts) != 3 {
		t.Fatalf("%d scripts, of which %v are loaded at once", len(got.scripts), all)
	}
	for _, name := range got.describe(t).with(entry) {
		if strings.Contains(string(got.scripts[name]), "the page") {
			t.Errorf("%s has the page in it", name)
		}
	}
}

// All script that one page loads, whichever it is, stays small enough to be there before anybody waits.
func TestScriptsStaySmall(t *testing.T) {
	all, total := packed(), 0
	described := all.describe(t)
	size := func(names []string) (n int) {
		for _, name := range names {
			n += len(scripts()["/"+name].gzipped())
		}
		return n
	}
	for name := range all.scripts {
		total += len(scripts()["/"+name].gzipped())
		of := described.with(entry)
		for _, more := range described.with(name) {
			if !slices.Contains(of, more) {
				of = append(of, more)
			}
		}
		if n := size(of); n > 70<<10 || n < 10<<10 {
			t.Errorf("%s: a page with it loads %d bytes of compressed script, at most 70 KiB", name, n)
		} else {
			t.Logf("%s: a page with it loads %d bytes of compressed script", name, n)
		}
	}
	t.Logf("%d bytes at first, %d in all", size(described.with(entry)), total)
}

func TestWhatCannotBePackedIsRefused(t *testing.T) {
	for source, says := range map[string]string{
		"import { x } from './nowhere.js'\nx()":  "a.js:1: open nowhere.js: file does not exist",
		"\nimport x from 'react'\nx()":           "a.js:2: unknown library react",
		"import { y } from './b.js'\ny()":        "a.js:1: No matching export in \"embedded:b.js\" for import \"y\"",
		"import { x } from '../b.js'\nx()":       "a.js:1: open ../b.js: file does not exist",
		"const x = 1\nconst x = 2":               "a.js:2: The symbol \"x\" has already been declared",
		"let x = `never ends":                    "a.js:1: Unterminated string literal",
		"const x = 1\nx = 2\nconsole.log(x)\n\n": "a.js:2",
	} {
		_, err := packedFrom(t, map[string]string{"a.js": source, "b.js": "export const x = 1"})
		if err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: %v, want %q", source, err, says)
		}
	}
}

// description is the part of esbuild's metafile that the tests need.
type description struct {
	Inputs  map[string]struct{}
	Outputs map[string]struct{ Imports []struct{ Path, Kind string } }
}

func (b bundle) describe(t *testing.T) (d description) {
	t.Helper()
	if err := json.Unmarshal([]byte(b.metafile), &d); err != nil {
		t.Fatal(err)
	}
	return d
}

// with returns a script and all that it imports at once, itself first.
func (d description) with(name string) []string {
	list := []string{name}
	for i := 0; i < len(list); i++ {
		for file, output := range d.Outputs {
			for _, imported := range output.Imports {
				next := path.Base(imported.Path)
				if path.Base(file) == list[i] && imported.Kind == "import-statement" && !slices.Contains(list, next) {
					list = append(list, next)
				}
			}
		}
	}
	return list
}

// The example in docs/contributing.md must keep compiling as the modules that it imports change.
func TestThePageInTheManualCanBePacked(t *testing.T) {
	manual, err := os.ReadFile("../docs/contributing.md")
	if err != nil {
		t.Fatal(err)
	}
	_, example, _ := strings.Cut(string(manual), "```tsx\n")
	example, _, found := strings.Cut(example, "```")
	if !found {
		t.Fatal("the manual has no tsx example")
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("web")); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(dir+"/pages/countries", 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir+"/pages/countries/countries.tsx", []byte(example), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := pack(os.DirFS(dir), "pages/countries/countries.js", libraries); err != nil {
		t.Error(err)
	}
}
