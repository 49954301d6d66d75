package story

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/nemesis"
)

// maxEntries bounds a story from a history, so that its file stays below the limit for YAML.
const maxEntries = 3000

// FromHistory returns the writes, faults and checkpoints of a history in the order in which they
// ended. Unless until is 0, it stops after the first checkpoint that began at that time or later.
// planned has the parameters of the faults. It omits checkpoints during a fault, and writes that d
// does not describe. The result is empty if it would have no writes, or too many entries.
func FromHistory(
	h *history.History, planned nemesis.Schedule, d *api.Description, until time.Duration,
) nemesis.Schedule {
	r := recorder{planned: planned, description: d, names: map[pooledID]string{},
		counts: map[string]int{}, isDown: map[string]bool{}, isFutile: map[history.Process]bool{},
		inFlight: map[history.Process]int{}}
	for op := range h.Ops.All() {
		switch {
		case op.Type == history.Invoke:
			r.isFutile[op.Process] = r.isDown[op.Node]
			if r.awaitsMeeting && api.IsStep(&op) {
				r.awaitsMeeting, r.inFlight[op.Process] = false, len(r.story)
			}
		case op.Process == history.Nemesis:
			r.addFault(&op)
		case op.Process.IsClient():
			r.addWrite(&op)
		case op.F == "exit":
			r.disturbed = true
		case op.F == "status" && topology.ClaimsToLead(op.Value):
			r.leader = op.Node
		case op.F == api.CheckpointObservation && len(r.active) == 0:
			var checkpoint api.Checkpoint
			if json.Unmarshal(op.Value, &checkpoint) != nil {
				continue
			}
			r.story = append(r.story, clientAction(api.Step{Compare: true}))
			if until > 0 && checkpoint.Began >= until {
				return r.finish()
			}
		}
	}
	return r.finish()
}

// recorder builds a story from the lines of a history.
type recorder struct {
	story       []action
	planned     nemesis.Schedule
	description *api.Description
	leader      string
	active      []*nemesis.Step
	// disturbed says that no write was served since the latest injection, heal or exit.
	disturbed bool
	// isDown marks the nodes that have served no write since an error, or since a fault hit them.
	// isFutile marks the clients whose current operation went to such a node.
	isDown   map[string]bool
	isFutile map[history.Process]bool
	// awaitsMeeting says that the next step's write meets the latest fault. inFlight has the place of
	// such a write in the story, since its response may follow the heal.
	awaitsMeeting bool
	inFlight      map[history.Process]int
	names         map[pooledID]string
	counts        map[string]int // by pool, the number of names
}

// pooledID is an ID that a response has added to a pool.
type pooledID struct{ pool, id string }

func (r *recorder) finish() nemesis.Schedule {
	r.heal(func(*nemesis.Step) bool { return true })
	if !slices.ContainsFunc(r.story, action.IsWrite) || len(r.story) > maxEntries {
		return nemesis.Schedule{}
	}
	return scheduleOf(r.story).Number()
}

// heal adds the heals of the active faults that match.
func (r *recorder) heal(matches func(*nemesis.Step) bool) {
	for _, fault := range slices.Backward(r.active) {
		if matches(fault) {
			r.story = append(r.story, action{fault, true})
		}
	}
	r.active = slices.DeleteFunc(r.active, matches)
}

func (r *recorder) addFault(op *history.Op) {
	var v nemesis.Value
	if json.Unmarshal(op.Value, &v) != nil {
		return
	}
	r.disturbed, r.awaitsMeeting = true, v.Meets != "" && v.Outcome == nemesis.Installed
	for _, node := range v.Nodes {
		r.isDown[string(node)] = true
	}
	i := slices.IndexFunc(r.planned.Steps, func(s nemesis.Step) bool { return s.ID == v.Step })
	switch {
	case v.Action == "heal": // the final heal has no step
		r.heal(func(s *nemesis.Step) bool { return v.Step == 0 || s.ID == v.Step })
	case i >= 0 && v.Outcome != nemesis.SkippedFault:
		p := r.planned.Steps[i]
		fault := &nemesis.Step{ID: p.ID, Fault: p.Fault, Target: p.Target, Meets: p.Meets,
			For:    max(p.For, pause).Round(pause),
			Params: maps.Clone(p.Params), Chosen: p.Chosen, Custom: p.Custom}
		// The order of the story decides when a fault begins, so no event can choose its time or target.
		delete(fault.Params, "when")
		if fault.Target == nemesis.Struck {
			fault.Target = nemesis.Leader
		}
		r.story = append(r.story, action{Step: fault})
		r.active = append(r.active, fault)
	}
}

func (r *recorder) addWrite(op *history.Op) {
	result, isRequest := api.ResultOf(op)
	t, isWrite := r.description.Write(result.Name)
	isCalm := len(r.active) == 0 && !r.disturbed
	if !isRequest || !isWrite {
		return
	}
	r.isDown[op.Node] = op.Type != history.Ok
	// Omit a write that was lost while the cluster was disturbed. A story would send it to the leader,
	// which would apply it.
	wasLost := op.Type == history.Fail || op.Type == history.Info && r.isFutile[op.Process]
	place, metFault := r.inFlight[op.Process]
	delete(r.inFlight, op.Process)
	if wasLost && !isCalm && !metFault {
		return
	}
	r.disturbed = r.disturbed && op.Type != history.Ok
	step := api.Step{Send: result.Name, With: map[string]json.RawMessage{},
		WasRefused: result.Refused}
	if isCalm && !metFault && r.leader != "" && op.Node != r.leader {
		step.To = api.Follower
	}
	for _, p := range t.Params {
		arg, isGiven := result.Args[p.Name]
		if name := r.names[pooledID{p.Pool, string(arg)}]; name != "" {
			step.With[p.Name] = api.Quote("$" + name)
		} else if isGiven {
			step.With[p.Name] = api.Literal(arg)
		}
	}
	for _, pool := range t.Captures {
		for _, id := range result.Captured[pool] {
			r.counts[pool]++
			name := pool + strconv.Itoa(r.counts[pool])
			step.As = append(step.As, name)
			r.names[pooledID{pool, string(id)}] = name
		}
	}
	if op.Type != history.Ok && !metFault || result.Refused {
		step.Accepted = new(0)
	}
	if !metFault {
		place = len(r.story)
	}
	r.story = slices.Insert(r.story, place, clientAction(step))
}
