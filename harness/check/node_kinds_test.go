package check

import (
	"fmt"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// behindGateways makes the cases run on three voters, two gateways and a storage node. n1 leads.
func behindGateways(cases []checkCase) []checkCase {
	header := history.Header{AvailabilityLimit: 2 * time.Second, RecoveryLimit: 2 * time.Second,
		Nodes: []string{"n1", "n2", "n3", "n4", "n5", "n6"}, Kinds: history.Kinds{
			{Name: "server", Nodes: []string{"n1", "n2", "n3"}, Votes: true},
			{Name: "gateway", Nodes: []string{"n4", "n5"}, Serves: true},
			{Name: "storage", Nodes: []string{"n6"}, Needed: 1},
		}}
	for i, c := range cases {
		cases[i].promises, cases[i].run = header, func(r *run) {
			r.h.Header = header
			c.run(r.status("status", "n1", "leader", 1, 0, "").askGateways(history.Ok, 1))
		}
	}
	return cases
}

// askGateways reads from both gateways, ten times a second.
func (r *run) askGateways(outcome history.Type, times int) *run {
	for range times {
		r.ask(0, "n4", "read", "k", outcome).ask(0, "n5", "read", "k", outcome).wait(80)
	}
	return r
}

// pauseNode adds a pause that leaves enough nodes working.
func (r *run) pauseNode(node string) *run {
	for _, typ := range []history.Type{history.Invoke, history.Info} {
		r.add(history.Op{Process: history.Nemesis, Type: typ, F: "pause", Value: fmt.Appendf(nil,
			`{"step":1,"action":"inject","outcome":"installed","majority":true,"nodes":[%q],`+
				`"harms":["pauses_process"]}`, node)})
	}
	return r
}

func TestAvailabilityWithKinds(t *testing.T) {
	outageWithout := func(nodes ...string) func(*run) {
		return func(r *run) {
			for _, node := range nodes {
				r.see("exit", node, `{"code":1}`)
			}
			r.askGateways(history.Fail, 30)
		}
	}
	testChecker(t, Availability{}, behindGateways([]checkCase{
		{name: "an outage is proved without asking the voters", run: outageWithout(), want: Invalid},
		{name: "two voters and a gateway suffice", run: outageWithout("n3", "n4"), want: Invalid},
		{name: "other nodes do not count as voters", run: outageWithout("n2", "n3"), want: Valid},
		{name: "nothing is owed without a needed node", run: outageWithout("n6"), want: Valid},
		{name: "gateways must leave a paused follower", want: Invalid,
			run:  func(r *run) { r.pauseNode("n2").askGateways(history.Fail, 30) },
			says: "did not take over from n2 (server, paused)"},
		{name: "gateways get time to leave a paused follower", want: Valid, run: func(r *run) {
			r.askGateways(history.Fail, 15).pauseNode("n2").askGateways(history.Fail, 15)
		}},
		{name: "gateways stay when the members change", want: Invalid, run: func(r *run) {
			r.see("membership", "n1", `{"op":"set-members","type":"invoke","members":["n1","n2"]}`)
			r.add(history.Op{Process: history.Nemesis, Type: history.Info, F: "heal",
				Value: []byte(`{"majority":true,"members":["n1","n2"]}`)})
			outageWithout("n4")(r)
		}},
	}))
}

func TestTheEndOfARunWithKinds(t *testing.T) {
	end := func(atN5 history.Type) func(*run) {
		return func(r *run) {
			r.pauseNode("n2").wait(100).fault("pause", 1, "heal", "healed", true)
			for range 30 {
				r.ask(0, "n4", "read", "k", history.Ok).ask(0, "n5", "read", "k", atN5).wait(80)
			}
			for _, node := range []string{"n1", "n2", "n3"} {
				r.status("final_status", node, "follower", 1, 7, "d")
				r.see(history.FinalMembers, node, `{"members":["n1","n2","n3"]}`)
			}
			r.see("final_status", "n6", `{}`)
		}
	}
	for _, c := range []Checker{Recovery{}, ReplicasAgree{}, Changes{}} {
		testChecker(t, c, behindGateways([]checkCase{
			{name: c.Name(), run: end(history.Ok), want: Valid}}))
	}
	testChecker(t, Recovery{}, behindGateways([]checkCase{
		{name: "each gateway must recover", run: end(history.Fail), want: Invalid, says: "on node n5"}}))
	testChecker(t, NodeHealth{}, behindGateways([]checkCase{{name: "a gateway dies", want: Invalid,
		run: func(r *run) { r.see("exit", "n4", `{"code":1}`) }, says: "n4"}}))
}

func TestGroupsOfAShardedStoreAreNotCompared(t *testing.T) {
	for _, c := range append(Traces(), OneLeader{}, ReplicasAgree{}) {
		testChecker(t, c, []checkCase{{name: c.Name(), promises: Promises{Sharded: true},
			want: NotObservable, says: "several Raft groups", run: func(r *run) {
				r.status("status", "n1", "leader", 1, 7, "a").status("status", "n2", "leader", 1, 7, "b")
			}}})
	}
}
