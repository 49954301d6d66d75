package nemesis

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// failpointping is a cluster whose nodes call only "sync log". It records the failpoints of one
// node.
type failpointCluster struct {
	counting
	requests []failpoint.Trap
}

type fakeFailpointHost struct {
	countingHost
	of *failpointCluster
}

func upWithFailpoints(t *testing.T) (*Env, *failpointCluster) {
	env, writes := up(t, 3), uint64(0)
	c := &failpointCluster{counting: counting{damageable{env.Cluster.(cluster.Managed)},
		func() cluster.DiskCounts {
			writes++
			return cluster.DiskCounts{Writes: writes, Syncs: writes, Delayed: writes}
		}}}
	env.Cluster = c
	return env, c
}

func (c *failpointCluster) Host(id sut.NodeID) cluster.Host {
	return fakeFailpointHost{c.counting.Host(id).(countingHost), c}
}

func (h fakeFailpointHost) TrapDisk(
	_ context.Context, t failpoint.Trap,
) (hit failpoint.Hit, _ error) {
	h.of.requests = append(h.of.requests, t)
	if t.Action != "" && (t.Point == "" || t.Point == "sync log") {
		hit.Point = "sync log"
	}
	return hit, nil
}

func TestPointIsRecordedInPlaceOfTheCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for i, f := range diskFailpoints() {
			env, c := upWithFailpoints(t)
			step := Step{ID: 1, Target: "n2",
				Chosen: Choices{"tried": []byte(`{"open db":3}`), "restart": []byte("false")}}
			for _, want := range []struct {
				point string
				tried int
			}{{"", 3}, {"sync log", 0}} {
				c.requests = nil
				eff, err := f.Inject(t.Context(), env, step)
				if err != nil || eff.Evidence.(map[string]any)["point"] != "sync log" {
					t.Fatalf("%s: got %v, %v", f.name, eff, err)
				}
				if got := c.requests[0]; got.Point != want.point || got.Tried["open db"] != want.tried {
					t.Errorf("%s: got the failpoint %v, want %v", f.name, got, want)
				}
				if gone := checkProcess(t.Context(), env, "n2", cluster.Gone) == nil; gone != (i == 0) {
					t.Errorf("%s: the process is gone: %v", f.name, gone)
				}
				_, err = eff.Undo(t.Context())
				if err != nil || c.requests[len(c.requests)-1].Action != "" ||
					env.faults.stateOf("n2").isUnreliable() ||
					checkProcess(t.Context(), env, "n2", cluster.Running) != nil {
					t.Errorf("%s is not healed: %v", f.name, err)
				}
				if step.Chosen = env.choices.take(1); step.Chosen["tried"] != nil {
					t.Errorf("%s records the counts", f.name)
				}
			}
		}
	})
}

func TestMissedPointIsSkippedUnlessTheNodeWasRestarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for restart, skipped := range map[string]bool{"false": true, "true": false} {
			env, _ := upWithFailpoints(t)
			_, err := atFailpoint(failpoint.Halt, "open db", false)(t.Context(), env,
				Step{ID: 1, Target: "n2", Chosen: Choices{"restart": []byte(restart)}})
			if err == nil || Skipped(err) != skipped {
				t.Errorf("restart %s: got %v", restart, err)
			}
		}
	})
}

func TestNodeOnAHangingDiskIsPausedAndContinuedButNotFrozen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, fault := range []string{"disk-stall", "disk-point-hang"} {
			env, _ := upWithFailpoints(t)
			injectAll(t, env, Step{ID: 1, Fault: fault, Target: "n2"})
			eff, err := pause(t.Context(), env, Step{ID: 2, Target: "n2"})
			if err == nil {
				_, err = eff.Undo(t.Context())
			}
			if err == nil {
				err = checkProcess(t.Context(), env, "n2", cluster.Running)
			}
			if err != nil {
				t.Errorf("%s: %v", fault, err)
			}
			if _, err := env.eligibleNodes([]sut.NodeID{"n2"}, faultState{process: freeze}); !Skipped(err) {
				t.Errorf("%s: freeze: got %v, want a skip", fault, err)
			}
		}
	})
}
