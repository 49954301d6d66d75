package cputime

import (
	"os/exec"
	"testing"
	"time"
)

func TestSharesAddUp(t *testing.T) {
	now := time.Duration(1000) // before the first run
	d := &divider{read: func() (time.Duration, bool) { return now, true }}
	a := d.newShare()
	now += 10
	b := d.newShare()
	now += 40
	first := a.Times().Total()
	a.Close()
	now += 5
	if second := b.Times().Total(); first != 30 || second != 25 {
		t.Errorf("got shares of %d and %d, want 30 and 25", first, second)
	}
}

func TestTreeIncludesChildren(t *testing.T) {
	children := func() time.Duration {
		all, _ := Tree()
		self, _ := Self()
		return all - self
	}
	want := Reaped() + 2*Tick
	child := exec.CommandContext(t.Context(), "sh", "-c", "while :; do :; done")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(time.Minute); children() < want+Tick; time.Sleep(Tick) {
		if time.Now().After(end) {
			t.Fatal("a running child does not count")
		}
	}
	_, _ = child.Process.Kill(), child.Wait()
	self, _ := Self()
	if all, _ := Tree(); all-self < want {
		t.Errorf("after the child's exit: got %v, want at least %v", all-self, want)
	}
}
