package runreport

import (
	"io/fs"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// sample is a checked run whose failures have yet to be found.
type sample struct {
	Run          Run
	History      *history.History
	Dir          fs.FS
	Verdict      check.Validity
	Results      []check.Result
	Why, Failure string
	KeptReads    string
}

// input finds the failures of the run.
func (in sample) input() Input {
	var h history.History
	if in.History != nil {
		h = history.History{Header: in.History.Header, Ops: in.History.Ops,
			Complete: in.History.Complete}
	}
	described := in.Run.withDefaultsFrom(h.Header)
	h.Header.Nodes, h.Header.Started = described.Nodes, described.Started
	return Input{Run: in.Run, History: in.History, Dir: in.Dir,
		Evidence: failure.Find(&h, in.Verdict, in.Results, in.Dir),
		Why:      in.Why, Failure: in.Failure, KeptReads: in.KeptReads}
}

func build(in sample) *Report { return Build(in.input()) }
