package clustertest

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
)

// testUpgrade switches a node to the other build, which must find the data of the first build.
func testUpgrade(t *testing.T, cfg Config) {
	c, spec := startClusterWith(t, cfg, 2, func(spec *cluster.Spec) { spec.Next = cfg.Next })
	h := c.Host("n2")
	awaitBoot(t, spec, "n2", 1)
	if !h.(cluster.ManagedHost).Upgrade() {
		t.Error("the first Upgrade returned false")
	}
	mustState(t, h, cluster.Running) // the upgrade takes effect at the next start
	for boot := 2; boot <= 3; boot++ {
		must(t, h.Signal(t.Context(), cluster.Kill))
		must(t, h.Start(t.Context()))
		mustState(t, h, cluster.Running)
		awaitBoot(t, spec, "n2", boot)
		awaitPings(t, spec, "n2", "n1")
	}
	if h.(cluster.ManagedHost).Upgrade() {
		t.Error("a second Upgrade returned true")
	}
	if !cfg.runsPrograms() {
		return
	}
	all, err := readLooks(spec, "n2", 0)
	must(t, err)
	for _, l := range all {
		want := "testnode"
		if l.Boot > 1 {
			want = "nextnode"
		}
		if l.Build != want {
			t.Fatalf("start %d is of %s, want %s", l.Boot, l.Build, want)
		}
	}
	// The trace must show where the other build starts.
	old, next, upgraded := strings.Cut(logText(t, spec, "n2"), `"ev":"upgraded"`)
	if !upgraded || strings.Contains(old, `"nextnode"`) || strings.Contains(next, `"testnode"`) {
		t.Error("its log does not show where the other build starts")
	}
}
