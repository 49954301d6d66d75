package suite

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// released returns the path of a file that the released raftcheck, commit 5cfc7cf, read or wrote.
func released(name string) string {
	return filepath.Join("../../cmd/raftcheck/program/testdata/released", name)
}

func TestAReleasedSuiteHasTheSameRuns(t *testing.T) {
	raw, err := os.Open(released("suite.json"))
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	then, err := suitereport.ReadSuite(raw)
	if err != nil {
		t.Fatal(err)
	}
	file, err := readSuiteFile(released("suite.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	overrides := pflag.NewFlagSet("over", pflag.ContinueOnError)
	all, _, err := file.runs(generateSeeds(then.Seed, file.newSeeds), overrides)
	if err != nil {
		t.Fatal(err)
	}
	var want, got []string
	for _, r := range then.Runs {
		want = append(want, r.Name)
	}
	for _, r := range all {
		got = append(got, r.Name)
	}
	if d := cmp.Diff(want, got); d != "" || len(got) != 8 {
		t.Errorf("(-then +today)\n%s", d)
	}
}

func TestReleasedKnownIssuesAreFound(t *testing.T) {
	issues, err := knownissue.Read(released("known.yaml"), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	saved, err := store.Open("", released("invalid.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	checked, err := run.Check(t.Context(), saved, run.CheckOptions{Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	if r := issues.Apply(checked.Evidence); r.Outcome != failure.Known || len(r.Known) != 3 {
		t.Errorf("the run is %s, known as %v, want all three", r.Outcome, r.Known)
	}
}
