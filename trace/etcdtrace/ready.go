package etcdtrace

import (
	"go.etcd.io/raft/v3"

	"github.com/raftcheck/raftcheck/trace/internal/event"
)

// Ready reports what the library has decided. Call Ready with each Ready, before the store does
// anything else with it.
//
// A Ready is the sum of several steps, and does not say in which order they were taken. Where the
// order would change what raftcheck concludes, the trace gets a gap.
func (t *Tracer) Ready(rd raft.Ready) {
	t.mu.Lock()
	defer t.mu.Unlock()
	was, now := t.state, t.state.after(rd)
	t.state = now
	newRole := now.role != was.role || now.term != was.term
	voted := now.vote != raft.None && now.ballot != was.ballot
	campaigns := now.role == raft.StateCandidate || now.role == raft.StatePreCandidate
	deposed := was.role == raft.StateLeader && newRole
	// Did the node commit as the leader or as a follower? With which log did it vote?
	if deposed && (now.commit != was.commit || campaigns) || voted && t.replacesEntries(rd) {
		t.out.Gap()
	}
	if now.role == raft.StateCandidate {
		t.writeLog(rd) // the log of a candidate does not change, so the entries came first
	}
	if newRole {
		t.writeRole(now)
	}
	if voted {
		t.out.Write(event.Event{Ev: "vote_granted", Term: now.term, Peer: t.name(now.vote)})
	}
	if now.role != raft.StateCandidate {
		t.writeLog(rd)
	}
	if now.commit > was.commit {
		t.writeEntry("commit", rd, now.commit)
	}
}

// after returns the state with the changes that rd reports.
func (s state) after(rd raft.Ready) state {
	if rd.SoftState != nil {
		s.role = rd.RaftState
	}
	if hard := rd.HardState; !raft.IsEmptyHardState(hard) {
		s.ballot = ballot{value[uint64](hard.Term), value[uint64](hard.Vote)}
		s.commit = value[uint64](hard.Commit)
	}
	return s
}

func (t *Tracer) writeRole(s state) {
	e := event.Event{Term: s.term}
	switch s.role {
	case raft.StateFollower:
		e.Ev = "become_follower"
	case raft.StatePreCandidate:
		e.Ev = "become_precandidate"
	case raft.StateCandidate:
		e.Ev = "become_candidate"
	case raft.StateLeader:
		// Votes count only after the Ready of the candidacy, so the log has not changed since.
		e.Ev, e.Index = "become_leader", t.last
	}
	t.out.Write(e)
}

// replacesEntries reports whether rd does more to the log than to extend it.
func (t *Tracer) replacesEntries(rd raft.Ready) bool {
	return !raft.IsEmptySnap(rd.Snapshot) ||
		len(rd.Entries) > 0 && value[uint64](rd.Entries[0].Index) <= t.last
}

func (t *Tracer) writeLog(rd raft.Ready) {
	if index, term := snapshotEnd(rd); index > 0 {
		t.out.Write(event.Event{Ev: "snapshot", Detail: "installed", Index: index, Term: term})
		t.last = index
	}
	if len(rd.Entries) == 0 {
		return
	}
	first := value[uint64](rd.Entries[0].Index)
	if first <= t.last {
		t.out.Write(event.Event{Ev: "truncate", Index: first})
		t.writeEntry("saved", rd, first-1) // the rest of the log on the disk no longer counts
	}
	index, term := logEnd(rd)
	t.out.Write(event.Event{Ev: "append", First: first, Index: index, Term: term})
	t.last = index
}

// writeEntry writes an event about the entry at index, or a gap if the entry's term is unknown.
func (t *Tracer) writeEntry(ev string, rd raft.Ready, index uint64) {
	term, err := t.termAt(rd, index)
	if err != nil {
		t.out.Gap()
		return
	}
	t.out.Write(event.Event{Ev: ev, Index: index, Term: term})
}

// termAt returns the term of an entry of the log, which the storage has unless it is new in rd.
func (t *Tracer) termAt(rd raft.Ready, index uint64) (uint64, error) {
	if len(rd.Entries) > 0 {
		if first := value[uint64](rd.Entries[0].Index); index >= first {
			return value[uint64](rd.Entries[index-first].Term), nil
		}
	}
	if at, term := snapshotEnd(rd); at == index {
		return term, nil
	}
	return t.storage.Term(index)
}

// logEnd returns the last entry that rd adds to the log, or zeros.
func logEnd(rd raft.Ready) (index, term uint64) {
	if n := len(rd.Entries); n > 0 {
		return value[uint64](rd.Entries[n-1].Index), value[uint64](rd.Entries[n-1].Term)
	}
	return snapshotEnd(rd)
}

// snapshotEnd returns the last entry that the snapshot in rd covers, or zeros.
func snapshotEnd(rd raft.Ready) (index, term uint64) {
	if raft.IsEmptySnap(rd.Snapshot) {
		return 0, 0
	}
	return value[uint64](rd.Snapshot.Metadata.Index), value[uint64](rd.Snapshot.Metadata.Term)
}
