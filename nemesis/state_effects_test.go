package nemesis

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestEffectsInHistory(t *testing.T) {
	type effects = map[sut.NodeID]history.Effect
	bothDelayed := cmp.Comparer(func(a, b time.Duration) bool { return (a > 0) == (b > 0) })
	for fault, want := range map[string]effects{
		"kill":              {"n1": {Process: "stopped"}},
		"pause":             {"n1": {Process: "paused"}},
		"clock-jump":        {"n1": {WrongClock: true}},
		"cpu":               {"n1": {Limited: true}},
		"partition-clients": {"n1": {NoClients: true}},
		"partition-leader": {"n1": {CutFrom: []string{"n2", "n3"}}, "n2": {CutFrom: []string{"n1"}},
			"n3": {CutFrom: []string{"n1"}}},
		"network-slow": {"n1": {DegradedFrom: []string{"n2", "n3"}, Delay: 1},
			"n2": {DegradedFrom: []string{"n1"}, Delay: 1}, "n3": {DegradedFrom: []string{"n1"}, Delay: 1}},
		"kill-loop":       {"n1": {Process: "stopped", Repeated: true}},
		"rolling-restart": nil, // it has ended when the injection returns
	} {
		t.Run(fault, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				env := up(t, 3)
				env.Cluster = withoutSpares{env.Cluster}
				n, err := New(env, Schedule{Steps: []Step{{ID: 1, Fault: fault, Target: "n1"}}}, 0,
					slog.New(slog.DiscardHandler))
				if err != nil {
					t.Fatal(err)
				}
				v := act(t, n)
				if diff := cmp.Diff(want, v.Effects, bothDelayed); diff != "" {
					t.Errorf("in force (-want +got):\n%s", diff)
				}
				if want == nil {
					want = effects{"n1": {Process: "stopped"}}
					if diff := cmp.Diff(want, v.During); diff != "" {
						t.Errorf("in between (-want +got):\n%s", diff)
					}
				} else if v.During != nil {
					t.Errorf("in between: %v", v.During)
				}
				if healed := act(t, n); healed.Effects != nil {
					t.Errorf("healed: %v", healed.Effects)
				}
			})
		})
	}
}

// withoutSpares hides the spare nodes of a cluster.
type withoutSpares struct{ cluster.Cluster }
