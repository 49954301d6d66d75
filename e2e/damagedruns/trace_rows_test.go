package damagedruns

import (
	"fmt"
	"slices"
	"testing/fstest"

	"github.com/raftcheck/raftcheck/harness/history"
)

// trace adds a trace to the log of a node. Each event is the name, and any further fields.
func (d *draft) trace(node string, events ...string) {
	const start = `"start","term":0,"index":0,"patience":1000000000`
	for i, event := range append([]string{start}, events...) {
		d.logs[node] += fmt.Sprintf(`{"seq":%d,"node":%q,"ev":%s}`+"\n", i+1, node, event)
	}
}

// traceSkipRows has the runs whose traces show too little for a rule.
func traceSkipRows() []reasonRow {
	var all rowList
	add := all.add
	applies := func(index int) string {
		return fmt.Sprintf(`"apply","term":1,"index":%d,"digest":"0","op":"none"`, index)
	}
	// alone leaves only some calls, so that a short log has all that the clients did.
	alone := func(calls ...history.Op) func(*draft) {
		return func(d *draft) {
			d.ops = slices.DeleteFunc(d.ops, func(op history.Op) bool { return op.Process.IsClient() })
			for _, op := range calls {
				d.addCall(op, span{d.calm.from, d.calm.from + 1})
			}
			d.trace(d.bystander, applies(1))
		}
	}
	const ofClients = wrongData | staleData | standbyData | lowerVersion | outage | degraded
	add(0, func(*draft) {}, "the nodes print no trace")
	// A history alone also lacks the file of the resource usage.
	add(onlyInLogs|misconduct, func(d *draft) { d.editFiles = func(dir fstest.MapFS) { clear(dir) } },
		"there are no node logs")
	add(0, func(d *draft) { d.trace(d.bystander) },
		"the nodes do not print the entries that they apply", "this rule needs the trace event",
		"this rule compares nodes, but fewer than two nodes printed a trace")
	add(0, func(d *draft) { d.trace(d.bystander, applies(2)) }, "the log cannot be replayed",
		"this rule compares nodes, but no two nodes printed an apply event for the same entry")
	add(0, func(d *draft) {
		d.trace(d.leader, `"become_leader","term":1,"index":0`)
		d.trace(d.bystander)
	}, "this rule needs a become_follower event in each term, but the traces lack some")
	add(0, func(d *draft) { d.trace(d.bystander, `"become_precandidate","term":0`) },
		"nothing in the traces exercised this rule")
	add(ofClients, alone(), "the history has no operations to compare with the log")
	add(ofClients, alone(history.Op{F: "other", Key: "k0", Type: history.Info}),
		"this check does not support every type of operation")
	return all
}
