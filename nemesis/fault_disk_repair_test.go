package nemesis

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

type promising struct {
	sut.System
	needed bool
}

func (r promising) Promises() sut.Promises { return sut.Promises{RestartAfterDiskError: r.needed} }

func TestSurvivorOfADiskErrorIsRestartedOnlyIfNeeded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, fault := range []string{"disk-full", "disk-eio", "disk-read"} {
			step := Wishes{Nodes: 3}.Step(mustConfigure(t, fault), time.Second, rand.New(rand.NewPCG(1, 1)))
			generated, err := step.configuredFault()
			if err != nil {
				t.Fatal(err)
			}
			for _, c := range []struct{ needed, exits bool }{{}, {needed: true}, {exits: true}} {
				env, _ := upWithFailpoints(t)
				noted := false
				env.System = promising{env.System, c.needed}
				env.Note = func(string, sut.NodeID, any) { noted = true }
				eff, err := generated.Inject(t.Context(), env, Step{ID: 1, Target: "n2"})
				if err != nil {
					t.Fatal(err)
				}
				if c.exits {
					time.AfterFunc(time.Second, func() {
						_ = env.Cluster.Host("n2").Signal(t.Context(), cluster.Kill)
					})
				}
				env.faults.startRecording(1)
				_, err = eff.Undo(t.Context())
				_, did := env.faults.stopRecording(1)
				if killed := did["n2"].hasNoProcess(); err != nil || killed != c.needed || noted == killed {
					t.Errorf("%s, %+v: killed %t, noted %t, error %v", fault, c, killed, noted, err)
				}
				time.Sleep(2 * time.Second)
				if err := checkProcess(t.Context(), env, "n2", cluster.Running); err != nil {
					t.Errorf("%s, %+v: %v", fault, c, err)
				}
			}
		}
	})
}

// A regression file of an earlier release has no parameter. Without the restart it would pass.
func TestWrittenStepRestartsTheSurvivor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, fault := range []string{"disk-full", "disk-eio", "disk-read"} {
			for _, params := range []Params{nil, {"survivor": "restart"}} {
				env, _ := upWithFailpoints(t)
				n := injectAll(t, env, Step{ID: 1, Fault: fault, Target: "n2", Params: params})
				env.faults.startRecording(1)
				n.Heal(t.Context())
				if _, did := env.faults.stopRecording(1); !did["n2"].hasNoProcess() {
					t.Errorf("%s with %v: n2 was not restarted", fault, params)
				}
			}
		}
	})
}
