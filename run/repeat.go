package run

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/simulated"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/simulation"
)

// simulationObservation is the name of the observation in a history whose value is a [Simulation].
const simulationObservation = "simulation"

// Simulation is what a history keeps of a run on the runtime sim, so that it can be repeated
// exactly; see [Request.Repeats].
type Simulation struct {
	// Order is the input of the recorder. Only the same build of raftcheck can make use of it.
	Order json.RawMessage `json:"order"`
	simulation.Trail
}

// recordSimulation adds the [Simulation] to the history, if the run is one.
func (r *activeRun) recordSimulation(ctx context.Context) error {
	if r.saved == nil {
		return nil
	}
	s := Simulation{Order: r.saved}
	err := simulated.Call(context.WithoutCancel(ctx), simulation.OpTrail, nil, &s.Trail)
	if err != nil {
		return err
	}
	return r.observeAtEnd(simulationObservation, s)
}

// SimulationOf returns the simulation of a history, or nil if it has none.
func SimulationOf(h *history.History) *Simulation {
	for op := range h.Ops.Others() {
		var s Simulation
		if isSimulation(op) && json.Unmarshal(op.Value, &s) == nil {
			return &s
		}
	}
	return nil
}

func isSimulation(op history.Op) bool {
	return op.Process == history.Observer && op.F == simulationObservation
}

// WhyNotRepeatable says why a run of q, whose builds are those of the saved run, would differ from
// that run. It returns "" if it should not.
func (s *Simulation) WhyNotRepeatable(q Request) (string, error) {
	var saved savedOrder
	own, err := provision.OwnBuild(q.Machine)
	if err != nil {
		return "", err
	}
	isReadable := json.Unmarshal(s.Order, &saved) == nil && saved.Nodes != nil
	if !isReadable || saved.Nodes.Recorder.Digest != own.Digest {
		return "another build of raftcheck has made it", nil
	}
	// The user has been asked only about the programs that q names.
	was, is := saved.Plan.Config, q.Config
	if was.SystemSpec != is.SystemSpec || !maps.Equal(was.SystemOptions, is.SystemOptions) ||
		!maps.Equal(was.SystemFiles, is.SystemFiles) || was.Runtime != is.Runtime {
		return "the system file or its options have changed", nil
	}
	setup, err := SetupDigest(is, q.System)
	if err == nil && setup != saved.Setup {
		return "the Compose file, a script or the client program has changed", nil
	}
	return "", err
}

// History reads the history of a run, or returns the error of raftcheck that has spoiled the run.
func (r Result) History() (*history.History, error) {
	if r.Failure != nil {
		return nil, r.Failure
	}
	return history.ReadFile(filepath.Join(r.Dir, store.HistoryFile))
}

// Repeats returns nil if a simulated run was identical to the one of a history, which must have a
// [Simulation]. Otherwise the error says when they parted.
func (r Result) Repeats(saved *history.History) error {
	again, err := r.History()
	if err != nil {
		return err
	}
	was, is := SimulationOf(saved), cmp.Or(SimulationOf(again), &Simulation{})
	for i := range saved.Ops.Len() {
		op := saved.Ops.At(i)
		if i >= again.Ops.Len() || !reflect.DeepEqual(op, again.Ops.At(i)) {
			return fmt.Errorf("the runs parted in second %d of the simulation, and their histories at "+
				"operation %d", was.SameUntil(is.Trail)/time.Second+1, i)
		}
		if isSimulation(op) { // it has the hashes; checkers have added the rest
			break
		}
	}
	return nil
}
