package nemesis

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestLedgerAddsOverlappingFaults(t *testing.T) {
	early, late := &cluster.Skew{Rate: 2}, &cluster.Skew{Offset: time.Hour}
	to := func(l cluster.Link) map[sut.NodeID]cluster.Link {
		return map[sut.NodeID]cluster.Link{"n2": l}
	}
	for name, c := range map[string]struct{ first, second, want impact }{
		"a suspended process that is killed is dead": {
			impact{process: cluster.Stop}, impact{process: cluster.Kill}, impact{process: cluster.Kill}},
		"a dead process stays dead": {
			impact{process: cluster.Kill}, impact{process: cluster.Stop}, impact{process: cluster.Kill}},
		"links are cut from all nodes of both": {
			impact{cut: []sut.NodeID{"n3", "n2"}}, impact{cut: []sut.NodeID{"n2", "n4"}},
			impact{cut: []sut.NodeID{"n2", "n3", "n4"}}},
		"delays add up, the lower rate and the higher loss hold": {
			impact{links: to(cluster.Link{Delay: 2, Rate: 9, Loss: 0.1})},
			impact{links: to(cluster.Link{Delay: 3, Rate: 8, Loss: 0.2})},
			impact{links: to(cluster.Link{Delay: 5, Rate: 8, Loss: 0.2})}},
		"the later clock skew wins": {
			impact{wall: early, monotonic: early}, impact{wall: late}, impact{wall: late, monotonic: early}},
		"the tighter limit holds": {
			impact{limits: cluster.Limits{CPU: 0.1}}, impact{limits: cluster.Limits{CPU: 0.2, Memory: 5}},
			impact{limits: cluster.Limits{CPU: 0.1, Memory: 5}}},
		"a disk has the errors of both": {
			impact{disk: cluster.DiskFaults{Full: true}}, impact{disk: cluster.DiskFaults{SyncDelay: 5}},
			impact{disk: cluster.DiskFaults{Full: true, SyncDelay: 5}}},
	} {
		t.Run(name, func(t *testing.T) {
			var l ledger
			l.set(piece{step: 1}, impacts{"n1": c.first})
			l.set(piece{step: 2}, impacts{"n1": c.second})
			both := cmp.AllowUnexported(impact{})
			if diff := cmp.Diff(c.want, l.of("n1"), both); diff != "" {
				t.Errorf("together (-want +got):\n%s", diff)
			}
			l.set(piece{step: 2}, nil)
			if diff := cmp.Diff(impact{}.plus(c.first), l.of("n1"), both); diff != "" {
				t.Errorf("when the second is healed (-want +got):\n%s", diff)
			}
		})
	}
}
