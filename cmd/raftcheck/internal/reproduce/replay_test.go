package reproduce

import (
	"testing"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/harness/report"
)

func TestAReplayEndsWhenMoreRunsWouldNotChangeTheAnswer(t *testing.T) {
	other := func(baseline rate) replay {
		return replay{Plan: &campaign.Plan{OtherBuild: true}, baseline: baseline}
	}
	same := replay{Plan: &campaign.Plan{}}
	always := rate{Invalid: 6} // three passes rule it out
	for _, c := range []struct {
		why    string
		r      replay
		counts tally
		early  bool
	}{
		{"five in a row may be chance", same, tally{report.RunInvalid: 5}, false},
		{"six in a row are not", same, tally{report.RunInvalid: 6}, true},
		{"one was clean", same, tally{report.RunInvalid: 6, report.RunValid: 1}, false},
		{"stopping after any run would favour failures", same, tally{report.RunInvalid: 7}, false},
		{"another build fails too", other(always), tally{report.RunInvalid: 1},
			true},
		{"it may be luck", other(always), tally{report.RunValid: 2}, false},
		{"it is fixed", other(always), tally{report.RunValid: 3}, true},
		{"unknown runs do not count as clean", other(always),
			tally{report.RunValid: 2, report.RunUnknown: 9}, false},
		{"the previous rate is unknown", other(rate{}), tally{report.RunValid: 99}, false},
	} {
		if got := c.r.reasonToStop(c.counts); (got != "") != c.early {
			t.Errorf("%s: got %q, want an early end: %v", c.why, got, c.early)
		}
	}
}

func TestTheWorstOfSeveralRunsIsTheExitCode(t *testing.T) {
	const valid, invalid, unknown, failed = report.RunValid, report.RunInvalid, report.RunUnknown,
		report.RunFailed
	for _, c := range []struct {
		runs tally
		want int
	}{
		{tally{valid: 2}, exit.Valid}, {tally{valid: 1, unknown: 1}, exit.Unknown},
		{tally{valid: 1, unknown: 1, failed: 1}, exit.Failure},
		{tally{invalid: 1, unknown: 1, failed: 1}, exit.Invalid},
	} {
		if got := exit.CodeFor(c.runs.worst()); got != c.want {
			t.Errorf("%v: %d, want %d", c.runs, got, c.want)
		}
	}
}
