package scenario

import (
	"time"

	"github.com/raftcheck/raftcheck/nemesis"
)

// window is a short-lived state of the subject, and the way to bring it about.
type window struct {
	name, title string
	// during is what the main fault waits for, see [nemesis.Step.During].
	during string
	// opensAtOnce says that the window opens at once or never, so that the main fault does not wait
	// for long.
	opensAtOnce bool
	// requiredFaults lists the faults without which the window does not open. Faults that only hold it
	// open are left out where a cluster lacks them.
	requiredFaults []string
	needsSnapshots bool
	index          string // the key of the status that shows whether the window is open, or ""
	// open plans everything up to the main fault.
	open func(b *builder) opening
	// excludes returns why a cell makes no sense with this window, or "". It may be nil.
	excludes func(Cell) string
}

// opening lists the steps that are still active when a window has opened, by when they end.
type opening struct {
	// holds keep the window open. They end as soon as the main fault is active.
	holds []step
	// requests are operator actions, such as a leadership transfer. They may be waiting for the node
	// that the main fault hits, and so end after that fault.
	requests []step
	// joins add nodes, which leave again after the minimal quorum has served.
	joins []step
}

var windows = []*window{
	{name: "catch-up", title: "a follower catches up", during: "catch_up", index: "applied",
		requiredFaults: []string{kill},
		open:           func(b *builder) opening { return b.leaveBehind(false) }},
	{name: "snapshot", title: "a follower receives a snapshot", during: "snapshot_transfer",
		requiredFaults: []string{kill}, needsSnapshots: true, index: "applied",
		open: func(b *builder) opening { return b.leaveBehind(true) }},
	{name: "deposed", title: "a former leader replaces the end of its log", during: "catch_up",
		requiredFaults: []string{partition}, open: (*builder).depose, index: "applied"},
	{name: "joining", title: "a node is being added", during: "joining", requiredFaults: []string{add},
		open: (*builder).addMember, excludes: excludeSecondChange},
	{name: "leaving", title: "a member is being removed", during: "leaving",
		requiredFaults: []string{remove},
		open:           (*builder).removeMember, excludes: excludeSecondChange},
	{name: "unheard-change", title: "a node has missed a membership change",
		during: "unheard_change", requiredFaults: []string{partition, add},
		open: (*builder).hideChange, excludes: excludeSecondPartition},
	{name: "new-leader", title: "a new leader has not committed yet", during: "new_leader",
		requiredFaults: []string{kill}, open: (*builder).forceElection, excludes: excludeLeaderTarget,
		index: "commit"},
	{name: "transfer", title: "a leadership transfer is pending", during: "transfer",
		opensAtOnce: true, requiredFaults: []string{transfer}, open: (*builder).beginTransfer},
	recovery("after-crash", "a crash", kill),
	recovery("after-torn-write", "a torn write", tornWrite),
	recovery("after-failed-disk", "a failed disk", failingDisk, "survivor", "restart"),
	{name: "maintenance", title: "a node compacts its log or does other maintenance work",
		during: "maintenance", opensAtOnce: true, requiredFaults: []string{maintenance},
		open: (*builder).maintain},
}

func excludeSecondChange(c Cell) string {
	if c.mainFault.fault == remove {
		return "a scenario requests one membership change at a time; " +
			"the fault membership-race requests two at once"
	}
	return ""
}

func excludeSecondPartition(c Cell) string {
	if c.mainFault.fault == partition && c.target == subject {
		return "the subject is already cut off"
	}
	return ""
}

func excludeLeaderTarget(c Cell) string {
	if c.target == nemesis.Leader {
		return "the leader is the subject"
	}
	return ""
}

// recovery returns the window after a node has recovered from a fault.
func recovery(name, from, fault string, params ...string) *window {
	return &window{name: name, title: "a node has just recovered from " + from, during: "recovery",
		requiredFaults: []string{fault}, open: func(b *builder) opening {
			down := b.begin(fault, b.anyRole(), params...)
			b.waitForOutage(100 * time.Millisecond)
			b.end(down)
			return opening{}
		}}
}

// leaveBehind keeps a follower away while the log grows, and brings it back over a slow link. If
// the follower is to need a snapshot, it stays away for longer, and the leader compacts its log.
func (b *builder) leaveBehind(needsSnapshot bool) opening {
	holds := b.delayIncoming(nemesis.Follower)
	away := b.begin(b.killOr(partition), sameNode(holds, nemesis.Follower))
	b.waitForOutage(300 * time.Millisecond)
	if needsSnapshot {
		b.outgrowLog()
	}
	b.end(away)
	b.removeGap()
	return opening{holds: holds}
}

// outgrowLog keeps the subject away until it is likely to need a snapshot.
func (b *builder) outgrowLog() {
	compacting := b.beginIfSupported(maintenance, third)
	b.wait(600*time.Millisecond, 900*time.Millisecond)
	b.end(compacting...)
}

// depose cuts off or pauses the leader until another node leads, and brings it back over a slow
// link. A paused leader wakes up to the requests of clients and the messages of its successor at
// once. Half of the former leaders need a snapshot, which replaces entries that clients wait for.
func (b *builder) depose() opening {
	fault, _ := b.chooseFault(partition, pause) // never fails: the window requires partition
	away := b.begin(fault, nemesis.Leader)
	holds := b.delayIncoming(subject)
	b.waitForOutage(min(b.ElectionTimeout*3/2, b.maxOutage))
	if b.ReportsSnapshots && b.rng.IntN(2) == 0 {
		b.outgrowLog()
	}
	b.end(away)
	b.removeGap()
	return opening{holds: holds}
}

func (b *builder) addMember() opening {
	o := opening{holds: b.slowCommits(nemesis.Leader), joins: []step{b.begin(add, nemesis.All)}}
	b.removeGap()
	return o
}

func (b *builder) removeMember() opening {
	o := opening{holds: b.slowCommits(nemesis.Leader), requests: []step{b.begin(remove, b.anyRole())}}
	b.removeGap()
	return o
}

// hideChange adds a member while a follower is cut off.
func (b *builder) hideChange() opening {
	o := opening{holds: []step{b.begin(partition, nemesis.Follower)},
		joins: []step{b.begin(add, nemesis.All)}}
	b.removeGap()
	return o
}

func (b *builder) forceElection() opening {
	o := opening{holds: append(b.slowCommits(nemesis.All),
		b.begin(b.killOr(partition), nemesis.Leader))}
	b.removeGap()
	return o
}

func (b *builder) beginTransfer() opening {
	holds := b.delayIncoming(nemesis.Follower)
	successor := sameNode(holds, nemesis.Follower)
	o := opening{holds: holds, requests: []step{b.begin(transfer, successor)}}
	b.removeGap()
	return o
}

func (b *builder) maintain() opening {
	role := b.anyRole()
	holds := b.beginIfSupported(slowDisk, role, "delay", "100ms")
	return opening{holds: holds, requests: []step{b.begin(maintenance, sameNode(holds, role))}}
}

// delayIncoming delays the packets that the target receives, by less than the shortest usual
// election timeout.
func (b *builder) delayIncoming(target nemesis.Target) []step {
	return b.beginIfSupported(slowLinks, target, "delay", "100ms", "jitter", "0s", "way", "hear")
}

// slowCommits delays the packets of the target so little that elections still succeed.
func (b *builder) slowCommits(target nemesis.Target) []step {
	delay := "40ms"
	if b.ShortTimeouts {
		delay = "10ms"
	}
	return b.beginIfSupported(slowLinks, target, "delay", delay, "jitter", "0s")
}

// sameNode returns the target of a step that must hit the same node as the steps in holds, which
// have made that node the subject. If holds is empty, the step may hit any node with the role.
func sameNode(holds []step, role nemesis.Target) nemesis.Target {
	if len(holds) > 0 {
		return subject
	}
	return role
}
