package driver

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// privateProgram returns a client of n that starts its own program, and kills it when it closes.
func (s *System) privateProgram(n sut.Node) *programConn {
	c := s.program(n)
	c.private = true
	return c
}

// leaveSpare leaves the program to the next client of the node if it is still busy with a request,
// or if it has only been refused and so has carried out no operation. Otherwise clients on a busy
// machine, or in search of the leader, would do nothing but start programs. The caller holds c.mu.
func (c *programConn) leaveSpare() {
	p, s, node := c.proc, c.system, c.at.Node.ID
	if p == nil || c.private {
		return
	}
	if p.isBusy() || !p.busy && p.onlyRefused {
		s.mu.Lock()
		defer s.mu.Unlock()
		p.secondHand = true
		s.spares[node], c.proc = append(s.spares[node], p), nil
	}
}

// takeSpare takes over a spare program if the client needs a program and there is one. The caller
// holds c.mu.
func (c *programConn) takeSpare() {
	if c.private {
		return
	}
	for c.proc == nil || c.system.isUselessSpare(c.proc) {
		c.end()
		if c.proc = c.system.popSpare(c.at.Node.ID); c.proc == nil {
			return
		}
	}
}

// isUselessSpare reports whether p was left by another client, and has exited or has been refused
// for long. A program that never reconnects must not make its node look unavailable to one client
// after the other.
func (s *System) isUselessSpare(p *clientProcess) bool {
	return p.secondHand && !p.busy && p.onlyRefused &&
		(time.Since(p.since) > s.ElectionTimeout() || p.isBroken())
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
