package run

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Result is the result of a run.
type Result struct {
	// Checked is [CheckedRun.Evidence], or the zero value if the run was not checked. It does not say
	// how the run has ended; [Result.Evidence] does.
	Checked failure.Run
	// Report is nil if the run did not start, or could not be checked.
	Report *runreport.Report
	// Dir is the directory of the run, or "" if it was removed.
	Dir string
	// Interrupted says that the context ended before the run, and not because of a budget.
	Interrupted bool
	// Cut says that a budget ended the run, which is then never valid. CutWhile says what the run was
	// doing, such as "waiting up to 5m for n1 to serve".
	Cut      bool
	CutWhile string
	// EndedBy names the failure for which the run ended early, if any. Such a run is never valid.
	// Its report may name a failure that is nearer to the cause.
	EndedBy cause.ID
	// Failure is an error of the harness. It says nothing about the system, and does not change the
	// verdict.
	Failure error
	// Boot says why the cluster did not start, or is nil.
	Boot *harness.BootError
	// CrashStates are the results of the starts on crash states, whether faults exempt them or not.
	CrashStates crashstate.Results
	// Coverage describes the coverage that was saved with the run, or is nil.
	Coverage *coverage.Summary
	// Inputs identify what the run tested, if the request asked for that.
	Inputs []runfacts.Input
	// Took is the time from the beginning of the run until its reports were written.
	Took time.Duration
	// Phases are the phases of the run with their CPU time; nil if the run was abandoned.
	Phases []timing.Phase
}

// CPU returns the CPU time of the run, as far as it was measured.
func (r Result) CPU() time.Duration { return timing.CPU(r.Phases).Total() }

// BootTime returns how long the run has waited for its nodes to serve.
func (r Result) BootTime() time.Duration {
	if i := slices.IndexFunc(r.Phases, func(p timing.Phase) bool { return p.Name == "boot" }); i >= 0 {
		return r.Phases[i].Took
	}
	return 0
}
