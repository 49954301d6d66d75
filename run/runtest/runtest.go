// Package runtest simulates runs, for tests of commands that make many runs. See
// [run.Env.Simulate].
package runtest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// RunDuration is the virtual time that a run takes under [testing/synctest]. It is slightly less
// than a whole number of seconds, so that no run ends exactly at a deadline.
const RunDuration = 14*time.Second - time.Microsecond

// Checker is the checker that finds the failures of a [Run].
const Checker = "linearizability"

// Run describes what happens in a run. The zero value is a valid run whose faults take effect.
type Run struct {
	// Findings are the classes of the findings of [Checker], such as "stale read".
	Findings []string
	// Panics are the messages of further findings of [Checker], in which a node panicked.
	Panics []string
	// Undecided is the reason for an UNKNOWN verdict of [Checker], or "". Findings take precedence.
	Undecided string
	// Results are those of further checkers.
	Results []check.Result
	// FaultsMissed reports that no fault took effect.
	FaultsMissed bool
	// Latency and SlowLatency are the median and the 99th percentile; 0 means a millisecond. Clients
	// wait for each response, so throughput falls as Latency rises.
	Latency, SlowLatency time.Duration
	// Outage returns how long writes stop after a step of the plan. It may be nil.
	Outage func(nemesis.Step) time.Duration
}

// Simulate waits for [RunDuration], and returns the result that r describes. If ctx ends first, it
// returns the result of a run that its budget cut short.
func (r Run) Simulate(ctx context.Context, q run.Request) run.Result {
	select {
	case <-time.After(RunDuration):
	case <-ctx.Done():
		return run.Result{Cut: true}
	}
	rep := &runreport.Report{Verdict: check.Valid, Properties: r.results(), Faults: r.faults(q)}
	for _, row := range rep.Properties {
		if row.Validity == check.Invalid || row.Validity == check.Unknown && rep.Verdict == check.Valid {
			rep.Verdict = row.Validity
		}
	}
	rep.Run.System = q.Config.System
	total := &rep.Figures.Total
	total.P50, total.P99 = cmp.Or(r.Latency, time.Millisecond), cmp.Or(r.SlowLatency, time.Millisecond)
	rep.Figures.Rate = 1 / total.P50.Seconds()
	res := Result(q, rep)
	res.Took = RunDuration
	return res
}

// Result returns the result of a run for q that has the verdict, the properties and the faults of
// rep. It sets the evidence of rep.
func Result(q run.Request, rep *runreport.Report) run.Result {
	r, cfg := failure.NewRun(rep.Verdict, rep.Properties, rep.Run.Nodes, ""), q.Config
	r.Systems = []string{rep.Run.System, cfg.SuiteSystem}
	r.Workloads = []string{cfg.Workload, cfg.SuiteWorkload}
	for _, f := range rep.Faults {
		r.AddFault(f.Name, f.From, f.Op, f.Outcome == runreport.Installed)
	}
	if q.Known != nil {
		r = q.Known.Apply(r)
	}
	rep.Evidence = r
	return run.Result{Checked: r, Report: rep}
}

func (r Run) results() []check.Result {
	result := check.Result{Checker: Checker, Property: "operations are linearizable",
		Validity: check.Valid}
	if r.Undecided != "" {
		result.Validity, result.Reason = check.Unknown, r.Undecided
	}
	for _, name := range r.Findings {
		result.Validity = check.Invalid
		result.Findings = append(result.Findings, check.Finding{Class: name, Text: name})
	}
	for _, message := range r.Panics {
		result.Validity = check.Invalid
		result.Findings = append(result.Findings, check.Finding{Class: string(class.NodePanicked),
			Text: message, Log: &check.LogQuote{Line: "panic: " + message}})
	}
	versions := check.Result{Checker: "versions", Property: "versions grow", Validity: check.Valid}
	return append([]check.Result{result, versions}, r.Results...)
}

func (r Run) faults(q run.Request) (all []runreport.Fault) {
	switch {
	case r.FaultsMissed:
		return nil
	case q.Schedule != nil:
		for _, step := range q.Schedule.FaultSteps() {
			f := runreport.Fault{Name: step.Fault, Outcome: runreport.Installed, From: step.At,
				Scenario: step.Scenario}
			if r.Outage != nil {
				f.WriteOutage = r.Outage(step)
			}
			all = append(all, f)
		}
	case !slices.Contains(q.Config.Faults, "none"):
		all = []runreport.Fault{{Name: faultname.Kill, Outcome: runreport.Installed}}
	}
	return all
}

// History returns a history file in which the steps of a plan ran on time, one after the other.
func History(plan nemesis.Schedule) []byte {
	const line = `{"index":%d,"time_ns":%d,"process":"nemesis","type":%q,"f":%q,` +
		`"value":{"step":%d,"action":%q,"target":%q}}` + "\n"
	text := []byte(`{"format":"raftcheck-history","version":1}` + "\n")
	index := 0
	for _, s := range plan.FaultSteps() {
		for i, action := range []string{"inject", "heal"} {
			for _, kind := range []string{"invoke", "info"} {
				at := s.At + time.Duration(i)*s.For
				text = fmt.Appendf(text, line, index, at, kind, s.Fault, s.ID, action, s.Target)
				index++
			}
		}
	}
	return text
}
