package check

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

// failsOnState adds a failure of n1 on a state from the first second of the run.
func (r *run) failsOnState(how string) *run {
	return r.see(crashstate.FailureObservation, "n1", `{"time_ns":1000000000,"files":"n1.tar.gz",
		"state":{"crash":"power","call":"rename a.tmp","fs":"xfs","lost":["12 unsynced bytes of a"]},
		"lines":["opening","cannot read a"],`+how+`}`)
}

func TestCrashStates(t *testing.T) {
	leaves := func(r *run) *run {
		return r.see("membership", "n2", `{"op":"set-members","type":"invoke","members":["n2","n3"]}`).
			see("membership", "n2", `{"op":"set-members","type":"ok","members":["n2","n3"]}`).wait(2000)
	}
	summary := func(value string) func(*run) {
		return func(r *run) { r.see(crashstate.SummaryObservation, "n1", value) }
	}
	withNodes := func(r *run) *run {
		r.h.Header.Nodes = []string{"n1", "n2", "n3"}
		return r
	}
	testChecker(t, CrashStates{}, []checkCase{
		{name: "states that recovered", run: summary(`{"recovered":3}`), want: Valid},
		{name: "undecided states are no success", run: summary(`{"undecided":3}`), want: NotObservable},
		{name: "a node that needs its peers", run: summary(`{"untestable":"n1: it exits"}`),
			want: NotObservable, says: "cannot be tested in isolation for n1: it exits"},
		{name: "an exit names the call and the loss", run: func(r *run) { r.failsOnState(`"code":1`) },
			want: Invalid, says: `operation "rename a.tmp". On xfs, that lost 12 unsynced bytes of a.`},
		{name: "a hang", run: func(r *run) { r.failsOnState(`"hung_ns":15000000000`) },
			want: Invalid, says: "n1 did not serve its status"},
		{name: "a node that was no member may give up", want: NotObservable,
			run: func(r *run) { leaves(withNodes(r)).failsOnState(`"code":1`) }},
		{name: "but it must not panic", want: Invalid, says: "panic: bad", run: func(r *run) {
			leaves(withNodes(r)).failsOnState(`"code":2,"pattern":"go-panic","line":"panic: bad"`)
		}},
		{name: "a later removal excuses nothing", want: Invalid,
			run: func(r *run) { leaves(withNodes(r).wait(2000)).failsOnState(`"code":1`) }},
	})
}

func TestABugHasOneNameAtARestartAndOnACrashState(t *testing.T) {
	for how, log := range map[string]string{
		`"code":1`: "cannot read a\n",
		`"code":1,"pattern":"go-panic","line":"panic: bad entry 7"`: "panic: bad entry 9\n",
	} {
		r := new(run).failsOnState(how).see("exit", "n1", `{"code":1}`).
			see("last_words", "n1", `{"lines":["`+log[:len(log)-1]+`"]}`)
		in := &Input{History: &r.h, Promises: Promises{Nodes: []string{"n1"}},
			Dir: fstest.MapFS{"nodes/n1.log": {Data: []byte(log)}}}
		messages := func(c Checker) []string {
			return slices.Compact(patternsOf(c.Check(t.Context(), in)))
		}
		if got, want := messages(CrashStates{}), messages(NodeHealth{}); len(got) != 1 ||
			!slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSkippedCrashStatesAreInTheSummary(t *testing.T) {
	r := new(run).see(crashstate.SummaryObservation, "n1", `{"recovered":1,"skipped":2,"outside":"/wal"}`)
	got := CrashStates{}.Check(t.Context(), &Input{History: &r.h}).Summary
	if want := `2 skipped because the node changes data in "/wal"`; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q in it", got, want)
	}
}

// patternsOf returns the pattern of each finding's message.
func patternsOf(res Result) (patterns []string) {
	var found []cause.Finding
	for _, f := range res.Findings {
		found = append(found, f.causeFinding())
	}
	for _, m := range cause.Messages(found, nil) {
		patterns = append(patterns, m.Pattern)
	}
	return patterns
}
