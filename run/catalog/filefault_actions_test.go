package catalog

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
)

// operated is a cluster whose nodes record their actions. The command "fail" fails, "hang" never
// ends, and "wreck" also keeps the nodes from responding.
type operated struct {
	cluster.Cluster
	actor
	done    []string
	wrecked bool
}

func (o *operated) Host(id sut.NodeID) cluster.Host {
	return operatedHost{Host: o.Cluster.Host(id), of: o}
}

func (o *operated) Status(context.Context, sut.NodeID) (sut.Status, error) {
	if o.wrecked {
		return sut.Status{}, errors.New("no response")
	}
	return sut.Status{}, nil
}

type operatedHost struct {
	cluster.Host
	onlyPod
	of *operated
}

// onlyPod has the other methods of a pod.
type onlyPod struct{ cluster.Pod }

func (h operatedHost) Thaw(context.Context) error { return nil }

func (h operatedHost) Terminate(ctx context.Context, _ time.Duration) error {
	return h.Signal(ctx, cluster.Term)
}

func (h operatedHost) Act(ctx context.Context, a action.Action) error {
	if state, _ := h.State(ctx); a.Offline != (state == cluster.Gone) {
		return fmt.Errorf("the node is %s", state)
	}
	text := a.Signal + strings.Join(a.CommandLine(nil, nil), "")
	h.of.done, h.of.wrecked = append(h.of.done, text), text == "wreck"
	switch {
	case a.Kind == action.Start:
		return h.Start(ctx)
	case text == "hang":
		<-ctx.Done()
		return ctx.Err()
	case text == "fail" || text == "wreck":
		return sut.Failed(errors.New("failed"))
	}
	return nil
}

// operate returns a fault with the given actions, and a cluster for it.
func operate(t *testing.T, inject, undo string) (nemesis.Fault, *nemesis.Env, *operated) {
	t.Helper()
	c, err := Catalog{}.For(openFile(t, fmt.Sprintf(
		"%s\nfaults: {f: {harms: [ends_process], inject: [%s], undo: [%s]}}", bareFile, inject, undo)))
	store := fake.New(fake.Behaviour{})
	nodes, upErr := store.Up(t.Context(), cluster.Spec{Nodes: 3, System: store})
	if err != nil || upErr != nil {
		t.Fatal(err, upErr)
	}
	o := &operated{Cluster: nodes}
	return c.customFaults[0], &nemesis.Env{Cluster: o, System: store, Admin: o}, o
}

func TestNodesRunAgainAfterAListOfActions(t *testing.T) {
	const stop = "{stop: TERM}, "
	for name, tc := range map[string]struct {
		inject, undo, want string
		doubt, unhealed    bool
	}{
		"nodes take turns": {stop + `{exec: "{{.Node.ID}}"}, {start: {extra_args: x}}, {signal: HUP}`,
			"", "n1 x HUP n2 x HUP", false, false},
		"undo finds the node stopped": {stop + "{exec: a}", "{exec: b}", "a a b b", false, false},
		"a failure ends everything":   {stop + "{exec: fail}, {exec: a}", "", "fail", true, false},
		"a command hangs":             {stop + "{exec: hang}", "", "hang", true, false},
		"a failure wrecks the data":   {stop + "{exec: wreck}", "", "wreck", true, true},
		"undo fails":                  {stop + "{exec: a}", "{exec: fail}", "a a fail fail", false, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, env, o := operate(t, tc.inject, tc.undo)
				noted := false
				env.Note = func(f string, _ sut.NodeID, _ any) { noted = noted || f == action.DataInDoubt }
				eff, err := f.Inject(t.Context(), env, nemesis.Step{Target: "n1+n2"})
				if (err != nil) != tc.doubt || noted != tc.doubt {
					t.Fatalf("inject: got %v; the data is in doubt: %t", err, noted)
				}
				if _, err := eff.Undo(t.Context()); (err != nil) != tc.unhealed {
					t.Errorf("undo: got %v", err)
				}
				if got := strings.Join(o.done, " "); got != tc.want {
					t.Errorf("got the actions %q, want %q", got, tc.want)
				}
				for _, n := range o.Nodes() {
					if state, _ := o.Host(n.ID).State(t.Context()); state != cluster.Running {
						t.Errorf("%s is %s after the heal", n.ID, state)
					}
				}
			})
		})
	}
}

func TestAFaultSaysWhetherItStopsNodes(t *testing.T) {
	for _, tc := range []struct {
		inject, undo string
		want         bool
	}{
		{"{signal: HUP}", "", false},
		{"{stop: KILL}", "", true},
		{"{signal: HUP}", "{stop: TERM}, {start: {}}", true},
	} {
		synctest.Test(t, func(t *testing.T) {
			f, env, _ := operate(t, tc.inject, tc.undo)
			plan := nemesis.Schedule{Steps: []nemesis.Step{{ID: 1, Fault: "f", Target: "n1", Custom: f}}}
			n, err := nemesis.New(env, plan, 0, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			op, _ := n.Next(0, 0)
			if got := strings.Contains(string(op.Value), `"stops":true`); got != tc.want {
				t.Errorf("inject [%s], undo [%s]: got the record %s", tc.inject, tc.undo, op.Value)
			}
		})
	}
}

func TestActionsLeaveANodeToTheFaultThatHoldsIt(t *testing.T) {
	for name, want := range map[string]cluster.State{"kill": cluster.Gone, "pause": cluster.Stopped} {
		synctest.Test(t, func(t *testing.T) {
			ctx, step := t.Context(), nemesis.Step{Fault: name, Target: "n1"}
			f, env, o := operate(t, "{exec: a}", "{stop: KILL}, {start: {}}")
			eff, err := f.Inject(ctx, env, step)
			_, otherErr := nemesis.Schedule{Steps: []nemesis.Step{step}}.Faults()[0].Inject(ctx, env, step)
			if err != nil || otherErr != nil {
				t.Fatal(err, otherErr)
			}
			if _, err := f.Inject(ctx, env, step); !nemesis.Skipped(err) {
				t.Errorf("during %s: got %v, want a skip", name, err)
			}
			_, err = eff.Undo(ctx)
			if got, _ := o.Host("n1").State(ctx); got != want || err == nil {
				t.Errorf("undo during %s: got %s and %v, want %s and an error", name, got, err, want)
			}
		})
	}
}
