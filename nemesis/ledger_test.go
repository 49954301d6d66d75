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
	for name, c := range map[string]struct{ first, second, want harm }{
		"a suspended process that is killed is dead": {
			harm{process: cluster.Stop}, harm{process: cluster.Kill}, harm{process: cluster.Kill}},
		"a dead process stays dead": {
			harm{process: cluster.Kill}, harm{process: cluster.Stop}, harm{process: cluster.Kill}},
		"links are cut from all nodes of both": {
			harm{cut: []sut.NodeID{"n3", "n2"}}, harm{cut: []sut.NodeID{"n2", "n4"}},
			harm{cut: []sut.NodeID{"n2", "n3", "n4"}}},
		"delays add up, the lower rate and the higher loss hold": {
			harm{links: to(cluster.Link{Delay: 2, Rate: 9, Loss: 0.1})},
			harm{links: to(cluster.Link{Delay: 3, Rate: 8, Loss: 0.2})},
			harm{links: to(cluster.Link{Delay: 5, Rate: 8, Loss: 0.2})}},
		"the later clock skew wins": {
			harm{wall: early, monotonic: early}, harm{wall: late}, harm{wall: late, monotonic: early}},
		"the tighter limit holds": {
			harm{limits: cluster.Limits{CPU: 0.1}}, harm{limits: cluster.Limits{CPU: 0.2, Memory: 5}},
			harm{limits: cluster.Limits{CPU: 0.1, Memory: 5}}},
		"a disk has the errors of both": {
			harm{disk: cluster.DiskFaults{Full: true}}, harm{disk: cluster.DiskFaults{SyncDelay: 5}},
			harm{disk: cluster.DiskFaults{Full: true, SyncDelay: 5}}},
	} {
		t.Run(name, func(t *testing.T) {
			var l ledger
			l.set(piece{step: 1}, harms{"n1": c.first})
			l.set(piece{step: 2}, harms{"n1": c.second})
			both := cmp.AllowUnexported(harm{})
			if diff := cmp.Diff(c.want, l.of("n1"), both); diff != "" {
				t.Errorf("together (-want +got):\n%s", diff)
			}
			l.set(piece{step: 2}, nil)
			if diff := cmp.Diff(harm{}.plus(c.first), l.of("n1"), both); diff != "" {
				t.Errorf("when the second is healed (-want +got):\n%s", diff)
			}
		})
	}
}
