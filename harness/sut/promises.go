package sut

import (
	"fmt"
	"slices"
)

// Reads is what a store promises about its reads. The zero value means [Linearizable]. Under every
// promise, writes and compare-and-sets must be linearizable, no acknowledged write may be lost, and
// all nodes must return the newest values once faults are healed and writes have ended.
type Reads string

// The promises, from the strongest to the weakest.
const (
	// Linearizable reads return the newest value.
	Linearizable Reads = "linearizable"
	// Sequential reads may return an old value, but never an older state than the same connection has
	// written or read before.
	Sequential Reads = "sequential"
	// Eventual reads may return any value that was written before.
	Eventual Reads = "eventual"
)

// MayBeStale reports whether reads may return old values.
func (r Reads) MayBeStale() bool { return r == Sequential || r == Eventual }

// Validate returns an error unless r is one of the promises, or empty.
func (r Reads) Validate() error {
	if !slices.Contains([]Reads{"", Linearizable, Sequential, Eventual}, r) {
		return fmt.Errorf("%q: want linearizable, sequential or eventual", string(r))
	}
	return nil
}

// Promises describes where a store promises less than raftcheck requires by default.
type Promises struct {
	Reads Reads
	// Consistency is the isolation of transactions, as --consistency takes it; empty means
	// strict-serializable.
	Consistency string
	// Waive lists promises that do not affect the verdict, as --waive takes them.
	Waive []string
	// RestartAfterDiskError says that a node may stay unavailable after a disk error until it is
	// restarted. By default it must either exit, or work again when the disk does.
	RestartAfterDiskError bool
	// NeedsStandby says that only a synchronous standby can replace the leader. By default any
	// majority must elect a leader.
	NeedsStandby bool
}

// Promising is a System that promises less than raftcheck requires by default. Flags take
// precedence. Without Promising, the system makes every promise.
type Promising interface{ Promises() Promises }
