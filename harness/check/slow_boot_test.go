package check

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestABootWhoseEndWasNotSeenProvesNoOutage(t *testing.T) {
	header := history.Header{AvailabilityLimit: 2 * time.Second, Nodes: []string{"n1", "n2", "n3"},
		Attached: &history.Attached{BootLimit: 6 * time.Second}}
	// restart restarts some nodes. All nodes then fail writes for 300 ms in each round.
	restart := func(nodes []string, acceptWrite bool, rounds int) func(*run) {
		return func(r *run) {
			r.h.Header = header
			r.ask(0, "n1", "write", "k", history.Ok).fault("kill", 1, "inject", "installed", false)
			for _, node := range nodes {
				r.see("exit", node, `{"actions":{"killed":true}}`)
			}
			r.wait(100).fault("kill", 1, "heal", "healed", true)
			for _, node := range nodes {
				if r.see("status", node, "{}"); acceptWrite {
					r.ask(0, node, "write", "k", history.Ok)
				}
			}
			for range rounds {
				for _, node := range header.Nodes {
					r.askAndFail(node, "write", "k", 1)
				}
			}
		}
	}
	most, one := header.Nodes[:2], header.Nodes[:1]
	testChecker(t, Availability{}, []checkCase{
		{name: "within the boot limit", promises: header, run: restart(most, false, 15), want: Unknown,
			says: "--boot-limit"},
		{name: "beyond it", promises: header, run: restart(most, false, 35), want: Invalid},
		{name: "the nodes had served", promises: header, run: restart(most, true, 15), want: Invalid},
		{name: "the others are a quorum", promises: header, run: restart(one, false, 15), want: Invalid},
	})
}
