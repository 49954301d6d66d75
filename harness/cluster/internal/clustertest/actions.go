package clustertest

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// testActions runs commands in a running and in a stopped node, starts the node once with other
// arguments, and sends it a signal.
func testActions(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	c, spec := startCluster(t, cfg, 1)
	ctx, h := t.Context(), c.Host("n1")
	act, data := h.(cluster.Pod).Act, spec.System.Command(c.Nodes()[0], c.Nodes()).DataDir
	exec := func(ctx context.Context, offline bool, args ...string) error {
		return act(ctx, action.Action{Kind: action.Exec, Args: args, Offline: offline})
	}
	awaitBoot(t, spec, "n1", 1)
	must(t, exec(ctx, false, "self", "once", data))
	for _, state := range []cluster.State{cluster.Running, cluster.Gone} {
		offline := state == cluster.Gone
		if err := exec(ctx, !offline, "self", "once"); !sut.Definite(err) {
			t.Errorf("%s: a command for the other state: got %v, want a refusal", state, err)
		}
		err := exec(ctx, offline, "self", "once", data)
		if err == nil || !strings.Contains(err.Error(), "file exists") {
			t.Errorf("%s: got %v, want the command's complaint about the node's file", state, err)
		}
		short, cancel := context.WithTimeout(ctx, time.Second)
		if exec(short, offline, "self", "hang") == nil || exec(ctx, offline, "missing") == nil {
			t.Errorf("%s: a command that hangs or is missing succeeded", state)
		}
		cancel()
		must(t, exec(ctx, offline, "self", "once"))
		mustState(t, h, state)
		must(t, h.Signal(ctx, cluster.Kill))
	}
	if x := nextExit(t, c, "the kill"); !x.Asked {
		t.Errorf("got the exit %+v, want the kill", x)
	}
	must(t, act(ctx, action.Action{Kind: action.Start, Args: []string{"hang"}, Offline: true}))
	must(t, act(ctx, action.Action{Kind: action.Signal, Signal: "KILL"}))
	if x := nextExit(t, c, "the signal"); x.Asked || x.Code != 128+9 {
		t.Errorf("got the exit %+v, want an unexpected one by the signal", x)
	}
	must(t, h.Start(ctx))
	awaitBoot(t, spec, "n1", 2)
	log, err := os.ReadFile(filepath.Join(spec.LogDir, "n1.log"))
	if err != nil || strings.Contains(string(log), "file exists") {
		t.Errorf("the node's log has the output of a command, or cannot be read: %v", err)
	}
}
