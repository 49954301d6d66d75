package regression

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/triage/confidence"
)

func TestAStoryIsWrittenAsItWasRead(t *testing.T) {
	system, err := filepath.Abs("../../examples/jobboard.yaml")
	if err != nil {
		t.Fatal(err)
	}
	const story = `story:
  - {send: create-queue, with: {name: a}, as: queue1}
  - {fault: kill, target: follower, for: 500ms}
  - {send: submit, with: {queue: $queue1, unique: 1}, times: 30}
  - {heal: kill}
  - compare
`
	path := filepath.Join(t.TempDir(), "a.yaml")
	err = os.WriteFile(path, []byte("system: "+system+"\nfailure: x\n"+story), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	first := prepared(t, path, campaign.Options{})
	if _, err := first.NthRun(1).Resolve(catalog.Catalog{}); err != nil {
		t.Fatal(err)
	}
	first.Path, first.Rate = filepath.Join(t.TempDir(), "b.yaml"), confidence.Rate{Failed: 1, Runs: 1}
	if _, err := first.Write(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(first.Path)
	if err != nil || !strings.HasSuffix(string(text), story) ||
		strings.Contains(string(text), "concurrency") {
		t.Fatalf("got the error %v, and:\n%s", err, text)
	}
	second := prepared(t, first.Path, campaign.Options{})
	if diff := cmp.Diff(second.NthRun(1).Schedule, first.NthRun(1).Schedule); diff != "" {
		t.Errorf("(-got +want):\n%s", diff)
	}
}
