package raft

import "fmt"

// MetaAt returns the metadata for a snapshot of the state after entry i. It returns false if i is
// not a committed entry of the log in memory.
func (n *Node) MetaAt(i Index) (SnapshotMeta, bool) {
	t, ok := n.log.term(i)
	if !ok || i < n.snap.Index || i > n.commit {
		return SnapshotMeta{}, false
	}
	return SnapshotMeta{Index: i, Term: t, Config: n.members.at(i).config}, true
}

// Snapshotted tells the node that a snapshot of its own state machine is durable. The node then
// compacts the log in memory, except for entries that followers may still need. It reports whether
// the snapshot is the newest; if so, the driver may compact its log too. Otherwise a newer snapshot
// from a leader was installed, and the log on disk already begins after that one.
func (n *Node) Snapshotted(meta SnapshotMeta) bool {
	if meta.Index <= n.snap.Index {
		return false
	}
	if meta.Index > n.handed || !n.log.matches(meta.Index, meta.Term) {
		panic(fmt.Sprintf("raft: %s: snapshot of (%d, term %d), applied %d",
			n.id, meta.Index, meta.Term, n.handed))
	}
	n.snap = meta
	n.event(Event{Kind: EventSnapshot, Index: meta.Index, Term: meta.Term})
	n.log.compact(n.unneeded())
	n.members.compact(n.snap.Index)
	return true
}

// unneeded returns the index up to which the log in memory may be compacted. Entries after a
// snapshot that a follower is fetching are kept: it needs them next, and might otherwise fetch one
// snapshot after another forever. Nothing is kept for a follower that has not answered since.
func (n *Node) unneeded() Index {
	i := n.snap.Index - min(n.snap.Index, Index(n.opts.KeepTail))
	if n.log.bytes > n.opts.MaxTailBytes {
		return i
	}
	for _, p := range n.lead.peers {
		fetching := p.state == stateSnapshot && p.lastSeen >= p.announcedAt
		if fetching && n.now-p.lastSeen <= n.opts.ElectionTimeout {
			i = min(i, p.snapshot.Index)
		}
	}
	return i
}

// sendSnapshot announces our snapshot to a follower that needs compacted entries. It announces the
// same one each time, as long as the log still continues from it.
func (n *Node) sendSnapshot(p *progress) {
	if p.state != stateSnapshot || p.snapshot.Index < n.log.base {
		p.snapshot, p.announcedAt = n.snap, n.now
	}
	p.state, p.waiting, p.since = stateSnapshot, true, n.now
	p.inflight.clear()
	meta := p.snapshot
	n.send(Message{Kind: MsgSnapshot, To: p.id, Snapshot: &meta}, 0)
}

// onSnapshot asks the driver to fetch the snapshot that a leader announced, unless we already have
// its contents.
func (n *Node) onSnapshot(m *Message) {
	n.heard(m.From)
	meta := m.Snapshot
	switch {
	case meta == nil:
	case meta.Index <= n.commit || n.log.matches(meta.Index, meta.Term):
		n.haveSnapshot(meta.Index)
	case n.installing != nil && n.installing.Index == meta.Index && n.installFrom == m.From:
		// The driver is already fetching it.
	default:
		n.installing, n.installFrom = meta, m.From
		n.out.install = meta
	}
}

// haveSnapshot tells the leader that we have all entries up to i, which is committed.
func (n *Node) haveSnapshot(i Index) {
	n.commitTo(i)
	n.verified = max(n.verified, n.commit)
	n.answerSnapshot(Message{Kind: MsgSnapshotResp, Index: n.commit})
}

func (n *Node) answerSnapshot(m Message) {
	if n.leader != 0 && n.role == Follower {
		m.To = n.leader
		n.send(m, n.after())
	}
}

// Installed answers Output.Install: the snapshot's contents are durable here (ok), or could not
// be fetched. Output.Restore follows if they are still wanted.
func (n *Node) Installed(meta SnapshotMeta, ok bool) {
	before := n.mark()
	if n.installing != nil && meta.Index >= n.installing.Index {
		n.installing = nil
	}
	switch {
	case n.role == Leader:
		// The node was elected meanwhile, so its log has all committed entries.
	case !ok:
		n.answerSnapshot(Message{Kind: MsgSnapshotResp, Reject: true})
	case meta.Index <= n.commit || n.log.matches(meta.Index, meta.Term):
		n.haveSnapshot(meta.Index)
	default:
		n.install(meta)
		n.haveSnapshot(meta.Index)
	}
	n.check(before)
}

// install replaces the whole log with the snapshot: the log ends before it or conflicts with it.
func (n *Node) install(meta SnapshotMeta) {
	if meta.Term > n.hard.Term {
		n.becomeFollower(meta.Term, 0)
	}
	n.snap = meta
	n.log.reset(meta)
	n.disk.reset(meta.Index)
	n.members.reset(meta.Index, meta.Config)
	n.commit, n.handed, n.applied = meta.Index, meta.Index, meta.Index
	n.out.reset, n.out.restore = &meta, &meta
	n.event(Event{Kind: EventSnapshot, Index: meta.Index, Term: meta.Term, Detail: "installed"})
	n.eventConfig()
}
