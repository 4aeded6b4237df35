package dashboard

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

// The modules and the libraries are sent as a few scripts: one with what every page needs, and one for each page that app.js imports when
// it is gone to. That is half as much as the modules would be, and a page waits for no other. They stay modules in the source, and
// nothing is built beforehand: the server joins and minifies them when it starts.

// bundle holds the scripts by name, and esbuild's description of their modules and imports, as JSON.
type bundle struct {
	scripts  map[string][]byte
	metafile string
}

// entry is the script that the page begins with.
const entry = "all.js"

// lazy is esbuild's namespace for the modules that are imported on demand.
const lazy = "lazy"

// sources are the dashboard's files, with its TypeScript compiled: page.tsx is read as page.js.
type sources struct{ fs.FS }

// ReadFile implements fs.ReadFileFS.
func (s sources) ReadFile(name string) ([]byte, error) {
	data, err := fs.ReadFile(s.FS, name)
	if module, isScript := strings.CutSuffix(name, ".js"); isScript && errors.Is(err, fs.ErrNotExist) {
		for ext, loader := range typescript {
			if source, missing := fs.ReadFile(s.FS, module+ext); missing == nil {
				return compile(module+ext, source, loader)
			}
		}
	}
	return data, err
}

var typescript = map[string]api.Loader{".ts": api.LoaderTS, ".tsx": api.LoaderTSX}

// moduleOf is the name under which a file is imported and sent.
func moduleOf(file string) string {
	if ext := path.Ext(file); typescript[ext] != api.LoaderNone {
		return strings.TrimSuffix(file, ext) + ".js"
	}
	return file
}

func compile(name string, source []byte, loader api.Loader) ([]byte, error) {
	result := api.Transform(string(source), api.TransformOptions{
		Loader: loader, Sourcefile: name, Target: api.ES2022, Charset: api.CharsetUTF8,
		JSXFactory: "h", JSXFragment: "Fragment", LogLevel: api.LogLevelSilent,
	})
	return result.Code, mistakes(name, result.Errors, result.Warnings)
}

// mistakes are what esbuild found, with their places; nil if it found none.
func mistakes(name string, found ...[]api.Message) error {
	var errs []error
	for _, e := range slices.Concat(found...) {
		where := name
		if e.Location != nil {
			where = fmt.Sprintf("%s:%d", strings.TrimPrefix(e.Location.File, "embedded:"), e.Location.Line)
		}
		errs = append(errs, fmt.Errorf("%s: %s", where, e.Text))
	}
	return errors.Join(errs...)
}

// pack bundles the named module and everything that it imports. Imports are relative paths, or keys of libraries,
// which maps library names to files.
func pack(files fs.FS, name string, libraries map[string]string) (bundle, error) {
	result := api.Build(api.BuildOptions{
		EntryPointsAdvanced: []api.EntryPoint{{InputPath: "./" + name, OutputPath: strings.TrimSuffix(entry, ".js")}},
		Bundle:              true, Splitting: true, Outdir: "/", ChunkNames: "part-[hash]", Metafile: true,
		Format: api.FormatESModule, Target: api.ES2022, Charset: api.CharsetUTF8,
		MinifyWhitespace: true, MinifyIdentifiers: true, MinifySyntax: true,
		LegalComments: api.LegalCommentsNone, // the licences are served beside the libraries
		TreeShaking:   api.TreeShakingTrue,
		LogLevel:      api.LogLevelSilent,
		Plugins: []api.Plugin{{Name: "embedded", Setup: func(b api.PluginBuild) {
			b.OnResolve(api.OnResolveOptions{Filter: ".*"}, func(a api.OnResolveArgs) (api.OnResolveResult, error) {
				return resolve(a, libraries)
			})
			b.OnLoad(api.OnLoadOptions{Filter: ".*", Namespace: lazy}, func(a api.OnLoadArgs) (api.OnLoadResult, error) {
				text, err := withShell(files, name, a.Path)
				return api.OnLoadResult{Contents: &text, Loader: api.LoaderJS}, err
			})
			b.OnLoad(api.OnLoadOptions{Filter: ".*"}, func(a api.OnLoadArgs) (api.OnLoadResult, error) {
				source, err := fs.ReadFile(sources{files}, a.Path)
				if err != nil {
					return api.OnLoadResult{}, err
				}
				text := string(source)
				if dir := path.Dir(a.Path); dir == "." || dir == "app" {
					text = flush(text)
				}
				return api.OnLoadResult{Contents: &text, Loader: api.LoaderJS}, nil
			})
		}}},
	})
	if err := mistakes(name, result.Errors, result.Warnings); err != nil {
		return bundle{}, err
	}
	out := bundle{scripts: map[string][]byte{}, metafile: result.Metafile}
	for _, file := range result.OutputFiles {
		out.scripts[path.Base(file.Path)] = file.Contents
	}
	return out, nil
}

var sharedImport = regexp.MustCompile(`(?m)^import .* from '(\.\./.+)'$`)

// withShell returns a module that exports a lazy one, and imports all that the shell uses from other folders. esbuild
// makes a script for each set of pages that share a module, so those would otherwise be dozens, and compress badly.
func withShell(files fs.FS, shell, module string) (string, error) {
	source, err := fs.ReadFile(sources{files}, shell)
	root, text := "./"+strings.Repeat("../", strings.Count(module, "/")), ""
	for _, m := range sharedImport.FindAllStringSubmatch(string(source), -1) {
		text += fmt.Sprintf("import %q\n", root+path.Join(path.Dir(shell), m[1]))
	}
	return text + fmt.Sprintf("export * from %q", root+module), err
}

var styleLink = regexp.MustCompile(`<link rel="stylesheet" href="(.+)">\n`)

// joinStyles joins a page's style sheets in their order, and returns the page with one link, to /all.css. Loading them
// one by one would cost the browser a fifth of its CPU time for the page.
func joinStyles(page []byte) (joined, styles []byte) {
	links := styleLink.FindAllSubmatch(page, -1)
	for _, link := range links {
		styles = append(styles, read("web"+string(link[1]))...)
	}
	page = bytes.Replace(page, links[0][1], []byte("/all.css"), 1)
	for _, link := range links[1:] {
		page = bytes.Replace(page, link[0], nil, 1)
	}
	return page, styles
}

func resolve(a api.OnResolveArgs, libraries map[string]string) (api.OnResolveResult, error) {
	to := libraries[a.Path]
	switch {
	case strings.HasPrefix(a.Path, "./"), strings.HasPrefix(a.Path, "../"):
		to = path.Join(path.Dir(a.Importer), a.Path)
	case to == "":
		return api.OnResolveResult{}, fmt.Errorf(
			"unknown library %s: use a path that starts with ./ or ../, or a name from the import map in index.html", a.Path)
	}
	if a.Kind == api.ResolveJSDynamicImport {
		return api.OnResolveResult{Path: to, Namespace: lazy}, nil
	}
	return api.OnResolveResult{Path: to, Namespace: "embedded"}, nil
}

// betweenTags are the ends of lines in templates at which nothing is shown.
var betweenTags = strings.NewReplacer(">\n<", "><", ">\n${", ">${", "}\n<", "}<")

// flush takes the indentation away, which templates would carry into the script, and the ends of lines between their tags. Our modules hold
// no text in which either means anything.
func flush(source string) string {
	lines := strings.Split(source, "\n")
	for i, line := range lines {
		lines[i] = strings.TrimLeft(line, " ")
	}
	return betweenTags.Replace(strings.Join(lines, "\n"))
}
