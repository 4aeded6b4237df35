package topology_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// source is a file of the product, in the package with the path dir below the repository.
type source struct {
	dir, name string
	*ast.File
}

func sources(t *testing.T) (all []source) {
	t.Helper()
	for _, p := range ownPackages(t) {
		for _, name := range p.GoFiles {
			f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, source{strings.TrimPrefix(p.ImportPath, "weir/"), name, f})
		}
	}
	return all
}

// Other programs may use any exported name outside cmd and internal, so a released one has to stay for good.
func TestEveryNewPublicNameHasAReason(t *testing.T) {
	known := map[string]bool{}
	for _, line := range linesOf(t, "testdata/released_names.txt") {
		words := strings.Fields(line)
		for _, name := range words[1:] {
			known[words[0]+"."+name] = true
		}
	}
	public := publicNames(sources(t))
	for _, line := range linesOf(t, "testdata/new_names.txt") {
		names, reason, _ := strings.Cut(line, " | ")
		words := strings.Fields(names)
		for _, name := range words[1:] {
			if known[words[0]+"."+name] = true; reason == "" || !slices.Contains(public[words[0]], name) {
				t.Errorf("new_names.txt: %s.%s has no reason, or no longer exists", words[0], name)
			}
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(public)) {
		added := slices.DeleteFunc(public[dir], func(name string) bool { return known[dir+"."+name] })
		if len(added) > 0 {
			t.Errorf("move these names under internal, or add this line to topology/testdata/new_names.txt:\n%s %s | REASON",
				dir, strings.Join(added, " "))
		}
	}
}

// linesOf returns the lines of a file that are neither empty nor comments.
func linesOf(t *testing.T, file string) []string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return regexp.MustCompile(`(?m)^[^#\n].*`).FindAllString(string(text), -1)
}

// publicNames returns the exported names of each public package, with fields and methods as Type.Name. An alias makes
// those of its target public, even if the target is internal.
func publicNames(files []source) map[string][]string {
	names := map[string][]string{}
	for _, f := range files {
		names[f.dir] = append(names[f.dir], f.exported()...)
	}
	public := map[string][]string{}
	for _, f := range files {
		if slices.Contains(strings.Split(f.dir, "/"), "internal") || strings.HasPrefix(f.dir, "cmd/") {
			continue
		}
		all := append(public[f.dir], f.exported()...)
		for alias, target := range f.aliases() {
			for _, name := range names[target[0]] {
				if member, ok := strings.CutPrefix(name, target[1]+"."); ok {
					all = append(all, alias+"."+member)
				}
			}
		}
		slices.Sort(all)
		public[f.dir] = slices.Compact(all)
	}
	return public
}

func (f source) exported() (names []string) {
	add := func(owner string, idents ...*ast.Ident) {
		for _, id := range idents {
			if id.IsExported() && (owner == "" || ast.IsExported(owner)) {
				names = append(names, strings.TrimPrefix(owner+"."+id.Name, "."))
			}
		}
	}
	ast.Inspect(f.File, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			add(receiverOf(n), n.Name)
		case *ast.ValueSpec:
			add("", n.Names...)
		case *ast.TypeSpec:
			add("", n.Name)
			for below := range ast.Preorder(n.Type) {
				if field, ok := below.(*ast.Field); ok {
					add(n.Name.Name, field.Names...)
				}
			}
		default:
			return true
		}
		return false
	})
	return names
}

// receiverOf returns the name of a method's type, or "" for a function.
func receiverOf(f *ast.FuncDecl) string {
	if f.Recv != nil {
		for n := range ast.Preorder(f.Recv.List[0].Type) {
			if id, ok := n.(*ast.Ident); ok {
				return id.Name
			}
		}
	}
	return ""
}

// aliases returns the package and name that each exported alias of an internal type stands for.
func (f source) aliases() map[string][2]string {
	internal, all := map[string]string{}, map[string][2]string{}
	for _, spec := range f.Imports {
		if dir := strings.Trim(spec.Path.Value, `"`); strings.Contains(dir, "/internal/") {
			internal[path.Base(dir)] = strings.TrimPrefix(dir, "weir/")
		}
	}
	for n := range ast.Preorder(f.File) {
		if spec, ok := n.(*ast.TypeSpec); ok && spec.Assign.IsValid() && spec.Name.IsExported() {
			if target, ok := spec.Type.(*ast.SelectorExpr); ok {
				all[spec.Name.Name] = [2]string{internal[target.X.(*ast.Ident).Name], target.Sel.Name}
			}
		}
	}
	return all
}

// If a route finds an optional method by asserting the type of one of its fields, a wrapper silently turns it off.
func TestRoutesAssertNoTypes(t *testing.T) {
	for _, f := range sources(t) {
		for _, decl := range f.Decls {
			method, ok := decl.(*ast.FuncDecl)
			if !ok || f.name == "adapter.go" || receiverOf(method) != "Routes" || len(method.Recv.List[0].Names) == 0 {
				continue
			}
			for n := range ast.Preorder(method) {
				if field := assertedField(n, method.Recv.List[0].Names[0].Name); field != "" {
					t.Errorf("%s/%s asserts the type of %s; give Routes a field for what it needs", f.dir, f.name, field)
				}
			}
		}
	}
}

// assertedField returns Name if the node is receiver.Name.(T), and otherwise "".
func assertedField(n ast.Node, receiver string) string {
	if assertion, ok := n.(*ast.TypeAssertExpr); ok {
		if field, ok := assertion.X.(*ast.SelectorExpr); ok {
			if of, ok := field.X.(*ast.Ident); ok && of.Name == receiver {
				return field.Sel.Name
			}
		}
	}
	return ""
}
