package controls

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/run/pasts"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/triage/night"
)

// prepareRequests prepares a run in which the store's own writes are lost or applied twice. It has
// one client, so that it gets reference runs.
func prepareRequests(a *attempt) outcome {
	if a.cfg.Control != plant.LostWrite && a.cfg.Control != plant.AppliedTwice {
		return outcome{result: night.ControlNotPossible,
			text: "the store's own requests have no model, which this control needs"}
	}
	a.cfg.Workload = api.Workload
	pasts.SetClients(&a.cfg)
	a.setPlan(firstOpsRunTime<<len(a.earlierAttempts), "none")
	return outcome{}
}

// examineRequests examines a run of [prepareRequests].
func (r *opsRun) examineRequests() controlCriteria {
	if len(r.injected) == 0 {
		return controlCriteria{concernsNothing, outcome{result: night.ControlNotPossible, retry: true,
			text: "no write was accepted that could have shown this bug"}}
	}
	rows := r.res.Report.Properties
	row := rows[slices.IndexFunc(rows,
		func(row check.Result) bool { return row.Checker == api.SameAsReference })]
	return controlCriteria{
		concerns: func(row check.Result, f check.Finding) bool {
			return (row.Checker == api.SameAsReference || row.Checker == api.StatedPromises) &&
				f.Time >= r.injected[0].begin.Time
		},
		ifUnnoticed: outcome{result: night.ControlMissed, retry: true,
			text:   "no response showed the bug: " + cmp.Or(row.Summary, row.Reason),
			advice: `add a read that shows what the writes do, or state a promise with "always"`}}
}
