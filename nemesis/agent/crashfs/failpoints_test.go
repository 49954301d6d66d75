//go:build linux

package crashfs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

func TestEachCallFailsOnceAtItsPoint(t *testing.T) {
	d, dir := mounted(t)
	f, err := os.Create(dir + "/1.log")
	do(t, err)
	defer f.Close()
	for _, c := range []struct {
		point string
		want  error
		call  func() error
	}{
		{"create snap", syscall.ENOSPC, func() error { return os.Mkdir(dir+"/snap", 0o755) }},
		{"open *.log", syscall.EIO, func() error { return syncPath(f.Name()) }},
		{"write *.log", syscall.ENOSPC, func() error { return os.WriteFile(f.Name(), []byte{1}, 0) }},
		{"allocate *.log", syscall.ENOSPC,
			func() error { return syscall.Fallocate(int(f.Fd()), 0, 0, 9) }},
		{"truncate *.log", syscall.EIO, func() error { return f.Truncate(1) }},
		{"rename *.log", syscall.ENOSPC, func() error { return os.Rename(f.Name(), dir+"/snap/old") }},
		{"sync snap/old", syscall.EIO, f.Sync},
		{"sync .", syscall.EIO, func() error { return syncPath(dir) }},
		{"remove snap/old", syscall.EIO, func() error { return syscall.Unlink(dir + "/snap/old") }},
	} {
		d.Trap(failpoint.Trap{Action: failpoint.Fail, NoSpace: true, Point: c.point})
		first, second := c.call(), c.call()
		hit := d.Trap(failpoint.Trap{})
		if !errors.Is(first, c.want) || second != nil || hit.Point != c.point {
			t.Errorf("%s: got %v, then %v, at %v; want %v once", c.point, first, second, hit, c.want)
		}
	}
}

// The node writes its log all the time, and takes a snapshot 200 ms after the failpoint was armed.
func TestFailpointsTakeRarePointsInTurnAndThenAFrequentOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := At("/")
		for range 1000 {
			d.failpoints.match("write", "log")
		}
		for _, want := range []string{"sync snap", "rename snap", "write log", "write log"} {
			d.Trap(failpoint.Trap{Action: failpoint.Fail, Wait: time.Second,
				Tried: map[string]int{"create snap": 1, "open vote": 7}})
			for ms := range 1001 {
				if d.failpoints.match("write", "log"); ms == 200 {
					for _, call := range []string{"create", "sync", "rename"} {
						d.failpoints.match(call, "snap")
					}
				}
				time.Sleep(time.Millisecond)
			}
			if got := d.Trap(failpoint.Trap{}); got.Point != want {
				t.Errorf("got %v, want %s", got, want)
			}
		}
	})
}

func TestPointsAreBounded(t *testing.T) {
	var ts failpoints
	for i := range 2 * maxPoints {
		ts.match("create", fmt.Sprint(i))
	}
	if len(ts.calls) != maxPoints+1 {
		t.Errorf("got %d points, want %d", len(ts.calls), maxPoints+1)
	}
}

func TestOnlyAHaltCatchesLaterCalls(t *testing.T) {
	for _, action := range []failpoint.Action{failpoint.Halt, failpoint.Hang} {
		d := At("/")
		d.Trap(failpoint.Trap{Action: action, Point: "sync log"})
		d.failpoints.match("sync", "log")
		if caught := d.failpoints.match("write", "db") != nil; caught != (action == failpoint.Halt) {
			t.Errorf("%s: a later call was caught: %v", action, caught)
		}
	}
}

func TestHangingCallEndsWithItsFailpointOrItsProcess(t *testing.T) {
	for _, killed := range []bool{false, true} {
		d, dir := mounted(t)
		arm := failpoint.Trap{Action: failpoint.Hang, Point: "create snap"}
		d.Trap(arm)
		cmd := exec.Command("mkdir", dir+"/snap")
		do(t, cmd.Start())
		do(t, wait.Until(t.Context(), time.Millisecond, func() bool { return d.Trap(arm).Point != "" }))
		if killed {
			do(t, cmd.Process.Kill())
		} else {
			d.Trap(failpoint.Trap{})
		}
		exit := cmd.Wait()
		if _, err := os.Stat(d.dir + "/snap"); (exit != nil) != killed || (err != nil) != killed {
			t.Errorf("killed %v: the process ended with %v, and its directory gives %v", killed, exit, err)
		}
	}
}

func TestProcessOnAStalledDiskCanBeKilled(t *testing.T) {
	d, dir := mounted(t)
	d.Set(wire.DiskFaults{SyncDelay: wire.Stall})
	cmd := exec.Command("sync", dir)
	do(t, cmd.Start())
	do(t, wait.Until(t.Context(), time.Millisecond, func() bool { return d.Counts().Delayed > 0 }))
	do(t, cmd.Process.Kill())
	if cmd.Wait() == nil {
		t.Error("its sync has succeeded")
	}
}
