package nemesis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

func TestInvalidParameters(t *testing.T) {
	for _, c := range []struct{ spec, want string }{
		{"network-slow:delay=200ms:jitter=50ms", ""},
		{"network-slow:delay=soon", `fault network-slow, parameter "delay": "soon": want a duration`},
		{"network-slow:loss=0.5", `parameter "loss": there is no such parameter: there is target, ` +
			"for, when, delay, jitter, way"},
		{"network-loss:loss=2", `parameter "loss": "2": want a number from 0 to 1`},
		{"network-loss:loss=NaN", "want a number from 0 to 1"},
		{"partition-oneway:way=deaf", `parameter "way": "deaf": want one of hear, speak`},
		{"clock-leap:offset=-1s", "must be positive for a monotonic clock"},
		{"kill:target=n3+leader:for=2s", ""},
		{"kill:target=boss", `parameter "target": "boss" is not a role or a node; the roles are leader`},
		{"kill:for=0s", "want a duration from 1ms"},
		{"kill:for", `invalid parameter "for"; want name:key=value`},
		{"kill:for=1s:for=2s", "for is set twice"},
		{"process:for=1s", ""},
	} {
		chosen, err := Catalog{}.Select([]string{c.spec}, 5)
		switch {
		case c.want == "" && (err != nil || len(chosen) == 0):
			t.Errorf("%s: got %v, %v", c.spec, chosen, err)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s: got %v, want %q", c.spec, err, c.want)
		}
	}
}

func TestParametersAreInStepsAndSpec(t *testing.T) {
	const spec = "network-slow:delay=200ms:for=700ms:target=n2"
	chosen, err := Catalog{}.Select([]string{spec}, 5)
	if err != nil {
		t.Fatal(err)
	}
	if got := Spec(chosen[0]); got != spec {
		t.Errorf("spec: got %s", got)
	}
	w := wishes()
	w.Faults = chosen
	s, err := Plan(w, rand.New(rand.NewPCG(1, 2)))
	if err != nil {
		t.Fatal(err)
	}
	step := s.Steps[0]
	if step.Target != "n2" || step.For != 700*time.Millisecond || step.Params["delay"] != "200ms" {
		t.Errorf("step: got %+v", step)
	}
}

func TestUnknownTargetIsRefused(t *testing.T) {
	chosen, err := Catalog{}.Select([]string{"kill:target=n9"}, 5)
	if err != nil {
		t.Fatal(err)
	}
	w := wishes()
	w.Faults = chosen
	if _, err := Plan(w, rand.New(rand.NewPCG(1, 2))); err == nil ||
		!strings.Contains(err.Error(), "the target n9, but the nodes are n1 to n5") {
		t.Errorf("got %v", err)
	}
}

// appliedStates returns the fault state of a fault with parameters to the nodes n1 to n3.
func appliedStates(
	t *testing.T, name string, target Target, params Params,
) map[sut.NodeID]faultState {
	t.Helper()
	f, err := Catalog{}.Configure(name, params)
	if err != nil {
		t.Fatal(err)
	}
	env := up(t, 3)
	env.Cluster = withoutSpares{env.Cluster}
	if _, err := f.Inject(t.Context(), env, Step{ID: 1, Target: target, Seed: 7}); err != nil {
		t.Fatal(err)
	}
	all := map[sut.NodeID]faultState{}
	for _, id := range env.allIDs() {
		all[id] = env.faults.stateOf(id)
	}
	return all
}

func TestLinkParameters(t *testing.T) {
	generated := appliedStates(t, "network-chaos", "n1", nil)["n1"].links["n2"]
	got := appliedStates(t, "network-chaos", "n1",
		Params{"delay": "7ms", "loss": "0.25", "reorder": "0"})["n1"].links["n2"]
	want := wire.Link{Delay: 7 * time.Millisecond,
		Jitter: min(generated.Jitter, 7*time.Millisecond),
		Loss:   0.25, Duplicate: generated.Duplicate}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the link (-want +got):\n%s", diff)
	}
}

func TestOneWayPartitionParameter(t *testing.T) {
	for way, want := range map[string]map[sut.NodeID][]sut.NodeID{
		"hear": {"n1": {"n2", "n3"}}, "speak": {"n2": {"n1"}, "n3": {"n1"}},
	} {
		for id, h := range appliedStates(t, "partition-oneway", "n1", Params{"way": way}) {
			if !slices.Equal(h.cutFrom, want[id]) {
				t.Errorf("n1 cannot %s, and %s is cut off from %v; want %v", way, id, h.cutFrom, want[id])
			}
		}
	}
}

func TestSlowLinksInOneDirection(t *testing.T) {
	for way, want := range map[string][]link{
		"hear": {{"n2", "n1"}, {"n3", "n1"}}, "speak": {{"n1", "n2"}, {"n1", "n3"}},
	} {
		var got []link
		for id, h := range appliedStates(t, "network-slow", "n1", Params{"way": way}) {
			got = append(got, h.degradedLinks(id)...)
		}
		slices.SortFunc(got, func(a, b link) int {
			return strings.Compare(string(a.from+a.to), string(b.from+b.to))
		})
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", way, got, want)
		}
	}
}

func TestBridge(t *testing.T) {
	n := 0
	for id, h := range appliedStates(t, "partition-bridge", "n1", nil) {
		if id == "n1" && len(h.cutFrom) > 0 || slices.Contains(h.cutFrom, "n1") {
			t.Errorf("the bridge is cut off: %s from %v", id, h.cutFrom)
		}
		n += len(h.cutFrom)
	}
	if n != 2 { // between two nodes, both ways
		t.Errorf("%d links are cut, want 2", n)
	}
}

func TestInvalidParameterInPlanFileHasPosition(t *testing.T) {
	for _, c := range []struct{ params, want string }{
		{"{delay: 200ms, target: [n1, leader]}", ""},
		{"{delay: 200ms, speed: 3}", "plan:3:25: speed: there is no such parameter: there is "},
		{"{delay: -1}", `plan:3:11: delay: "-1": want a duration`},
		{"{delay: {a: 1}}", "plan:3:11: delay: want a plain value"},
		{"fast", "params: want keys and values"},
	} {
		text := "steps:\n- {at: 1s, for: 1s, fault: network-slow,\n params: " + c.params + "}\n"
		_, err := Catalog{}.ReadPlan(strings.NewReader(text), time.Minute, 5, nil)
		switch {
		case c.want == "" && err != nil:
			t.Errorf("%s: %v", c.params, err)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s: got %v, want %q", c.params, err, c.want)
		}
	}
}

func TestOverlap(t *testing.T) {
	all, err := Catalog{}.SelectFor([]string{"all"}, 5, SparesMajority)
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(50) {
		for overlap := 1; overlap <= 4; overlap++ {
			w := wishes()
			w.TimeLimit, w.Overlap, w.Faults, w.KeepMajority = 3*time.Minute, overlap, all, true
			s, err := Plan(w, rand.New(rand.NewPCG(seed, 2)))
			if err != nil {
				t.Fatal(err)
			}
			if got := s.AtOnce(); got > overlap || got < (overlap+1)/2 {
				t.Errorf("overlap %d: %d at once", overlap, got)
			}
			for _, step := range s.Steps {
				if end := step.At + step.For; end > w.TimeLimit-w.Quiet {
					t.Errorf("step %d ends at %v, in the quiet end", step.ID, end)
				}
				if step.Target == All && !strings.HasPrefix(step.Fault, "membership") &&
					step.Fault != "rolling-restart" {
					t.Errorf("%s targets all nodes, but the plan must keep a majority", step.Fault)
				}
			}
			for _, f := range all {
				if !s.Uses(f.Name()) {
					t.Errorf("overlap %d: no %s in the plan", overlap, f.Name())
				}
			}
		}
	}
}

// silent is a system whose nodes do not report who leads.
type silent struct{ sut.System }

func (silent) Name() string     { return "silent" }
func (silent) Leaderless() bool { return true }

func TestNoLeaderTargetsInLeaderlessSystem(t *testing.T) {
	suits := func(f Fault) error { return Suits(f, silent{}) }
	w := wishes()
	var err error
	if w.Faults, err = (Catalog{}).SelectFor([]string{"standard"}, w.Nodes, suits); err != nil {
		t.Fatal(err)
	}
	w.Leaderless, w.TimeLimit = true, 10*time.Minute
	s, err := Plan(w, rand.New(rand.NewPCG(1, 2)))
	if err != nil || len(s.Steps) < 20 {
		t.Fatalf("%d steps, %v", len(s.Steps), err)
	}
	for _, step := range s.Steps {
		if !needsNoLeader(step.Target) {
			t.Errorf("%s has the target %s", step.Fault, step.Target)
		}
	}
	if _, err := (Catalog{}).SelectFor([]string{"partition-leader"}, 5, suits); err == nil ||
		!strings.Contains(err.Error(), "who leads") {
		t.Errorf("a fault that needs the leader: %v", err)
	}
}

// untraced is a system whose nodes write no trace but report who leads.
type untraced struct{ sut.System }

func (untraced) Name() string { return "terse" }

func TestPlanWithUnsupportedEventIsRefused(t *testing.T) {
	for event, want := range map[string]string{
		"become_leader": "", // seen by polling
		"vote_granted":  `plan:2:35: on: "vote_granted": the nodes of terse write no trace`,
	} {
		text := "steps:\n- {at: 1s, for: 1s, fault: pause, on: " + event + "}\n"
		_, err := Catalog{}.ReadPlan(strings.NewReader(text), time.Minute, 5, untraced{})
		if err != nil != (want != "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", event, err, want)
		}
	}
}

func TestFaultsOnUnsupportedEventsAreNotSelected(t *testing.T) {
	suits := func(f Fault) error { return Suits(f, untraced{}) }
	chosen, err := Catalog{}.SelectFor([]string{"reactive"}, 5, suits)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, f := range chosen {
		got = append(got, f.Name())
	}
	want := []string{"reactive-leader-kill", "reactive-leader-cut", "reactive-leader-pause",
		"reactive-stale-follower"}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("of the family:\n%s", diff)
	}
	if _, err := (Catalog{}).SelectFor([]string{"reactive-voter-kill"}, 5, suits); err == nil ||
		!strings.Contains(err.Error(), "vote_granted") {
		t.Errorf("by its name: %v", err)
	}
}
