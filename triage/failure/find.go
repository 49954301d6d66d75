package failure

import (
	"cmp"
	"encoding/json"
	"io/fs"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
)

// Find returns what a checked history shows: its failures, and which of them follow from others.
// dir is the run's directory with the nodes' logs, or nil. The caller adds the faults with
// [Run.AddFault], and then applies the known issues.
func Find(h *history.History, verdict check.Validity, results []check.Result, dir fs.FS) Run {
	results = slices.Clone(results)
	for i := range results {
		row := &results[i]
		row.Term = cmp.Or(row.Term, check.PromiseOf(row.Checker).Term)
		row.Kind = check.KindOf(row.Checker)
	}
	if dir != nil {
		addTimesOfQuotes(results, dir, h.Header.Started)
	}
	r := NewRun(verdict, results, h.Header.Nodes, "")
	r.Link(locator(h))
	r.addSettings(&h.Header)
	return r
}

// addSettings copies the names, limits and promises of a run from the header of its history.
func (r *Run) addSettings(h *history.Header) {
	var cfg config.Config
	_ = json.Unmarshal(h.Config, &cfg) // not every history has settings and alarms
	_ = json.Unmarshal(h.Alarms, &r.Alarms)
	r.Systems = []string{h.System, cfg.SuiteSystem}
	r.Workloads = []string{h.Workload, cfg.SuiteWorkload}
	r.Runtime, r.ReusedContainers = cfg.Runtime, h.ReusedContainers
	r.Limits = Limits{Boot: cfg.BootLimit, Recovery: h.RecoveryLimit,
		Availability: h.AvailabilityLimit}
	if !h.Imported && h.Checker == "" {
		r.Promised = Promised(WeakerReads(h), h.Consistency)
	}
}

// AddFault records an injection that began at from, and whose outcome has the index op in the
// history. Call it in order of time.
func (r *Run) AddFault(kind string, from time.Duration, op int64, tookEffect bool) {
	if r.Faults == nil {
		r.Faults = map[string]time.Duration{}
	}
	if _, isLater := r.Faults[kind]; tookEffect && !isLater {
		r.Faults[kind] = from
	}
	// Even a step that failed may have started the new build.
	if kind == faultname.Upgrade && r.Upgrade == nil {
		r.Upgrade = &UpgradeStep{From: from, Op: op}
	}
}
