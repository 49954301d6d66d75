package reproduce

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestAReplayEndsWhenMoreRunsWouldNotChangeTheResult(t *testing.T) {
	other := func(baseline confidence.Rate) replay {
		return replay{testsFix: baseline.Failed > 0,
			baseline: NewMeasured(failure.Run{}, failure.Target{}, baseline)}
	}
	same := replay{Plan: &campaign.Plan{}}
	always := confidence.Rate{Failed: 6, Runs: 6} // four passes rule it out
	for _, c := range []struct {
		why          string
		r            replay
		failed, runs int
		early        bool
	}{
		{"five in a row may be chance", same, 5, 5, false},
		{"six in a row are not", same, 6, 6, true},
		{"one was clean", same, 6, 7, false},
		{"stopping after any run would favour failures", same, 7, 7, false},
		{"another build fails too", other(always), 1, 1, true},
		{"it may be luck", other(always), 0, 3, false},
		{"it is fixed", other(always), 0, 4, true},
		{"its rate is the first that is measured", other(confidence.Rate{}), 1, 1, false},
		{"the previous rate is unknown", other(confidence.Rate{}), 0, 99, false},
	} {
		got := c.r.reasonToStop(confidence.Rate{Failed: c.failed, Runs: c.runs})
		if (got != "") != c.early {
			t.Errorf("%s: got %q, want an early end: %v", c.why, got, c.early)
		}
	}
}

func TestTheOutcomeOfAReplay(t *testing.T) {
	const valid, invalid, unknown, failed = failure.Valid, failure.Invalid, failure.Unknown,
		failure.Failed
	for _, c := range []struct {
		runs failure.Tally
		want failure.Outcome
	}{
		{failure.Tally{valid: 2}, valid}, {failure.Tally{valid: 1, unknown: 1}, valid},
		{failure.Tally{valid: 1, unknown: 12}, unknown},
		{failure.Tally{valid: 1, unknown: 1, failed: 1}, failed},
		{failure.Tally{invalid: 1, unknown: 1, failed: 1}, invalid},
	} {
		proof := confidence.Proof{Rate: confidence.Rate{Runs: c.runs.Decided()},
			Inconclusive: c.runs[unknown]}
		if got := (&replayResults{outcomes: c.runs, proof: &proof}).outcome(); got != c.want {
			t.Errorf("%v: %v, want %v", c.runs, got, c.want)
		}
	}
}

func TestAnEditedSystemFileIsNoted(t *testing.T) {
	path := filepath.Join(t.TempDir(), "my store.yaml")
	if err := os.WriteFile(path, []byte("name: new"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ why, saved, flag, want string }{
		{"the file was edited", "name: old", "", "\n  raftcheck replay run --system '" + path + "'\n"},
		{"the file is unchanged", "name: new", "", ""},
		{"the user has chosen a file", "name: old", path, ""},
	} {
		var out strings.Builder
		r := replay{Plan: &campaign.Plan{}, env: run.Env{Stderr: &out}}
		r.Config.System, r.Config.SystemSpec, r.Options.System = path, c.saved, c.flag
		r.noteEditedSystem("raftcheck replay run")
		if got := out.String(); !strings.HasSuffix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want the ending %q", c.why, got, c.want)
		}
	}
}
