// Package cputime measures the CPU time of raftcheck's processes and their children.
package cputime

import (
	"sync"
	"time"
)

// Op is the operation that asks a node's agent for the CPU [Times] of the node and of the agent
// itself since the run began.
const Op = "cpu-time"

// Group is a group of processes.
type Group string

// The groups of a run.
const (
	Nodes     Group = "nodes"     // with their children and their launchers
	Agents    Group = "agents"    // with the file system that injects disk faults
	Clients   Group = "clients"   // the client driver and client programs
	Raftcheck Group = "raftcheck" // the run's [Share] of the main process
)

// Times holds the CPU time of groups. A group that was not measured is absent.
type Times map[Group]time.Duration

// Add adds more to t, which may be nil.
func (t *Times) Add(more Times) {
	for group, d := range more {
		if *t == nil {
			*t = Times{}
		}
		(*t)[group] += d
	}
}

// Total returns the CPU time of all groups that were measured.
func (t Times) Total() (sum time.Duration) {
	for _, d := range t {
		sum += d
	}
	return sum
}

// Share is one run's share of the CPU time of this process. Go does not measure CPU time per
// goroutine, so the time is divided equally among the runs in progress. The sum of all shares is
// exact, but a single share is an estimate if runs overlap.
type Share struct {
	divider *divider
	start   time.Duration // the divider's perShare when this share began
}

// processDivider divides the CPU time of this process, whichever command started the runs.
var processDivider = &divider{read: Self}

// NewShare begins a share. The caller must close it.
func NewShare() *Share { return processDivider.newShare() }

// Times returns the share up to now.
func (s *Share) Times() Times {
	if perShare, ok := s.divider.advance(0); ok {
		return Times{Raftcheck: perShare - s.start}
	}
	return nil
}

// Close ends the share.
func (s *Share) Close() { s.divider.advance(-1) }

// divider divides the CPU time that read returns equally among the open shares.
type divider struct {
	read func() (time.Duration, bool)

	mu       sync.Mutex // guards the fields below
	shares   int
	last     time.Duration // the last reading
	perShare time.Duration // the time of a share that has always been open
}

func (d *divider) newShare() *Share {
	perShare, _ := d.advance(1)
	return &Share{divider: d, start: perShare}
}

// advance divides the CPU time used since its last call among the open shares, and then adds change
// to their number. It returns d.perShare, and whether the system measures CPU time.
func (d *divider) advance(change int) (perShare time.Duration, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now, ok := d.read()
	if d.shares > 0 {
		d.perShare += (now - d.last) / time.Duration(d.shares)
	}
	d.last, d.shares = now, d.shares+change
	return d.perShare, ok
}
