package check

import (
	"encoding/json"
	"io/fs"
	"path"

	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/history"
)

// preservedResult is the observation that a checker found violations in the other files of a run,
// such as the nodes' logs. Its value is the [Result].
const preservedResult = "found_in_files"

// Preserve returns observations to append to h. They record the violations that checkers have found
// in the run's other files, such as logs, so that the history alone shows them. If those files are
// missing later, [Judge] returns the preserved results.
func Preserve(h *history.History, results []Result) (ops []history.Op) {
	for _, res := range results {
		if res.Validity == Invalid && PromiseOf(res.Checker).readsFiles {
			res.Term, res.Kind = "", "" // reports add them
			ops = append(ops, history.Op{Process: history.Observer, Type: history.Info,
				F: preservedResult, Time: h.Ops.End(), Value: encodeDetails(res)})
		}
	}
	return ops
}

// preserved returns the result of c that the history has preserved, unless the nodes' logs are
// available to be checked again.
func (in *Input) preserved(c Checker) (res Result, ok bool) {
	if in.History == nil || !PromiseOf(c.Name()).readsFiles || in.hasLogs() {
		return res, false
	}
	for op := range in.History.Ops.Others() {
		if op.Process != history.Observer || op.F != preservedResult {
			continue
		}
		var res Result
		if json.Unmarshal(op.Value, &res) == nil && res.Checker == c.Name() && in.isViolation(res) {
			res.Notes = append(res.Notes, "the run's logs are missing; the history has recorded what "+
				c.Name()+" found in them")
			return res, true
		}
	}
	return res, false
}

// hasLogs reports whether the run's directory with the nodes' logs is available.
func (in *Input) hasLogs() bool {
	if in.Dir == nil {
		return false
	}
	_, err := fs.Stat(in.Dir, path.Dir(trace.LogPath("n1")))
	return err == nil
}

// isViolation reports whether res is Invalid, has findings, and cites only operations that the
// history has. A history file that was edited may hold any other result.
func (in *Input) isViolation(res Result) bool {
	for _, f := range res.Findings {
		for _, index := range f.Ops {
			if index < 0 || index >= int64(in.History.Ops.Len()) {
				return false
			}
		}
	}
	return res.Validity == Invalid && len(res.Findings) > 0
}
