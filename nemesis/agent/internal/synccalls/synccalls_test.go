//go:build linux

package synccalls

import (
	"bufio"
	"fmt"
	"os/exec"
	"testing"
)

func TestCountsTheCallsOfDescendantsOnly(t *testing.T) {
	dir := t.TempDir()
	shell := exec.CommandContext(t.Context(), "sh", "-c", `while read _; do sync -f "$0"; echo; done`, dir)
	in, err := shell.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := shell.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = shell.Wait() }) // the context has killed it
	c := New(func() []int { return []int{shell.Process.Pid} })
	defer c.Close()
	if c.Count(); c.Err() != nil {
		t.Skip(c.Err())
	}
	if err := exec.CommandContext(t.Context(), "sync", "-f", dir).Run(); err != nil || c.Count() != 0 {
		t.Fatalf("after the call of another process: got %d calls (%v), want 0", c.Count(), err)
	}
	fmt.Fprintln(in)
	if _, err := bufio.NewReader(out).ReadByte(); err != nil || c.Count() != 1 {
		t.Errorf("after the call of a child: got %d calls (%v), want 1", c.Count(), err)
	}
}
