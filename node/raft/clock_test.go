package raft

import "testing"

// TestClockJumps checks that the core treats a clock that jumps back as standing still. A jump
// forward makes a leader step down if it has not heard from a quorum since, and does nothing more.
func TestClockJumps(t *testing.T) {
	a := leaseholder(t)
	a.answerRound()
	term, deadline := a.Term(), a.Deadline()
	for _, back := range []Time{a.now - 1, a.now - 3600*1000*millisecond, -1} {
		a.Tick(back)
		if a.Node.now < a.now || a.Role() != Leader || a.Deadline() != deadline {
			t.Fatalf("after a jump back to %d: time %d, %d, deadline %d",
				back, a.Node.now, a.Role(), a.Deadline())
		}
	}
	a.now += 3600 * 1000 * millisecond
	if a.Tick(a.now); a.Role() == Leader {
		t.Error("it leads on, although it heard from nobody for an hour")
	}
	if a.hasLease() {
		t.Error("a lease after an hour")
	}
	if a.Term() != term {
		t.Errorf("term %d, not %d: nobody was asked for a vote", a.Term(), term)
	}
}
