package check

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/system/topology"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// nemesisOp is an operation of the nemesis with its decoded value.
type nemesisOp struct {
	timeline.FaultRecord
	op history.Op
}

// nemesisOps returns the operations that inject or heal the faults with a name.
func nemesisOps(h *history.History, name string) (all []nemesisOp) {
	for op := range h.Ops.Others() {
		n := nemesisOp{op: op}
		if op.Process == history.Nemesis && op.F == name &&
			n.Decode(op.Value, &n.Step, &n.Action, &n.Target, &n.Reason) {
			all = append(all, n)
		}
	}
	return all
}

// whyNotInstalled returns a clause with the reason why the last attempt to inject a fault failed,
// or "" if the history has no reason.
func whyNotInstalled(h *history.History, name string) string {
	for _, n := range slices.Backward(nemesisOps(h, name)) {
		if n.Action == "inject" && n.Reason != "" {
			return fmt.Sprintf(": %.400s", strings.ReplaceAll(n.Reason, "\n", "; "))
		}
	}
	return ""
}

// missedLeader returns an explanation if a fault was aimed at the leader, and hit a follower each
// time because the status of the nodes names the wrong node. Otherwise it returns "".
func missedLeader(in *Input, calls []history.Call, name string) (why string) {
	if in.Promises.Sharded { // the write may belong to another group
		return ""
	}
	ops := nemesisOps(in.History, name)
	for _, f := range in.timeline().Faults {
		heal := healOf(ops, f)
		if !f.Installed || heal < 0 || !strings.HasPrefix(ops[heal].Target, "leader") {
			continue
		}
		active := gap{From: f.From, To: ops[heal].op.Time}
		write := firstWrite(in.History, calls, f.Nodes, active)
		if write == nil {
			return ""
		}
		server := in.History.Invocation(write).Node
		leader := unchallengedLeader(in.History, server, active, max(active.To, write.To+statusLag))
		if !silences(f, leader, in.Promises.Kinds.Voting(in.Promises.Nodes)) {
			return ""
		}
		why = fmt.Sprintf(
			"No %s hit the leader, because raftcheck seems to have taken the wrong node for the "+
				"leader. Check the status section of the system file.\n"+
				"raftcheck took %s for the leader. But while that node was unreachable, %s acknowledged "+
				"a write at %s without any election.\nTo fix this, correct status.leader, "+
				"add status.role, or list compose.nodes in the order of the store's IDs.",
			name, leader, server, phrase.Time(write.To))
	}
	return why
}

// uncutLeader returns an explanation if the commands of a running cluster should have isolated the
// leader, and each time the other nodes kept following it and writes kept succeeding. Otherwise it
// returns "". Elections that other faults caused say nothing about these commands.
func uncutLeader(in *Input, calls []history.Call, name string) (why string) {
	if in.Promises.Attached == nil || !in.Promises.LeaderChange {
		return ""
	}
	ops, voters := nemesisOps(in.History, name), in.Promises.Kinds.Voting(in.Promises.Nodes)
	for _, f := range in.timeline().Faults {
		heal := healOf(ops, f)
		witness := slices.IndexFunc(voters, func(n string) bool {
			return !slices.Contains(f.Nodes, n) && len(f.Effects[n].CutFrom) > 0
		})
		if heal < 0 || witness < 0 || !strings.HasPrefix(ops[heal].Target, "leader") {
			continue
		}
		active := gap{From: f.From, To: ops[heal].op.Time}
		leader := unchallengedLeader(in.History, voters[witness], active, active.To)
		if !silences(f, leader, voters) || firstWrite(in.History, calls, nil, active) == nil {
			return ""
		}
		why = fmt.Sprintf("No %s cut off the leader: the other nodes kept following %s, and writes "+
			"kept succeeding. Check that attach.cut_link drops all packets from the peer, also on open "+
			"connections.", name, leader)
	}
	return why
}

// healOf returns the position in ops at which the healing of f begins, or -1.
func healOf(ops []nemesisOp, f history.Fault) int {
	return slices.IndexFunc(ops, func(n nemesisOp) bool {
		return n.Step == f.Step && n.op.Index > f.Index && n.Action == "heal"
	})
}

// statusLag is how long it may take until the status of any node shows an election.
const statusLag = time.Second

// silences reports whether, throughout a fault, no node outside of its target can hear a node.
func silences(f history.Fault, node string, nodes []string) bool {
	if e := f.Effects[node]; e.Process != "" {
		return !e.Repeated
	}
	return slices.Contains(f.Nodes, node) && len(f.Nodes) <= topology.Minority(len(nodes)) &&
		!slices.ContainsFunc(nodes, func(other string) bool {
			e := f.Effects[other]
			return !slices.Contains(f.Nodes, other) && (e.Repeated || !slices.Contains(e.CutFrom, node))
		})
}

// firstWrite returns the first write that began and succeeded within a stretch, on a node that is
// not in except; nil if there is none. A transaction or a dequeue may have changed nothing.
func firstWrite(
	h *history.History, calls []history.Call, except []string, within gap,
) *history.Call {
	for i, c := range calls {
		if c.Outcome != history.Ok || c.From < within.From || c.To > within.To {
			continue
		}
		op := h.Invocation(&c)
		if !slices.Contains(except, op.Node) && !op.OnlyReads() && op.F != "txn" && op.F != "dequeue" {
			return &calls[i]
		}
	}
	return nil
}

// unchallengedLeader returns the leader that witness named at the end of a stretch. It returns ""
// if another node than that leader exited or named anything else from the beginning of the stretch
// on, or changed its status between its end and until. The history records only changes.
func unchallengedLeader(h *history.History, witness string, s gap, until time.Duration) string {
	seen, leader := timeline.Observed(h, "status", "exit"), ""
	for _, o := range seen {
		if o.Op.Node == witness && o.Op.Time <= s.To {
			leader = o.Leader
		}
	}
	for _, o := range seen {
		at := o.Op.Time
		if o.Op.Node != leader && s.From <= at && at <= until && (o.Leader != leader || at > s.To) {
			return ""
		}
	}
	return leader
}
