package project_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// source has the parsed files of a package. Names are resolved as far as that is possible without
// imports.
type source struct {
	pkg   pkg
	fset  *token.FileSet
	files []*ast.File
	info  *types.Info
	scope *types.Scope
}

// nowhere is an importer that returns empty packages, since these tests need no types of other
// packages.
type nowhere map[string]*types.Package

func (n nowhere) Import(p string) (*types.Package, error) {
	if n[p] == nil {
		n[p] = types.NewPackage(p, path.Base(p))
		n[p].MarkComplete()
	}
	return n[p], nil
}

func parse(t *testing.T, p pkg) source {
	t.Helper()
	s := source{pkg: p, fset: token.NewFileSet(), info: &types.Info{
		Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}}
	for _, name := range p.GoFiles {
		f, err := parser.ParseFile(s.fset, filepath.Join(p.Dir, name), nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		s.files = append(s.files, f)
	}
	conf := types.Config{Importer: nowhere{}, Error: func(error) {}}
	// Ignore errors: they are about the empty imports.
	checked, _ := conf.Check(p.ImportPath, s.fset, s.files, s.info)
	if checked == nil {
		t.Fatalf("%s: cannot be resolved", p.path())
	}
	s.scope = checked.Scope()
	return s
}

// parsed holds the result of [sources], which is slow. Its tests are not parallel.
var parsed []source

func sources(t *testing.T) []source {
	t.Helper()
	for _, p := range allPackages(t)[len(parsed):] {
		parsed = append(parsed, parse(t, p))
	}
	return parsed
}

func (s source) at(n ast.Node) string {
	pos := s.fset.Position(n.Pos())
	return fmt.Sprintf("%s/%s:%d", s.pkg.path(), filepath.Base(pos.Filename), pos.Line)
}

func TestEveryPackageHasAComment(t *testing.T) {
	for _, p := range allPackages(t) {
		if p.Doc == "" && len(p.GoFiles) > 0 {
			t.Errorf("%s has no package comment", p.path())
		}
	}
}

func TestEveryExportedNameHasAComment(t *testing.T) {
	for _, s := range sources(t) {
		for _, f := range s.files {
			for _, d := range f.Decls {
				for _, missing := range unexplained(d) {
					t.Errorf("%s: %s has no comment", s.at(missing), missing.Name)
				}
			}
		}
	}
}

// unexplained returns the exported names of a declaration without a comment. A comment on a group
// applies to all its names.
func unexplained(d ast.Decl) (names []*ast.Ident) {
	switch d := d.(type) {
	case *ast.FuncDecl:
		// Well-known methods need no comment.
		known := d.Recv != nil && slices.Contains([]string{"Error", "String", "Unwrap"}, d.Name.Name)
		if d.Name.IsExported() && d.Doc == nil && !known && (d.Recv == nil || receiverExported(d)) {
			names = append(names, d.Name)
		}
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				if spec.Name.IsExported() && d.Doc == nil && spec.Doc == nil && spec.Comment == nil {
					names = append(names, spec.Name)
				}
			case *ast.ValueSpec:
				for _, n := range spec.Names {
					if n.IsExported() && d.Doc == nil && spec.Doc == nil && spec.Comment == nil {
						names = append(names, n)
					}
				}
			}
		}
	}
	return names
}

func receiverExported(d *ast.FuncDecl) bool {
	exported := false
	ast.Inspect(d.Recv.List[0].Type, func(n ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && id.IsExported() {
			exported = true
		}
		return true
	})
	return exported
}

func TestNothingRunsBeforeMain(t *testing.T) {
	for _, s := range sources(t) {
		for _, f := range s.files {
			for _, d := range f.Decls {
				if fn, ok := d.(*ast.FuncDecl); ok && fn.Recv == nil && fn.Name.Name == "init" {
					t.Errorf("%s: func init", s.at(fn))
				}
			}
		}
	}
}

func TestOnlyMainPackagesEndTheProgram(t *testing.T) {
	never := map[string][]string{
		"os":      {"Exit"},
		"log":     {"Fatal", "Fatalf", "Fatalln", "Panic", "Panicf", "Panicln"},
		"runtime": {"Goexit"},
	}
	for _, s := range sources(t) {
		if s.pkg.Name == "main" {
			continue
		}
		s.selectors(func(sel *ast.SelectorExpr, imported string) {
			if slices.Contains(never[imported], sel.Sel.Name) {
				t.Errorf("%s: %s.%s in a library", s.at(sel), imported, sel.Sel.Name)
			}
		})
	}
}

func TestOnlyTestsTakeATestingT(t *testing.T) {
	for _, s := range sources(t) {
		if strings.HasSuffix(s.pkg.Name, "test") || within(s.pkg.path(), "internal/testkit") {
			continue // it serves the tests of other packages
		}
		if slices.Contains(s.pkg.Imports, "testing") {
			t.Errorf("%s imports testing outside of its tests", s.pkg.path())
		}
	}
}

// selectors calls visit for each pkg.Name in the source.
func (s source) selectors(visit func(sel *ast.SelectorExpr, imported string)) {
	for _, f := range s.files {
		ast.Inspect(f, func(n ast.Node) bool {
			sel, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			if id, ok := sel.X.(*ast.Ident); ok {
				if name, ok := s.info.Uses[id].(*types.PkgName); ok {
					visit(sel, name.Imported().Path())
				}
			}
			return true
		})
	}
}

func TestPackageVariablesNeverChange(t *testing.T) {
	for _, s := range sources(t) {
		for _, complaint := range s.mutable() {
			t.Error(complaint)
		}
	}
}

// mutable lists the package variables that change, and those without an initial value, which are
// useless unless they change. Variables that are only set in their declaration, such as tables,
// errors and embedded files, are allowed.
func (s source) mutable() (complaints []string) {
	for _, f := range s.files {
		for _, d := range f.Decls {
			g, ok := d.(*ast.GenDecl)
			if !ok || g.Tok != token.VAR {
				continue
			}
			for _, spec := range g.Specs {
				v := spec.(*ast.ValueSpec)
				if len(v.Values) == 0 && !embedded(g, v) {
					complaints = append(complaints,
						fmt.Sprintf("%s: %s has no first value", s.at(v), v.Names[0].Name))
				}
			}
		}
		ast.Inspect(f, func(n ast.Node) bool {
			for _, target := range written(n) {
				id := rootOf(target)
				if id == nil {
					continue
				}
				obj, ok := s.info.Uses[id].(*types.Var)
				if ok && obj.Parent() == s.scope {
					complaints = append(complaints,
						fmt.Sprintf("%s: %s is a package variable and changes", s.at(id), id.Name))
				}
			}
			return true
		})
	}
	return complaints
}

func embedded(g *ast.GenDecl, v *ast.ValueSpec) bool {
	for _, doc := range []*ast.CommentGroup{g.Doc, v.Doc} {
		if doc != nil && slices.ContainsFunc(doc.List, func(c *ast.Comment) bool {
			return strings.HasPrefix(c.Text, "//go:embed ")
		}) {
			return true
		}
	}
	return false
}

// written returns the expressions to which a statement writes, or whose address it takes.
func written(n ast.Node) []ast.Expr {
	switch n := n.(type) {
	case *ast.AssignStmt:
		if n.Tok != token.DEFINE {
			return n.Lhs
		}
	case *ast.IncDecStmt:
		return []ast.Expr{n.X}
	case *ast.UnaryExpr:
		if n.Op == token.AND {
			return []ast.Expr{n.X}
		}
	case *ast.RangeStmt:
		if n.Tok == token.ASSIGN {
			return slices.DeleteFunc([]ast.Expr{n.Key, n.Value},
				func(e ast.Expr) bool { return e == nil })
		}
	case *ast.CallExpr:
		if id, ok := n.Fun.(*ast.Ident); ok && (id.Name == "delete" || id.Name == "clear") {
			return n.Args[:1]
		}
	}
	return nil
}

// rootOf returns the variable that contains x, or nil.
func rootOf(x ast.Expr) *ast.Ident {
	for {
		switch e := x.(type) {
		case *ast.Ident:
			return e
		case *ast.IndexExpr:
			x = e.X
		case *ast.SelectorExpr:
			x = e.X
		case *ast.ParenExpr:
			x = e.X
		case *ast.StarExpr:
			x = e.X
		default:
			return nil
		}
	}
}

func TestTheRulesOfSourcesCanFail(t *testing.T) {
	dir := t.TempDir()
	const bad = `package bad

import "os"

var table = map[string]int{"a": 1}
var hidden struct{ n int }
var fine = []int{1}

func init() {}
func Exported() { table["b"] = 2; hidden.n++; table := 1; table = 2; _ = fine[table]; os.Exit(1) }
`
	if err := os.WriteFile(filepath.Join(dir, "bad.go"), []byte(bad), 0o644); err != nil {
		t.Fatal(err)
	}
	s := parse(t, pkg{ImportPath: module + "bad", Dir: dir, Name: "bad", GoFiles: []string{"bad.go"}})
	want := []string{
		"bad/bad.go:6: hidden has no first value",
		"bad/bad.go:10: table is a package variable and changes",
		"bad/bad.go:10: hidden is a package variable and changes",
	}
	if d := cmp.Diff(s.mutable(), want); d != "" {
		t.Errorf("package variables (-got +want)\n%s", d)
	}
	calls := map[string]bool{}
	s.selectors(func(sel *ast.SelectorExpr, imported string) {
		calls[imported+"."+sel.Sel.Name] = true
	})
	if d := cmp.Diff(slices.Collect(maps.Keys(calls)), []string{"os.Exit"}); d != "" {
		t.Errorf("calls (-got +want)\n%s", d)
	}
	var names []string
	for _, d := range s.files[0].Decls {
		for _, id := range unexplained(d) {
			names = append(names, id.Name)
		}
	}
	if d := cmp.Diff(names, []string{"Exported"}); d != "" {
		t.Errorf("unexplained (-got +want)\n%s", d)
	}
}
