package compare

import (
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/runtest"
)

func showing(findings ...string) runtest.Run { return runtest.Run{Findings: findings} }

// underFaults returns builds whose runs with a plan of faults are all alike. Other runs are valid.
func underFaults(onOld, onNew runtest.Run) builds {
	return func(side int, q run.Request) runtest.Run {
		if q.Schedule == nil {
			return runtest.Run{}
		}
		return [2]runtest.Run{onOld, onNew}[side]
	}
}

// firstOnNew returns builds whose first run on NEW is first, and whose other runs are those of
// rest.
func firstOnNew(first runtest.Run, rest builds) builds {
	made := false
	return func(side int, q run.Request) runtest.Run {
		if side == newSide && !made {
			made = true
			return first
		}
		return rest(side, q)
	}
}

func wrappedTextOf(d *comparison) string {
	var text strings.Builder
	d.writeText(&text)
	return text.String()
}

// textOf returns the text for a terminal, with each indented line joined to the line before it.
func textOf(d *comparison) string {
	return regexp.MustCompile(`\n +`).ReplaceAllString(wrappedTextOf(d), " ")
}

func TestGateFindsTheOriginOfAFailure(t *testing.T) {
	valid, stale, both := showing(), showing("stale read"), showing("stale read", "odd")
	undecided := runtest.Run{Undecided: "the check ran out of time"}
	for _, c := range []struct {
		why    string
		builds builds
		want   int
		says   string
	}{
		{"nothing fails", underFaults(valid, valid), exit.Valid, "is ruled out (95 % confidence)"},
		{"only NEW fails", underFaults(valid, stale), exit.Invalid, "new in this build: stale read"},
		{"only OLD fails", underFaults(stale, valid), exit.Valid, "MAY SHIP"},
		{"only OLD fails, in a replay", firstOnNew(showing("odd"), underFaults(stale, valid)),
			exit.Unknown, "Only in OLD: stale read. No run of NEW alone showed it, which does not prove"},
		{"both fail", underFaults(stale, stale), exit.Valid, "Failing in both builds: stale read"},
		{"an old failure hides no new failure", underFaults(stale, both), exit.Invalid,
			"new in this build: odd"},
		{"a replay finds more", firstOnNew(stale, underFaults(stale, both)), exit.Invalid,
			"new in this build: odd"},
		{"a failure that never shows again", firstOnNew(stale, underFaults(valid, valid)), exit.Unknown,
			"too rare to tell: stale read"},
		{"OLD is not cleared by runs without a verdict", underFaults(undecided, stale), exit.Unknown,
			"could not have shown the failure: OLD: linearizability is unknown"},
		{"OLD is not cleared by faults that missed", underFaults(runtest.Run{FaultsMissed: true}, stale),
			exit.Unknown, "OLD: no kill took effect"},
		{"only NEW has no verdict", underFaults(valid, undecided), exit.Unknown,
			"new in this build: no verdict"},
		{"runs that only measure need compare no read", func(_ int, q run.Request) runtest.Run {
			if q.Schedule == nil {
				return runtest.Run{Results: []check.Result{
					{Checker: "same-responses", Code: api.NotTwoStates, Reason: api.NotTwoStates}}}
			}
			return valid
		}, exit.Valid, "MAY SHIP"},
		{"only upgrades fail", func(_ int, q run.Request) runtest.Run {
			if q.Config.UpgradeTo != "" {
				return stale
			}
			return valid
		}, exit.Invalid, "new in this build: stale read, in an upgrade"},
		{"a run that measures speed fails", func(side int, q run.Request) runtest.Run {
			if side == newSide && q.Schedule == nil {
				return stale
			}
			return valid
		}, exit.Invalid, "new in this build: stale read"},
	} {
		a := simulationOf(c.builds).gate(t)
		if text := textOf(a); a.exitCode() != c.want || !strings.Contains(text, c.says) {
			t.Errorf("%s: exit code %d, want %d and %q in\n%s", c.why, a.exitCode(), c.want, c.says, text)
		}
		if strings.Contains(a.Answer, "…") || !strings.Contains(a.Answer, a.Reason) {
			t.Errorf("%s: the first line is cut: %s", c.why, a.Answer)
		}
		for _, f := range a.Failures {
			if f.KnownEntry != "" && f.Worse || f.KnownEntry == "" && f.Origin == inBoth {
				t.Errorf("%s: %s has the entry %q", c.why, f.Origin, f.KnownEntry)
			}
		}
	}
}

func TestGateBlamesTheBuildThatFailed(t *testing.T) {
	valid, stale := showing(), showing("stale read")
	dead := runtest.Run{Findings: []string{"node died"}, FaultsMissed: true}
	for _, c := range []struct {
		why                     string
		onOld, inUpgrade, onNew runtest.Run
		want                    int
		listed, says            string
	}{
		{"NEW fixes a bug", stale, stale, valid, exit.Valid, "", "it may hide other failures"},
		{"NEW keeps a bug", stale, stale, stale, exit.Valid, "stale read", "in both: stale read"},
		{"the upgrade adds a failure", stale, showing("stale read", "odd"), valid, exit.Invalid, "odd",
			"new in this build: odd, in an upgrade"},
		{"OLD fails before the upgrade, but not in replays", valid, dead, valid, exit.Valid, "",
			"Upgrades were not tested: OLD failed before"},
		{"OLD does not live until a failover", dead, dead, valid, exit.Valid, "",
			"Not compared: write outage after killing the leader: OLD fails"},
	} {
		a := simulationOf(func(side int, q run.Request) runtest.Run {
			if q.Config.UpgradeTo != "" {
				return c.inUpgrade
			}
			return underFaults(c.onOld, c.onNew)(side, q)
		}).gate(t)
		listed := ""
		for _, f := range a.Failures {
			listed += f.Name.String()
		}
		text := textOf(a)
		if a.exitCode() != c.want || listed != c.listed || !strings.Contains(text, c.says) {
			t.Errorf("%s: exit code %d with failures %q, want %d with %q, and %q in\n%s", c.why,
				a.exitCode(), listed, c.want, c.listed, c.says, text)
		}
	}
}

func TestShortGateDoesNotListABugOfOld(t *testing.T) {
	s := simulationOf(func(_ int, q run.Request) runtest.Run {
		if q.Config.Image == "old" {
			return showing("stale read")
		}
		return showing()
	})
	s.opts.Budget = 4 * time.Minute
	if a := s.gate(t); a.exitCode() != exit.Unknown || len(a.Failures) > 0 ||
		!strings.Contains(textOf(a), "Only in OLD: stale read") {
		t.Errorf("want no clearance and a note, got\n%s", textOf(a))
	}
}

func TestUpgradeIsRetriedIfOldFailsFirst(t *testing.T) {
	upgrades := 0
	s := simulationOf(func(_ int, q run.Request) runtest.Run {
		if q.Config.UpgradeTo == "" {
			return showing()
		}
		if upgrades++; upgrades < retryLimit {
			return runtest.Run{Findings: []string{"node died"}, FaultsMissed: true}
		}
		return showing("lost write")
	})
	s.opts.Budget = 15 * time.Minute // too short for that many regular upgrades
	if a := s.gate(t); a.exitCode() != exit.Invalid {
		t.Errorf("got\n%s", textOf(a))
	}
}

func TestUpgradesCoverKeysAndOwnRequestsInTurn(t *testing.T) {
	var sendsAPI []bool
	s := simulationOf(func(_ int, q run.Request) runtest.Run {
		if q.Config.UpgradeTo != "" {
			sendsAPI = append(sendsAPI, q.Config.Workload == "whole-api")
		}
		return showing()
	})
	s.hasAPI, s.opts.Budget = true, 15*time.Minute
	s.gate(t)
	if got := fmt.Sprint(sendsAPI); !strings.HasPrefix(got, "[false true false true") {
		t.Errorf("got %s", got)
	}
}

// TestShortGateNamesABudgetThatWouldDo follows the advice of the gate until NEW may ship.
func TestShortGateNamesABudgetThatWouldDo(t *testing.T) {
	s := simulationOf(underFaults(showing(), showing()))
	s.opts.Budget = 4 * time.Minute
	a := s.gate(t)
	advised := regexp.MustCompile(`--budget (\w+)`).FindAllStringSubmatch(textOf(a), -1)
	if a.exitCode() != exit.Unknown || advised == nil {
		t.Fatalf("want no clearance and a budget, got\n%s", textOf(a))
	}
	for _, m := range advised {
		budget, err := time.ParseDuration(m[1])
		if err != nil {
			t.Fatal(err)
		}
		s.opts.Budget = max(s.opts.Budget, budget)
	}
	if a := s.gate(t); a.exitCode() != exit.Valid {
		t.Errorf("with the advised budget of %v:\n%s", s.opts.Budget, textOf(a))
	}
}

func TestSuspectedFailureComesBeforeSpeed(t *testing.T) {
	runs := 0
	s := simulationOf(func(side int, q run.Request) runtest.Run {
		if q.Schedule == nil {
			t.Error("a run measured speed while a failure was open")
		} else if runs += side; side == newSide && runs%6 == 1 {
			return showing("stale read")
		}
		return showing()
	})
	if a := s.gate(t); a.exitCode() != exit.Invalid {
		t.Errorf("got\n%s", textOf(a))
	}
}

func TestOldRepeatsThePlanWithItsOwnSettings(t *testing.T) {
	g := newGate(run.Env{}, [2]build{{cfg: config.Config{Image: "old"}},
		{cfg: config.Config{Image: "new"}}}, Options{Search: true})
	g.sides[0].cfg.System, g.sides[0].cfg.SystemOptions = "1.yaml", map[string]string{"a": "1"}
	g.sides[1].cfg.System, g.sides[1].cfg.SystemOptions = "2.yaml", map[string]string{"b": "2"}
	got := g.settingsForOld(config.Config{Image: "new", System: "2.yaml", SystemSpec: "of NEW",
		Rate:          5,
		SystemOptions: map[string]string{"b": "2", "drawn": "3"}})
	want := config.Config{Image: "old", System: "1.yaml", Rate: 5,
		SystemOptions: map[string]string{"a": "1", "drawn": "3"}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestOldRestartsWhereNewIsUpgraded(t *testing.T) {
	g, cfg := newGate(run.Env{}, testBuilds(), Options{Search: true}), config.Default()
	cfg.Runtime, cfg.Image, cfg.UpgradeTo, cfg.Faults = "fake", "old", "new", []string{"pause"}
	space, err := explore.SpaceOf(g.env.Catalog, cfg, func(string) bool { return true })
	if err != nil {
		t.Fatal(err)
	}
	in := space.Generate(1)
	cfg, schedule := in.Config, in.Schedule
	var steps [2]string
	for side := range steps {
		q, err := g.requestOn(side, run.Plan{Config: cfg, Schedule: schedule})
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range q.Schedule.Steps {
			steps[side] += fmt.Sprintln(s.At, s.Fault, s.Target)
		}
	}
	want := strings.ReplaceAll(steps[1], "upgrade", "rolling-restart")
	if steps[0] != want || want == steps[1] {
		t.Errorf("OLD has the steps\n%s\nand NEW\n%s", steps[0], steps[1])
	}
}

func TestKnownEntriesCoverNothingNew(t *testing.T) {
	const cause = "committed without a majority"
	text := textOf(simulationOf(underFaults(showing(cause), showing(cause, "stale read"))).gate(t))
	_, entries, _ := strings.Cut(text, "\nknown: - ")
	if !strings.Contains(entries, cause) || strings.Contains(entries, "stale read") {
		t.Errorf("want an entry only for what OLD showed, got\n%s", text)
	}
}

// inTurn returns builds in which the runs of NEW with a plan take turns. Those of OLD are alike.
func inTurn(onOld runtest.Run, onNew ...runtest.Run) builds {
	made := 0
	return func(side int, q run.Request) runtest.Run {
		next := onNew[made%len(onNew)]
		made += side
		return underFaults(onOld, next)(side, q)
	}
}

func TestShortGateDecidesOneOfSeveralFailures(t *testing.T) {
	valid, stale, lost := showing(), showing("stale read"), showing("lost update")
	both := showing("stale read", "lost update")
	for _, c := range []struct {
		why    string
		builds builds
		known  bool
		runs   int // that fit into the budget
	}{
		{"two symptoms in each run", inTurn(valid, both), false, 11},
		{"either symptom may be missing", inTurn(valid, both, both, stale, lost, both), false, 13},
		{"beside a failure of OLD", inTurn(stale, both), false, 11},
		{"beside a known issue", inTurn(stale, both), true, 11},
		{"after a failure that never returns", firstOnNew(showing("odd"), inTurn(valid, lost)), false,
			13},
	} {
		s := simulationOf(c.builds)
		if s.opts.Budget = time.Duration(c.runs+1) * runtest.RunDuration; c.known {
			s.known = knownStaleRead(t)
		}
		const want = "NEW has a failure that OLD never showed"
		if r := s.gate(t); r.Verdict != worse || !strings.Contains(textOf(r), want) {
			t.Errorf("%s: want a rejection with %q, got\n%s", c.why, want, textOf(r))
		}
	}
}

func TestFailureKeepsItsTurnWhileOnlyNewShowsIt(t *testing.T) {
	first, untried := &finding{}, &finding{}
	first.pairs.Add(false, true)
	first.pairs.Add(false, true)
	if untried.isMoreUrgentThan(first) {
		t.Error("an untried failure interrupts one that only NEW has shown")
	}
	for range 3 {
		first.pairs.Add(true, true)
	}
	if !untried.isMoreUrgentThan(first) {
		t.Error("a failure of both builds holds up an untried failure")
	}
}

func TestOneSlowRunDoesNotEndTheReplays(t *testing.T) {
	s := simulationOf(underFaults(showing(), showing("lost update")))
	s.opts.Budget, s.firstDelay = 12*runtest.RunDuration, 2*time.Minute
	if r := s.gate(t); r.Verdict != worse {
		t.Errorf("want a rejection, got\n%s", textOf(r))
	}
}
