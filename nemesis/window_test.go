package nemesis

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestAnInjectionCountsOnlyInsideItsWindow(t *testing.T) {
	const o, c, u = windowOpen, windowClosed, windowUnseen
	start := time.Now()
	at := func(ms int) time.Time { return start.Add(time.Duration(ms) * time.Millisecond) }
	for _, test := range []struct {
		name           string
		probes         []windowState // one every 100 ms
		began, inForce int           // in ms
		missed         string
	}{
		{"open before and after", []windowState{o, o, c}, 10, 90, ""},
		{"the node is dead soon after a probe", []windowState{o, u}, 10, 40, ""},
		{"the node is dead long after a probe", []windowState{o, u}, 10, 90, "last seen open more"},
		{"closed meanwhile", []windowState{o, c}, 10, 110, "closed before"},
		{"open only afterwards", []windowState{u, o}, 10, 20, "never observed to be open"},
		{"never open", []windowState{c}, 10, 20, "never observed to be open"},
	} {
		var seen probeResults
		for i, state := range test.probes {
			seen.add(state, "n1", at(100*i))
		}
		got := seen.evidenceFor(at(test.began), at(test.inForce), windowSlack).Missed
		if (got == "") != (test.missed == "") || !strings.Contains(got, test.missed) {
			t.Errorf("%s: missed is %q, want %q", test.name, got, test.missed)
		}
	}
}

// lagging is a cluster that is slow enough for windows: the nodes of behind have applied less than
// the other nodes, and requests take a second.
type lagging struct {
	Admin
	behind sut.NodeID
}

func (l lagging) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	st, err := l.Admin.Status(ctx, id)
	if st.Applied, st.Commit = 9, 9; id == l.behind {
		st.Applied = 5
	}
	return st, err
}

func (l lagging) Transfer(ctx context.Context, via, to sut.NodeID) error {
	time.Sleep(time.Second)
	return l.Admin.Transfer(ctx, via, to)
}

func (l lagging) SetMembers(ctx context.Context, via sut.NodeID, want []sut.NodeID) error {
	time.Sleep(time.Second)
	return l.Admin.SetMembers(ctx, via, want)
}

func TestInjectionsFindTheirWindows(t *testing.T) {
	const (
		killFollower = "at: 0s, for: 100ms, fault: kill, target: follower=n3"
		cutFollower  = "at: 0s, for: 140ms, fault: partition-halves, target: follower=n3"
		add          = "at: 100ms, for: 600ms, fault: membership-add"
	)
	for _, test := range []struct {
		window string
		open   []string
		behind sut.NodeID
		in     sut.NodeID // empty if the injection must miss
	}{
		{"catch_up", []string{killFollower}, "n3", "n3"},
		{"catch_up", []string{killFollower}, "", ""},
		{"recovery", []string{killFollower}, "", "n3"},
		{"recovery", []string{"at: 0s, for: 100ms, fault: pause, target: follower=n3"}, "", ""},
		{"joining", []string{add}, "", "n6"},
		{"joining", []string{killFollower}, "", ""},
		{"leaving", []string{"at: 100ms, for: 600ms, fault: membership-remove, target: n3"}, "", "n3"},
		{"leaving", []string{add}, "", ""},
		{"unheard_change", []string{cutFollower, add}, "", "n3"},
		{"unheard_change", []string{cutFollower}, "", ""},
		{"transfer", []string{"at: 0s, for: 20ms, fault: pause, target: follower=n3",
			"at: 100ms, for: 600ms, fault: membership-transfer, target: subject"}, "", "n3"},
		{"transfer", []string{killFollower}, "", ""},
		{"new_leader", []string{"at: 100ms, for: 600ms, fault: kill, target: leader"}, "", "n2"},
		{"new_leader", []string{killFollower}, "", ""},
	} {
		t.Run(test.window+" "+string(test.in), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				env := up(t, 5)
				env.Admin = lagging{env.Admin, test.behind}
				steps := append([]string{"at: 100ms, for: 100ms, fault: kill, during: " + test.window},
					test.open...)
				v := injected(t, actConcurrently(t, scenarioOf(t, env, steps...), 0), 1)
				evidence, _ := v.Evidence.(map[string]any)
				switch missed := evidence["missed"]; {
				case v.Outcome != Installed || v.Window != test.window:
					t.Errorf("got %+v, want a fault that waited for its window", v)
				case test.in == "" && missed == nil:
					t.Errorf("got %+v, want a miss", v)
				case test.in != "" && (missed != nil || v.Nodes[0] != test.in):
					t.Errorf("got %+v, want a hit of %s", v, test.in)
				}
			})
		})
	}
}

// holding is a cluster whose node n3 holds requests, as etcd does until it has caught up.
type holding struct{ Admin }

func (h holding) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	if id == "n3" {
		<-ctx.Done()
		return sut.Status{}, ctx.Err()
	}
	return h.Admin.Status(ctx, id)
}

func TestTheSnapshotWindowOfASilentNodeFollowsTheLogs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		env.Admin, env.Events = holding{env.Admin}, &Events{}
		env.System = logging{env.System, sut.LogEvents{Library: "hashicorp/raft"}}
		if err := env.Events.readLogsOf(env.System); err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		look, err := watchSnapshot(t.Context(), env, "n3")
		if err != nil || time.Since(start) >= statusTimeout {
			t.Fatalf("the watch began after %v, with the error %v", time.Since(start), err)
		}
		for _, c := range []struct {
			node sut.NodeID
			line string
			want windowState
		}{
			{"n3", "snapshot complete up to", windowUnseen},
			{"n1", "installing snapshot on", windowOpen},
			{"n2", "snapshot complete up to", windowOpen},
			{"n3", "Installed remote snapshot", windowUnseen},
		} {
			env.Events.Feed(c.node, []byte(c.line))
			synctest.Wait()
			if got, _ := look(t.Context()); got != c.want {
				t.Errorf("after %q on %s: got state %d, want %d", c.line, c.node, got, c.want)
			}
		}
	})
}

func TestErrorsInAStepWithAWindow(t *testing.T) {
	for step, want := range map[string]string{
		"during: catchup":              `there is no window "catchup": did you mean catch-up`,
		"during: catch_up, on: commit": "an event or for a window, not for both",
		"within: 1s":                   `only together with "on" or "during"`,
		"during: snapshot_transfer":    `no log pattern for the event "installing" or "snapshot_sent"`,
	} {
		plan := "steps:\n  - {at: 0s, for: 1s, fault: kill, " + step + "}\n"
		_, err := Catalog{}.ReadPlan(strings.NewReader(plan), time.Minute, 3, untraced{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", step, err, want)
		}
	}
}

func TestAStepWatchesItsWindowWhileTheHealThatOpensItGoesOn(t *testing.T) {
	waiting := &stepState{step: Step{During: snapshotWindow}}
	a := agenda{maxOpen: 1,
		steps: []*stepState{{stage: healing}, waiting}}
	if a.waitsForOtherSteps(waiting) {
		t.Error("the step waits until the heal has ended")
	}
}
