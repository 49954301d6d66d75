package local

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
)

// TestUnifiedGroup uses plain files in place of version 2 control groups, since a machine has
// either version 1 or version 2.
func TestUnifiedGroup(t *testing.T) {
	dir := t.TempDir()
	files := map[string]string{"cpu.max": "", "memory.max": "", "memory.swap.max": "",
		"cgroup.freeze": "0", "cgroup.events": "populated 1\nfrozen 1\n",
		"memory.events": "oom 3\noom_kill 2\n"}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	g := controlGroup{Unified: dir, HasCPU: true, HasMemory: true}
	holds := func(want map[string]string) {
		t.Helper()
		got := map[string]string{}
		for name := range want {
			text, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil {
				t.Fatal(err)
			}
			got[name] = strings.TrimSpace(string(text))
		}
		if diff := cmp.Diff(got, want); diff != "" {
			t.Error(diff)
		}
	}
	for _, c := range []struct {
		limits cluster.Limits
		want   map[string]string
	}{
		{cluster.Limits{CPU: 0.1, Memory: 64<<20 + 1}, map[string]string{"cpu.max": "10000 100000",
			"memory.max": "67108864", "memory.swap.max": "0"}},
		{cluster.Limits{}, map[string]string{"cpu.max": "max 100000", "memory.max": "max",
			"memory.swap.max": "max"}},
	} {
		if err := g.limit(c.limits); err != nil {
			t.Errorf("%+v: %v", c.limits, err)
		}
		holds(c.want)
	}
	if err := g.freeze(t.Context(), true); err != nil {
		t.Error(err)
	}
	holds(map[string]string{"cgroup.freeze": "1"})
	done, cancel := context.WithCancel(t.Context())
	cancel()
	if err := g.freeze(done, false); err == nil {
		t.Error("thaw returned no error, but the group is still frozen")
	}
	if got := g.oomKills(); got != 2 {
		t.Errorf("killed for lack of memory: got %d, want 2", got)
	}
}
