// Package program runs client programs, and exchanges lines of JSON with them. It replaces programs
// that hang, and passes on those that are still useful to the next client.
package program

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// Pool runs the client programs of one system. It is safe for concurrent use.
type Pool struct {
	spec            *sysfile.ProgramSpec
	launcher        Launcher
	electionTimeout time.Duration
	programReplied  atomic.Bool // set by the first reply of any program

	mu              sync.Mutex // guards the fields below, whose keys are the IDs of nodes
	shared          map[string]*Conn
	spares          map[string][]*clientProcess // the programs that wait for their next client
	lastServed      map[string]time.Time        // when each node last served a program
	programStartup  time.Duration               // how long a program takes to start
	nextReplacement time.Time                   // when the next program may be replaced
}

// NewPool returns a pool that has started no program yet.
func NewPool(spec *sysfile.ProgramSpec, l Launcher, electionTimeout time.Duration) *Pool {
	return &Pool{spec: spec, launcher: l, electionTimeout: electionTimeout,
		shared: map[string]*Conn{}, spares: map[string][]*clientProcess{},
		lastServed: map[string]time.Time{}}
}

// Conn returns a client of at.Node. Its first request takes a spare program, or starts a program.
func (pool *Pool) Conn(at tmpl.NodeData) *Conn {
	return &Conn{pool: pool, nodeData: at}
}

// Private returns a client that uses no spare programs: it starts a new program, and Close kills
// that program.
func (pool *Pool) Private(at tmpl.NodeData) *Conn {
	return &Conn{pool: pool, nodeData: at, private: true}
}

// Shared returns the client of at.Node whose program keeps running until [Pool.CloseIdle].
func (pool *Pool) Shared(at tmpl.NodeData) *Conn {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	if pool.shared[at.Node.ID] == nil {
		pool.shared[at.Node.ID] = pool.Conn(at)
	}
	return pool.shared[at.Node.ID]
}

// CloseIdle ends the shared and the spare programs. The pool remains usable.
func (pool *Pool) CloseIdle() {
	pool.mu.Lock()
	clients, spares := pool.shared, pool.spares
	pool.shared, pool.spares = map[string]*Conn{}, map[string][]*clientProcess{}
	pool.mu.Unlock()
	for _, c := range clients {
		c.mu.Lock()
		c.stopProgram()
		c.mu.Unlock()
	}
	for _, ofNode := range spares {
		for _, p := range ofNode {
			p.stop()
		}
	}
}

// maxRestartFraction is the fraction of the time that may be spent on starting replacement
// programs.
const maxRestartFraction = 0.5

// mayReplace reports whether a program that does not respond may be replaced now. If its node has
// served other programs since, the program itself is stuck. Otherwise replacements are
// rate-limited: a program can take a second of CPU time to start, and dozens of starts would keep a
// node that is down from coming back.
func (pool *Pool) mayReplace(node string, p *clientProcess) bool {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	if pool.lastServed[node].After(p.requestedAt) {
		return true
	}
	if time.Now().Before(pool.nextReplacement) {
		return false
	}
	pause := time.Duration(float64(pool.programStartup) / maxRestartFraction)
	pool.nextReplacement = time.Now().Add(pause)
	return true
}

// recordReply records a reply of the program p. served says that the node served the request. A
// first reply also updates the estimate of a program's startup time. The estimate is the minimum
// over all programs, since a slow node may have delayed some first replies.
func (pool *Pool) recordReply(node string, p *clientProcess, served bool) {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	if served {
		pool.lastServed[node] = time.Now()
	}
	took := time.Since(p.startedAt)
	if !p.hasReplied && (pool.programStartup == 0 || took < pool.programStartup) {
		pool.programStartup = took
	}
}

// programError wraps an error of a client program. As long as no client program of the system has
// ever replied, the error is attributed to the program and not to a node.
func (pool *Pool) programError(err error) error {
	err = fmt.Errorf("the client program: %w", err)
	if pool.programReplied.Load() {
		return err
	}
	if _, ok := errors.AsType[protocolError](err); ok {
		return sut.Hopeless(err)
	}
	return sut.Own(err)
}

// leaveSpare keeps the client's program running as a spare, which the next client of the same node
// takes over. It does so if the program is still busy with a request, or if the node has refused
// all of its requests so far. Without spares, clients that time out on a busy machine, or that
// search for the leader, would spend all their time starting programs. The caller holds c.mu.
func (c *Conn) leaveSpare() {
	p, pool, node := c.proc, c.pool, c.nodeData.Node.ID
	if p == nil || c.private {
		return
	}
	if p.mayStillReply() || !p.replyPending && p.alwaysRefused {
		pool.mu.Lock()
		defer pool.mu.Unlock()
		p.reused = true
		pool.spares[node], c.proc = append(pool.spares[node], p), nil
	}
}

// takeSpare gives c a spare program, if c has no usable program and a spare exists. The caller
// holds c.mu.
func (c *Conn) takeSpare() {
	if c.private {
		return
	}
	for c.proc == nil || c.pool.isUselessSpare(c.proc) {
		c.stopProgram()
		c.proc = c.pool.popSpare(c.nodeData.Node.ID)
		if c.proc == nil {
			return
		}
	}
}

// isUselessSpare reports whether p is an idle spare that has exited, or whose requests have all
// been refused for longer than an election timeout. Such a program may never reconnect, and would
// make its node look unavailable to every client that takes it over.
func (pool *Pool) isUselessSpare(p *clientProcess) bool {
	isRefusedSpare := p.reused && !p.replyPending && p.alwaysRefused
	return isRefusedSpare && (time.Since(p.startedAt) > pool.electionTimeout || p.isBroken())
}

// popSpare removes and returns the oldest spare program of a node, or nil.
func (pool *Pool) popSpare(node string) (p *clientProcess) {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	if all := pool.spares[node]; len(all) > 0 {
		p, pool.spares[node] = all[0], all[1:]
	}
	return p
}
