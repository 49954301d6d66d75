package project_test

import (
	"go/ast"
	"go/parser"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// decisionRules lists the signs of a second rule about failures, and the only packages that may
// have them.
var decisionRules = []struct {
	sign    *regexp.Regexp
	homes   []string
	instead string
}{
	{regexp.MustCompile(`^(report|runreport|suite|night)\.(Report|Night|NightGroup)\{`),
		[]string{"report", "triage/night", "run/runtest"},
		"ask triage/failure or triage/night, without making up a report"},
	{regexp.MustCompile(`^(stats\.Fisher|math\.Lgamma)\(`),
		[]string{"triage/ledger", "triage/night", "internal/stats"},
		"use package ledger, or confidence.Pairs"},
	{regexp.MustCompile(`^math\.(Log|Pow)\(1 - `), []string{"triage/confidence"},
		"use confidence.Rate.PassesNeeded"},
	{regexp.MustCompile(`^(cause\.(Of|Explains)|former\.ID)\(`),
		[]string{"triage/failure", "triage/former", "triage/night", "harness/check"},
		"use failure.Target"},
	{regexp.MustCompile(`^\w+(\.\w+)*\.RunsWanted\(\)`),
		[]string{"triage/night", "campaign/trial"},
		"run the plan with package trial"},
}

// secondRule returns what to do instead of an expression of a package, or "" if it is allowed.
func secondRule(path string, n ast.Node) string {
	switch n.(type) {
	case *ast.CallExpr, *ast.CompositeLit:
		text := types.ExprString(n.(ast.Expr))
		const onlyForJSON = "stats.Fisher(p.OldBroken, " // the field chance of compare.json
		for _, r := range decisionRules {
			if r.sign.MatchString(text) && !strings.HasPrefix(text, onlyForJSON) &&
				!slices.ContainsFunc(r.homes, func(dir string) bool { return within(path, dir) }) {
				return text + ": " + r.instead
			}
		}
	}
	return ""
}

func TestDecisionsAboutFailuresHaveOneHome(t *testing.T) {
	inspectSources(t, func(path string, n ast.Node) string {
		if layerOf(path) > layerOf("report") {
			return ""
		}
		return secondRule(path, n)
	})
}

func TestTheRulesOfDecisionsCanFail(t *testing.T) {
	for text, want := range map[string]bool{
		"runreport.Report{Verdict: v}": true, "stats.Fisher(0, n, k, m)": true,
		"math.Log(1 - rate)": true,
		"cause.Of(class)":    true, "proof.RunsWanted()": true, "night.Run{}": false,
		"math.Log(b / a)": false,
	} {
		e, err := parser.ParseExpr(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := secondRule("command/suite", e) != ""; got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
