package logalarm

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/internal/testkit/manualtest"
)

func TestManualListsTheAlarms(t *testing.T) {
	exemptAs := map[Kind]string{Certain: "never", Crash: "a fatal error",
		UnlessDamaged: "an assertion", UnlessStopping: "an exception"}
	want := map[string]string{}
	for _, p := range builtIn() {
		want[p.Name] = exemptAs[p.Kind]
	}
	_, got := manualtest.Read(t, "../../../docs/reference/PROMISES.md", "Node health").Rows()
	if d := cmp.Diff(got, want); d != "" {
		t.Errorf("the alarms in PROMISES.md (-got +want):\n%s", d)
	}
}
