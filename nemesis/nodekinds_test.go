package nemesis

import (
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// layered has the voters n1 to n3, the gateways n4 and n5, and the storage nodes n6 and n7.
type layered struct{ *fake.Store }

func (layered) Kinds() []sut.Kind {
	return []sut.Kind{
		{Name: "server", Count: 3, Votes: true},
		{Name: "gateway", Count: 2, Serves: true, Source: sut.Source{Image: "proxy"}},
		{Name: "storage", Count: 2, Needed: 2},
	}
}

func (layered) Command(self sut.Node, _ []sut.Node) sut.Command {
	if self.ID == "n4" || self.ID == "n5" {
		return sut.Command{}
	}
	return sut.Command{DataDir: "/data"}
}

func upLayered(t *testing.T) *Env {
	t.Helper()
	env := up(t, 7)
	env.System = layered{env.System.(*fake.Store)}
	return env
}

// injectAndHeal returns the result of injecting step, and checks that its healing restores all.
func injectAndHeal(t *testing.T, env *Env, step Step) Value {
	t.Helper()
	n, err := New(env, Schedule{Steps: []Step{step}}, 0, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	in := act(t, n)
	if out := act(t, n); out.Outcome != Healed || !*out.Majority || out.Members != nil {
		t.Errorf("healed: %+v", out)
	}
	for _, node := range env.Cluster.Nodes() {
		if err := checkProcess(t.Context(), env, node.ID, cluster.Running); err != nil {
			t.Error(err)
		}
	}
	return in
}

func TestFaultsOnKinds(t *testing.T) {
	for _, c := range []struct {
		fault  string
		target Target
		among  string
		count  int
		owed   bool
	}{
		{"kill", "one-gateway", "n4 n5", 1, true},
		{"kill", "all-gateway", "n4 n5", 2, false},
		{"pause", "one-storage", "n6 n7", 1, false},
		{"clock-jump", "all-storage", "n6 n7", 2, false},
		{"kill", Minority, "n1 n2 n3", 1, true},
		{"kill", Majority, "n1 n2 n3", 2, false},
		{"kill", "others+one-gateway", "n1 n2 n3 n4 n5", 2, true},
		{"partition-halves", "n1+n4", "n1 n4", 2, true},
		{"partition-clients", All, "n4 n5", 2, false},
		{"kill-all", All, "n1 n2 n3 n4 n5 n6 n7", 7, false},
		{"rolling-restart", "all-gateway", "n4 n5", 2, true},
		{"upgrade", All, "n1 n2 n3 n6 n7", 5, true},
	} {
		t.Run(c.fault+" "+string(c.target), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				step := Step{ID: 1, Fault: c.fault, Target: c.target}
				v := injectAndHeal(t, upLayered(t), step)
				stray := func(id sut.NodeID) bool { return !strings.Contains(c.among, string(id)) }
				if v.Outcome != Installed || len(v.Nodes) != c.count ||
					slices.ContainsFunc(v.Nodes, stray) || *v.Majority != c.owed {
					t.Errorf("%s on %v, service owed: %v (%s)", v.Outcome, v.Nodes, *v.Majority, v.Reason)
				}
				step.KeepMajority = true
				if v = injectAndHeal(t, upLayered(t), step); (v.Outcome == Installed) != c.owed {
					t.Errorf("keeping a majority: %s (%s)", v.Outcome, v.Reason)
				}
			})
		})
	}
}

func TestNonVotersKeepOutOfDiskFaultsAndMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := upLayered(t)
		for fault, want := range map[string]trait{
			"disk-power": keepsData, "membership-remove": votes, "membership-transfer": votes} {
			v := injectAndHeal(t, env, Step{ID: 1, Fault: fault, Target: "n4"})
			if v.Outcome != SkippedFault || !strings.Contains(v.Reason, string(want)) {
				t.Errorf("%s: %s (%s)", fault, v.Outcome, v.Reason)
			}
		}
		if ids, err := env.changer().reserveSpares(1, false); err != nil || ids[0] != "n8" {
			t.Errorf("reserveSpares = %v, %v; want n8", ids, err)
		}
	})
}

func TestGatewaysAreOnEverySideOfAPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, votersLost := upLayered(t), map[int]bool{}
		for seed := range uint64(20) {
			step := Step{ID: 1, Fault: "partition-halves", Target: Minority, Seed: seed}
			cut := injectAndHeal(t, env, step).Effects["n4"].CutFrom
			votersLost[len(slices.DeleteFunc(cut, func(id string) bool {
				return nodeNumber(id) > 3
			}))] = true
			step.KeepMajority = true
			if v := injectAndHeal(t, env, step); v.Outcome != Installed || !*v.Majority {
				t.Errorf("seed %d, keeping a majority: %+v", seed, v)
			}
		}
		if !votersLost[0] || !votersLost[1] || !votersLost[2] {
			t.Errorf("n4 was cut from these numbers of voters: %v; want 0, 1 and 2", votersLost)
		}
	})
}

func TestRandomPlansHitEveryKindAndStillTheVoters(t *testing.T) {
	faults, _ := Catalog{}.Select([]string{"default"}, 3)
	w := Wishes{Faults: faults, Nodes: 3, System: layered{fake.New(fake.Behaviour{})},
		TimeLimit: 20 * time.Second, Interval: 5 * time.Second, Duration: 2 * time.Second}
	for seed := range uint64(100) {
		w.KeepMajority = seed%2 == 1
		plan, err := Plan(w, rand.New(rand.NewPCG(seed, 0)))
		if err != nil {
			t.Fatal(err)
		}
		hit, onVoters := map[string]bool{}, map[string]bool{}
		for _, s := range plan.Steps {
			if hit[s.Target.kindName()] = true; s.Target.kindName() == "" {
				onVoters[s.Fault] = true
			}
		}
		if !hit["gateway"] || hit["storage"] == w.KeepMajority || len(onVoters) != len(faults) {
			t.Fatalf("seed %d: hits the kinds %v, and the voters with %v", seed, hit, onVoters)
		}
		var text strings.Builder
		if err := plan.WritePlan(&text); err != nil {
			t.Fatal(err)
		}
		_, err = Catalog{}.ReadPlan(strings.NewReader(text.String()), w.TimeLimit, 3, w.System)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

func TestWrongKindsAreRefused(t *testing.T) {
	system := layered{fake.New(fake.Behaviour{})}
	for _, c := range []struct{ fault, target, want string }{
		{"kill", "n7", ""},
		{"disk-power", "all-storage", ""},
		{"kill", "n8", "n1 to n7"},
		{"kill", "one-proxy", "one-gateway, all-gateway"},
		{"disk-power", "one-gateway", "have a data directory"},
		{"membership-transfer", "n6", "nodes that vote"},
		{"upgrade", "all-gateway", "build under test"},
	} {
		plan := "steps: [{at: 1s, for: 1s, fault: " + c.fault + ", target: " + c.target + "}]"
		_, inPlan := Catalog{}.ReadPlan(strings.NewReader(plan), time.Minute, 3, system)
		faults, err := Catalog{}.Select([]string{c.fault + ":target=" + c.target}, 3)
		if err != nil {
			t.Fatal(err)
		}
		inFlag := Wishes{Faults: faults, Nodes: 3, System: system, TimeLimit: time.Minute}.Check()
		for _, err := range []error{inPlan, inFlag} {
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s on %s: error %v, want %q", c.fault, c.target, err, c.want)
			}
		}
	}
}

type sharded struct{ *fake.Store }

func (sharded) Sharded() bool { return true }

func TestShardedClusterCanLoseOnlyOneVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 5)
		env.System = sharded{env.System.(*fake.Store)}
		for target, owed := range map[Target]bool{others: true, Minority: true, "n1+n2": false} {
			v := injectAndHeal(t, env, Step{ID: 1, Fault: "kill", Target: target})
			if v.Outcome != Installed || *v.Majority != owed {
				t.Errorf("%s: %s on %v, service owed: %v", target, v.Outcome, v.Nodes, *v.Majority)
			}
		}
	})
}
