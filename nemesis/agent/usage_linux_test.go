package agent

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// TestUsageOutlivesNode checks that the usage includes processes that have ended. Its node writes
// to its disk, starting a new process for each write, and is then killed.
func TestUsageOutlivesNode(t *testing.T) {
	backing, disk := t.TempDir(), t.TempDir()
	t.Setenv("DISK", disk)
	c, _ := podWithPID(t, "syncing")
	var use wire.UsageResult
	look := func(ok func() bool) func() (bool, error) {
		return func() (_ bool, err error) {
			use, err = c.Usage(t.Context())
			return err == nil && ok(), err
		}
	}
	until(t, "it runs", look(func() bool { return use.Memory > 0 }))
	if use.Written != nil || use.Syncs != nil {
		t.Errorf("written bytes without a disk that counts them: got %+v", use)
	}
	if err := os.WriteFile(filepath.Join(backing, "ready"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	args := wire.DiskArgs{Backing: backing, Target: disk, Here: true}
	if err := errors.Join(c.DiskOpen(t.Context(), args), c.DiskMount(t.Context(), args)); err != nil {
		t.Skipf("needs a disk that supports faults: %v", err)
	}
	// Without access to /dev/fuse the agent mounts a plain directory, which counts nothing.
	if _, err := c.DiskSet(t.Context(), wire.DiskFaults{}); err != nil {
		t.Skipf("needs a disk that supports faults: %v", err)
	}
	until(t, "it computes, writes and syncs", look(func() bool {
		return use.CPU > 50*time.Millisecond && use.Waited > 0 && use.Written != nil &&
			*use.Written > 3 && *use.Syncs > 3 && use.DiskBusy > 0
	}))
	if *use.Written > 1000**use.Syncs {
		t.Errorf("it syncs each byte, but has written %d bytes with %d syncs", *use.Written, *use.Syncs)
	}
	sync := wire.ObserveArgs{Event: wire.DiskSync, Within: 30 * time.Second}
	if seen, err := c.Observe(t.Context(), sync); !seen || err != nil {
		t.Errorf("observe a sync: got %v, %v", seen, err)
	}
	if _, err := c.Signal(t.Context(), "kill"); err != nil {
		t.Fatal(err)
	}
	sync.Within = 50 * time.Millisecond
	if seen, err := c.Observe(t.Context(), sync); seen || err != nil {
		t.Errorf("observe a sync of a node that is gone: got %v, %v", seen, err)
	}
	last := use
	until(t, "it is gone", look(func() bool { return use.Memory == 0 }))
	if use.CPU < last.CPU || *use.Written < *last.Written {
		t.Errorf("after the kill the usage is %+v, before it was %+v", use, last)
	}
}

// TestLongestWait: on a busy machine many threads wait for a short time each; their waits must not
// be added up.
func TestLongestWait(t *testing.T) {
	at := func(waited ...time.Duration) map[procfs.Key]processUsage {
		threads := map[string]time.Duration{}
		for i, d := range waited {
			threads[strconv.Itoa(i)] = d * time.Millisecond
		}
		return map[procfs.Key]processUsage{{PID: 1}: {waited: threads}, {PID: 2}: {waited: threads}}
	}
	for _, c := range []struct {
		before, now map[procfs.Key]processUsage
		want        time.Duration
	}{
		{nil, at(30, 20), 30},
		{at(300, 200, 100), at(400, 320, 190, 90), 120},
		{at(300, 200, 100), at(5), 0}, // another thread has the same ID
	} {
		if got := longestWait(c.before, c.now); got != c.want*time.Millisecond {
			t.Errorf("from %v to %v: got %v, want %v", c.before, c.now, got, c.want)
		}
	}
}
