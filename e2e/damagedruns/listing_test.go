package damagedruns

import (
	"errors"
	"go/ast"
	"go/build"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module, root = "github.com/raftcheck/raftcheck/", "../.."

// provenElsewhere has the checkers whose rows are in another package, with the test that demands a
// row for each of them.
var provenElsewhere = map[string][2]string{
	"check.traceChecker": {"harness/check/internal/trace/rules_test.go", "TestEveryRuleFindsADamage"},
}

// neverInvalid has the checkers that can find no damage.
var neverInvalid = map[string]string{
	"check.Coverage":           "it only says whether a run has tested enough",
	"opcheck.Checker rotation": "it only measures",
	"workloads.noModel":        "it only says that linearizability was not checked",
}

// TestEveryCheckerAndReasonHasARow reads the checkers and the reasons from the source. Limits need
// no such list: [loweredLimits] has a row for each, and e2e/savedruns finds those without a type.
func TestEveryCheckerAndReasonHasARow(t *testing.T) {
	src := readSource(t, "run")
	t.Run("checkers", func(t *testing.T) {
		proven := provenCheckers(t)
		for name, place := range provenElsewhere {
			text, _ := os.ReadFile(filepath.Join(root, place[0]))
			proven[name] = strings.Contains(string(text), "func "+place[1]+"(")
		}
		listed := src.checkers()
		for name, at := range listed {
			if proven[name] == (neverInvalid[name] != "") {
				t.Errorf("%s: the checker %s must either find a damage, or be in neverInvalid", at, name)
			}
		}
		for name := range neverInvalid {
			if listed[name] == "" {
				t.Errorf("the source has no checker %s", name)
			}
		}
	})
	t.Run("skips", func(t *testing.T) {
		for _, at := range src.untypedSkips() {
			t.Errorf("%s: call Result.Skip with a constant, so that the reason needs a row", at)
		}
	})
	t.Run("reasons", func(t *testing.T) {
		rows, listed := map[reason]bool{}, src.reasons()
		for family, all := range reasonRows() {
			for _, row := range all {
				rows[reason{family, row.reason}] = true
			}
		}
		for _, o := range allOddities() {
			for _, text := range o.reasons {
				rows[reason{"", text}] = true
			}
		}
		used := map[reason]bool{}
		for r, at := range listed {
			if !rows[r] {
				r.family = ""
			}
			if used[r] = true; !rows[r] {
				t.Errorf("%s: the reason %q has no row; add an oddity or a reasonRow", at, r.text)
			}
		}
		for r := range rows {
			if !used[r] {
				t.Errorf("the source has no reason %q; give it a type whose name ends in Reason", r.text)
			}
		}
	})
}

// source has the types of some packages of this module. Whatever needs another module or the
// standard library has no type, which saves most of the time.
type source struct {
	files    *token.FileSet
	packages map[string]*types.Package
	info     types.Info
	syntax   []*ast.File
}

// readSource reads a package, and all that it imports.
func readSource(t *testing.T, dir string) *source {
	t.Helper()
	s := &source{files: token.NewFileSet(), packages: map[string]*types.Package{},
		info: types.Info{Types: map[ast.Expr]types.TypeAndValue{}}}
	if _, err := s.Import(module + dir); err != nil {
		t.Fatal(err)
	}
	return s
}

// Import implements [types.Importer].
func (s *source) Import(path string) (*types.Package, error) {
	dir, isOwn := strings.CutPrefix(path, module)
	if !isOwn {
		return nil, errors.ErrUnsupported
	}
	if p := s.packages[path]; p != nil {
		return p, nil
	}
	found, err := build.ImportDir(filepath.Join(root, dir), 0)
	if err != nil {
		return nil, err
	}
	var files []*ast.File
	for _, name := range found.GoFiles {
		f, err := parser.ParseFile(s.files, filepath.Join(found.Dir, name), nil,
			parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	s.syntax = append(s.syntax, files...)
	config := types.Config{Importer: s, Error: func(error) {}}
	s.packages[path], _ = config.Check(path, s.files, files, &s.info)
	return s.packages[path], nil
}

// nameOf returns the name of a type as package reflect has it.
func nameOf(t types.Type) string { return types.TypeString(t, (*types.Package).Name) }

// checkers returns the positions of the types that implement check.Checker, by their names. A
// literal of such a type that sets the field ID is a checker too.
func (s *source) checkers() map[string]string {
	all := map[string]string{}
	for _, p := range s.packages {
		for _, name := range p.Scope().Names() {
			named, ok := p.Scope().Lookup(name).Type().(*types.Named)
			if ok && slices.ContainsFunc(slices.Collect(named.Methods()), func(m *types.Func) bool {
				results := m.Signature().Results()
				return m.Name() == "Check" && results.Len() == 1 &&
					nameOf(results.At(0).Type()) == "check.Result"
			}) {
				all[nameOf(named)] = s.files.Position(named.Obj().Pos()).String()
			}
		}
	}
	for expr, value := range s.info.Types {
		literal, ok := expr.(*ast.CompositeLit)
		if !ok || all[nameOf(value.Type)] == "" {
			continue
		}
		for _, element := range literal.Elts {
			field, ok := element.(*ast.KeyValueExpr)
			if ok && types.ExprString(field.Key) == "ID" && s.info.Types[field.Value].Value != nil {
				id := constant.StringVal(s.info.Types[field.Value].Value)
				all[nameOf(value.Type)+" "+id] = s.files.Position(expr.Pos()).String()
			}
		}
	}
	return all
}

// untypedSkips returns the positions at which a result with a reason becomes not observable, other
// than by Result.Skip or by a waiver, which the user asks for. It also returns those at which any
// text becomes a reason for Result.Skip.
func (s *source) untypedSkips() (all []string) {
	note := func(values ...ast.Expr) {
		for _, value := range values {
			if field, ok := value.(*ast.KeyValueExpr); ok {
				value = field.Value
			}
			if strings.TrimPrefix(types.ExprString(value), "check.") == "NotObservable" {
				all = append(all, s.files.Position(value.Pos()).String())
			}
		}
	}
	for _, f := range s.syntax {
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				return n.Name.Name != "Skip" && n.Name.Name != "waive"
			case *ast.AssignStmt:
				note(n.Rhs...)
			case *ast.CallExpr:
				if to := s.info.Types[n.Fun]; to.IsType() && strings.HasSuffix(nameOf(to.Type), "SkipReason") &&
					!strings.HasSuffix(nameOf(s.info.TypeOf(n.Args[0])), "Reason") {
					all = append(all, s.files.Position(n.Pos()).String())
				}
			case *ast.CompositeLit:
				if len(n.Elts) > 1 && nameOf(s.info.TypeOf(n)) == "check.Result" {
					note(n.Elts...)
				}
			}
			return true
		})
	}
	return all
}

// reason is a reason to mask, skip or exempt. family is the name of its type.
type reason struct{ family, text string }

// reasons returns the positions of the constants and literals whose type's name ends in Reason.
func (s *source) reasons() map[reason]string {
	all := map[reason]string{}
	add := func(t types.Type, value constant.Value, at token.Pos) {
		if value != nil && value.Kind() == constant.String && constant.StringVal(value) != "" &&
			strings.HasSuffix(nameOf(t), "Reason") {
			all[reason{nameOf(t), constant.StringVal(value)}] = s.files.Position(at).String()
		}
	}
	isPart := map[ast.Expr]bool{} // of a longer constant
	for expr, value := range s.info.Types {
		if sum, ok := expr.(*ast.BinaryExpr); ok && value.Value != nil {
			isPart[sum.X], isPart[sum.Y] = true, true
		}
	}
	for expr, value := range s.info.Types {
		if !isPart[expr] {
			add(value.Type, value.Value, expr.Pos())
		}
	}
	for _, p := range s.packages {
		for _, name := range p.Scope().Names() {
			if c, ok := p.Scope().Lookup(name).(*types.Const); ok {
				add(c.Type(), c.Val(), c.Pos())
			}
		}
	}
	return all
}
