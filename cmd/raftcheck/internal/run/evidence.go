package run

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/nemesis"
)

// Evidence summarizes the run for package failure, which decides whether a failure is new,
// reproduced or fixed.
func (r Result) Evidence() failure.Run {
	var e failure.Run
	if r.Report != nil {
		e = evidenceOf(r.Report, r.header)
	}
	if e.Outcome, e.Cut = r.Outcome(), r.Cut; e.Outcome == failure.Failed {
		e.Problems = []failure.Problem{failure.HarnessProblem(r.Failure.Error())}
	}
	return e
}

// evidenceOf is [Result.Evidence] for a report and the header of its history.
func evidenceOf(rep *report.Report, h history.Header) failure.Run {
	e := failure.NewRun(rep.Verdict, rep.Properties, rep.Run.Nodes, rep.Failure)
	e.ReusedContainers = rep.Run.ReusedContainers
	if t := rep.Tested; t != nil {
		e.Promised = failure.Promised(t.Reads, t.Consistency)
	}
	var cfg config.Config
	_ = json.Unmarshal(h.Config, &cfg) // not every history has settings and alarms
	_ = json.Unmarshal(h.Alarms, &e.Alarms)
	e.Limits = failure.Limits{Boot: cfg.BootLimit, Recovery: h.RecoveryLimit,
		Availability: h.AvailabilityLimit}
	e.Faults = map[string]time.Duration{}
	for _, f := range slices.Backward(rep.Faults) { // backward, so that the first of each kind wins
		if f.Outcome == report.Installed {
			e.Faults[f.Name] = f.From
		}
		if f.Name == nemesis.UpgradeFault { // even a step that failed may have started the new build
			e.Upgrade = &failure.UpgradeStep{From: f.From, Op: f.Op}
		}
	}
	return e
}

// EvidenceIn is [Result.Evidence] for a saved history and its verdict.
func EvidenceIn(h *history.History, v check.Verdict) failure.Run {
	rep := report.Build(report.Input{History: h, Verdict: v.Validity, Results: v.Results})
	return evidenceOf(rep, h.Header)
}
