package suitereport

import (
	_ "embed"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// bugsJSON has what checkers found in runs of raftnode with planted bugs, on real clusters:
// workloads, seeds, faults and settings differ from run to run. The bugs in heldBack were not
// looked at while the order of causes was made.
//
//go:embed testdata/bugs.json
var bugsJSON []byte

// bugRun is a run with a planted bug. Found has the checkers and the classes of their findings.
type bugRun struct {
	Bug      string   `json:"bug"`
	HeldBack bool     `json:"held_back,omitempty"`
	Workload string   `json:"workload"`
	Found    []string `json:"found"`
}

// night returns a suite with only that run.
func (r *bugRun) night(day int) *Suite {
	run := night.Run{Name: r.Bug, Group: r.Workload, System: "raftkv", Outcome: failure.Invalid}
	for _, found := range r.Found {
		checker, class, _ := strings.Cut(found, ": ")
		run.Problems = append(run.Problems,
			failure.Problem{Checker: checker, Class: class, Outcome: failure.Invalid})
	}
	return &Suite{Results: night.Results{Began: time.Date(2026, 12, day, 1, 0, 0, 0, time.UTC),
		Runs: []night.Run{run}}}
}

// TestRunsOfABugAreOneFailure has each run follow each other one on the next night. It is still the
// same failure if the bug is the same, and a new one if not. Each bug counts alike, however many
// runs it has.
func TestRunsOfABugAreOneFailure(t *testing.T) {
	var runs []bugRun
	if err := json.Unmarshal(bugsJSON, &runs); err != nil {
		t.Fatal(err)
	}
	for _, heldBack := range []bool{false, true} {
		of := map[string][]*bugRun{}
		for i := range runs {
			if r := &runs[i]; r.HeldBack == heldBack {
				of[r.Bug] = append(of[r.Bug], r)
			}
		}
		same, different := 0.0, 0.0
		bugs := collect.SortedKeys(of)
		for i, bug := range bugs {
			same += 1 - apart(of[bug], of[bug])
			for _, other := range bugs[:i] {
				different += apart(of[bug], of[other])
			}
		}
		n := float64(len(bugs))
		same, different = same/n, different/(n*(n-1)/2)
		t.Logf("held back %v, %d bugs: %.1f %% of runs of one bug are the same failure, %.1f %% of runs "+
			"of two are different ones", heldBack, len(bugs), 100*same, 100*different)
		// Several of the bugs commit without a majority. They share that name, whatever else they do.
		if len(bugs) < 10 || same < 0.95 || different < 0.93 {
			t.Errorf("held back %v: want 95 %% and 93 %%, for 10 bugs or more", heldBack)
		}
	}
}

// apart returns the share of pairs of runs in which the second shows a new failure.
func apart(first, second []*bugRun) float64 {
	fresh, pairs := 0, 0
	for _, a := range first {
		last := a.night(1)
		for _, b := range second {
			if a == b {
				continue
			}
			s := b.night(2)
			s.Remember(last)
			pairs++
			for _, f := range s.listedFailures() {
				if f.State == night.New {
					fresh++
					break
				}
			}
		}
	}
	return float64(fresh) / float64(pairs)
}
