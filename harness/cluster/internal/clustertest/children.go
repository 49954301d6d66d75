package clustertest

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// testChildCrash checks that the crash of a node's child process is reported for that node, even
// though the node logs nothing about it and has been restarted before.
func testChildCrash(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	crashed := map[sut.NodeID]*atomic.Bool{"n1": {}, "n2": {}}
	c, spec := startClusterWith(t, cfg, 2, func(spec *cluster.Spec) {
		spec.Lines = func(id sut.NodeID, line []byte) {
			if signal, _ := childcrash.Find(line); signal != "" {
				crashed[id].Store(true)
			}
		}
	})
	h := c.Host("n1")
	watcher, ok := h.(cluster.Pod)
	if !ok {
		t.Skip("this runtime does not watch child processes")
	}
	awaitPings(t, spec, "n2", "n1")
	must(t, h.Signal(t.Context(), cluster.Kill))
	must(t, h.Start(t.Context()))
	ask := startDriver(t, c)
	eventually(t, "a report of the crash", func() error {
		if why := watcher.WhyChildrenUnwatched(); why != "" {
			t.Skip(why)
		}
		if crashed["n1"].Load() {
			return nil
		}
		// A busy agent may miss a short process, so each attempt starts another.
		return errors.New(ask("send " + addrOf(c.Nodes()[0]) + " crash child"))
	})
	if crashed["n2"].Load() {
		t.Error("a crash was reported for n2 too")
	}
}
