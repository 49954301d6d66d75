package run

import (
	"encoding/json"
	"io/fs"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Evidence summarizes the run for the packages of triage, which decide whether a failure
// is new, reproduced or fixed.
func (r Result) Evidence() failure.Run {
	var evidence failure.Run
	if r.Report != nil {
		evidence = evidenceFromReport(r.Report, r.header)
	}
	evidence.Outcome, evidence.Cut = r.Outcome(), r.Cut || r.Interrupted
	if evidence.Outcome == failure.Failed {
		evidence.Problems = []failure.Problem{failure.HarnessProblem(r.Failure.Error())}
	}
	return evidence
}

// evidenceFromReport extracts the problems, limits and faults of a run from its report and the
// header of its history.
func evidenceFromReport(rep *runreport.Report, h history.Header) failure.Run {
	evidence := *rep.Evidence()
	evidence.ReusedContainers, evidence.Runtime = rep.Run.ReusedContainers, rep.Run.Runtime
	if t := rep.Tested; t != nil {
		evidence.Promised = failure.Promised(t.Reads, t.Consistency)
	}
	var cfg config.Config
	_ = json.Unmarshal(h.Config, &cfg) // not every history has settings and alarms
	_ = json.Unmarshal(h.Alarms, &evidence.Alarms)
	evidence.Limits = failure.Limits{Boot: cfg.BootLimit, Recovery: h.RecoveryLimit,
		Availability: h.AvailabilityLimit}
	evidence.Faults = map[string]time.Duration{}
	for _, f := range slices.Backward(rep.Faults) { // so that the earliest fault overwrites later ones
		if f.Outcome == runreport.Installed {
			evidence.Faults[f.Name] = f.From
		}
		if f.Name == nemesis.UpgradeFault { // even a step that failed may have started the new build
			evidence.Upgrade = &failure.UpgradeStep{From: f.From, Op: f.Op}
		}
	}
	return evidence
}

// EvidenceFromHistory is like [Result.Evidence], for a saved run. dir and known may be nil.
func EvidenceFromHistory(
	h *history.History, v check.Verdict, dir fs.FS, known KnownIssues,
) failure.Run {
	rep := runreport.Build(runreport.Input{History: h, Verdict: v.Validity, Results: v.Results,
		Dir: dir, MarkKnown: markKnown(known, h.Header)})
	return evidenceFromReport(rep, h.Header)
}

// markKnown returns [runreport.Input.MarkKnown] for the run with this header.
func markKnown(known KnownIssues, h history.Header) func(*runreport.Report) []failure.Problem {
	if known == nil {
		return nil
	}
	return func(r *runreport.Report) []failure.Problem { return known.Mark(r, SettingsOf(h)) }
}
