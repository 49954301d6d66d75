package apicheck

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// request is an operation that has sent one of the store's own requests.
type request struct {
	api.Result
	begin, end history.Op
	// atLeader says that it went to the node that last claimed to lead. undisturbed says that a leader
	// was known, that its node was running, and that no fault was active or just over.
	atLeader, undisturbed bool
	hadLeader             bool // some node had claimed to lead
	metFault              bool // a fault was active or just over
}

func (r request) accepted() bool { return r.end.Type == history.Ok && !r.Refused }

// doubt returns why the error of r, if any, may be correct.
func (r request) doubt() api.Reason { return api.DoubtOf(r.end.Error) }

// describe returns the response or the error.
func (r request) describe() string {
	if r.end.Type != history.Ok {
		return oneLine(phrase.Truncate(r.end.Error, maxValueText), "no response")
	}
	return phrase.Truncate(fmt.Sprintf("status %d %s", r.Status, r.Body), maxValueText)
}

// afterFault is how long after a fault the nodes may still be looking for the leader.
const afterFault = 300 * time.Millisecond

// readRequests returns the writes and the reads of a history, in the order of their invocations.
func readRequests(in *check.Input) (writes, reads []request) {
	calls, _ := in.Calls() // other checkers report the error
	faults, changes := in.History.Faults(), statusesAndExits(in.History)
	leader := ""
	isDown := map[string]bool{} // the node has exited, and has not responded since
	for i := range calls {
		r := request{begin: in.History.Invocation(&calls[i]), end: in.History.Completion(&calls[i])}
		var ok bool
		if r.Result, ok = api.ResultOf(&r.end); !ok || r.end.IsOwnTrouble() {
			continue
		}
		for ; len(changes) > 0 && changes[0].Time <= r.begin.Time; changes = changes[1:] {
			change := changes[0]
			isDown[change.Node] = change.F == "exit"
			if topology.ClaimsToLead(change.Value) {
				leader = change.Node
			}
		}
		if r.end.Type == history.Ok {
			isDown[r.begin.Node] = false
		}
		r.metFault = slices.ContainsFunc(faults, func(f history.Fault) bool {
			return f.Asked <= r.end.Time && r.begin.Time-afterFault <= f.To
		})
		r.atLeader, r.hadLeader = r.begin.Node == leader, leader != ""
		r.undisturbed = r.hadLeader && !isDown[r.begin.Node] && !r.metFault
		if r.begin.OnlyReads() {
			reads = append(reads, r)
		} else {
			writes = append(writes, r)
		}
	}
	return writes, reads
}

// statusesAndExits returns the statuses that the nodes have reported, and their exits.
func statusesAndExits(h *history.History) (all []history.Op) {
	for op := range h.Ops.Others() {
		if op.F == "status" || op.F == "exit" {
			all = append(all, op)
		}
	}
	return all
}

// A write has stopped working if it succeeded minServed times, and then failed in minFailed
// attempts on the leader without succeeding again.
const minServed, minFailed = 5, 5

// stoppedWrite returns a finding if a kind of write has failed for good while other writes worked.
// Some stores refuse with an error such as status 500, so the write must have had no error before.
// Its errors must also outlast a checkpoint, at which the cluster was seen to be healthy.
func stoppedWrite(name string, writes []request, checkpoints []*checkpoint) []check.Finding {
	var served, failed []request
	othersServed := 0 // since the first error
	for _, w := range writes {
		switch isOK := w.end.Type == history.Ok; {
		case w.Name != name && isOK && len(failed) > 0:
			othersServed++
		case w.Name != name:
			continue
		case isOK && len(failed) > 0:
			return nil
		case isOK:
			served = append(served, w)
		case w.atLeader && w.undisturbed:
			failed = append(failed, w)
		}
	}
	if len(served) < minServed || len(failed) < minFailed || othersServed < minServed {
		return nil
	}
	first, last := failed[0], failed[len(failed)-1]
	isHealthyBetween := func(c *checkpoint) bool {
		return !c.Unsettled && first.end.Time < c.Began && c.ended < last.begin.Time
	}
	if !slices.ContainsFunc(checkpoints, isHealthyBetween) {
		return nil
	}
	lastServed := served[len(served)-1]
	return []check.Finding{{Class: string(class.RequestStoppedWorking), Request: name,
		Time: first.begin.Time, Ops: []int64{lastServed.begin.Index, first.begin.Index, last.begin.Index},
		Text: fmt.Sprintf("The write %s worked %d times until %s, and then failed in all %d attempts "+
			"on a healthy leader, while other writes worked.\nThe last attempt got:\n  %s\n"+
			"If that is an ordinary refusal, add a rule with \"is: refused\" to the section \"api\".",
			name, len(served), phrase.Time(lastServed.end.Time), len(failed), last.describe())}}
}

// minRefusals is how often followers must refuse what the leader then accepts. A follower that is
// merely behind may do that sometimes, but it also accepts such writes.
const minRefusals = 3

// refusal is a write that a follower refused, and the same write when the leader accepted it.
type refusal struct{ refused, accepted request }

// refusedByFollowers returns a finding if followers keep refusing a kind of write that the leader
// accepts, or all such writes that have a certain optional argument.
func refusedByFollowers(name string, writes []request) []check.Finding {
	const anyArgument = ""
	pairs := map[string][]refusal{} // by argument
	followerAccepts := map[string]bool{}
	for i, w := range writes {
		if w.Name != name || w.atLeader || !w.hadLeader {
			continue
		}
		for _, argument := range append(slices.Collect(maps.Keys(w.Args)), anyArgument) {
			if w.accepted() {
				followerAccepts[argument] = true
			} else if w.doubt() == "" && isAcceptedNext(writes, i) {
				pairs[argument] = append(pairs[argument], refusal{w, writes[i+1]})
			}
		}
	}
	for _, argument := range slices.Sorted(maps.Keys(pairs)) {
		if len(pairs[argument]) >= minRefusals && !followerAccepts[argument] {
			return []check.Finding{followerFinding(argument, pairs[argument])}
		}
	}
	return nil
}

// isAcceptedNext reports whether the next write repeats writes[i], and the leader accepted it. Both
// must be undisturbed, and no other write may have changed the state between the two.
func isAcceptedNext(writes []request, i int) bool {
	overlapsEarlier := i > 0 && writes[i-1].end.Index > writes[i].begin.Index
	if i+1 == len(writes) || overlapsEarlier {
		return false
	}
	w, next := writes[i], writes[i+1]
	overlapsLater := i+2 < len(writes) && writes[i+2].begin.Index < next.end.Index
	return w.undisturbed && next.undisturbed && next.atLeader && next.accepted() &&
		next.ID() == w.ID() && !overlapsLater
}

func followerFinding(argument string, pairs []refusal) check.Finding {
	refused, accepted := pairs[0].refused, pairs[0].accepted
	subject := refused.Name
	if argument != "" {
		subject += " with $" + argument
	}
	return check.Finding{Class: string(class.RefusedByFollowers), Request: refused.Name,
		Time: refused.begin.Time, Ops: []int64{refused.begin.Index, accepted.begin.Index},
		Text: fmt.Sprintf("No follower accepted the write %s, and %d times the leader accepted it "+
			"right afterwards.\nFor example:\n  %s\n  %s: %s\n  %s: %s\n"+
			"If only the leader serves, add \"serves: leader\" to the system file. If only this write "+
			"needs the leader, remove it from the file.", subject, len(pairs),
			oneLine(accepted.Sent, accepted.String()), refused.begin.Node, refused.describe(),
			accepted.begin.Node, accepted.describe())}
}
