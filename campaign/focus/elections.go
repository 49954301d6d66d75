package focus

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/nemesis"
)

// elections returns the times of the plan at which another node was first seen as the leader.
func elections(h *history.History, workStart time.Duration) (times []time.Duration) {
	leaders := map[string]string{} // by Raft group
	for op := range h.Ops.Others() {
		var status sut.Status
		if op.Process != history.Observer || op.F != "status" ||
			json.Unmarshal(op.Value, &status) != nil ||
			!topology.Leads(topology.RoleOf(op.Node, string(status.Leader))) {
			continue
		}
		if leader := leaders[op.Group]; leader != "" && leader != op.Node {
			times = append(times, op.Time-workStart)
		}
		leaders[op.Group] = op.Node
	}
	return times
}

// nearElection is how close to an election a fault must begin to be tied to it. Nodes are polled,
// so an election may be seen only after a fault that followed it.
const nearElection = 400 * time.Millisecond

// tieToElections makes the steps that began near an election wait for the next change of the
// leader. The first step keeps its time, since it causes the election. ok is false if no step has
// changed.
func tieToElections(steps []nemesis.Step, elections []time.Duration) (_ []nemesis.Step, ok bool) {
	steps = slices.Clone(steps)
	for i := 1; i < len(steps); i++ {
		step := steps[i]
		near := func(t time.Duration) bool { return (step.At - t).Abs() < nearElection }
		if step.On != "" || !slices.ContainsFunc(elections, near) {
			continue
		}
		// With a share of 1 and a single event, nothing is left to chance.
		tied := nemesis.Schedule{Steps: []nemesis.Step{step}}.
			On([]string{"leader_changed"}, 1, rand.New(rand.NewPCG(0, 0))).Steps[0]
		if tied.On == "" { // this kind of fault does not wait for events
			continue
		}
		if step.Target != nemesis.Leader {
			tied.Target = step.Target
		}
		tied.At = max(step.At-2*nearElection, steps[i-1].At)
		tied.For += step.At - tied.At
		steps[i], ok = tied, true
	}
	return steps, ok
}
