package check

import (
	"fmt"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
)

// missedFaultCases returns runs with faults that aim at the leader.
func missedFaultCases() []checkCase {
	const (
		paused   = `"outcome":"installed","effects":{"n1":{"process":"paused"}}`
		isolated = `"outcome":"installed","effects":{"n2":{"cut_from":["n1"]},"n3":{"cut_from":["n1"]}}`
		bridged  = `"outcome":"installed","effects":{"n2":{"cut_from":["n1"]}}`
	)
	// inject injects a fault into the leader n1 for each function of during.
	inject := func(result string, during ...func(*run)) func(*run) {
		return func(r *run) {
			r.see("status", "n1", `{"role":"leader","leader":"n1"}`).see("status", "n2", `{"leader":"n1"}`)
			for step, work := range during {
				act := func(action, result string) {
					for _, typ := range []history.Type{history.Invoke, history.Info} {
						r.add(history.Op{Process: history.Nemesis, Type: typ, F: "pause", Value: fmt.Appendf(nil,
							`{"step":%d,"action":%q,"target":"leader","nodes":["n1"],%s}`, step, action, result)})
					}
				}
				r.ask(0, "n1", "write", "k", history.Ok).wait(5000)
				act("inject", result)
				work(r.wait(10))
				act("heal", `"outcome":"healed"`)
			}
		}
	}
	writes := func(r *run) { r.ask(0, "n2", "write", "k", history.Ok) }
	elects := func(r *run) { r.see("status", "n3", `{"role":"leader","leader":"n3"}`) }
	p := Promises{Nodes: []string{"n1", "n2", "n3"}, Faults: []string{"pause"}}
	running := p
	running.Attached, running.LeaderChange = &history.Attached{}, true
	leaderWrites := func(r *run) { r.ask(0, "n1", "write", "k", history.Ok) }
	return []checkCase{
		{name: "a command cuts no link, and another fault causes an election", promises: running,
			want: Unknown, says: "attach.cut_link",
			run: func(r *run) { inject(isolated, leaderWrites)(r); elects(r.wait(5000)) }},
		{name: "a command cuts off the leader", promises: running, want: Valid,
			run: inject(isolated, func(r *run) { elects(r); writes(r) })},
		{name: "the cluster writes without its paused leader", promises: p, run: inject(paused, writes),
			want: Unknown, says: "that node was unreachable, n2 acknowledged a write"},
		{name: "the cluster writes without its isolated leader", promises: p, want: Unknown,
			run: inject(isolated, writes), says: "status.role"},
		{name: "a node names the same leader late", promises: p, want: Unknown,
			run: inject(paused, func(r *run) { writes(r.see("status", "n3", `{"leader":"n1"}`)) })},
		{name: "the leader keeps a majority", promises: p, run: inject(bridged, writes), want: Valid},
		{name: "an election is seen only after the heal", promises: p, want: Valid,
			run: func(r *run) { inject(paused, writes)(r); elects(r.wait(500)) }},
		{name: "a status request hangs during the election", promises: p, want: Valid,
			run: func(r *run) { inject(paused, writes)(r); elects(r.wait(2200)) }},
		{name: "an election comes long after the write", promises: p, want: Unknown,
			run: func(r *run) { inject(paused, writes)(r); elects(r.wait(4000)) }},
		{name: "another attempt hits the leader", promises: p, want: Valid,
			run: inject(paused, writes, func(r *run) { elects(r); writes(r) })},
		{name: "a follower answers a read", promises: p, want: Valid,
			run: inject(paused, func(r *run) { r.ask(0, "n2", "read", "k", history.Ok) })},
		{name: "the reason of the nemesis is shown", promises: p, want: Unknown,
			says: "effect: the node was not running.",
			run:  inject(`"outcome":"indeterminate","reason":"the node was not running"`, writes)},
	}
}

func TestAFaultWithoutEffectDoesNotCount(t *testing.T) {
	testChecker(t, Coverage{}, missedFaultCases())
}
