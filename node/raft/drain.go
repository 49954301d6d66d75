package raft

// Drain moves the pending effects into out and reports whether there were any. Call it after a
// batch of inputs, so that appends and reads that arrived together are sent together.
func (n *Node) Drain(out *Output) bool {
	before := n.mark()
	if n.role == Leader {
		n.driveChange()
		n.replicate()
		n.driveTransfer()
	}
	n.flushReads()
	if n.idle() {
		return false
	}

	// Swap buffers: the caller gets the pending effects, and the node reuses the caller's old slices.
	p := &n.out
	recycled := pending{send: out.Send[:0], reads: out.Reads[:0], events: out.Events[:0]}
	*out = Output{
		Send: p.send, Reads: p.reads, Events: p.events,
		Restore: p.restore, Install: p.install, InstallFrom: n.installFrom,
		Commit: n.commit, LeaderChanged: p.leaderChanged,
	}
	n.drainWrite(out)
	n.drainApply(out)
	n.out = recycled
	n.check(before)
	return true
}

// idle reports whether there is nothing to do.
func (n *Node) idle() bool {
	p := &n.out
	return len(p.send) == 0 && len(p.reads) == 0 && len(p.events) == 0 && n.handed == n.commit &&
		p.restore == nil && p.install == nil && !p.leaderChanged && !n.unwritten()
}

// unwritten reports whether there is something to save that was not yet handed out.
func (n *Node) unwritten() bool {
	return n.out.hard || n.out.reset != nil || n.log.truncated != 0 || n.log.unsaved <= n.log.last()
}

// drainWrite fills in the write and gives it the ticket that queued messages already wait for.
func (n *Node) drainWrite(out *Output) {
	if !n.unwritten() {
		return
	}
	if n.out.hard {
		hard := n.hard
		out.HardState = &hard
	}
	out.Reset = n.out.reset
	if out.Reset == nil {
		out.Truncate = n.log.truncated
	}
	out.Append = n.log.unsavedEntries()
	n.log.truncated = 0
	n.log.unsaved = n.log.last() + 1
	out.Ticket = n.disk.issue(n.log.last(), out.HardState != nil)
}

// drainApply hands out the newly committed entries.
func (n *Node) drainApply(out *Output) {
	if n.handed < n.commit {
		out.Apply = n.log.slice(n.handed+1, n.commit, 1<<62)
		n.handed = n.commit
	}
}
