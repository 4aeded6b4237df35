package topology_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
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
