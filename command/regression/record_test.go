package regression

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/run/story"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// handWritten has no record, like the files of earlier releases.
const handWritten = `failure: "responses differ: jobs"
story:
  # the first queue
  - send: create-queue
    with: {name: a}
  - {fault: kill, target: follower, for: 500ms}
  - {send: create-queue, with: {name: b}, times: 30} # padding
  - compare
`

// storyFile writes a regression file for the job board. open reads it with its record.
func storyFile(t *testing.T, text string) (open func() *Test, store string) {
	t.Helper()
	system, err := filepath.Abs("../../examples/jobboard.yaml")
	path, store := filepath.Join(t.TempDir(), "a.yaml"), filepath.Join(t.TempDir(), "store")
	if err != nil || os.WriteFile(path, []byte(text+"system: "+system+"\n"), 0o600) != nil {
		t.Fatal("cannot write the file")
	}
	return func() *Test {
		test := prepared(t, path, campaign.Options{})
		if err := test.recall(store); err != nil {
			t.Fatal(err)
		}
		return test
	}, store
}

// storyRun returns a run of [handWritten] that accepted each write so often.
func storyRun(verdict check.Validity, rules api.Rules, first, second api.WriteOutcome) failure.Run {
	outcome, _ := json.Marshal(api.ScriptOutcome{Writes: []api.WriteOutcome{first, second}})
	tally, _ := json.Marshal(api.Tally{Writes: []api.WriteTally{{Name: "create-queue"}},
		Reads: []api.ReadTally{{Name: "jobs", Nodes: 3, Accepted: true, Rules: rules}}})
	return failure.NewRun(verdict, []check.Result{
		{Checker: "coverage", Validity: check.Valid, Details: outcome},
		{Checker: api.RequestsWork, Validity: check.Valid, Details: tally},
		{Checker: api.SameResponses, Validity: verdict, Findings: []check.Finding{
			{Class: "responses differ", Request: "jobs", Fields: []string{"jobs.age"}}}},
	}, nil, "")
}

func TestAFileLearnsFromItsLatestFailure(t *testing.T) {
	open, store := storyFile(t, handWritten)
	test := open()
	failed := storyRun(check.Invalid, api.Rules{}, api.WriteOutcome{}, api.WriteOutcome{Accepted: 30})
	if err := test.remember(test.recordOf(failed), store); err != nil {
		t.Fatal(err)
	}
	test = open()
	steps := slices.DeleteFunc(test.NthRun(1).Schedule.Steps, nemesis.Step.IsFault)
	if a, b := steps[0].Client.TimesAccepted(), steps[1].Client.TimesAccepted(); a != 0 || b != 30 {
		t.Errorf("the writes were accepted %d and %d times, want 0 and 30", a, b)
	}
	want := &failure.Comparison{Nodes: 3, Fields: []string{"jobs.age"}}
	test.Path, test.Rate = filepath.Join(t.TempDir(), "b.yaml"), confidence.Rate{Failed: 1, Runs: 1}
	if _, err := test.Write(); err != nil {
		t.Fatal(err)
	}
	written := prepared(t, test.Path, campaign.Options{})
	if diff := cmp.Diff(written.Target.Compared, want); diff != "" ||
		story.Text(*written.Schedule) != story.Text(*test.Schedule) {
		t.Errorf("(-got +want):\n%s\nthe story:\n%s", diff, story.Text(*written.Schedule))
	}
}

func TestAcceptingAChangeEditsOnlyWhatHasChanged(t *testing.T) {
	const compared = "compared: {nodes: 3, fields: [jobs.age]} # why\n"
	open, store := storyFile(t, compared+strings.Replace(handWritten, "30}", "30, accepted: 30}", 1))
	rules := api.Rules{Ignore: []api.Path{"jobs.age"}}
	changed := storyRun(check.Valid, rules, api.WriteOutcome{Before: 1},
		api.WriteOutcome{Accepted: 2, Before: 30})
	if err := open().accept(changed, store); err != nil {
		t.Fatal(err)
	}
	test := open()
	text, err := os.ReadFile(test.Path)
	want := strings.NewReplacer("fields:", "ignore: [jobs.age], fields:", "30}", "30, accepted: 2}",
		"    with:", "    accepted: 0\n    with:").Replace(compared + handWritten)
	if err != nil || !strings.HasPrefix(string(text), want) {
		t.Errorf("got the error %v, and:\n%s\nwant:\n%s", err, text, want)
	}
	unchanged := storyRun(check.Valid, rules, api.WriteOutcome{}, api.WriteOutcome{})
	if why := test.Target.WhyChanged(unchanged); why != "" {
		t.Error(why)
	}
}
