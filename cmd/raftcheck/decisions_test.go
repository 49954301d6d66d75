package main_test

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
		[]string{"harness/report", "internal/triage/night", "cmd/raftcheck/internal/run/runtest"},
		"ask internal/triage/failure or internal/triage/night, without making up a report"},
	{regexp.MustCompile(`^(stats\.Fisher|math\.Lgamma)\(`),
		[]string{"internal/triage/confidence", "internal/triage/night", "harness/stats"},
		"use confidence.Rate or confidence.Pairs"},
	{regexp.MustCompile(`^math\.(Log|Pow)\(1 - `), []string{"internal/triage/confidence"},
		"use confidence.Rate.PassesNeeded"},
	{regexp.MustCompile(`^cause\.(Of|Explains|FormerID)\(`),
		[]string{"internal/triage/failure", "internal/triage/night", "harness/check"},
		"use failure.Target"},
	{regexp.MustCompile(`^\w+(\.\w+)*\.RunsWanted\(\)`),
		[]string{"internal/triage/confidence", "internal/triage/night",
			"cmd/raftcheck/internal/campaign/trial"},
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
		if !strings.HasPrefix(path, "cmd/raftcheck") && !within(path, "harness/report") {
			return ""
		}
		return secondRule(path, n)
	})
}

func TestTheRulesOfDecisionsCanFail(t *testing.T) {
	for text, want := range map[string]bool{
		"report.Report{Verdict: v}": true, "stats.Fisher(0, n, k, m)": true, "math.Log(1 - rate)": true,
		"cause.Of(class)": true, "proof.RunsWanted()": true, "report.SuiteRun{}": false,
		"math.Log(b / a)": false,
	} {
		e, err := parser.ParseExpr(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := secondRule("cmd/raftcheck/internal/command/suite", e) != ""; got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
