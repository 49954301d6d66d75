package check

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/finding/findingtest"
	"github.com/raftcheck/raftcheck/harness/history"
)

// firstExample returns the first finding of a broken promise, or else the reason of the result.
func firstExample(t *testing.T, res Result) findingtest.Example {
	t.Helper()
	switch res.Validity {
	case Valid:
		t.Errorf("%s: got a valid result, want an example", res.Property)
	case Invalid:
		f := res.Findings[0]
		return findingtest.Example{Class: f.Class, Node: f.Node, Text: f.Text}
	}
	return findingtest.Example{Text: res.Reason}
}

func TestFindingExamplesOfCrashes(t *testing.T) {
	const state = `{"time_ns":1000000000,"files":"n2-crash.tar.gz","output":"n2-crash.log",
		"state":{"crash":"power","call":"rename MANIFEST.tmp","fs":"xfs",
		"lost":["12 unsynced bytes of MANIFEST"]},`
	alarm := func(pattern, line string) string {
		return fmt.Sprintf(`{"pattern":%q,"line":%q}`, pattern, line)
	}
	var all []findingtest.Example
	for _, c := range []struct{ observed, value, log string }{
		{"exit", `{"code":1,"lines":["2026/12/30 00:18:15 snapshot 122 has a bad checksum"]}`, ""},
		{"exit", `{"code":2,"lines":["main.main()"]}`, "panic: commit index 32 is beyond the log"},
		{"exit", `{"code":139}`, ""},
		{"exit", `{"code":137,"oom":true}`, ""},
		{log: "panic: runtime error: index out of range [7] with length 7\n\nkv/wal.Open(0x1)"},
		{log: "fatal error: concurrent map writes"},
		{log: "WARNING: DATA RACE"},
		{log: "==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x60"},
		{log: "log.cc:41:9: runtime error: division by zero"},
		{log: `{"level":"error","msg":"state is corrupt","error":"bad hash at index 90"}`},
		{"alarm", alarm("java-exception", `Exception in thread "log" java.io.EOFException`), ""},
		{"alarm", alarm("antithesis", `{"antithesis_assert":{"message":"terms never decrease"}}`), ""},
		{"alarm", alarm("fatal-signal", "the kernel reports that process 9 (db) died of SIGSEGV"), ""},
		{crashstate.FailureObservation, state + `"code":1,"lines":["empty manifest"]}`, ""},
		{crashstate.FailureObservation, state + `"pattern":"go-panic","line":"panic: no manifest"}`, ""},
		{crashstate.FailureObservation, state + `"hung_ns":15000000000}`, ""},
		{"boot_failed", `{"line":"node n2 exited with code 1","lines":["unknown flag --peers"]}`, ""},
	} {
		r, checker := new(run).wait(4200), Checker(NodeHealth{})
		if c.observed != "" {
			r.see(c.observed, "n2", c.value)
		}
		if c.observed == crashstate.FailureObservation {
			checker = CrashStates{}
		}
		all = append(all, firstExample(t, checker.Check(t.Context(), &Input{History: &r.h,
			Promises: Promises{Nodes: []string{"n2"},
				Alarms: []byte(`{"patterns":[{"name":"corruption","match":"is corrupt"}]}`)},
			Dir: fstest.MapFS{"nodes/n2.log": {Data: []byte(c.log + "\n")}}})))
	}
	unsure := crashPossiblyExempt("n2", &LogQuote{Number: 81, Line: "panic: sync wal: I/O error"})
	findingtest.Check(t, "Crashes and alarms", append(all, findingtest.Example{Text: unsure.Text}))
}

// outageExample is a run of 30 s in which n3 is paused from 2 s to 4 s.
type outageExample struct {
	checker Checker
	// fails selects the requests that fail after the heal, and delay slows all of these requests.
	fails func(*history.Op) bool
	delay time.Duration
	// also adds observations.
	also func(*generated)
	// neverWrote makes requests fail from the start, and interrupted ends the run at the heal.
	neverWrote, interrupted bool
}

func (e outageExample) input() *Input {
	healed, end := 4*time.Second, 30*time.Second
	if e.interrupted {
		end = healed / 2
	}
	g := &generated{rng: rand.New(rand.NewPCG(1, 1))}
	g.elect(0, "n1", 1)
	g.fault("pause", interval{From: healed / 2, To: healed}, history.Effect{Process: "paused"}, "n3")
	if e.also != nil {
		e.also(g)
	}
	g.work(end, func(op *history.Op) {
		if op.Time > healed || e.neverWrote {
			if op.Time += e.delay; e.fails != nil && e.fails(op) {
				op.Type, op.Error = history.Fail, "proposal dropped"
			}
		}
	})
	in := g.input()
	in.Promises.MustServe = e.neverWrote
	return in
}

func TestFindingExamplesOfOutages(t *testing.T) {
	writes := func(op *history.Op) bool { return op.F == "write" }
	onN2 := func(op *history.Op) bool { return op.Node == "n2" }
	briefly := func(fails func(*history.Op) bool) func(*history.Op) bool {
		return func(op *history.Op) bool { return op.Time < 16*time.Second && fails(op) }
	}
	sees := func(at time.Duration, what, value string) func(*generated) {
		return func(g *generated) { g.see(at, what, "n3", value) }
	}
	const lag = `{"index":310,"since_ns":2000000000,"ahead":"n1","ahead_index":942}`
	busy := sees(16*time.Second, "starved", `{"for_ns":12000000000,"waited_ns":11500000000}`)
	var all []findingtest.Example
	for _, e := range []outageExample{
		{checker: Availability{}, fails: briefly(writes)},
		{checker: Availability{}, fails: writes, neverWrote: true},
		{checker: Recovery{}, fails: onN2},
		{checker: Recovery{}, fails: briefly(onN2)},
		{checker: Recovery{}, fails: briefly(func(op *history.Op) bool { return op.Key == "k1" })},
		{checker: Recovery{}, also: sees(time.Minute, "behind", lag)},
		{checker: degradation{}, fails: func(op *history.Op) bool { return writes(op) && op.Time%6 > 0 }},
		{checker: degradation{}, delay: 100 * time.Millisecond},
		{checker: stableLeader{}, also: func(g *generated) {
			for i := range 25 {
				g.elect(time.Duration(i+5)*time.Second, fmt.Sprint("n", 1+i%3), i+2)
			}
		}},
		{checker: Availability{}, fails: briefly(writes), also: busy},
		{checker: Recovery{}, also: sees(10*time.Second, "behind", lag)},
	} {
		all = append(all, firstExample(t, e.checker.Check(t.Context(), e.input())))
	}
	for _, e := range []outageExample{{fails: briefly(onN2), also: busy}, {interrupted: true}} {
		f := Recovery{}.Check(t.Context(), e.input()).Findings[0]
		all = append(all, findingtest.Example{Class: f.Class, Node: f.Node, Text: f.Text})
	}
	for _, res := range []Result{neverHealed(""), nothingToRecover(""), harnessFailedAfterHeal("", 0),
		{Reason: noFollowerServed}} {
		all = append(all, firstExample(t, res))
	}
	findingtest.Check(t, "Outages and degraded service", all)
}
