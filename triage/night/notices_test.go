package night

import (
	"fmt"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/finding/notice"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestNoticesAreCountedAndNewOnlyOnce(t *testing.T) {
	run := func(dir, message string) Run {
		return Run{System: "kv", Group: "kv search", Outcome: failure.Valid, Dir: dir,
			Notices: notice.List{{Message: message}}}
	}
	var results Results
	for i, night := range []struct {
		runs []Run
		want []string
	}{
		{[]Run{run("", "old"), run("a", "old"), run("", "old")}, []string{"old 3 a false"}},
		{[]Run{run("b", "old"), run("c", "new")}, []string{"new 1 c true", "old 1 b false"}},
		{[]Run{run("d", "new")}, []string{"new 1 d false"}},
	} {
		results.Runs = night.runs
		var got []string
		for _, n := range results.Notices() {
			got = append(got, fmt.Sprintf("%s %d %s %t", n.Message, n.Runs, n.Dir, n.New))
		}
		if !slices.Equal(got, night.want) {
			t.Errorf("night %d: got %q, want %q", i+1, got, night.want)
		}
		results = results.HandOn()
	}
}
