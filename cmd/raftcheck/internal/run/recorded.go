package run

import (
	"fmt"
	"regexp"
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

// results returns a copy of the results about judged, whose findings name the recorded operations.
func (r recording) results(judged *history.History, all []check.Result) []check.Result {
	if judged == r.history {
		return all
	}
	all = slices.Clone(all)
	for i := range all {
		all[i].Findings = slices.Clone(all[i].Findings)
		for k, f := range all[i].Findings {
			all[i].Findings[k] = r.finding(judged, f)
		}
	}
	return all
}

// actor matches how a finding names the client of an operation, with or without its function.
var actor = regexp.MustCompile(`(?:\w+ (?:of \S+ )?by )?[Pp]rocess \d+`)

// finding returns f with the recorded functions and processes, such as the drain of a client in
// place of dequeues by processes that never existed.
func (r recording) finding(judged *history.History, f check.Finding) check.Finding {
	recorded := map[string]string{}
	var ops []int64
	for _, index := range f.Ops {
		op, as := judged.Ops.At(int(index)), r.history.Ops.At(int(r.position(index)))
		if !slices.Contains(ops, as.Index) {
			ops = append(ops, as.Index)
		}
		for _, form := range []string{"%[1]s by process %[2]v", "%[1]s of %[3]s by process %[2]v",
			"process %[2]v", "Process %[2]v"} {
			// A phrase stays if it also describes an operation that was not rewritten.
			if phrase := fmt.Sprintf(form, op.F, op.Process, op.Value); recorded[phrase] != phrase {
				recorded[phrase] = fmt.Sprintf(form, as.F, as.Process, as.Value)
			}
		}
	}
	f.Ops, f.Text = ops, actor.ReplaceAllStringFunc(f.Text, func(phrase string) string {
		if as, ok := recorded[phrase]; ok {
			return as
		}
		return phrase
	})
	return f
}
