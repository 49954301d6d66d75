package project_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	halvesOrDoubles = regexp.MustCompile(`([/*] 2|>> 1)($|[^\d.])|(^|[^\d.])2 \*`)
	countsNodes     = regexp.MustCompile(
		`(?i)len\([\w.()]*(nodes|members|voters|peers|ids|survivors)(\(\))?\)|\.Nodes\b`)
	comparesRole = regexp.MustCompile(`\.Role [!=]= ("leader"|leader|topology\.Leader)$`)
)

// derivesTopology reports whether an expression halves a number of nodes, or compares a role with
// that of the leader. It recognizes nodes by the usual names of variables.
func derivesTopology(n ast.Node) bool {
	e, ok := n.(*ast.BinaryExpr)
	if !ok || e.Op == token.LAND || e.Op == token.LOR {
		return false
	}
	text := types.ExprString(e)
	return halvesOrDoubles.MatchString(text) && countsNodes.MatchString(text) ||
		comparesRole.MatchString(text)
}

func TestOnlyTopologyDerivesLeadersAndMajorities(t *testing.T) {
	exempt := []string{"harness/sut/topology", "node", "cmd/raftnode"}
	unrelated := []string{
		"2 * len(nodes) > len(names)",       // most services of a Compose file
		"cfg.Rate / 2 / float64(cfg.Nodes)", // half of the load
	}
	inspectSources(t, func(path string, n ast.Node) string {
		if !derivesTopology(n) ||
			slices.ContainsFunc(exempt, func(dir string) bool { return within(path, dir) }) {
			return ""
		}
		text := types.ExprString(n.(ast.Expr))
		if slices.ContainsFunc(unrelated, func(u string) bool { return strings.HasPrefix(u, text) }) {
			return ""
		}
		return text + ": ask harness/sut/topology instead"
	})
}

// inspectSources calls objection for each syntax node of each package, without its tests, and
// reports every result that is not empty.
func inspectSources(t *testing.T, objection func(path string, n ast.Node) string) {
	t.Helper()
	files := token.NewFileSet()
	for _, p := range allPackages(t) {
		for _, name := range p.GoFiles {
			f, err := parser.ParseFile(files, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for n := range ast.Preorder(f) {
				if text := objection(p.path(), n); text != "" {
					t.Errorf("%s: %s", files.Position(n.Pos()), text)
				}
			}
		}
	}
}

func TestTheRuleOfTopologyCanFail(t *testing.T) {
	for text, want := range map[string]bool{
		"(len(e.ids())-1)/2": true, "2*up > len(members)": true, "cfg.Nodes/2": true,
		`st.Role != "leader"`: true, "len(times)/2": false, "len(nodes)*20": false,
	} {
		e, err := parser.ParseExpr(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := derivesTopology(e); got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
