package check

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// nemesisOp is an operation of the nemesis with its decoded value.
type nemesisOp struct {
	timeline.FaultRecord
	op history.Op
}

// aimsAtLeader reports whether the target of the fault is the leader, alone or with other nodes.
func (n *nemesisOp) aimsAtLeader() bool { return strings.HasPrefix(n.Target, "leader") }

// briefReason returns the reason for the operation's outcome, on one line.
func (n *nemesisOp) briefReason() string {
	return fmt.Sprintf("%.400s", strings.ReplaceAll(n.Reason, "\n", "; "))
}

// nemesisOps returns the operations that inject or heal the named fault.
func nemesisOps(h *history.History, name string) (all []nemesisOp) {
	for op := range h.Ops.Others() {
		if op.Process != history.Nemesis || op.F != name {
			continue
		}
		n := nemesisOp{op: op}
		if n.Decode(op.Value, &n.Step, &n.Action, &n.Target, &n.Reason) {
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
			return ": " + n.briefReason()
		}
	}
	return ""
}

// failedActions returns a note on the first failure of each custom fault that worked at another
// time. [Coverage.checkFaults] reports the faults that never worked.
func failedActions(in *Input) (notes []string) {
	var names []string
	for _, f := range in.timeline().Faults {
		if f.Custom && f.Installed {
			names = collect.AppendUnique(names, f.Name)
		}
	}
	for _, name := range names {
		ops := nemesisOps(in.History, name)
		i := slices.IndexFunc(ops, func(n nemesisOp) bool { return n.Outcome == "indeterminate" })
		if i >= 0 {
			notes = append(notes, fmt.Sprintf("The fault %s failed at %s: %s",
				name, phrase.Time(ops[i].op.Time), ops[i].briefReason()))
		}
	}
	return notes
}

// whyLeaderWasMissed detects that the nodes' status identifies the wrong node as the leader. The
// evidence is that each time the named fault made the supposed leader unreachable, another node
// acknowledged a write without an election. It returns the text of the finding, or "".
func whyLeaderWasMissed(in *Input, calls []history.Call, name string) (why string) {
	if in.Promises.Sharded { // the write may belong to another group
		return ""
	}
	ops := nemesisOps(in.History, name)
	for _, f := range in.timeline().Faults {
		heal := healIndex(ops, f)
		if !f.Installed || heal < 0 || !ops[heal].aimsAtLeader() {
			continue
		}
		active := interval{From: f.From, To: ops[heal].op.Time}
		write := firstWrite(in.History, calls, f.Nodes, active)
		if write == nil {
			return ""
		}
		server := in.History.Invocation(write).Node
		// A status request that was in progress during an election may hang until its timeout.
		electionSeenBy := write.To + timing.StatusTimeout + statusLag
		leader := unchallengedLeader(in.History, server, active, max(active.To, electionSeenBy))
		if !makesUnreachable(f, leader, in.Promises.Kinds.Voting(in.Promises.Nodes)) {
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

// whyLeaderWasNotIsolated detects that the user's partition commands have no effect on an attached
// cluster. The evidence is that each time the named fault should have isolated the leader, the
// other nodes kept following it and writes kept succeeding. Only the time of that fault is
// examined, since other faults may cause elections too. It returns the text of the finding, or "".
func whyLeaderWasNotIsolated(in *Input, calls []history.Call, name string) (why string) {
	if in.Promises.Attached == nil || !in.Promises.LeaderChange {
		return ""
	}
	ops, voters := nemesisOps(in.History, name), in.Promises.Kinds.Voting(in.Promises.Nodes)
	for _, f := range in.timeline().Faults {
		heal := healIndex(ops, f)
		// The witness is a voter on the other side of the partition.
		witness := slices.IndexFunc(voters, func(n string) bool {
			return !slices.Contains(f.Nodes, n) && len(f.Effects[n].CutFrom) > 0
		})
		if heal < 0 || witness < 0 || !ops[heal].aimsAtLeader() {
			continue
		}
		active := interval{From: f.From, To: ops[heal].op.Time}
		leader := unchallengedLeader(in.History, voters[witness], active, active.To)
		if !makesUnreachable(f, leader, voters) || firstWrite(in.History, calls, nil, active) == nil {
			return ""
		}
		why = fmt.Sprintf("No %s cut off the leader: the other nodes kept following %s, and writes "+
			"kept succeeding. Check that attach.cut_link drops all packets from the peer, also on open "+
			"connections.", name, leader)
	}
	return why
}

// healIndex returns the position in ops at which the healing of f begins, or -1.
func healIndex(ops []nemesisOp, f history.Fault) int {
	return slices.IndexFunc(ops, func(n nemesisOp) bool {
		return n.Step == f.Step && n.op.Index > f.Index && n.Action == "heal"
	})
}

// statusLag is how long it may take until the status of any node shows an election.
const statusLag = time.Second

// makesUnreachable reports whether f silences node for its whole duration. There are two ways:
//   - f stops or pauses the process of node.
//   - f targets a minority of nodes that includes node, and cuts all the rest off from node.
//
// A repeated effect does not count, since the node may be reachable between the repetitions.
func makesUnreachable(f history.Fault, node string, nodes []string) bool {
	if e := f.Effects[node]; e.Process != "" {
		return !e.Repeated
	}
	inMinority := slices.Contains(f.Nodes, node) && len(f.Nodes) <= topology.Minority(len(nodes))
	mayReach := func(other string) bool {
		e := f.Effects[other]
		staysCutOff := !e.Repeated && slices.Contains(e.CutFrom, node)
		return !slices.Contains(f.Nodes, other) && !staysCutOff
	}
	return inMinority && !slices.ContainsFunc(nodes, mayReach)
}

// firstWrite returns the first write that began and succeeded within an interval, on a node that is
// not in except, or nil if there is none. Transactions and dequeues do not count as writes, since
// they may succeed without changing anything.
func firstWrite(
	h *history.History, calls []history.Call, except []string, within interval,
) *history.Call {
	for i, c := range calls {
		if c.Outcome != history.Ok || c.From < within.From || c.To > within.To {
			continue
		}
		op := h.Invocation(&c)
		isWrite := !op.OnlyReads() && op.F != "txn" && op.F != "dequeue"
		if isWrite && !slices.Contains(except, op.Node) {
			return &calls[i]
		}
	}
	return nil
}

// unchallengedLeader returns the leader that the node witness reported at the end of s. It returns
// "" if any node other than that leader shows a sign of an election:
//   - During s, the node exits, or reports a status that does not name that leader.
//   - From the end of s to until, the node exits, or reports any status. The history records a
//     status only when it changes.
func unchallengedLeader(
	h *history.History, witness string, s interval, until time.Duration,
) string {
	observations := timeline.Observed(h, "status", "exit")
	var leader string
	for _, o := range observations {
		if o.Op.Node == witness && o.Op.Time <= s.To {
			leader = o.Leader
		}
	}
	for _, o := range observations {
		at := o.Op.Time
		inPeriod := s.From <= at && at <= until
		suggestsElection := o.Leader != leader || at > s.To
		if o.Op.Node != leader && inPeriod && suggestsElection {
			return ""
		}
	}
	return leader
}
