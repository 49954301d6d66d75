package run

import (
	"context"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// declaresTrace reports whether the file of a system says that its nodes print a trace. The same
// claim by a Go adapter does not count, because the adapter also works with builds that print no
// trace.
func declaresTrace(c capability.Set) bool { return c.Described && c.Traced }

// refuseMisnamedNodes returns an error if the traces of the boot show that the store has other IDs
// for its nodes than raftcheck. The run could not be valid, and faults would hit the wrong nodes.
func (r *activeRun) refuseMisnamedNodes(nodes []string) error {
	// Use an empty history, whose header declares no trace. A trace that has not begun yet then does
	// not count as missing.
	in := &check.Input{History: &history.History{}, Promises: check.Promises{Nodes: nodes},
		Dir: r.dir.FS()}
	res := check.Traces()[0].Check(context.Background(), in) // any trace checker detects wrong IDs
	if res.Validity != check.Unknown || len(res.Findings) == 0 {
		return nil
	}
	advice := "pass {{.Node.ID}} to each node in node.args"
	if d := deploy.Of(r.System); d != nil {
		var order []string
		for i, service := range d.Nodes {
			order = append(order, fmt.Sprintf("%s is n%d", service.Name, i+1))
		}
		advice = "list compose.nodes in the order of the store's IDs; " +
			"currently " + strings.Join(order, ", ")
	}
	return exit.Usagef(advice, "%s", res.Reason)
}
