package catalog

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
)

const fileWithFault = bareFile + `
faults:
  failpoint:
    harms: [ends_process]
    inject: {command: [a]}
    verify: {command: [b]}
    undo: {command: [c]}
`

// actor carries out the actions of a fault.
type actor struct {
	nemesis.Admin
	act func(id sut.NodeID, action string) error
}

func (a actor) Maintain(_ context.Context, id sut.NodeID, task string) error {
	return a.act(id, strings.TrimPrefix(task, "faults.failpoint."))
}

func TestAFaultOfAFile(t *testing.T) {
	refusal, timeout := sut.Failed(errors.New("refused")), errors.New("timeout")
	for name, tc := range map[string]struct {
		harms          string
		inject, verify error
		exits          bool
		want           string // the outcome of the injection
	}{
		"is verified":                   {"ends_process", nil, nil, false, "installed"},
		"is verified by the exit":       {"ends_process", nil, refusal, true, "installed"},
		"is not verified by a crash":    {"slows_node", nil, refusal, true, "unknown"},
		"is never seen to be in effect": {"ends_process", nil, refusal, false, "unknown"},
		"gets no answer":                {"ends_process", timeout, nil, false, "unknown"},
		"is refused":                    {"ends_process", refusal, nil, false, "skipped"},
	} {
		t.Run(name, func(t *testing.T) {
			c, err := Catalog{}.For(openFile(t, strings.Replace(fileWithFault, "ends_process", tc.harms, 1)))
			if err != nil {
				t.Fatal(err)
			}
			synctest.Test(t, func(t *testing.T) {
				ctx, store, undone := t.Context(), fake.New(fake.Behaviour{}), 0
				nodes, err := store.Up(ctx, cluster.Spec{Nodes: 3, System: store})
				if err != nil {
					t.Fatal(err)
				}
				act := func(id sut.NodeID, action string) error {
					switch state, _ := nodes.Host(id).State(ctx); {
					case state == cluster.Gone:
						return refusal
					case action == "inject" && tc.exits:
						return nodes.Host(id).Signal(ctx, cluster.Kill)
					case action == "undo":
						undone++
					}
					return map[string]error{"inject": tc.inject, "verify": tc.verify}[action]
				}
				env := &nemesis.Env{Cluster: nodes, System: store, Admin: actor{act: act}}
				eff, err := c.customFaults[0].Inject(ctx, env, nemesis.Step{Target: "n2"})
				got := "unknown"
				if nemesis.Skipped(err) {
					got = "skipped"
				} else if err == nil && eff.Evidence != nil {
					got = "installed"
				}
				if got != tc.want || (eff.Undo == nil) != (got == "skipped") {
					t.Fatalf("got %s (%v) with %+v, want %s", got, err, eff, tc.want)
				}
				for i := 0; i < 2 && eff.Undo != nil; i++ {
					if _, err := eff.Undo(ctx); err != nil || undone != 1 {
						t.Errorf("undo: got %v and %d actions, want one action", err, undone)
					}
				}
			})
		})
	}
}

func TestASavedPlanFindsTheFaultOfAFile(t *testing.T) {
	c, err := Catalog{}.For(openFile(t, fileWithFault))
	if err != nil {
		t.Fatal(err)
	}
	plan, err := c.Faults().Bind(nemesis.Schedule{Steps: []nemesis.Step{{Fault: "failpoint"}}})
	if err != nil || len(plan.Faults()) != 1 {
		t.Errorf("got the faults %v, %v", plan.Faults(), err)
	}
}

func TestAFaultOfAFileIsRefusedWithItsPosition(t *testing.T) {
	for _, tc := range []struct{ old, new, want string }{
		{"harms: [ends_process]", "", `needs the key "harms"`},
		{"ends_process", "end_process", "want any of ends_process, "},
		{"ends_process", "changes_members", "only built-in faults can change the members"},
		{"failpoint", "kill", "another fault has this name"},
		{"harms:", "targets: [boss]\n    harms:", "want one or more of leader"},
	} {
		_, err := Catalog{}.For(openFile(t, strings.Replace(fileWithFault, tc.old, tc.new, 1)))
		if err == nil || !strings.Contains(err.Error(), tc.want) ||
			!strings.HasPrefix(err.Error(), "store.yaml:") {
			t.Errorf("got %v, want a position and %q", err, tc.want)
		}
	}
}
