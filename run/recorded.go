package run

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

// recording is a history as it was recorded, before operations were rewritten for a model.
type recording struct {
	history *history.History
	// position maps an index in the checked history to an index in history.
	position func(int64) int64
}

// translateResults takes results whose findings refer to operations in checkedHistory, and returns
// results that refer to the recorded operations. It does not modify its arguments.
func (r recording) translateResults(
	checkedHistory *history.History, all []check.Result,
) []check.Result {
	if checkedHistory == r.history {
		return all
	}
	all = slices.Clone(all)
	for i := range all {
		all[i].Findings = slices.Clone(all[i].Findings)
		for k, f := range all[i].Findings {
			all[i].Findings[k] = r.translateFinding(f)
		}
	}
	return all
}

// translateFinding returns f with the indexes of the recorded operations. Several indexes may merge
// into one: a recorded drain of a queue, for example, is checked as many dequeues.
func (r recording) translateFinding(f check.Finding) check.Finding {
	var ops []int64
	for _, index := range f.Ops {
		if recordedIndex := r.position(index); !slices.Contains(ops, recordedIndex) {
			ops = append(ops, recordedIndex)
		}
	}
	f.Ops = ops
	if f.Wrong != nil {
		f.Wrong = &check.WrongResult{Op: r.position(f.Wrong.Op), Expected: f.Wrong.Expected}
	}
	return f
}
