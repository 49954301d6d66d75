package compare

import (
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/explore"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/nemesis"
)

// verdictsOf counts how 1000 tests of up to 100 pairs end, for builds that fail at these rates.
func verdictsOf(oldRate, newRate float64) (worse, alike int) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		for test := (pairTest{number: 1}); test.pairs() < 100; {
			test.add(rng.Float64() < oldRate, rng.Float64() < newRate)
			if test.provesWorse() {
				worse++
				break
			} else if test.oldShown() > 0 && test.looksAlike() {
				alike++
				break
			}
		}
	}
	return worse, alike
}

func TestPairTestRarelyErrs(t *testing.T) {
	for _, rate := range []float64{0.2, 0.5, 0.8, 1} {
		if worse, alike := verdictsOf(rate, rate); worse > 25 || alike < 800 {
			t.Errorf("both fail at %v: %d worse and %d alike of 1000", rate, worse, alike)
		}
	}
	for _, rates := range [][2]float64{{0, 0.2}, {0, 1}, {0.1, 0.9}} {
		if worse, _ := verdictsOf(rates[0], rates[1]); worse < 950 {
			t.Errorf("rates %v: %d of 1000 worse, want nearly all", rates, worse)
		}
	}
}

// runWith returns a run that shows the named failures.
func runWith(names ...string) run.Result {
	rep := &report.Report{Verdict: check.Valid}
	for _, name := range names {
		rep.Verdict = check.Invalid
		rep.Properties = append(rep.Properties, check.Result{Checker: name, Property: name,
			Validity: check.Invalid, Findings: []check.Finding{{Class: name, Text: name}}})
	}
	return run.Result{Verdict: rep.Verdict, Report: rep}
}

func testGate() *gate {
	g := newGate(run.Env{Stderr: io.Discard}, [2]build{{cfg: config.Config{Image: "old"}},
		{cfg: config.Config{Image: "new"}}}, Options{Budget: time.Hour})
	g.search.Request = func(cfg config.Config, _ *nemesis.Schedule) (run.Request, error) {
		return run.Request{Spec: run.Spec{Config: cfg}}, nil
	}
	g.searched, g.upgrades.runCount, g.speed.early = runCount{20, 20}, runCount{2, 2}, true
	return g
}

func TestReplaysFindTheOrigin(t *testing.T) {
	stale, both := runWith("stale read"), runWith("stale read", "odd")
	cut := run.Result{Cut: true, Interrupted: true}
	for _, c := range []struct {
		why             string
		found, old, new run.Result
		want            int
		says            string
	}{
		{"only NEW fails", stale, runWith(), stale, exit.Invalid, "(NEW in 4 of 4 replays, OLD in 0)"},
		{"both fail", stale, stale, stale, exit.Valid, "Failing in both builds: stale read."},
		{"an old failure hides no new one", both, stale, both, exit.Invalid, "new in this build: odd"},
		{"a replay finds more", stale, stale, both, exit.Invalid, "new in this build: odd"},
		{"the first run is no evidence", stale, runWith(), runWith(), exit.Unknown, "(NEW in 0 of 20"},
		{"a cut run does not clear OLD", stale, cut, stale, exit.Unknown, "no pair of replays"},
	} {
		g := testGate()
		g.ended(plan{cfg: g.sides[1].cfg}, c.found, namesOf(g.row(c.found)))
		for range 40 {
			if job := g.nextReplay(g.hasShare); job != nil {
				job.Ended(map[string]run.Result{"old": c.old, "new": c.new}[job.Request.Config.Image])
			}
		}
		a := g.result(false)
		if a.exitCode() != c.want || !strings.Contains(a.Answer, c.says) {
			t.Errorf("%s: got %d and %q, want %d and %q", c.why, a.exitCode(), a.Answer, c.want, c.says)
		}
		if f := a.Failures[0]; (f.Entry != "") != (f.Origin == inBoth) {
			t.Errorf("%s: %s has the entry %q", c.why, f.Origin, f.Entry)
		}
	}
}

func TestTooLittleEvidenceDoesNotShip(t *testing.T) {
	for says, spoil := range map[string]func(*gate){
		"20 of 50 runs had a verdict": func(g *gate) { g.searched.Runs = 50 },
		"upgrades: 0 of 2":            func(g *gate) { g.upgrades.Decided = 0 },
		"new does not start: n1 ended": func(g *gate) {
			failed := run.Result{Failure: &harness.BootError{Text: "n1 ended", Tail: "log"}}
			g.ended(plan{cfg: g.sides[1].cfg}, failed, nil)
		},
	} {
		g := testGate()
		spoil(g)
		if a := g.result(false); a.Verdict != tooFew || !strings.Contains(a.Answer, says) {
			t.Errorf("got %q, want no clearance and %q", a.Answer, says)
		}
	}
}

func TestOldRepeatsThePlanWithItsOwnSettings(t *testing.T) {
	g := testGate()
	g.sides[0].cfg.System, g.sides[0].cfg.SystemOptions = "1.yaml", map[string]string{"a": "1"}
	g.sides[1].cfg.System, g.sides[1].cfg.SystemOptions = "2.yaml", map[string]string{"b": "2"}
	got := g.onOld(config.Config{Image: "new", System: "2.yaml", SystemSpec: "of NEW", Rate: 5,
		SystemOptions: map[string]string{"b": "2", "drawn": "3"}})
	want := config.Config{Image: "old", System: "1.yaml", Rate: 5,
		SystemOptions: map[string]string{"a": "1", "drawn": "3"}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestOldRestartsWhereNewIsUpgraded(t *testing.T) {
	g, cfg := testGate(), config.Default()
	g.search.Request = g.env.Request
	cfg.Runtime, cfg.Image, cfg.UpgradeTo, cfg.Faults = "fake", "old", "new", []string{"pause"}
	space, err := explore.SpaceOf(g.env.Catalog, cfg, func(string) bool { return true })
	if err != nil {
		t.Fatal(err)
	}
	cfg, schedule := space.Draw(1)
	var steps [2]string
	for side := range steps {
		q, err := g.request(plan{cfg, schedule}, side)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range q.Plan.Steps {
			steps[side] += fmt.Sprintln(s.At, s.Fault, s.Target)
		}
	}
	want := strings.ReplaceAll(steps[1], "upgrade", "rolling-restart")
	if steps[0] != want || want == steps[1] {
		t.Errorf("OLD has the steps\n%s\nand NEW\n%s", steps[0], steps[1])
	}
}

func TestKnownEntriesCoverNothingNew(t *testing.T) {
	g, cause := testGate(), "committed without a majority"
	runs := map[string]run.Result{"old": runWith(cause), "new": runWith(cause, "stale read")}
	g.ended(plan{cfg: g.sides[1].cfg}, runs["new"], namesOf(g.row(runs["new"])))
	for range 2 {
		job := g.nextReplay(g.hasShare)
		job.Ended(runs[job.Request.Config.Image])
	}
	var text strings.Builder
	g.result(false).writeText(&text)
	_, entries, _ := strings.Cut(text.String(), "\nknown:\n  - ")
	if !strings.Contains(entries, cause) || strings.Contains(entries, "stale read") {
		t.Errorf("want an entry only for what OLD showed, got\n%s", &text)
	}
}
