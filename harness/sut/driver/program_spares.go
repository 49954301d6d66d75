package driver

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// newPrivateProgram returns a client of n that uses no spare programs: it starts a new program, and
// Close kills that program.
func (s *System) newPrivateProgram(n sut.Node) *programConn {
	c := s.newProgramConn(n)
	c.private = true
	return c
}

// leaveSpare keeps the client's program running as a spare, which the next client of the same node
// takes over. It does so if the program is still busy with a request, or if the node has refused
// all of its requests so far. Without spares, clients that time out on a busy machine, or that
// search for the leader, would spend all their time starting programs. The caller holds c.mu.
func (c *programConn) leaveSpare() {
	p, s, node := c.proc, c.system, c.nodeData.Node.ID
	if p == nil || c.private {
		return
	}
	if p.mayStillReply() || !p.replyPending && p.alwaysRefused {
		s.mu.Lock()
		defer s.mu.Unlock()
		p.reused = true
		s.spares[node], c.proc = append(s.spares[node], p), nil
	}
}

// takeSpare gives c a spare program, if c has no usable program and a spare exists. The caller
// holds c.mu.
func (c *programConn) takeSpare() {
	if c.private {
		return
	}
	for c.proc == nil || c.system.isUselessSpare(c.proc) {
		c.stopProgram()
		c.proc = c.system.popSpare(c.nodeData.Node.ID)
		if c.proc == nil {
			return
		}
	}
}

// isUselessSpare reports whether p is an idle spare that has exited, or whose requests have all
// been refused for longer than an election timeout. Such a program may never reconnect, and would
// make its node look unavailable to every client that takes it over.
func (s *System) isUselessSpare(p *clientProcess) bool {
	return p.reused && !p.replyPending && p.alwaysRefused &&
		(time.Since(p.startedAt) > s.ElectionTimeout() || p.isBroken())
}

// popSpare removes and returns the oldest spare program of a node, or nil.
func (s *System) popSpare(node string) (p *clientProcess) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if all := s.spares[node]; len(all) > 0 {
		p, s.spares[node] = all[0], all[1:]
	}
	return p
}
