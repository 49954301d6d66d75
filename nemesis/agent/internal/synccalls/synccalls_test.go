//go:build linux

package synccalls

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"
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
	c := New(func() []int { return []int{shell.Process.Pid} }, "fuse")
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

func TestLeavesOutOtherFileSystems(t *testing.T) {
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	open := func(path string) int {
		fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
		must(err)
		t.Cleanup(func() { closeAll([]int{fd}) })
		return fd
	}
	ours, other := open("/proc"), open(os.DevNull)
	c := New(func() []int { return []int{os.Getpid()} }, "proc")
	defer c.Close()
	if c.Count(); c.Err() != nil {
		t.Skip(c.Err())
	}
	expect := func(name string, want bool, do func()) {
		before := c.Count()
		if do(); (c.Count() > before) != want {
			t.Fatalf("%s: counted is %t, want %t", name, !want, want)
		}
	}
	for range 200 { // the rings wrap around
		expect("our file system", true, func() { must(unix.Syncfs(ours)) })
		expect("another file system", false, func() { must(unix.Syncfs(other)) })
	}
	expect("the descriptor is reused", true, func() {
		fd := open("/proc")
		must(unix.Syncfs(fd))
		must(unix.Close(fd))
		must(unix.Dup3(other, fd, unix.O_CLOEXEC))
	})
	expect("the rings are full", true, func() {
		for range 5000 {
			closeAll([]int{-1})
		}
		must(unix.Syncfs(ours))
	})
}
