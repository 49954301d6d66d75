package simulator

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/node/raft"
)

// globalState is the global state of the cluster, as an outside observer sees it. Every step is
// checked against it.
type globalState struct {
	leaders   []raft.ID        // by term: its leader
	votes     [][]raft.ID      // by node, by term: the vote that it sent
	committed []committedEntry // by index, from 1: the committed entries, which never change
	logs      [][]seenEntry    // by index: every entry that any log has held, one for each term
	digests   []uint64         // by index: the state machine's digest there
	// newestSeen holds, by key, the newest version that any client has seen in a response.
	newestSeen [maxKeys]raft.Index
}

type committedEntry struct {
	term       raft.Term
	commitTerm raft.Term // the term in which its commit was first seen
	chain      uint64    // the hash of the log up to and including this entry
}

type seenEntry struct {
	term  raft.Term
	chain uint64 // the hash of the log up to and including this entry
}

// chainBefore returns the hash of the committed log before index i. Only committed entries are ever
// compacted, so a log whose prefix is missing continues from that hash.
func (t *globalState) chainBefore(i raft.Index) uint64 {
	if i <= 1 || int(i-1) >= len(t.committed) {
		return 0
	}
	return t.committed[i-1].chain
}

// checkLogMatching checks the Log Matching Property: entries with the same index and term are
// equal, and so are the logs before them (paper, §5.3).
func (t *globalState) checkLogMatching(w *World, e *raft.Entry, chain uint64) uint64 {
	for int(e.Index) >= len(t.logs) {
		t.logs = append(t.logs, nil)
	}
	for _, s := range t.logs[e.Index] {
		if s.term == e.Term {
			if s.chain != chain {
				w.fail("log matching", "two entries (%d, term %d), or two pasts of it", e.Index, e.Term)
			}
			return chain
		}
	}
	t.logs[e.Index] = append(t.logs[e.Index], seenEntry{e.Term, chain})
	return chain
}

// observe checks the events that the core reports.
func (w *World) observe(p *process, o *raft.Output) {
	for i := range o.Events {
		e := &o.Events[i]
		w.recordEvent(p, e)
		switch e.Kind {
		case raft.EventLeader:
			p.leaderTerm, p.leaderSince = e.Term, p.localTime()
			w.checkLeader(p, e)
		case raft.EventFollower:
			p.leaderTerm = 0
		case raft.EventCommit:
			p.commitIndex = e.Index
			w.checkCommit(p, e)
		case raft.EventSnapshot:
			w.stats.Snapshots++
			if e.Detail != "" {
				w.stats.Installs++
			}
		case raft.EventConfig:
			w.checkConfig(p, e)
			p.activeConfig = *p.mirror.configAt(e.Index)
		}
	}
	config := p.mirror.config()
	p.activeConfig = *config
	// Entries handed out to be applied are committed. Check them here, before any client or node
	// learns of them.
	for i := range o.Apply {
		w.recordCommitted(p, &o.Apply[i])
	}
}

// checkLeader checks election safety (one leader per term), leader completeness (it has every entry
// committed in earlier terms), and that a quorum voted for it.
func (w *World) checkLeader(p *process, e *raft.Event) {
	t := &w.global
	for int(e.Term) >= len(t.leaders) {
		t.leaders = append(t.leaders, 0)
	}
	if other := t.leaders[e.Term]; other != 0 {
		w.fail("election safety", "%s and %s both lead term %d", other, p.id, e.Term)
		return
	}
	t.leaders[e.Term] = p.id
	w.stats.Elections++
	for i := len(t.committed) - 1; i > int(p.mirror.base); i-- {
		d := &t.committed[i]
		if have, ok := p.mirror.term(raft.Index(i)); d.commitTerm < e.Term && (!ok || have != d.term) {
			w.fail("leader completeness", "%s leads term %d without (%d, term %d), decided in term %d",
				p.id, e.Term, i, d.term, d.commitTerm)
			return
		}
	}
	voted := func(id raft.ID) bool {
		if id == p.id {
			return p.disk.hard == raft.HardState{Term: e.Term, Vote: p.id}
		}
		return w.votedFor(id, e.Term) == p.id
	}
	if !quorum(&p.activeConfig, voted) {
		w.fail("vote quorum", "%s leads term %d without the votes of a quorum of %s",
			p.id, e.Term, p.activeConfig)
	}
}

// checkQuorumHeard checks that a leader steps down when it no longer hears from a quorum; otherwise
// its clients would wait forever. The check allows three election timeouts; the core needs one.
func (w *World) checkQuorumHeard(p *process) {
	if p.leaderTerm == 0 || p.core.Role() != raft.Leader || w.plan.Raft.NoCheckQuorum {
		return
	}
	since := p.localTime() - 3*w.plan.Raft.ElectionTimeout - w.plan.Coalesce
	heard := func(id raft.ID) bool {
		return id == p.id || p.lastHeard[id] >= since || p.leaderSince >= since
	}
	if !quorum(&p.activeConfig, heard) {
		w.fail("check quorum", "%s still leads term %d, and has heard of no quorum of %s since %s",
			p.id, p.leaderTerm, p.activeConfig, millis(since))
	}
}

// checkCommit checks a commit by a leader: an entry of its own term that is on the disks of a
// quorum. A follower's commit is checked by what it applies.
func (w *World) checkCommit(p *process, e *raft.Event) {
	if p.leaderTerm == 0 {
		return
	}
	if e.Term != p.leaderTerm {
		w.fail("commit by counting", "%s commits (%d, term %d) as leader of term %d",
			p.id, e.Index, e.Term, p.leaderTerm)
		return
	}
	onDisk := func(id raft.ID) bool { return w.process(id).disk.holds(e.Index, e.Term) }
	if !quorum(&p.activeConfig, onDisk) {
		w.fail("commit quorum", "%s commits (%d, term %d), which is not on the disks of a quorum of %s",
			p.id, e.Index, e.Term, p.activeConfig)
	}
}

// checkConfig checks the steps of a membership change on the leader: one at a time, each only after
// the previous one is committed, and from one set of voters to another only through their joint
// configuration.
func (w *World) checkConfig(p *process, e *raft.Event) {
	if p.leaderTerm == 0 || len(p.mirror.configs) < 2 {
		return
	}
	k := len(p.mirror.configs)
	next, prev := &p.mirror.configs[k-1], &p.mirror.configs[k-2]
	if next.index != e.Index {
		return
	}
	w.stats.Configs++
	if prev.index > p.commitIndex {
		w.fail("config", "%s appends %s at %d while %s at %d is not committed",
			p.id, next.config, next.index, prev.config, prev.index)
	}
	if !validTransition(&prev.config, &next.config) {
		w.fail("config", "%s goes from %s to %s", p.id, prev.config, next.config)
	}
}

// validTransition reports whether one membership may follow another: every quorum of one must share
// a member with every quorum of the other.
func validTransition(prev, next *raft.Config) bool {
	switch {
	case len(prev.Old) > 0:
		return len(next.Old) == 0 && slices.Equal(prev.Voters, next.Voters)
	case len(next.Old) > 0:
		return slices.Equal(next.Old, prev.Voters)
	}
	return slices.Equal(prev.Voters, next.Voters)
}

// recordCommitted checks state machine safety: once a node commits an entry, no node ever commits a
// different one at that index.
func (w *World) recordCommitted(p *process, e *raft.Entry) {
	t := &w.global
	chain, ok := p.mirror.chain(e.Index)
	if !ok {
		w.fail("commit", "%s commits %d, which is not in its log", p.id, e.Index)
		return
	}
	switch i := int(e.Index); {
	case i < len(t.committed):
		if d := &t.committed[i]; d.chain != chain {
			w.fail("state machine safety", "%s commits (%d, term %d), but (%d, term %d) was committed",
				p.id, e.Index, e.Term, e.Index, d.term)
		}
	case i == len(t.committed):
		t.committed = append(t.committed, committedEntry{e.Term, p.core.Term(), chain})
		w.stats.Commits++
	default:
		w.fail("commit", "%s commits %d, but %d was never committed", p.id, e.Index, len(t.committed))
	}
}

// checkStateDigest checks that all state machines are equal after the same entry.
func (w *World) checkStateDigest(p *process, e *raft.Entry) {
	t := &w.global
	for int(e.Index) >= len(t.digests) {
		t.digests = append(t.digests, 0)
	}
	d := &t.digests[e.Index]
	if *d == 0 {
		*d = p.machine.digest
	} else if *d != p.machine.digest {
		w.fail("state digest", "%s differs from others after applying %d", p.id, e.Index)
	}
}

// checkPersisted checks a message as it is sent: the state that it reports must be on disk,
// unless a higher term has since replaced that state.
func (w *World) checkPersisted(p *process, m *raft.Message) {
	d := &p.disk
	if d.hard.Term > m.Term {
		return
	}
	durable := true
	switch m.Kind {
	case raft.MsgVoteResp:
		durable = m.Reject || d.hard == raft.HardState{Term: m.Term, Vote: m.To}
	case raft.MsgVote:
		durable = d.hard == raft.HardState{Term: m.Term, Vote: p.id} &&
			(p.core.Role() != raft.Candidate || p.core.Term() != m.Term || d.holds(m.Index, m.LogTerm) ||
				d.snap.Term > m.LogTerm) // a snapshot replaced the log and is newer than advertised
	case raft.MsgAppendResp, raft.MsgSnapshotResp:
		durable = m.Reject || p.isAckDurable(m)
	}
	if !durable {
		w.fail("persistence", "%s tells %s what is not on its disk: %s", p.id, m.To, describe(m))
	}
}

// isAckDurable reports whether the entries that m acknowledges are on p's disk.
func (p *process) isAckDurable(m *raft.Message) bool {
	if t, ok := p.mirror.term(m.Index); ok && p.core.Term() == m.Term {
		return p.disk.holds(m.Index, t)
	}
	return m.Index <= max(p.disk.snap.Index, p.disk.last())
}

// recordVote checks that no node votes for two candidates in a term, even across restarts. A vote
// counts as cast when it is sent.
func (w *World) recordVote(p *process, term raft.Term, candidate raft.ID) {
	v := &w.global.votes[p.id-1]
	for int(term) >= len(*v) {
		*v = append(*v, 0)
	}
	if other := (*v)[term]; other != 0 && other != candidate {
		w.fail("one vote a term", "%s votes for %s and for %s in term %d", p.id, other, candidate, term)
	}
	(*v)[term] = candidate
}

func (w *World) votedFor(id raft.ID, term raft.Term) raft.ID {
	if v := w.global.votes[id-1]; int(term) < len(v) {
		return v[term]
	}
	return 0
}

// describe formats a message for display.
func describe(m *raft.Message) string {
	return fmt.Sprintf("%s term %d (%d, term %d) +%d commit %d reject %t context %d",
		m.Kind, m.Term, m.Index, m.LogTerm, len(m.Entries), m.Commit, m.Reject, m.Context)
}
