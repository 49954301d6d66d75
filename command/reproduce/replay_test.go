package reproduce

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/replays"
	"github.com/raftcheck/raftcheck/campaign/trial"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestAReplayEndsWhenMoreRunsWouldNotChangeTheResult(t *testing.T) {
	other := func(rate confidence.Rate) replay {
		r := replay{Plan: &campaign.Plan{History: &history.History{}, OtherBuild: true}}
		r.baseline = r.book.With(replays.Runs{Rate: rate}).Baseline(replays.Runs{})
		return r
	}
	same := replay{Plan: &campaign.Plan{History: &history.History{}}}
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
		c.r.measured = replays.Runs{Rate: confidence.Rate{Failed: c.failed, Runs: c.runs},
			OtherBuild: c.r.OtherBuild}
		got := c.r.reasonToStop()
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
		var runs trial.Trial
		runs.Target = failure.Named(cause.ParseID("stale read"))
		for outcome, n := range c.runs {
			for range n {
				runs.Add(failure.Run{Outcome: outcome})
			}
		}
		if got := outcomeOf(&runs, c.runs); got != c.want {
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

func TestAnEditedFileOfTheSystemIsNoted(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "store.yaml", "name: store")
	writeFile(t, "api.proto", "new")
	var out strings.Builder
	r := replay{Plan: &campaign.Plan{Config: config.Config{System: "store.yaml",
		SystemSpec: "name: store", SystemFiles: map[string]string{"api.proto": "old"}}},
		env: run.Env{Stderr: &out}}
	if r.noteEditedSystem("raftcheck replay run"); !strings.HasPrefix(out.String(), "api.proto has") {
		t.Errorf("got %q, want a note about api.proto", &out)
	}
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestARateHoldsOnlyForItsSetup(t *testing.T) {
	const compose = "services:\n  n1: {image: store, command: [--snapshot-every=5]}\n"
	for _, c := range []struct {
		file, text string
		holds      bool
	}{
		{"client.py", "old", true},
		{"client.py", "new", false},
		{"compose.yaml", compose + "# a comment\n", true},
		{"compose.yaml", strings.Replace(compose, "5", "5000", 1), false},
	} {
		t.Chdir(t.TempDir())
		writeFile(t, "store.yaml", "name: store\ncompose: {file: compose.yaml, nodes: [n1]}\n"+
			"node: {data: /data}\nprogram: {binary: client.py, workloads: [register]}\n")
		writeFile(t, "compose.yaml", compose)
		writeFile(t, "client.py", "old")
		var out strings.Builder
		open := func() *replay {
			cfg := config.Default()
			cfg.System = "store.yaml"
			spec, err := run.Resolve(catalog.Catalog{}, cfg)
			if err != nil {
				t.Fatal(err)
			}
			return &replay{env: run.Env{Stderr: &out}, Plan: &campaign.Plan{Config: spec.Config,
				Saved: spec.Config, System: spec.System, History: &history.History{}}}
		}
		original := open()
		setup, setupErr := run.SetupDigest(original.Config, original.System)
		book := replays.Book{}.With(replays.Runs{Rate: confidence.Rate{Failed: 6, Runs: 6}})

		writeFile(t, c.file, c.text)
		r := open()
		r.History.Header.Setup = setup
		conditions, err := r.conditions(false)
		if err := errors.Join(setupErr, err); err != nil {
			t.Fatal(err)
		}
		if rate := book.Baseline(conditions).Rate; (rate.Failed > 0) != c.holds ||
			(out.Len() == 0) != c.holds {
			t.Errorf("%+v: got the rate %v and the note %q", c, rate, &out)
		}
	}
}
