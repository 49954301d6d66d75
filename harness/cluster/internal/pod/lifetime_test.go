package pod

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// TestLifeExit checks which exits are attributed to the harness: all after a process of the node
// was killed, and no others.
func TestLifeExit(t *testing.T) {
	killed := cluster.Actions{Killed: true}
	for _, c := range []struct {
		name  string
		did   cluster.Actions
		alone bool
		code  int
		oom   bool
		want  cluster.Exit
	}{
		{"it ended by itself", cluster.Actions{}, false, 2, false, cluster.Exit{Code: 2}},
		{"it was killed", killed, true, 137, false,
			cluster.Exit{Code: 137, Asked: true, Actions: killed}},
		{"its exit code is unknown", killed, true, -1, false,
			cluster.Exit{Code: -1, Asked: true, Actions: killed}},
		{"it had ended before it was killed", killed, true, 2, false, cluster.Exit{Code: 2}},
		{"its launcher ended after it was killed", killed, false, 0, false,
			cluster.Exit{Asked: true, Actions: killed}},
		{"the power failed", cluster.Actions{Killed: true, PowerFailed: true}, true, 137, false,
			cluster.Exit{Code: 137, Asked: true,
				Actions: cluster.Actions{Killed: true, PowerFailed: true}}},
		{"it exited after SIGTERM", cluster.Actions{Terminated: true}, false, 0, false,
			cluster.Exit{Asked: true, Terminated: true, Actions: cluster.Actions{Terminated: true}}},
		{"it ignored SIGTERM and was killed", cluster.Actions{Terminated: true}, false, 137,
			false, cluster.Exit{Code: 137, Asked: true, Actions: cluster.Actions{Terminated: true}}},
		{"the kernel killed it under a limit", cluster.Actions{MemoryLimited: true}, false, 137, false,
			cluster.Exit{Code: 137, OOM: true, Actions: cluster.Actions{MemoryLimited: true}}},
		{"it crashed under a limit", cluster.Actions{MemoryLimited: true}, false, 2, false,
			cluster.Exit{Code: 2}},
		{"the kernel killed what it had started", cluster.Actions{}, false, 1, true,
			cluster.Exit{Code: 1, OOM: true}},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := &Pod{Host: beside.Host{Node: sut.Node{ID: "n1"}}}
			now := time.Now()
			inc := &incarnation{actions: c.did, killedSoleProcess: c.alone}
			got := inc.describeExit(p, End{At: now, Code: c.code, OOM: c.oom}, false)
			c.want.Node, c.want.At = "n1", now
			if d := cmp.Diff(got, c.want); d != "" {
				t.Errorf("(-got +want)\n%s", d)
			}
		})
	}
}
