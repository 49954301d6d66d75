package nemesis

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// maintained is a system with maintenance work, and maintainer an Admin that starts it.
type maintained struct{ sut.System }

func (maintained) Maintenance() []string { return []string{"sweep"} }

func (maintained) Maintain(context.Context, sut.Node, string) error { return nil }

type maintainer struct {
	Admin
	asked chan sut.NodeID
}

func (m maintainer) Maintain(_ context.Context, id sut.NodeID, work string) error {
	if work == "sweep" {
		m.asked <- id
	}
	return nil
}

func TestMaintenanceIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		f := mustConfigure(t, "maintenance")
		if err := Suits(f, struct{ sut.System }{env.System}); err == nil {
			t.Error("a system without maintenance work supports the fault")
		}
		asked := make(chan sut.NodeID)
		env.System, env.Admin = maintained{env.System}, maintainer{env.Admin, asked}
		if err := Suits(f, env.System); err != nil {
			t.Error(err)
		}
		var eff Effect
		done := make(chan error)
		go func() {
			var err error
			eff, err = f.Inject(t.Context(), env, Step{ID: 1, Target: "n2"})
			done <- err
		}()
		if id := <-asked; id != "n2" {
			t.Errorf("%s was asked, want n2", id)
		}
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		<-asked
		go func() {
			_, err := eff.Undo(t.Context())
			done <- err
		}()
		for {
			select {
			case <-asked: // a last request was on its way
			case err := <-done:
				if err != nil || !env.majorityWorks() {
					t.Errorf("healed: %v; held nodes: %v", err, heldNow(env))
				}
				return
			}
		}
	})
}

// unreachable is a maintainer that cannot reach some nodes.
type unreachable struct {
	Admin
	down []sut.NodeID
}

func (w unreachable) Maintain(_ context.Context, id sut.NodeID, _ string) error {
	if slices.Contains(w.down, id) {
		return sut.Failed(errors.New("connection refused"))
	}
	return nil
}

func TestMaintenanceSkipsNodesThatAreDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		env.System = maintained{env.System}
		for _, c := range []struct{ down, want []sut.NodeID }{
			{nil, []sut.NodeID{"n1", "n2", "n3"}},
			{[]sut.NodeID{"n1"}, []sut.NodeID{"n2", "n3"}},
			{[]sut.NodeID{"n1", "n2", "n3"}, nil},
		} {
			env.Admin = unreachable{env.Admin, c.down}
			eff, err := aimed(maintain(""))(t.Context(), env, Step{ID: 1, Target: All})
			if !slices.Equal(eff.Nodes, c.want) || Skipped(err) != (c.want == nil) {
				t.Errorf("%v are down: %v did it, %v; want %v", c.down, eff.Nodes, err, c.want)
			}
		}
	})
}

type twoWorks struct{ maintained }

func (twoWorks) Maintenance() []string { return []string{"sweep", "dust"} }

// tally is a maintainer that records the work that was done.
type tally struct {
	unreachable
	done map[string]bool
}

func (a tally) Maintain(ctx context.Context, id sut.NodeID, work string) error {
	err := a.unreachable.Maintain(ctx, id, work)
	if err == nil {
		a.done[string(id)+" "+work] = true
	}
	return err
}

func TestMaintenanceDoesEachWorkOnEachNodeThatIsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, done := up(t, 3), map[string]bool{}
		env.System = twoWorks{maintained{env.System}}
		env.Admin = tally{unreachable{env.Admin, []sut.NodeID{"n1"}}, done}
		n := injectAll(t, env, Step{ID: 1, Fault: "maintenance", Target: All})
		time.Sleep(5 * time.Second)
		if n.Heal(t.Context()); len(done) != 4 {
			t.Errorf("got %v, want both works on n2 and n3", done)
		}
	})
}
