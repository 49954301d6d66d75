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

// translateResults converts results about the history checked, so that their findings refer to the
// recorded operations. It does not modify all.
func (r recording) translateResults(checked *history.History, all []check.Result) []check.Result {
	if checked == r.history {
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

// translateFinding returns f with the recorded operations, such as one drain in place of its
// dequeues.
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
