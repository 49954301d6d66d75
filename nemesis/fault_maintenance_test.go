package nemesis

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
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

type twoWorks struct{ maintained }

func (twoWorks) Maintenance() []string { return []string{"sweep", "dust"} }

// tally is a maintainer that records the work of the nodes that run.
type tally struct {
	Admin
	env  *Env
	mu   sync.Mutex
	done map[string]bool
}

func upTallied(t *testing.T) (*Env, map[string]bool) {
	env, done := up(t, 3), map[string]bool{}
	env.System = twoWorks{maintained{env.System}}
	env.Admin = &tally{Admin: env.Admin, env: env, done: done}
	return env, done
}

func (a *tally) Maintain(ctx context.Context, id sut.NodeID, work string) error {
	switch a.env.faults.stateOf(id).process {
	case cluster.Kill:
		return sut.Failed(errors.New("connection refused"))
	case cluster.Stop:
		<-ctx.Done()
		return ctx.Err()
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.done[string(id)+" "+work] = true
	return nil
}

func TestMaintenanceDoesEachWorkOnEachNodeThatIsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, fault := range []string{"kill", "pause"} {
			env, done := upTallied(t)
			n := injectAll(t, env, Step{ID: 1, Fault: fault, Target: "n1"},
				Step{ID: 2, Fault: "maintenance", Target: All, KeepMajority: true})
			if time.Sleep(5 * time.Second); !env.majorityWorks() {
				t.Errorf("%s: no majority has to work", fault)
			}
			if n.Heal(t.Context()); len(done) != 4 {
				t.Errorf("%s: got %v, want both works on n2 and n3", fault, done)
			}
		}
	})
}

func TestMaintenanceGoesOnWhenItsNodeComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env, done := upTallied(t)
		killed := injectAll(t, env, Step{ID: 1, Fault: "kill", Target: "n1"})
		eff, err := mustConfigure(t, "maintenance").Inject(t.Context(), env, Step{ID: 2, Target: "n1"})
		if err == nil || Skipped(err) {
			t.Errorf("got %v, want an error that is no skip", err)
		}
		killed.Heal(t.Context())
		time.Sleep(5 * time.Second)
		if _, err := eff.Undo(t.Context()); err != nil || len(done) != 2 {
			t.Errorf("got %v, %v; want both works on n1", done, err)
		}
	})
}
