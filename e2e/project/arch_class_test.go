package project_test

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const classPackage = module + "harness/finding/class"

// classFields are the released fields that hold classes as strings, by package and type.
var classFields = [][3]string{
	{"harness/check", "Finding", "Class"},
	{"harness/check", "Finding", "Formerly"},
	{"triage/failure", "Problem", "Class"},
	{"triage/night", "NightProblem", "Class"},
	{"linearizability/online", "Violation", "Class"},
	{"linearizability/txn", "Anomaly", "Name"},
}

// project has the packages of the project, with the types that they import from each other.
type project struct {
	sources map[string]source
	checked nowhere
	info    *types.Info
	fields  map[types.Object]bool // the objects of classFields
}

func loadProject(t *testing.T) *project {
	t.Helper()
	p := &project{sources: map[string]source{}, checked: nowhere{}, fields: map[types.Object]bool{},
		info: &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Uses: map[*ast.Ident]types.Object{}}}
	for _, s := range sources(t) {
		p.sources[s.pkg.ImportPath] = s
	}
	for _, s := range p.sources {
		p.check(s)
	}
	for _, f := range classFields {
		owner := p.checked[module+f[0]].Scope().Lookup(f[1])
		field, _, _ := types.LookupFieldOrMethod(owner.Type(), true, nil, f[2])
		if field == nil {
			t.Fatalf("there is no field %v", f)
		}
		p.fields[field] = true
	}
	return p
}

// Import implements [types.Importer]. Packages of other modules are empty.
func (p *project) Import(path string) (*types.Package, error) {
	if s, ok := p.sources[path]; ok {
		p.check(s)
	}
	return p.checked.Import(path)
}

// check resolves the types of a package. It ignores errors: they are about the empty imports.
func (p *project) check(s source) {
	if path := s.pkg.ImportPath; p.checked[path] == nil {
		conf := types.Config{Importer: p, Error: func(error) {}}
		p.checked[path], _ = conf.Check(path, s.fset, s.files, p.info)
	}
}

// object returns what a name or a selector refers to, or nil.
func (p *project) object(x ast.Expr) types.Object {
	if sel, ok := x.(*ast.SelectorExpr); ok {
		x = sel.Sel
	}
	name, _ := x.(*ast.Ident)
	return p.info.Uses[name]
}

// hasClassType reports whether x is of type class.Class.
func (p *project) hasClassType(x ast.Expr) bool {
	return p.info.TypeOf(x) == p.checked[classPackage].Scope().Lookup("Class").Type()
}

// isBare reports whether x is, or is put together from, a text that package class does not define.
func (p *project) isBare(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.BasicLit:
		return x.Kind == token.STRING && x.Value != `""`
	case *ast.BinaryExpr:
		return p.isBare(x.X) || p.isBare(x.Y)
	case *ast.CompositeLit:
		return slices.ContainsFunc(x.Elts, p.isBare)
	case *ast.CallExpr:
		return (p.info.Types[x.Fun].IsType() || types.ExprString(x.Fun) == "fmt.Sprintf") &&
			p.isBare(x.Args[0])
	}
	c, ok := p.object(x).(*types.Const)
	return ok && c.Val().Kind() == constant.String && c.Pkg().Path() != classPackage
}

// operands returns the groups of expressions that n assigns to each other or compares.
func operands(n ast.Node) (groups [][]ast.Expr) {
	switch n := n.(type) {
	case *ast.KeyValueExpr:
		groups = append(groups, []ast.Expr{n.Key, n.Value})
	case *ast.AssignStmt:
		for i := range n.Rhs {
			groups = append(groups, []ast.Expr{n.Lhs[i], n.Rhs[i]})
		}
	case *ast.BinaryExpr:
		if n.Op != token.ADD {
			groups = append(groups, []ast.Expr{n.X, n.Y})
		}
	case *ast.SwitchStmt:
		for _, c := range n.Body.List {
			groups = append(groups, append([]ast.Expr{n.Tag}, c.(*ast.CaseClause).List...))
		}
	case *ast.CallExpr:
		name, _, _ := strings.Cut(types.ExprString(n.Fun), ".")
		if name == "strings" || name == "slices" || name == "append" {
			groups = append(groups, n.Args)
		}
	}
	return groups
}

// bareClasses returns the places where a package has a bare string as a class.
func (p *project) bareClasses(s source) (places []string) {
	isField := func(x ast.Expr) bool { return p.fields[p.object(x)] }
	for _, f := range s.files {
		for n := range ast.Preorder(f) {
			if x, ok := n.(ast.Expr); ok && p.hasClassType(x) && p.isBare(x) {
				places = append(places, s.at(x))
			}
			for _, group := range operands(n) {
				if i := slices.IndexFunc(group, p.isBare); i >= 0 && slices.ContainsFunc(group, isField) {
					places = append(places, s.at(group[i]))
				}
			}
		}
	}
	return slices.Compact(places)
}

// emitted returns the objects that the packages of checkers use other than to compare or look up.
func (p *project) emitted() map[types.Object]bool {
	used := map[types.Object]bool{}
	var visit func(ast.Node) bool
	visit = func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			used[p.info.Uses[n]] = true
		case *ast.BinaryExpr:
			return n.Op != token.EQL && n.Op != token.NEQ
		case *ast.CaseClause:
			ast.Inspect(&ast.BlockStmt{List: n.Body}, visit)
			return false
		case *ast.KeyValueExpr:
			ast.Inspect(n.Value, visit)
			return false
		}
		return true
	}
	checkers := []string{"harness/check", "harness/nodelog/logalarm", "linearizability", "workloads",
		"run/apicheck", "triage/former"}
	for _, s := range p.sources {
		if slices.ContainsFunc(checkers, func(dir string) bool { return within(s.pkg.path(), dir) }) {
			for _, f := range s.files {
				ast.Inspect(f, visit)
			}
		}
	}
	return used
}

func TestClassesOfFindings(t *testing.T) {
	p := loadProject(t)
	t.Run("no class is a bare string", func(t *testing.T) {
		for path, s := range p.sources {
			if path == classPackage {
				continue
			}
			for _, place := range p.bareClasses(s) {
				t.Errorf("%s: a class is a bare string; use a constant of harness/finding/class", place)
			}
		}
	})
	// Package cause can name only these constants, so it names no class that is never emitted.
	t.Run("each class is emitted and has its own text", func(t *testing.T) {
		emitted, byText := p.emitted(), map[string]string{}
		scope := p.checked[classPackage].Scope()
		for _, name := range scope.Names() {
			c, ok := scope.Lookup(name).(*types.Const)
			if !ok || c.Type() != scope.Lookup("Class").Type() {
				continue
			}
			if !emitted[c] && name != "Lost" { // which only users emit
				t.Errorf("no checker emits class.%s, not even as a former name", name)
			}
			text := constant.StringVal(c.Val())
			if other := byText[text]; other != "" {
				t.Errorf("class.%s and class.%s are both %q", other, name, text)
			}
			byText[text] = name
		}
	})
	t.Run("bare strings are found", func(t *testing.T) {
		for statement, want := range map[string]int{
			`f = check.Finding{Class: "odd"}`:               1,
			`f.Key, f.Class = "k", "odd " + f.Node`:         1,
			`f.Formerly = []string{"odd"}`:                  1,
			`const odd = "odd"; _ = f.Class == odd`:         1,
			`switch f.Class { case "odd": }`:                1,
			`_ = strings.HasSuffix(f.Class, "odd")`:         1,
			`_ = class.Names("odd")`:                        1,
			`_ = class.Class(f.Class) == "odd"`:             1,
			`f.Key, f.Class = "k", string(class.StaleRead)`: 0,
			`if f.Class != "" { f.Text = f.Class + "." }`:   0,
		} {
			dir := t.TempDir()
			text := `package p; import ("strings"; "` + classPackage + `"; "` + module + `harness/check")
				func _(f check.Finding) { ` + statement + ` }`
			if err := os.WriteFile(filepath.Join(dir, "p.go"), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			s := parse(t, pkg{ImportPath: dir, Dir: dir, GoFiles: []string{"p.go"}})
			p.check(s)
			if got := p.bareClasses(s); len(got) != want {
				t.Errorf("%s: got %v, want %d places", statement, got, want)
			}
		}
	})
}
