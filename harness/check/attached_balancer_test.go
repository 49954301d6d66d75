package check

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// balancedHeader describes three nodes that are hidden behind the load balancer n4.
func balancedHeader() history.Header {
	return history.Header{AvailabilityLimit: 2 * time.Second, RecoveryLimit: 2 * time.Second,
		Nodes: []string{"n1", "n2", "n3", "n4"}, Kinds: history.Kinds{
			{Name: "server", Nodes: []string{"n1", "n2", "n3"}, Votes: true},
			{Name: "load-balancer", Nodes: []string{"n4"}, Serves: true},
		}, Attached: &history.Attached{LoadBalancer: "n4", Endpoints: map[string]string{"n4": "db:1"},
			BootLimit: 4 * time.Second}}
}

func behindBalancer(cases []checkCase) []checkCase {
	for i, c := range cases {
		cases[i].promises, cases[i].run = balancedHeader(), func(r *run) {
			r.h.Header = balancedHeader()
			c.run(r.ask(0, "n4", "write", "k", history.Ok).ask(0, "n4", "add", "k", history.Ok))
		}
	}
	return cases
}

// refuse adds an operation that fails at the load balancer with an error.
func (r *run) refuse(f, text string) *run {
	r.add(history.Op{Type: history.Invoke, F: f, Key: "k", Node: "n4"})
	r.wait(10).add(history.Op{Type: history.Fail, F: f, Key: "k", Node: "n4", Error: text})
	return r.wait(90)
}

func TestAvailabilityBehindALoadBalancer(t *testing.T) {
	healed := func(r *run) *run {
		return r.pauseNode("n2").wait(100).fault("pause", 1, "heal", "healed", true)
	}
	restarted := func(r *run) *run {
		r.fault("kill", 1, "inject", "installed", false)
		const killed = `{"actions":{"killed":true}}`
		r.see("exit", "n1", killed).see("exit", "n2", killed)
		return r.wait(100).fault("kill", 1, "heal", "healed", true)
	}
	losesAdd := func(r *run) {
		healed(r)
		for range 30 {
			r.refuse("add", "refused").ask(0, "n4", "write", "k", history.Ok)
		}
	}
	testChecker(t, Availability{}, behindBalancer([]checkCase{
		{name: "it may keep choosing a paused node", want: Valid,
			run: func(r *run) { r.pauseNode("n2").askAndFail("n4", "write", "k", 30) }},
		{name: "the cluster must serve after a heal", want: Invalid,
			run: func(r *run) { healed(r).askAndFail("n4", "write", "k", 30) }},
		{name: "hidden nodes get the boot limit", want: Valid,
			run: func(r *run) { restarted(r).askAndFail("n4", "write", "k", 50) }},
		{name: "the cluster must serve after the boot limit", want: Invalid,
			run: func(r *run) { restarted(r).askAndFail("n4", "write", "k", 70) }},
		{name: "a function must not be lost", run: losesAdd, want: Invalid},
		{name: "a function may keep missing the leader", want: Valid,
			run: func(r *run) { losesAdd(r.refuse("write", "refused")) }},
		{name: "followers prove no outage", want: Unknown, says: "follow the leader", run: func(r *run) {
			healed(r)
			for range 30 {
				r.refuse("write", "not the leader")
			}
		}},
	}))
}

func TestWhatALoadBalancerHides(t *testing.T) {
	in := &Input{Promises: balancedHeader()}
	if why := in.whyNotObservable(OneLeader{}); !strings.Contains(string(why), "load balancer") {
		t.Errorf("without endpoints: got the reason %q, want the load balancer", why)
	}
	for _, node := range in.Promises.Nodes {
		in.Promises.Attached.Endpoints[node] = node + ":1"
	}
	if why := in.whyNotObservable(OneLeader{}); why != "" {
		t.Errorf("with endpoints: election safety is hidden: %s", why)
	}
}
