package crashstate

import (
	"cmp"
	"encoding/json"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Checker is the name of the checker that evaluates these results.
const Checker = "crash-states"

// The observations in a history. Their values are a [Summary] and a [Failure].
const (
	SummaryObservation = "crash_states"
	FailureObservation = "crash_state_failed"
)

// Summary counts the states that one node was started on.
type Summary struct {
	// Recovered counts the states on which the node started, and then started again after a kill.
	// Undecided counts the states on which it did not clearly fail, but made less progress than on its
	// baseline, an undamaged data directory.
	Recovered int `json:"recovered"`
	Undecided int `json:"undecided,omitempty"`
	// Skipped counts the states that were dropped because the node later changed data that crash
	// states do not capture. Outside is the path of that data.
	Skipped int    `json:"skipped,omitempty"`
	Outside string `json:"outside,omitempty"`
	// Untestable says why the node cannot be tested alone; empty if it can.
	Untestable string `json:"untestable,omitempty"`
	// Keys identifies the classes of the tested states, and Took is the total time of the tests.
	Keys []Key         `json:"keys,omitempty"`
	Took time.Duration `json:"took_ns"`
}

// Failure is a start on a crash state in which the node exited, hung or raised an alarm.
type Failure struct {
	Node string `json:"-"`
	Launch
	State State `json:"state"`
	// Time is when the state was captured during the run; for a series of crashes, when the first was.
	// It is 0 for a state that an earlier run saved.
	Time time.Duration `json:"time_ns"`
	// Code is the exit code; nil if the node did not exit.
	Code *int `json:"code,omitempty"`
	// Hung is how long the node ran without serving its status; 0 if it failed in another way.
	Hung time.Duration `json:"hung_ns,omitempty"`
	// Pattern names the first alarm, which is a log pattern that indicates a bug, and Line is the line
	// that matched. Both are empty if there was no alarm.
	Pattern string `json:"pattern,omitempty"`
	Line    string `json:"line,omitempty"`
	// Lines are the last lines of the node's output.
	Lines []string `json:"lines,omitempty"`
	// Once is set if the failure did not recur when the node started on the same files again.
	Once bool `json:"once,omitempty"`
	// Output, Files and Baseline name files in the run's directory of logs: the node's output, and the
	// archives of the state and of the baseline. If the archives are missing, Unsaved says why.
	Output   string `json:"output,omitempty"`
	Files    string `json:"files,omitempty"`
	Baseline string `json:"baseline,omitempty"`
	Unsaved  string `json:"unsaved,omitempty"`
}

// Results are the results of all nodes of a run.
type Results struct {
	// Summary combines the summaries of the nodes: counts are added, Took is the maximum, and Outside
	// and Untestable are the first values that are not empty.
	Summary
	Failures []Failure
}

// Read returns the results in a history. It omits observations that it cannot read.
func Read(h *history.History) (r Results) {
	for op := range h.Ops.Others() {
		var s Summary
		f := Failure{Node: op.Node}
		switch {
		case op.Process != history.Observer:
		case op.F == FailureObservation && json.Unmarshal(op.Value, &f) == nil:
			r.Failures = append(r.Failures, f)
		case op.F == SummaryObservation && json.Unmarshal(op.Value, &s) == nil:
			r.Recovered, r.Undecided = r.Recovered+s.Recovered, r.Undecided+s.Undecided
			r.Keys, r.Took = append(r.Keys, s.Keys...), max(r.Took, s.Took)
			r.Skipped, r.Outside = r.Skipped+s.Skipped, cmp.Or(r.Outside, s.Outside)
			if r.Untestable == "" {
				r.Untestable = s.Untestable
			}
		}
	}
	return r
}

// Points returns the distinct failpoints, such as "sync wal/*.log", of the crashes that led to
// failures.
func (r *Results) Points() (points []string) {
	for _, f := range r.Failures {
		for s := &f.State; s != nil; s = s.Earlier {
			if s.Point != "" {
				points = collect.AppendUnique(points, s.Point)
			}
		}
	}
	return points
}
