package check

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
)

func TestMerge(t *testing.T) {
	tests := []struct {
		name string
		in   []Validity
		want Validity
	}{
		{"no results give unknown", nil, Unknown},
		{"only unobservable results give unknown", []Validity{NotObservable}, Unknown},
		{"valid", []Validity{Valid, NotObservable}, Valid},
		{"unknown outranks valid", []Validity{Valid, Unknown, Valid}, Unknown},
		{"invalid outranks unknown", []Validity{Valid, Unknown, Invalid}, Invalid},
		{"an undefined value gives unknown", []Validity{Valid, 77}, Unknown},
	}
	for _, tc := range tests {
		if got := Merge(tc.in...); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

// fake is a checker that calls do.
type fake struct {
	name string
	do   func(context.Context) Result
}

func (f fake) Name() string                               { return f.name }
func (f fake) Check(ctx context.Context, _ *Input) Result { return f.do(ctx) }
func says(v Validity) func(context.Context) Result {
	return func(context.Context) Result { return Result{Validity: v, Reason: "because"} }
}

func TestJudge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		checkers := []Checker{
			fake{"good", says(Valid)},
			fake{"panics", func(context.Context) Result { panic("oh") }},
			fake{"slow", func(ctx context.Context) Result {
				<-ctx.Done()
				return Result{Reason: OutOfTime(context.Cause(ctx))}
			}},
			fake{"deaf", func(context.Context) Result { <-release; return Result{} }},
			fake{"mute", func(context.Context) Result { return Result{} }},
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		v := Judge(ctx, &Input{}, checkers)
		close(release)
		if v.Validity != Unknown {
			t.Errorf("got %v, want unknown", v.Validity)
		}
		want := []string{"because", "the checker panicked: oh", "it ran out of time",
			"it did not end within its time", "the checker gave no reason"}
		for i, res := range v.Results {
			if res.Checker != checkers[i].Name() || cmp.Or(res.Code, res.Reason) != want[i] {
				t.Errorf("%s: got reason %q, want %q", res.Checker, res.Reason, want[i])
			}
		}
		if text := v.Results[1].Findings[0].Text; !strings.Contains(text, "check_test.go:") {
			t.Errorf("got %q, want the place of the panic", text)
		}
		checkers = append(checkers, fake{"bad", says(Invalid)})
		if v := Judge(ctx, &Input{}, checkers); v.Validity != Unknown {
			t.Errorf("out of time from the start: got %v, want unknown", v.Validity)
		}
		if v := Judge(t.Context(), &Input{}, []Checker{checkers[0], checkers[1], checkers[5]}); v.
			Validity != Invalid || v.Reason != "bad: because" {
			t.Errorf("got %v (%s), want invalid because of bad", v.Validity, v.Reason)
		}
	})
}

// run builds a history, one operation at a time.
type run struct {
	h   history.History
	now time.Duration
}

func (r *run) add(op history.Op) {
	op.Index, op.Time = int64(r.h.Ops.Len()), r.now
	r.h.Ops.Append(history.Upgrade(op))
}

// change lets do modify the operations added so far.
func (r *run) change(do func([]history.Op)) {
	ops := slices.Collect(r.h.Ops.All())
	do(ops)
	r.h.Ops = history.List(ops...)
}

func (r *run) wait(ms int) *run { r.now += time.Duration(ms) * time.Millisecond; return r }

// ask adds a client operation that takes 10 ms.
func (r *run) ask(p int, node, f, key string, typ history.Type) *run {
	op := history.Op{
		Process: history.Process(p), Type: history.Invoke, F: f, Key: key, Node: node}
	r.add(op)
	r.wait(10)
	op.Type = typ
	r.add(op)
	return r
}

// askAndFail adds the given number of failed operations, ten per second.
func (r *run) askAndFail(node, f, key string, times int) *run {
	for range times {
		r.ask(0, node, f, key, history.Fail).wait(90)
	}
	return r
}

func (r *run) fault(f string, step int, action, outcome string, majority bool) *run {
	value := fmt.Sprintf(`{"step":%d,"action":%q}`, step, action)
	op := history.Op{Process: history.Nemesis, Type: history.Invoke, F: f,
		Value: json.RawMessage(value)}
	r.add(op)
	op.Type = history.Info
	op.Value = fmt.Appendf(nil, `{"step":%d,"action":%q,"outcome":%q,"majority":%t}`,
		step, action, outcome, majority)
	r.add(op)
	return r
}

func (r *run) see(f, node, value string) *run {
	r.add(history.Op{Process: history.Observer, Type: history.Info, F: f, Node: node,
		Value: json.RawMessage(value)})
	return r
}

func (r *run) status(f, node, role string, term, applied int, digest string) *run {
	return r.see(f, node, fmt.Sprintf(`{"term":%d,"role":%q,"applied":%d,"digest":%q}`,
		term, role, applied, digest))
}

type checkCase struct {
	name     string
	run      func(r *run)
	promises Promises
	files    fstest.MapFS
	want     Validity
	says     string // in the reason, or in a finding
}

func testChecker(t *testing.T, c Checker, cases []checkCase) {
	t.Helper()
	for _, tc := range cases {
		t.Run(tc.name, func(t *testing.T) {
			r := &run{h: history.History{Complete: true}}
			if tc.run != nil {
				tc.run(r)
			}
			in := &Input{History: &r.h, Promises: tc.promises}
			if tc.files != nil {
				in.Dir = tc.files
			}
			res := c.Check(t.Context(), in)
			if res.Validity != tc.want {
				t.Errorf("got %v (%s), want %v", res.Validity, res.Reason, tc.want)
			}
			var text strings.Builder
			text.WriteString(res.Reason + "\n")
			for _, f := range res.Findings {
				text.WriteString(f.Text + "\n")
				if cause.IsOutage(f.Class) && f.Outage == nil {
					t.Errorf("the outage has no fields: %q", f.Text)
				}
			}
			if !strings.Contains(text.String(), tc.says) {
				t.Errorf("got %q, want it to say %q", text.String(), tc.says)
			}
			if res.Property == "" {
				t.Error("there is no property")
			}
			again, _ := json.Marshal(c.Check(t.Context(), in))
			if first, _ := json.Marshal(res); !bytes.Equal(first, again) {
				t.Errorf("the second check gave a different result:\n%s\n%s", first, again)
			}
		})
	}
}

// readWhileInjected returns a run whose only read ends while a fault is being injected. The
// injection takes another more milliseconds, and the fault then lasts for stays milliseconds.
func readWhileInjected(fault string, more, stays int) func(*run) {
	return func(r *run) {
		r.fault(fault, 1, "inject", "installed", true)
		injected := r.h.Ops.At(r.h.Ops.Len() - 1)
		r.h.Ops = history.List(slices.Collect(r.h.Ops.All())[:injected.Index]...)
		r.wait(5).ask(0, "n1", "read", "k", history.Ok).wait(more)
		r.add(injected)
		r.wait(stays).fault(fault, 1, "heal", "healed", true).wait(5)
	}
}

// coverageCases returns runs with and without gaps.
func coverageCases() []checkCase {
	good := func(r *run) {
		r.ask(0, "n1", "read", "k", history.Ok)
		r.fault("kill", 1, "inject", "installed", true)
		r.see("exit", "n1", `{"code":137,"asked":true}`)
		r.ask(0, "n2", "write", "k", history.Ok)
		r.status("status", "n2", "leader", 1, 0, "").status("status", "n1", "leader", 2, 0, "")
		r.fault("kill", 1, "heal", "healed", true)
	}
	all := Promises{Functions: []string{"read", "write"}, Faults: []string{"kill"}, MinOps: 2,
		Nodes: []string{"n1"}, Restart: true, LeaderChange: true}
	logs := fstest.MapFS{"nodes/n1.log": {}}
	return []checkCase{
		{name: "all that was promised was tested", run: good, promises: all, files: logs,
			want: Valid},
		{name: "nothing was promised and nothing happened", want: Unknown,
			says: "0 operations succeeded"},
		{name: "a function that only failed", promises: all, want: Unknown,
			run: func(r *run) {
				good(r)
				r.change(func(ops []history.Op) { ops[5].F, ops[6].F = "read", "read" })
			},
			says: "No write ever succeeded"},
		{name: "a function that succeeded only in the final phase", promises: Promises{
			Functions: []string{"read", "write"}}, want: Unknown, says: "No write ever succeeded",
			run: func(r *run) {
				r.see("phase", "", `"work"`).see("phase", "", `"final"`)
				r.ask(0, "n1", "read", "k", history.Ok).ask(0, "n1", "write", "k", history.Ok)
			}},
		{name: "nothing answered at the end", want: Unknown, says: "No operation succeeded at the end",
			run: func(r *run) {
				r.see("phase", "", `"work"`).ask(0, "n1", "read", "k", history.Ok)
				r.see("phase", "", `"final"`).ask(0, "n1", "read", "k", history.Fail)
			}},
		{name: "no node was left for the final reads", promises: Promises{Nodes: []string{"n1"}},
			want: Unknown, says: "No operation succeeded at the end",
			run: func(r *run) {
				r.see("phase", "", `"work"`).ask(0, "n1", "read", "k", history.Ok)
				r.see("exit", "n1", `{"code":1}`).see("phase", "", `"final"`)
			}},
		{name: "one node answered at the end", want: Valid, run: func(r *run) {
			r.see("phase", "", `"work"`).ask(0, "n1", "read", "k", history.Ok)
			r.see("phase", "", `"final"`).ask(0, "n1", "read", "k", history.Fail)
			r.ask(0, "n2", "read", "k", history.Ok)
		}},
		{name: "too few operations", run: good, promises: Promises{MinOps: 3}, want: Unknown,
			says: "at least 3"},
		{name: "a fault that was only skipped", promises: all, want: Unknown,
			run:  func(r *run) { r.fault("kill", 1, "inject", "skipped", true) },
			says: "No kill fault was seen"},
		{name: "a fault that may have been installed", promises: all, want: Unknown,
			run:  func(r *run) { r.fault("kill", 1, "inject", "indeterminate", true) },
			says: "No kill fault was seen"},
		{name: "a fault while no client was active", promises: all, want: Unknown,
			run: func(r *run) {
				r.ask(0, "n1", "read", "k", history.Ok).wait(5)
				r.fault("kill", 1, "inject", "installed", true).wait(5)
				r.fault("kill", 1, "heal", "healed", true).wait(5)
				r.ask(0, "n1", "read", "k", history.Ok)
			}, says: "No operation ran while the kill fault"},
		{name: "a momentary fault counts from its request", want: Valid, files: logs,
			promises: Promises{Faults: []string{"reset"}}, run: readWhileInjected("reset", 5, 0)},
		{name: "so does one that takes long to inject", want: Valid, files: logs,
			promises: Promises{Faults: []string{"rolling-restart"}},
			run:      readWhileInjected("rolling-restart", 9000, 50)},
		{name: "no time for a fault", promises: Promises{Faults: []string{"kill", "pause"}}, run: good,
			want: Unknown, says: "ended before any pause"},
		{name: "no time for a fault of a group", files: logs, run: good, want: Valid,
			promises: Promises{Faults: []string{"kill", "pause"}, Drawn: []string{"kill", "pause"}}},
		{name: "no time for any fault of a group", want: Unknown,
			promises: Promises{Faults: []string{"kill"}, Drawn: []string{"kill"}},
			run:      func(r *run) { r.ask(0, "n1", "read", "k", history.Ok) },
			says:     "ended before any kill"},
		{name: "a fault of a group that failed", want: Unknown,
			promises: Promises{Faults: []string{"kill", "pause"}, Drawn: []string{"kill", "pause"}},
			run: func(r *run) {
				good(r)
				r.fault("pause", 2, "inject", "indeterminate", true)
			}, says: "No pause fault was seen"},
		{name: "an optional fault that failed", want: Valid, files: logs,
			promises: Promises{Faults: []string{"kill", "pause"}, Optional: []string{"pause"}},
			run: func(r *run) {
				good(r)
				r.fault("pause", 2, "inject", "skipped", true)
			}},
		{name: "every optional fault failed", want: Unknown, says: "No pause fault was seen",
			promises: Promises{Faults: []string{"pause"}, Optional: []string{"pause"}},
			run: func(r *run) {
				r.fault("pause", 2, "inject", "skipped", true)
				r.ask(0, "n1", "read", "k", history.Ok)
			}},
		{name: "a fault that was never healed", promises: Promises{Faults: []string{"kill"}},
			want: Unknown, run: func(r *run) {
				good(r)
				r.fault("clock-boot", 2, "inject", "installed", true)
				r.fault("clock-boot", 2, "heal", "indeterminate", true)
				r.fault("heal", 0, "heal", "indeterminate", true)
			}, says: "could not undo"},
		{name: "no restart", promises: all, want: Unknown, says: "seen to exit and come back"},
		{name: "one leader all the time", promises: all, want: Unknown,
			run: func(r *run) {
				r.status("status", "n1", "leader", 1, 0, "").status("status", "n1", "leader", 2, 0, "")
			}, says: "a leader change, but none was seen"},
		{name: "no log", run: good, promises: all, files: fstest.MapFS{}, want: Unknown,
			says: "The log of n1 is missing"},
		{name: "cut short", promises: Promises{}, want: Unknown,
			run: func(r *run) { good(r); r.h.Complete = false }, says: "ends before the run did"},
		{name: "a malformed history", want: Unknown,
			run: func(r *run) {
				good(r)
				r.change(func(ops []history.Op) { ops[0].Type = history.Ok })
			}, says: "line 2"},
	}
}

func TestCoverage(t *testing.T) {
	testChecker(t, Coverage{}, coverageCases())
}

// leaderCases returns runs in which nodes report their roles.
func leaderCases() []checkCase {
	return []checkCase{
		{name: "no status reports", want: NotObservable},
		{name: "followers do not count", want: NotObservable,
			run: func(r *run) { r.status("status", "n1", "follower", 1, 0, "") }},
		{name: "one after the other", want: Valid, run: func(r *run) {
			r.status("status", "n1", "leader", 1, 0, "").status("status", "n2", "leader", 2, 0, "")
			r.status("final_status", "n2", "leader", 2, 0, "")
		}},
		{name: "two in a term", want: Invalid, says: "leader of term 1", run: func(r *run) {
			r.status("status", "n1", "leader", 1, 0, "").status("status", "n2", "leader", 1, 0, "")
		}},
		{name: "a term that two nodes forgot", want: Invalid,
			says: "n2 and n3 fell back to a lower term", run: func(r *run) {
				r.status("status", "n1", "follower", 4, 0, "").status("status", "n1", "leader", 3, 0, "")
				r.status("status", "n3", "follower", 5, 0, "").status("status", "n2", "follower", 5, 0, "")
				r.wait(2400)
				r.status("status", "n3", "follower", 0, 0, "").status("status", "n2", "follower", 0, 0, "")
				r.status("status", "n3", "follower", 3, 0, "").status("status", "n2", "leader", 3, 0, "")
			}},
		{name: "a term that went back, and one leader", want: Valid, run: func(r *run) {
			r.status("status", "n1", "leader", 2, 0, "").status("status", "n2", "follower", 3, 0, "")
			r.status("status", "n2", "follower", 2, 0, "")
		}},
	}
}

func TestOneLeader(t *testing.T) {
	testChecker(t, OneLeader{}, leaderCases())
}

// replicaCases returns runs in which nodes report digests.
func replicaCases() []checkCase {
	two := Promises{Nodes: []string{"n1", "n2"}}
	return []checkCase{
		{name: "no digests", want: NotObservable, promises: two,
			run: func(r *run) { r.status("final_status", "n1", "leader", 1, 5, "") }},
		{name: "equal", want: Valid, promises: two, run: func(r *run) {
			r.status("final_status", "n1", "", 1, 5, "a").status("final_status", "n2", "", 1, 5, "a")
		}},
		{name: "different at the end", want: Invalid, promises: two, says: "both applied 5",
			run: func(r *run) {
				r.status("final_status", "n1", "", 1, 5, "a")
				r.status("final_status", "n2", "", 1, 5, "b")
			}},
		{name: "different during the run", want: Invalid, promises: two, says: "both applied 4",
			run: func(r *run) {
				r.status("status", "n1", "", 1, 4, "9f3c").wait(250)
				r.status("status", "n2", "", 1, 4, "41be")
				r.status("final_status", "n1", "", 1, 5, "a")
				r.status("final_status", "n2", "", 1, 5, "a")
			}},
		{name: "the first node deviates", want: Invalid,
			promises: Promises{Nodes: []string{"n1", "n2", "n3"}},
			says:     "n3 and n1 had different states, although they had both applied 5 entries",
			run: func(r *run) {
				r.status("final_status", "n1", "", 1, 5, "a")
				r.status("final_status", "n3", "", 1, 5, "b")
				r.status("final_status", "n2", "", 1, 5, "b")
			}},
		{name: "a node that did not answer", want: Unknown, promises: two, says: "n2 reported no digest",
			run: func(r *run) { r.status("final_status", "n1", "", 1, 5, "a") }},
		{name: "a node that has not caught up", want: Unknown, promises: two,
			says: "n2 at 4 entries applied", run: func(r *run) {
				r.status("final_status", "n1", "", 1, 5, "a")
				r.status("final_status", "n2", "", 1, 4, "b")
			}},
		{name: "no final status", want: Unknown, promises: two, says: "at the end",
			run: func(r *run) { r.status("status", "n1", "", 1, 5, "a") }},
		{name: "a node with two digests", want: Unknown, promises: two,
			says: "n2 reported two digests", run: func(r *run) {
				r.status("status", "n2", "", 1, 4, "9f3c").wait(250)
				r.status("status", "n2", "", 1, 4, "41be")
				r.status("final_status", "n1", "", 1, 5, "a")
				r.status("final_status", "n2", "", 1, 5, "a")
			}},
		{name: "digests of revisions, with other entries applied", want: Valid, promises: two,
			run: func(r *run) {
				// etcd does not count the entries that came with a snapshot.
				r.status("status", "n2", "", 1, 514, "aa at revision 7")
				r.status("status", "n2", "", 1, 514, "bb at revision 9")
				r.status("final_status", "n1", "", 1, 520, "cc at revision 12")
				r.status("final_status", "n2", "", 1, 514, "cc at revision 12")
			}},
		{name: "different at one revision", want: Invalid, promises: two,
			says: "both at revision 9", run: func(r *run) {
				r.status("status", "n1", "", 1, 512, "aa at revision 9")
				r.status("status", "n2", "", 1, 514, "bb at revision 9")
			}},
	}
}

func TestReplicasAgree(t *testing.T) {
	testChecker(t, ReplicasAgree{}, replicaCases())
}

func TestNodeHealth(t *testing.T) {
	one := Promises{Nodes: []string{"n1"}}
	log := func(text string) fstest.MapFS { return fstest.MapFS{"nodes/n1.log": {Data: []byte(text)}} }
	long := strings.Repeat("x", 1<<17)
	breakDisk := func(r *run, fault string) {
		op := history.Op{Process: history.Nemesis, Type: history.Invoke, F: fault,
			Value: json.RawMessage(`{"step":1,"action":"inject"}`)}
		r.add(op)
		op.Type = history.Info
		op.Value = json.RawMessage(`{"step":1,"action":"inject","outcome":"installed","nodes":["n1"]}`)
		r.add(op)
	}
	testChecker(t, NodeHealth{}, []checkCase{
		{name: "nothing to see", want: NotObservable, promises: one},
		{name: "a quiet log", want: Valid, promises: one, files: log("hello\nno panic: here\n")},
		{name: "no log", want: Unknown, promises: one, files: fstest.MapFS{}, says: "n1"},
		{name: "killed by a fault", want: Valid, promises: one,
			run: func(r *run) { r.see("exit", "n1", `{"code":137,"asked":true}`) }},
		{name: "died by itself", want: Invalid, promises: one, says: "with code 2",
			run: func(r *run) { r.see("exit", "n1", `{"code":2,"asked":false}`) }},
		{name: "exited when it was removed", want: Valid, promises: one, files: log(""),
			run: func(r *run) {
				r.see("membership", "n2", `{"op":"set-members","members":["n2"],"type":"invoke"}`)
				r.see("exit", "n1", `{"code":0,"asked":false}`)
			}},
		{name: "crashed when it was removed", want: Invalid, promises: one, says: "with code 2",
			run: func(r *run) {
				r.see("membership", "n2", `{"op":"set-members","members":["n2"],"type":"invoke"}`)
				r.see("exit", "n1", `{"code":2,"asked":false}`)
			}},
		{name: "exited right after it was added", want: Valid, promises: one, files: log(""),
			run: func(r *run) {
				r.see("membership", "n2", `{"op":"set-members","members":["n2"],"type":"invoke"}`)
				r.see("membership", "n2", `{"op":"set-members","members":["n1","n2"],"type":"invoke"}`)
				r.see("exit", "n1", `{"code":1,"asked":false}`)
			}},
		{name: "a spare exited right after it was added", want: Valid, promises: one, files: log(""),
			run: func(r *run) {
				r.h.Header.Nodes = []string{"n2"}
				r.see("membership", "n2", `{"op":"set-members","members":["n1","n2"],"type":"invoke"}`)
				r.see("exit", "n1", `{"code":1,"asked":false}`)
			}},
		{name: "a spare exited after it had answered as a member", want: Invalid, promises: one,
			says: "with code 1", run: func(r *run) {
				r.h.Header.Nodes = []string{"n2"}
				r.see("membership", "n2", `{"op":"set-members","members":["n1","n2"],"type":"invoke"}`)
				r.see("status", "n1", `{"role":"follower"}`)
				r.see("exit", "n1", `{"code":1,"asked":false}`)
			}},
		{name: "exited when it was a member again", want: Invalid, promises: one, says: "with code 1",
			run: func(r *run) {
				r.see("membership", "n2", `{"op":"set-members","members":["n2"],"type":"invoke"}`)
				r.see("membership", "n2", `{"op":"set-members","members":["n1","n2"],"type":"invoke"}`)
				r.see("status", "n1", `{"role":"follower"}`)
				r.see("exit", "n1", `{"code":1,"asked":false}`)
			}},
		{name: "exited long after it was added, and another change was refused", want: Invalid,
			promises: one, says: "with code 1", run: func(r *run) {
				r.see("membership", "n2", `{"op":"set-members","members":["n2"],"type":"invoke"}`)
				r.see("membership", "n2", `{"op":"set-members","members":["n1","n2"],"type":"invoke"}`)
				r.see("membership", "n2", `{"op":"set-members","members":["n1","n3"],"type":"invoke"}`)
				r.see("status", "n1", `{"role":"follower"}`)
				r.see("membership", "n2", `{"op":"set-members","members":["n1","n3"],"type":"fail"}`)
				r.see("exit", "n1", `{"code":1,"asked":false}`)
			}},
		{name: "exited after its removal was refused", want: Invalid, promises: one, says: "code 0",
			run: func(r *run) {
				r.see("membership", "n2", `{"op":"set-members","members":["n2"],"type":"invoke"}`)
				r.see("membership", "n2", `{"op":"set-members","members":["n2"],"type":"fail"}`)
				r.see("exit", "n1", `{"code":0,"asked":false}`)
			}},
		{name: "out of memory", want: Invalid, promises: one, says: "out of memory",
			run: func(r *run) { r.see("exit", "n1", `{"code":137,"asked":false,"oom":true}`) }},
		{name: "panicked", want: Invalid, promises: one, says: "2 of n1's log:\n  panic: oh",
			files: log("hello\npanic: oh\n\ngoroutine 1")},
		{name: "panicked, with a time stamp, in a last line", want: Invalid, promises: one,
			says: "Line 1", files: log("2026-01-02T03:04:05.000000006Z panic: oh")},
		{name: "panicked after a long line", want: Invalid, promises: one, says: "Line 2",
			files: log(long + "\npanic: oh\n")},
		{name: "a long line is not a panic", want: Valid, promises: one,
			files: log(long[:1<<16] + "panic: oh\n")},
		{name: "panicked on a disk that was broken", want: Valid, promises: one,
			files: log("panic: input/output error\n"),
			run:   func(r *run) { r.see("exit", "n1", `{"code":2,"asked":true}`) }},
		{name: "crashed on a file that was cut short", want: Valid, promises: one,
			files: log("unexpected fault address 0x7f00\nfatal error: fault\n" +
				"[signal SIGBUS: bus error code=0x2 addr=0x7f00 pc=0x1]\n"),
			run: func(r *run) { r.see("exit", "n1", `{"code":2,"asked":true}`) }},
		{name: "killed while it panicked on a disk that was broken", want: Valid, promises: one,
			files: log("panic: input/output error\n"),
			run:   func(r *run) { r.see("exit", "n1", `{"code":137,"asked":true,"bad_disk":true}`) }},
		{name: "panicked and was killed", want: Invalid, promises: one, says: "panic: oh",
			files: log("panic: oh\n"),
			run:   func(r *run) { r.see("exit", "n1", `{"code":137,"asked":true}`) }},
		{name: "panicked when it was terminated", want: Invalid, promises: one, says: "panic: oh",
			files: log("panic: oh\n"),
			run: func(r *run) {
				r.see("exit", "n1", `{"code":2,"asked":true,"terminated":true}`)
			}},
		{name: "was terminated and logged nothing", want: Valid, promises: one, files: log(""),
			run: func(r *run) {
				r.see("exit", "n1", `{"code":143,"asked":true,"terminated":true}`)
			}},
		{name: "panicked twice, and one disk was broken", want: Invalid, promises: one,
			says: "panic: oh", files: log("panic: input/output error\npanic: oh\n"),
			run: func(r *run) { r.see("exit", "n1", `{"code":2,"asked":true}`) }},
		{name: "a runtime error on a full disk", want: Invalid, promises: one, says: "nil pointer",
			files: log("panic: runtime error: nil pointer dereference\n"),
			run: func(r *run) {
				breakDisk(r, "disk-full")
				r.see("exit", "n1", `{"code":2,"asked":true}`)
			}},
		{name: "gave up on a full disk", want: Valid, promises: one,
			files: log("panic: no space left on device\n"), run: func(r *run) {
				breakDisk(r, "disk-full")
				r.see("exit", "n1", `{"code":2,"asked":true}`)
			}},
		{name: "a runtime error names its function", want: Invalid, promises: one,
			says: "nil pointer dereference, in log.(*Log).Cut[...]",
			files: log("panic: runtime error: nil pointer dereference\n[signal SIGSEGV]\n\n" +
				"goroutine 7 [running]:\npanic({0x1?, 0x2?})\n\truntime/panic.go:860 +0x13a\n" +
				"runtime.goPanicIndex(0x3, 0x3)\n" +
				"2026-01-02T03:04:05.678Z example.org/v3/log.(*Log).Cut[...](0x0, {0x1, 0x2})\n" +
				"main.main()\n"), run: func(*run) {}},
		{name: "a runtime error that was raised again", want: Invalid, promises: one,
			says: "[recovered], in main.promote",
			files: log("panic: runtime error: nil pointer dereference [recovered]\nlog.Panic(0x2)\n" +
				"panic({0x1?, 0x2?})\nmain.promote(0x0)\nmain.main()\n"), run: func(*run) {}},
		{name: "a runtime error on a damaged file", want: Valid, promises: one,
			files: log("panic: runtime error: index out of range\n"), run: func(r *run) {
				breakDisk(r, "disk-flip")
				r.see("exit", "n1", `{"code":2,"asked":true}`)
			}},
		{name: "the excuse of one exit does not cover the crash of another", want: Invalid,
			promises: one, says: "nil pointer", files: log("panic: runtime error: nil pointer\n"),
			run: func(r *run) {
				r.see("exit", "n1", `{"code":1,"asked":true}`).wait(10)
				breakDisk(r, "disk-full")
				r.see("exit", "n1", `{"code":2,"asked":true}`)
			}},
		{name: "either of two processes may have crashed, and one has an excuse", want: Unknown,
			promises: one, says: "may excuse", files: log("panic: oh\n"), run: func(r *run) {
				r.see("exit", "n1", `{"code":1,"asked":true}`)
				r.see("exit", "n1", `{"code":137,"asked":true}`)
			}},
		{name: "the last words say which process crashed", want: Valid, promises: one,
			files: log("panic: oh\n"), run: func(r *run) {
				r.see("exit", "n1", `{"code":1,"asked":true}`)
				r.see(history.LastWords, "n1", `{"lines":["panic: oh"]}`)
				r.see("exit", "n1", `{"code":137,"asked":true}`)
			}},
		{name: "a data race after many excused panics", want: Invalid, promises: one, says: "DATA RACE",
			files: log(strings.Repeat("panic: input/output error\n", 9) + "WARNING: DATA RACE\n"),
			run: func(r *run) {
				for range 9 {
					r.see("exit", "n1", `{"code":2,"asked":true}`)
				}
			}},
		{name: "the middle of the log was cut", want: Unknown, promises: one, says: "--node-log-limit",
			files: log(`{"seq":1,"node":"n1","ev":"cut","detail":"raftcheck cut 9 bytes"}` + "\n")},
		{name: "the middle of the log was cut, except for alarms", want: Valid, promises: one,
			files: log(`{"seq":1,"node":"n1","ev":"cut","alarms":"kept"}` + "\n")},
		{name: "a data race", want: Invalid, promises: one, says: "DATA RACE",
			files: log("WARNING: DATA RACE\n")},
		{name: "a crash", want: Invalid, promises: one, says: "fatal error",
			files: log("fatal error: concurrent map writes\n")},
	})
}

func TestRecovery(t *testing.T) {
	p := Promises{Nodes: []string{"n1", "n2"}, RecoveryLimit: time.Second}
	broken := func(r *run) *run {
		r.ask(0, "n1", "write", "a", history.Ok).ask(0, "n1", "write", "b", history.Ok)
		r.fault("cut", 1, "inject", "installed", true).wait(100)
		return r.fault("heal", 0, "heal", "healed", true).wait(100).see("phase", "", `"final"`)
	}
	lose := func(requests int) func(*run) {
		return func(r *run) {
			broken(r).ask(0, "n1", "read", "a", history.Ok).ask(0, "n2", "read", "b", history.Ok).wait(900)
			for range requests {
				op := history.Op{Type: history.Invoke, F: "read", Key: "b", Node: "n2"}
				r.add(op)
				op.Type = history.Fail
				r.wait(2000).add(op)
			}
			r.ask(0, "n2", "read", "b", history.Ok)
		}
	}
	testChecker(t, Recovery{}, []checkCase{
		{name: "a single request was lost", want: Valid, promises: p, run: lose(1)},
		{name: "the next request was lost too", want: Invalid, promises: p, run: lose(2)},
		{name: "a node only confirms watches", want: Invalid, promises: p, says: "on node n2",
			run: func(r *run) {
				broken(r).ask(0, "n1", "read", "a", history.Ok).ask(0, "n1", "read", "b", history.Ok)
				for range 4 {
					r.ask(0, "n2", "watch", "", history.Ok).askAndFail("n2", "read", "b", 4)
				}
			}},
		{name: "nothing was broken", want: NotObservable, promises: p},
		{name: "never healed", want: Unknown, promises: p, says: "may still have been active",
			run: func(r *run) { r.fault("cut", 1, "inject", "installed", true) }},
		{name: "all came back", want: Valid, promises: p, run: func(r *run) {
			broken(r).ask(0, "n1", "read", "a", history.Ok).ask(0, "n2", "read", "b", history.Ok)
		}},
		{name: "a key never came back", want: Unknown, promises: p, says: "on key b",
			run: func(r *run) {
				broken(r).ask(0, "n1", "read", "a", history.Ok).ask(0, "n2", "read", "b", history.Fail)
				r.ask(0, "n2", "read", "a", history.Ok)
			}},
		{name: "a node never came back", want: Unknown, promises: p, says: "on node n2",
			run: func(r *run) {
				broken(r).ask(0, "n1", "read", "a", history.Ok).ask(0, "n1", "read", "b", history.Ok)
			}},
		{name: "a node that runs never came back", want: Invalid, promises: p, says: "on node n2",
			run: func(r *run) {
				broken(r).ask(0, "n1", "read", "a", history.Ok).ask(0, "n1", "read", "b", history.Ok)
				r.askAndFail("n2", "read", "b", 12)
			}},
		{name: "a node never came back, and was starved of CPU", want: Unknown, promises: p,
			says: "on node n2", run: func(r *run) {
				broken(r).ask(0, "n1", "read", "a", history.Ok).ask(0, "n1", "read", "b", history.Ok)
				r.askAndFail("n2", "read", "b", 12).see("starved", "n2", `{"for_ns":1100000000,"waited_ns":1000000000}`)
			}},
		{name: "a node exited and never came back", want: Unknown, promises: p, says: "on node n2",
			run: func(r *run) {
				broken(r).ask(0, "n1", "read", "a", history.Ok).ask(0, "n1", "read", "b", history.Ok)
				r.see("exit", "n2", `{"code":2}`).askAndFail("n2", "read", "b", 12)
			}},
		{name: "a node no longer serves what it served before", want: Invalid, promises: p,
			says: "No read on node n2 succeeded", run: func(r *run) {
				r.ask(0, "n1", "read", "a", history.Ok).ask(0, "n2", "read", "a", history.Ok)
				broken(r)
				for range 12 {
					r.ask(0, "n2", "write", "a", history.Ok).askAndFail("n2", "read", "a", 1)
				}
				r.ask(0, "n1", "read", "b", history.Ok).ask(0, "n2", "read", "a", history.Ok)
			}},
		{name: "a node refuses operations that need the leader", want: Valid, promises: p,
			run: func(r *run) {
				r.h.Header.Nodes = p.Nodes
				r.ask(0, "n2", "read", "a", history.Ok)
				broken(r)
				for range 12 {
					r.ask(0, "n2", "read", "a", history.Ok).askAndFail("n2", "write", "a", 1)
				}
				r.ask(0, "n1", "write", "b", history.Ok)
			}},
		{name: "writes never come back on any node", want: Invalid, promises: p,
			says: "No write succeeded in the", run: func(r *run) {
				broken(r)
				for range 12 {
					r.ask(0, "n1", "read", "a", history.Ok).askAndFail("n1", "write", "a", 1)
					r.ask(0, "n2", "read", "b", history.Ok).askAndFail("n2", "write", "a", 1)
				}
			}},
		{name: "followers never serve", want: Unknown, promises: p, says: `"serves: leader"`,
			run: func(r *run) {
				broken(r.status("status", "n1", "leader", 1, 1, "")).ask(0, "n1", "read", "a", history.Ok)
				r.ask(0, "n1", "read", "b", history.Ok).askAndFail("n2", "read", "b", 30)
			}},
		{name: "a key is written only on a follower for long", want: Valid, promises: p,
			run: func(r *run) {
				r.h.Header.Nodes = p.Nodes
				broken(r)
				for range 12 {
					r.ask(0, "n2", "read", "a", history.Ok).askAndFail("n2", "write", "b", 1)
				}
				r.ask(0, "n1", "write", "b", history.Ok)
			}},
		{name: "too slow", want: Invalid, promises: p, says: "the limit is 1 s",
			run: func(r *run) {
				broken(r).ask(0, "n1", "read", "a", history.Ok)
				r.askAndFail("n2", "read", "b", 12).ask(0, "n2", "read", "b", history.Ok)
			}},
		{name: "tried late, and answered at once", want: Valid, promises: p,
			run: func(r *run) {
				broken(r).ask(0, "n1", "read", "a", history.Ok).wait(1000)
				r.ask(0, "n2", "read", "b", history.Ok)
			}},
		{name: "unavailable again, long after the first fault was healed", want: Invalid, promises: p,
			says: "No operation on node n2 succeeded", run: func(r *run) {
				broken(r).ask(0, "n1", "read", "a", history.Ok).ask(0, "n2", "read", "b", history.Ok)
				r.askAndFail("n2", "read", "b", 12).ask(0, "n2", "read", "b", history.Ok)
				r.fault("cut", 2, "inject", "installed", true).fault("heal", 0, "heal", "healed", true)
				r.ask(0, "n1", "read", "a", history.Ok).ask(0, "n2", "read", "b", history.Ok)
			}},
		{name: "slow on a busy machine", want: Unknown, promises: p,
			says: "a node or its clients waited 0.8 s", run: func(r *run) {
				broken(r).ask(0, "n1", "read", "a", history.Ok)
				r.askAndFail("n2", "read", "b", 12)
				r.see("starved", "n1", `{"for_ns":1000000000,"waited_ns":800000000}`)
				r.ask(0, "n2", "read", "b", history.Ok)
			}},
		{name: "the last heal is indeterminate", want: Unknown, promises: p,
			says: "may still have been active", run: func(r *run) {
				broken(r).fault("cut", 2, "inject", "installed", true).wait(2000)
				r.fault("heal", 0, "heal", "indeterminate", true)
				r.ask(0, "n1", "read", "a", history.Ok).ask(0, "n2", "read", "b", history.Ok)
			}},
		{name: "operations from before the heal do not count", want: Unknown, promises: p,
			says: "on key a", run: func(r *run) {
				r.fault("cut", 1, "inject", "installed", true)
				op := history.Op{Process: 0, Type: history.Invoke, F: "read", Key: "a", Node: "n1"}
				r.add(op)
				r.wait(1).fault("heal", 0, "heal", "healed", true)
				op.Type = history.Ok
				r.add(op)
			}},
	})
}

func TestAvailability(t *testing.T) {
	p := Promises{AvailabilityLimit: time.Second}
	fail := func(r *run, n int) {
		for range n {
			r.ask(0, "n1", "read", "a", history.Fail).wait(90)
		}
	}
	hang := func(r *run) {
		op := history.Op{Process: 0, Type: history.Invoke, F: "read"}
		r.add(op)
		r.wait(2000)
		op.Type = history.Fail
		r.add(op)
	}
	served := func(r *run, f string) *run { return r.ask(0, "n1", f, "a", history.Ok) }
	refuse := func(r *run, f string) {
		served(r, f)
		for range 12 {
			r.ask(0, "n1", "read", "a", history.Ok).ask(0, "n1", f, "a", history.Fail).wait(90)
		}
	}
	fails := func(r *run, f, text string) {
		r.change(func(ops []history.Op) {
			for i := range ops {
				if ops[i].F == f && ops[i].Type == history.Fail {
					ops[i].Error = text
				}
			}
		})
	}
	testChecker(t, Availability{}, []checkCase{
		{name: "no requests", want: NotObservable, promises: p},
		{name: "no limit", want: NotObservable, says: "0.010 s",
			run: func(r *run) { r.ask(0, "n1", "read", "a", history.Ok) }},
		{name: "always available", want: Valid, promises: p,
			run: func(r *run) { r.ask(0, "n1", "read", "a", history.Ok) }},
		{name: "no requests for a long time", want: Valid, promises: p, run: func(r *run) {
			r.ask(0, "n1", "read", "a", history.Ok).wait(5000)
			r.ask(0, "n1", "read", "a", history.Ok)
		}},
		{name: "a long outage", want: Invalid, promises: p, says: "for 1.1 s",
			run: func(r *run) { fail(r, 11); r.ask(0, "n1", "read", "a", history.Ok) }},
		{name: "one failure, and no retry until much later", want: Valid, promises: p,
			run: func(r *run) {
				fail(r, 1)
				r.wait(950).ask(0, "n1", "read", "a", history.Ok)
			}},
		{name: "only one function fails", want: Invalid, promises: p, says: "No list succeeded",
			run: func(r *run) { refuse(r, "list") }},
		{name: "an outage while the machine was busy", want: Unknown, promises: p,
			says: "waited 0.5 s",
			run: func(r *run) {
				fail(r, 11)
				r.see("starved", "n1", `{"for_ns":500000000,"waited_ns":2000000000}`)
				r.ask(0, "n1", "read", "a", history.Ok)
			}},
		{name: "an outage while a node waited for raftcheck's disk", want: Unknown, promises: p,
			says: "injects disk faults", run: func(r *run) {
				fail(r, 11)
				r.see("starved", "n1", `{"for_ns":500000000,"waited_ns":500000000,"disk":true}`)
				r.ask(0, "n1", "read", "a", history.Ok)
			}},
		{name: "an outage while a working node often waited for a CPU", want: Unknown, promises: p,
			says: "waited 0.4 s", run: func(r *run) {
				fail(served(r, "read"), 13)
				served(r.see("busy", "n1", `{"for_ns":1000000000,"waited_ns":400000000}`), "read")
			}},
		{name: "an outage while the nodes themselves used all CPUs", want: Invalid, promises: p,
			run: func(r *run) {
				fail(served(r, "read"), 13)
				served(r.see("busy", "n1", `{"for_ns":1000000000,"waited_ns":700000000}`), "read")
			}},
		{name: "an outage while raftcheck was starved", want: Unknown, promises: p, says: "0.5 s",
			run: func(r *run) {
				fail(r, 11)
				r.see("starved", "", `{"for_ns":500000000,"waited_ns":500000000}`)
				r.ask(0, "n1", "read", "a", history.Ok)
			}},
		{name: "an outage while one node after the other was starved", want: Unknown, promises: p,
			says: "waited 0.8 s", run: func(r *run) {
				for _, node := range []string{"n1", "n2"} {
					for range 4 {
						r.askAndFail("n1", "read", "a", 1).ask(0, "n2", "read", "a", history.Fail)
						r.ask(0, "n3", "read", "a", history.Fail).wait(80)
					}
					r.see("starved", node, `{"for_ns":800000000,"waited_ns":400000000}`)
					r.see("starved", "n3", `{"for_ns":800000000,"waited_ns":100000000}`)
				}
				r.ask(0, "n1", "read", "a", history.Ok)
			}},
		{name: "an outage much longer than the CPU starvation", want: Invalid, promises: p,
			run: func(r *run) {
				fail(r, 22)
				r.see("starved", "n1", `{"for_ns":500000000,"waited_ns":2000000000}`)
				r.ask(0, "n1", "read", "a", history.Ok)
			}},
		{name: "one outage on a busy machine, another on an idle one", want: Invalid, promises: p,
			says: "for 1.1 s", run: func(r *run) {
				fail(r, 14)
				r.see("starved", "n1", `{"for_ns":900000000,"waited_ns":2000000000}`)
				r.ask(0, "n1", "read", "a", history.Ok)
				fail(r, 11)
				r.ask(0, "n1", "read", "a", history.Ok)
			}},
		{name: "an outage to the end", want: Invalid, promises: p,
			run: func(r *run) { fail(served(r, "read"), 12) }},
		{name: "a request that never succeeds", want: Unknown, promises: p, says: "check --load",
			run: func(r *run) { fail(served(r, "write"), 12) }},
		{name: "a store that must serve accepts no write", want: Invalid, says: "No write ever",
			promises: Promises{AvailabilityLimit: time.Second, MustServe: true}, run: func(r *run) {
				for range 12 {
					served(r, "read").askAndFail("n1", "write", "a", 1)
				}
			}},
		{name: "it may need another host for writes", want: Unknown, says: "network: open",
			promises: Promises{AvailabilityLimit: time.Second, MustServe: true}, run: func(r *run) {
				for range 12 {
					served(r, "read").askAndFail("n1", "write", "a", 1)
				}
				r.see("refused_hosts", "", `{"hosts":["objects.example"]}`)
			}},
		{name: "another host does not excuse an outage", want: Invalid, promises: p,
			run: func(r *run) {
				fail(served(r, "read"), 12)
				r.see("refused_hosts", "", `{"hosts":["objects.example"]}`)
			}},
		{name: "an outage without a majority", want: Valid, promises: p, run: func(r *run) {
			r.fault("cut", 1, "inject", "installed", false)
			fail(r, 30)
			r.fault("cut", 1, "heal", "healed", true)
			r.ask(0, "n1", "read", "a", history.Ok)
		}},
		{name: "each fault restarts the timer", want: Valid, promises: p,
			run: func(r *run) {
				fail(r, 8)
				r.fault("cut", 1, "inject", "installed", true)
				fail(r, 8)
				r.ask(0, "n1", "read", "a", history.Ok)
			}},
		{name: "only reads succeed", want: Invalid, promises: p, says: "No write succeeded",
			run: func(r *run) { refuse(r, "write") }},
		{name: "one function fails on a busy machine, another on an idle one",
			want: Invalid, promises: p, says: "No write succeeded", run: func(r *run) {
				refuse(r, "list")
				r.see("starved", "n1", `{"for_ns":500000000,"waited_ns":500000000}`)
				refuse(r, "write")
			}},
		{name: "a cas may fail for long", want: Valid, promises: p,
			run: func(r *run) { refuse(r, "cas") }},
		{name: "a cas fails with the same error as a write", want: Invalid, promises: p,
			says: "No cas succeeded", run: func(r *run) {
				refuse(r, "cas")
				r.ask(0, "n1", "write", "a", history.Fail)
				fails(r, "cas", "post cas: node 1 does not lead")
				fails(r, "write", "post write: node 2 does not lead")
			}},
		{name: "a cas finds other values for long", want: Valid, promises: p, run: func(r *run) {
			refuse(r, "cas")
			r.ask(0, "n1", "write", "a", history.Fail)
			fails(r, "cas", "post cas: the value is 1")
			fails(r, "write", "post write: node 2 does not lead")
		}},
		{name: "very many cas operations fail in a row", want: Invalid, promises: p,
			says: "No cas succeeded", run: func(r *run) {
				served(r, "cas")
				for range 60 {
					r.ask(0, "n1", "read", "a", history.Ok).ask(0, "n1", "cas", "a", history.Fail)
				}
			}},
		{name: "only reads work while a possible leader has a full disk", want: Valid, promises: p,
			run: func(r *run) {
				r.add(history.Op{Process: history.Nemesis, Type: history.Info, F: "disk-full", Value: []byte(
					`{"step":1,"action":"inject","outcome":"installed","majority":true,"nodes":["n2"]}`)})
				refuse(r, "write")
				served(r.fault("disk-full", 1, "heal", "healed", true), "write")
			}},
		{name: "a request that an election may have lost", want: Valid, promises: p,
			run: func(r *run) { hang(served(r, "read")) }},
		{name: "the next request hangs too", want: Invalid, promises: p,
			run: func(r *run) { hang(served(r, "read")); hang(r) }},
		{name: "a request hangs long after the last success", want: Invalid, promises: p,
			run: func(r *run) { fail(served(r, "read"), 6); hang(r) }},
	})
}

// TestVerdictJSON pins the format of verdict.json, which other programs read.
func TestVerdictJSON(t *testing.T) {
	v := Judge(t.Context(), &Input{History: &history.History{}},
		[]Checker{OneLeader{}, fake{"bad", says(Invalid)}})
	var buf bytes.Buffer
	if err := v.WriteJSON(&buf); err != nil {
		t.Fatal(err)
	}
	want := `{
  "schema": 2,
  "verdict": "invalid",
  "reason": "bad: because",
  "results": [
    {
      "checker": "one-leader-per-term",
      "property": "at most one leader per term",
      "verdict": "not observable",
      "reason": "no leader reported its term"
    },
    {
      "checker": "bad",
      "property": "",
      "verdict": "invalid",
      "reason": "because"
    }
  ]
}
`
	if got := buf.String(); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
	var back Verdict
	if err := json.Unmarshal(buf.Bytes(), &back); err != nil || back.Validity != Invalid {
		t.Errorf("read back: %v, %v", back.Validity, err)
	}
}
