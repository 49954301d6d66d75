package suite

import (
	"slices"

	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
)

// recordFaults records which faults were enabled in a run of the matrix, and why others were
// unavailable, so that reports give advice that fits the settings.
func (s *suite) recordFaults(r *suiteRun, res run.Result) {
	if res.Report == nil {
		return
	}
	for _, f := range (nemesis.Catalog{}).Faults() {
		if err := r.spec.Allows(f); err != nil {
			s.summary.Faults.Add(r.System, f.Name(), err.Error())
		}
	}
	for _, f := range r.spec.Faults {
		whyNot := ""
		isFault := func(name string) bool { return name == f.Name() || name == nemesis.Spec(f) }
		if r.spec.Schedule == nil && !slices.ContainsFunc(res.Report.Run.Faults, isFault) {
			whyNot = "runs skipped " + f.Name() + ", because they were too short for its whole group " +
				"or this machine cannot inject it; list it by name in the faults"
		}
		s.summary.Faults.Add(r.System, f.Name(), whyNot)
	}
}

// recordFaults is [suite.recordFaults] for a search.
func (x *search) recordFaults() {
	for fault, whyNot := range x.Space.UnsupportedFaults {
		x.night.summary.Faults.Add(x.System, fault, whyNot)
	}
	for _, f := range x.Space.Faults {
		x.night.summary.Faults.Add(x.System, f.Name(), "")
	}
}
