package run

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run/apicheck"
	"github.com/raftcheck/raftcheck/run/story"
)

func TestAFaultMeetsOneWrite(t *testing.T) {
	for _, fault := range []string{
		"{fault: pause, target: leader, for: 300ms, meets: follower}",
		"{fault: partition-leader, target: leader, for: 2s, meets: leader}",
		"{fault: partition-majority, target: follower, for: 1s, meets: follower}",
	} {
		name := strings.TrimSuffix(strings.Fields(fault)[1], ",")
		text := "  - {send: add}\n  - " + fault + "\n  - {send: add, with: {unique: 7}}\n  - {heal: " +
			name + "}\n  - compare\n"
		s := &listStore{}
		spec := storySpec(t, s, text)
		res := runList(t, s, spec)
		h := historyOf(t, res)
		f := h.Faults()[0]
		var nodes []string // that got a write during the fault
		for op := range h.Ops.All() {
			if op.Type == history.Invoke && api.IsStep(&op) && f.From <= op.Time && op.Time < f.To {
				nodes = append(nodes, op.Node)
			}
		}
		if len(nodes) != 1 || slices.Contains(f.Nodes, nodes[0]) == (name == "pause") {
			t.Errorf("%s on %v: the writes went to %v", fault, f.Nodes, nodes)
		}
		if late := f.To - f.From - spec.Schedule.FaultSteps()[0].For; late > 100*time.Millisecond {
			t.Errorf("%s was healed %v late", fault, late)
		}
		repeated := story.FromHistory(h, *spec.Schedule, s.api(), 0)
		if diff := cmp.Diff(outline(repeated), outline(*spec.Schedule)); diff != "" ||
			!strings.Contains(story.Text(repeated), "meets: ") || res.Checked.Verdict != check.Valid {
			t.Errorf("%s: got %v, and another story (-got +want):\n%s", fault, res.Checked.Verdict, diff)
		}
	}
}

func TestOnlyAStoryHasStepsToReproduce(t *testing.T) {
	isWrong := func(s *listStore, c listCall) bool { return c.node == "n3" && s.had("pause leader") }
	s := wrongIf("last", isWrong, 0, nil)
	spec := listSpec(t, s, api.Workload, 3)
	if err := spec.PlanPasts(func(string) bool { return false }); err != nil {
		t.Fatal(err)
	}
	res := runList(t, s, spec)
	metWrite := slices.ContainsFunc(slices.Collect(historyOf(t, res).Ops.All()),
		func(op history.Op) bool { return api.IsStep(&op) })
	if res.Checked.Verdict != check.Invalid || !metWrite || res.Report.Steps != nil {
		t.Errorf("got %v, and the steps %q; a fault met a write: %v", res.Checked.Verdict,
			res.Report.Steps, metWrite)
	}
}

func TestForwardedReadsMustAgreeWithTheLeader(t *testing.T) {
	errNoLeader := errors.New("no leader")
	const cutOff = "[{send: add}, {fault: partition-majority, target: follower, for: 3s}, {send: add}]"
	for _, c := range []struct {
		name       string
		onFollower func(listCall) (any, error)
		want       []string
	}{
		{"they forward it wrongly", func(c listCall) (any, error) {
			if !c.hasLeader {
				return nil, errNoLeader
			}
			return "wrong", nil
		}, []string{"responses differ: size"}},
		{"they answer it from old state", func(listCall) (any, error) { return "old", nil }, nil},
		{"they refuse it", func(listCall) (any, error) { return nil, errRefused }, nil},
		{"they fail it", func(listCall) (any, error) { return nil, errNoLeader }, nil},
	} {
		s := &listStore{respond: func(_ *listStore, call listCall) (any, error) {
			if call.Name == "size" && !call.isLeader {
				return c.onFollower(call)
			}
			return call.correct, nil
		}}
		res := runList(t, s, storySpec(t, s, cutOff))
		if diff := cmp.Diff(failuresOf(res), c.want); diff != "" {
			t.Errorf("%s (-got +want):\n%s", c.name, diff)
		}
	}
}

func TestAReferenceRunGoesOnAfterNodesDiffer(t *testing.T) {
	res := runFixedPlan(t, wrongIf("version", func(s *listStore, c listCall) bool {
		return c.node == "n3" && s.had("partition-leader leader")
	}, "lost", nil))
	h, err := history.ReadFile(filepath.Join(res.Dir, store.HistoryFile))
	if err != nil {
		t.Fatal(err)
	}
	script, err := apicheck.Script(h)
	if err != nil || len(script.Steps) == 0 || script.Cut.Reason != "" {
		t.Fatalf("got %d steps, the cut %q and the error %v", len(script.Steps), script.Cut, err)
	}
	if first, last := script.Steps[0], script.Steps[len(script.Steps)-1]; first.Diverged != "" ||
		last.Diverged != "version" {
		t.Errorf("got %q and %q, want only the last step to depend on the read version", first.Diverged,
			last.Diverged)
	}
}
