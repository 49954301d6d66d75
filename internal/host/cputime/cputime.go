// Package cputime measures the CPU time of raftcheck's processes and their children.
package cputime

import (
	"sync"
	"time"
)

// Op asks an agent for the [Times] of its node and of itself since the run began.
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

// Share is one run's share of the CPU time of this process. Go does not account for goroutines, so
// the time is divided equally among the runs in progress. The sum of all shares is exact, but a
// single share is an estimate if runs overlap.
type Share struct {
	of     *divider
	before time.Duration
}

// process divides the CPU time of this process, whichever command started the runs.
var process = &divider{read: Self}

// NewShare begins a share. The caller must close it.
func NewShare() *Share { return process.newShare() }

// Times returns the share up to now.
func (s *Share) Times() Times {
	if each, ok := s.of.advance(0); ok {
		return Times{Raftcheck: each - s.before}
	}
	return nil
}

// Close ends the share.
func (s *Share) Close() { s.of.advance(-1) }

// divider divides the time of a clock among shares.
type divider struct {
	read func() (time.Duration, bool)

	mu     sync.Mutex // guards the fields below
	shares int
	last   time.Duration // the last reading
	each   time.Duration // the time of a share that has always been open
}

func (d *divider) newShare() *Share {
	each, _ := d.advance(1)
	return &Share{of: d, before: each}
}

// advance divides the time since its last call, and then changes the number of shares.
func (d *divider) advance(change int) (each time.Duration, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now, ok := d.read()
	if d.shares > 0 {
		d.each += (now - d.last) / time.Duration(d.shares)
	}
	d.last, d.shares = now, d.shares+change
	return d.each, ok
}
