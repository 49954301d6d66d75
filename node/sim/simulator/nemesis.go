package simulator

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/node/raft"
)

// fault is an active partition: the links that it cuts.
type fault struct {
	links []int
}

// nextFault injects a random fault and schedules the next one.
func (w *World) nextFault() {
	if w.faultsEnded {
		return
	}
	w.after(1+upTo(w.rng, 2*w.plan.FaultEvery), event{kind: evFault})
	if chance(w.rng, w.plan.Usurp) {
		w.replaceLeader()
		return
	}
	victim := w.nodes[w.rng.IntN(len(w.nodes))]
	if w.rng.IntN(2) == 0 {
		if l := w.leader(); l != nil {
			victim = l
		}
	}
	switch w.rng.IntN(10) {
	case 0, 1, 2:
		w.crash(victim)
	case 3:
		w.pause(victim)
	case 4, 5:
		w.isolate(victim)
	case 6, 7:
		w.split()
	case 8:
		w.cutOneWay(victim)
	case 9:
		for _, p := range w.nodes { // a power failure
			w.crash(p)
		}
	}
}

// injectAfterEvents injects a fault when the protocol is most vulnerable: right after an
// election, a vote, a commit or a snapshot. Figure 8 of the paper needs leaders to crash right
// after their elections, several times in a row, which random timing hardly ever produces.
func (w *World) injectAfterEvents(p *process, events []raft.Event) {
	if w.plan.React == 0 || w.faultsEnded {
		return
	}
	for i := range events {
		e := &events[i]
		switch e.Kind {
		case raft.EventLeader, raft.EventVote, raft.EventSnapshot, raft.EventConfig:
		case raft.EventCommit:
			if p.leaderTerm == 0 || w.rng.IntN(8) > 0 {
				continue
			}
		default:
			continue
		}
		if chance(w.rng, w.plan.React) {
			w.forceElection(p)
		}
	}
}

// forceElection crashes, pauses or partitions p, at random.
func (w *World) forceElection(p *process) {
	soon := upTo(w.rng, pick(w.rng, 400*microsecond, 6*millisecond))
	switch w.rng.IntN(6) {
	case 0, 1:
		w.schedule(p, evCrash, soon, 0)
	case 2:
		w.isolate(p)
	case 3:
		w.isolateExceptOne(p)
	case 4:
		w.cutOneWay(p)
	case 5:
		w.pause(p)
	}
}

func (w *World) leader() *process {
	for _, p := range w.nodes {
		if p.core != nil && p.core.Role() == raft.Leader {
			return p
		}
	}
	return nil
}

// crash ends a process and starts it again later.
func (w *World) crash(p *process) {
	if p.core == nil || w.faultsEnded {
		return
	}
	w.trace(p, "crash", "")
	w.stats.Crashes++
	p.crash()
	down := upTo(w.rng, w.plan.FaultLength)
	if w.plan.FastRestart {
		down = upTo(w.rng, 20*millisecond)
	}
	w.schedule(p, evStart, 1+down, 0)
}

// pause stops a process for a while; its clock and its disk keep running.
func (w *World) pause(p *process) {
	if p.core == nil || p.paused {
		return
	}
	w.trace(p, "pause", "")
	w.stats.Pauses++
	p.paused = true
	w.schedule(p, evResume, upTo(w.rng, w.plan.FaultLength), 0)
}

// isolate cuts a node off from all others.
func (w *World) isolate(p *process) {
	w.partition(func(from, to raft.ID) bool { return (from == p.id) != (to == p.id) })
}

// isolateExceptOne cuts a node off from all others but one.
func (w *World) isolateExceptOne(p *process) {
	friend := w.anyNode()
	w.partition(func(from, to raft.ID) bool {
		return (from == p.id) != (to == p.id) && from != friend && to != friend
	})
}

// cutOneWay lets a node send but not receive, or receive but not send.
func (w *World) cutOneWay(p *process) {
	mute := w.rng.IntN(2) == 0
	w.partition(func(from, to raft.ID) bool {
		return mute && from == p.id || !mute && to == p.id
	})
}

// replaceLeader cuts the leader off, so that another is elected while it may still think that it
// leads. The others may restart and forget that they heard from it, or it may be paused meanwhile.
func (w *World) replaceLeader() {
	l := w.leader()
	if l == nil {
		return
	}
	switch w.rng.IntN(4) {
	case 0:
		for _, p := range w.nodes {
			if p != l {
				w.crash(p)
			}
		}
	case 1:
		w.pause(l)
	case 2: // cut it off just after it has told another node to campaign
		_ = l.core.Transfer(l.localTime(), w.anyNode())
		l.afterInput()
		w.schedule(l, evIsolate, 2*w.plan.Delay+upTo(w.rng, w.plan.Jitter+millisecond), 0)
		return
	}
	w.isolate(l)
}

// split cuts the cluster in two, at random; sometimes in one direction only.
func (w *World) split() {
	side := w.rng.Uint64()
	oneWay := w.rng.IntN(4) == 0
	w.partition(func(from, to raft.ID) bool {
		a, b := side>>from&1, side>>to&1
		return a < b || a > b && !oneWay
	})
}

// partition cuts the selected links for a while.
func (w *World) partition(cuts func(from, to raft.ID) bool) {
	f := fault{}
	for _, from := range w.nodes {
		for _, to := range w.nodes {
			if from != to && cuts(from.id, to.id) {
				f.links = append(f.links, w.net.link(from.id, to.id))
			}
		}
	}
	for _, l := range f.links {
		w.net.cuts[l]++
	}
	if w.log != nil {
		fmt.Fprintf(w.log, "%12s cut %d: links %v\n", millis(w.now), len(w.faults), f.links)
	}
	w.stats.Partitions++
	w.faults = append(w.faults, f)
	w.after(1+upTo(w.rng, w.plan.FaultLength), event{kind: evHeal, arg: uint32(len(w.faults) - 1)})
}

func (w *World) heal(i int) {
	for _, l := range w.faults[i].links {
		w.net.cuts[l]--
	}
	w.faults[i].links = nil
	if w.log != nil {
		fmt.Fprintf(w.log, "%12s heal %d\n", millis(w.now), i)
	}
}

// admin acts as an operator: it changes the membership or transfers leadership.
func (w *World) admin() {
	if w.faultsEnded {
		return
	}
	w.after(1+upTo(w.rng, 2*w.plan.AdminEvery), event{kind: evAdmin})
	p := w.leader()
	if p == nil || p.paused {
		return
	}
	if w.rng.IntN(3) == 0 {
		to := w.anyNode()
		w.trace(p, "asked to transfer", to.String())
		_ = p.core.Transfer(p.localTime(), to)
	} else {
		target := w.randomMembership()
		w.trace(p, "asked to change to", target.String())
		_ = p.core.ChangeTo(p.localTime(), target)
	}
	p.afterInput()
}

// randomMembership chooses a random membership from all nodes.
func (w *World) randomMembership() raft.Config {
	var c raft.Config
	for _, i := range w.rng.Perm(len(w.nodes)) {
		id := raft.ID(i + 1)
		switch {
		case len(c.Voters) == 0 || w.rng.IntN(10) < 6:
			c.Voters = append(c.Voters, id)
		case w.rng.IntN(4) == 0:
			c.Learners = append(c.Learners, id)
		}
	}
	slices.Sort(c.Voters)
	slices.Sort(c.Learners)
	return c
}
