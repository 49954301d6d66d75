package scenario

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/report/suitereport"
)

const limit = 5 * time.Second

// clusterWith returns a cluster that has the given faults, or all faults if none is given.
func clusterWith(faults ...string) Cluster {
	return Cluster{Nodes: 3, ReportsSnapshots: true, ElectionTimeout: time.Second,
		WhyUnsupported: func(fault string) string {
			if len(faults) > 0 && !slices.Contains(faults, fault) {
				return "no " + fault
			}
			return ""
		}}
}

func possible(k Cluster) []Cell {
	return slices.DeleteFunc(Cells(), func(c Cell) bool { return c.Obstacle(k) != "" })
}

func next(t *testing.T, p *Progress, k Cluster, rng *rand.Rand) Run {
	t.Helper()
	r, ok := p.Next(k, limit, rng)
	if !ok {
		t.Fatal("no scenario is possible")
	}
	return r
}

// faultsOf returns the faults of a run in which all main faults came inside their windows.
func faultsOf(r Run) (faults []runreport.Fault) {
	for _, s := range r.Plan.Steps {
		faults = append(faults,
			runreport.Fault{Scenario: s.Scenario, Window: s.During, Outcome: runreport.Installed})
	}
	return faults
}

func TestEveryScenarioIsAValidPlanOfTheFaultsThatTheClusterHas(t *testing.T) {
	for _, k := range []Cluster{clusterWith(), clusterWith(kill, pause),
		clusterWith(kill, add, remove, transfer, maintenance)} {
		p, rng := &Progress{}, rand.New(rand.NewPCG(1, 2))
		for len(p.current) < len(possible(k)) {
			r := next(t, p, k, rng)
			var file bytes.Buffer
			if err := r.Plan.WritePlan(&file); err != nil {
				t.Fatal(err)
			}
			read, err := nemesis.Catalog{}.ReadPlan(&file, limit, k.Nodes, nil)
			if diff := cmp.Diff(r.Plan.Number(), read); err != nil || diff != "" {
				t.Fatalf("the plan does not read as it was written: %v\n%s", err, diff)
			}
			for _, s := range r.Plan.Steps {
				if s.Fault == failingDisk && s.During != "" && s.Params["survivor"] != "leave" {
					t.Fatalf("%s restarts the node that it hits, which cures the node", s.Scenario)
				}
				if !k.has(s.Fault) {
					t.Fatalf("%s has the fault %s, which the cluster lacks", s.Scenario, s.Fault)
				}
			}
			p.End(r, faultsOf(r))
		}
	}
}

func TestFormerLeadersAreCutOffOrPausedAndMayNeedASnapshot(t *testing.T) {
	seen, rng := map[string]bool{}, rand.New(rand.NewPCG(1, 2))
	for range 50 {
		b := builder{Cluster: clusterWith(), rng: rng, maxOutage: time.Second}
		b.depose()
		way := b.steps[0].Fault
		if b.usesFamily("maintenance") {
			way += " and a snapshot"
		}
		seen[way] = true
	}
	want := map[string]bool{partition: true, pause: true,
		partition + " and a snapshot": true, pause + " and a snapshot": true}
	if diff := cmp.Diff(want, seen); diff != "" {
		t.Error(diff)
	}
}

func TestRunsAtTheSameTimeRepeatNoScenario(t *testing.T) {
	p, rng, seen := &Progress{}, rand.New(rand.NewPCG(1, 2)), map[string]bool{}
	firstWindows := map[*window]bool{}
	for len(seen) < len(possible(clusterWith())) {
		r := next(t, p, clusterWith(), rng)
		for _, c := range r.cells {
			if seen[c.Name()] && len(seen) < len(possible(clusterWith())) {
				t.Fatalf("%s is repeated after %d scenarios", c.Name(), len(seen))
			}
			if seen[c.Name()] = true; len(seen) <= len(windows) {
				firstWindows[c.window] = true
			}
		}
	}
	if len(firstWindows) != len(windows) {
		t.Errorf("the first %d scenarios open only %d windows", len(windows), len(firstWindows))
	}
}

func TestTableSaysWhatHappened(t *testing.T) {
	p, k := &Progress{}, clusterWith(kill, pause)
	r, _ := p.Next(k, 20*time.Second, rand.New(rand.NewPCG(1, 2)))
	name := func(i int) string { return r.cells[i].Name() }
	p.End(r, []runreport.Fault{
		{Scenario: name(0), Window: "w", Outcome: runreport.Installed},
		{Scenario: name(1), Window: "w", Outcome: runreport.Installed, Missed: "too late"},
		{Scenario: name(2), Window: "w", Outcome: runreport.Skipped, Reason: "no leader"},
		{Scenario: name(3), Outcome: runreport.Installed}, // the run ended before the main fault
	})
	got := map[string]suitereport.Scenario{}
	for _, s := range p.Table(clusterWith(kill, pause, powerLoss)) {
		got[s.Name] = suitereport.Scenario{Tried: s.Tried, Hit: s.Hit, Missed: s.Missed,
			NotPossible: s.NotPossible}
	}
	for name, want := range map[string]suitereport.Scenario{
		name(0):                       {Tried: 1, Hit: 1},
		name(1):                       {Tried: 1, Missed: "too late"},
		name(2):                       {Tried: 1, Missed: "the fault was skipped: no leader"},
		name(3):                       {},
		"catch-up/power/subject":      {}, // possible in the second cluster
		"transfer/kill/subject":       {NotPossible: "no membership-transfer"},
		"new-leader/kill/leader":      {NotPossible: "the leader is the subject"},
		"after-torn-write/kill/third": {NotPossible: "no disk-torn"},
	} {
		if got[name] != want {
			t.Errorf("%s: got %+v, want %+v", name, got[name], want)
		}
	}
}

func TestTheNextSearchBeginsWithOtherScenarios(t *testing.T) {
	store, seen := t.TempDir(), map[string]bool{}
	load := func(system string) *Progress {
		p := &Progress{}
		if err := p.Load(store, system); err != nil {
			t.Fatal(err)
		}
		return p
	}
	for range 2 {
		p := load("a")
		r := next(t, p, clusterWith(kill), rand.New(rand.NewPCG(1, 2))) // the same seed each night
		for _, c := range r.cells {
			if seen[c.Name()] {
				t.Errorf("%s was tried on an earlier night", c.Name())
			}
			seen[c.Name()] = true
		}
		p.End(r, faultsOf(r))
		if err := p.Save(store, "a"); err != nil {
			t.Fatal(err)
		}
	}
	if a, b := len(load("a").earlier), len(load("b").earlier); a != len(seen) || b != 0 {
		t.Errorf("%d scenarios are remembered, and %d for another system; want %d and 0", a, b, len(seen))
	}
}

func TestAMemoryThatCannotBeReadIsReportedAndKept(t *testing.T) {
	for text, want := range map[string]string{
		`{"schema":3}`: "update raftcheck", `{"sch`: "unexpected end",
	} {
		store := t.TempDir()
		path := filepath.Join(store, countsFile)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		p := Progress{current: map[string]Count{"a": {Tried: 1}}}
		for _, err := range []error{p.Load(store, "a"), p.Save(store, "a")} {
			if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), path) {
				t.Errorf("%s: got %v, want the file and %q", text, err, want)
			}
		}
		if kept, _ := os.ReadFile(path); string(kept) != text {
			t.Errorf("the file was changed from %s to %s", text, kept)
		}
	}
}

func TestTheCountsOfFourDemandsAreAddedUp(t *testing.T) {
	const cell, old = "catch-up/kill/subject", `{"schema":1,"systems":{"a":{
		"catch-up/kill/subject/needed":{"tried":2,"hit":1,"missed":"late"},
		"catch-up/kill/subject/leads":{"tried":3,"hit":3}},
		"b":{"catch-up/kill/subject/restarts":{"tried":1,"hit":0}}}}`
	store := t.TempDir()
	if err := os.WriteFile(filepath.Join(store, countsFile), []byte(old), 0o644); err != nil {
		t.Fatal(err)
	}
	p := Progress{current: map[string]Count{cell: {Tried: 1}}}
	if err := p.Save(store, "a"); err != nil {
		t.Fatal(err)
	}
	for system, want := range map[string]Count{"a": {6, 4, "late"}, "b": {Tried: 1}} {
		if err := p.Load(store, system); err != nil || len(p.earlier) != 1 || p.earlier[cell] != want {
			t.Errorf("%s: got %v, %v; want %v", system, p.earlier, err, want)
		}
	}
}

func TestPlansAcceptBothNamesOfAWindow(t *testing.T) {
	for _, w := range windows {
		for _, name := range []string{w.name, w.during} {
			text := "steps: [{at: 0s, for: 1s, fault: kill, during: " + name + "}]"
			plan, err := nemesis.Catalog{}.ReadPlan(strings.NewReader(text), limit, 3, nil)
			if err != nil || plan.Steps[0].During != w.during {
				t.Errorf("during: %s: got %+v, %v; want the window %s", name, plan, err, w.during)
			}
		}
	}
}

func TestWindowsNeedTheirIndexes(t *testing.T) {
	for key, want := range map[string][]string{
		"applied": {"catch-up", "snapshot", "deposed"}, "commit": {"new-leader"},
	} {
		k := clusterWith()
		k.MissingIndexes = []string{key}
		var got []string
		for _, c := range Cells() {
			if strings.Contains(c.Obstacle(k), "set status."+key) {
				got = append(got, c.window.name)
			}
		}
		if diff := cmp.Diff(want, slices.Compact(got)); diff != "" {
			t.Errorf("without %s: %s", key, diff)
		}
	}
}
