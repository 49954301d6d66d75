package nemesis

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Choices holds the random choices of a fault, such as nodes or the delay of links, by name. In a
// combined fault the number of the part precedes the name, as in "1/nodes". The history contains
// them, so that a run can be repeated exactly.
type Choices map[string]json.RawMessage

// chooser makes the random choices of a step. It derives them from the step's seed, unless the step
// contains the choice of an earlier run.
type chooser struct {
	step Step
	rng  *rand.Rand
	log  *choiceLog
}

// chooser returns a chooser for a step or a part of a step.
func (e *Env) chooser(step Step) *chooser { return &chooser{step, step.rng(), &e.choices} }

// choose returns the step's choice with the given name, and logs it for the history. It reuses the
// value from an earlier run if the step has one, and calls generate otherwise.
func choose[T any](c *chooser, name string, generate func(rng *rand.Rand) T) T {
	key := strings.TrimPrefix(c.step.Part+"/"+name, "/")
	var v T
	if raw, ok := c.step.Chosen[key]; !ok || json.Unmarshal(raw, &v) != nil {
		v = generate(c.rng)
	}
	c.log.add(c.step.ID, key, v)
	return v
}

// choiceLog holds the choices of steps until they are written to the history.
type choiceLog struct {
	mu     sync.Mutex
	byStep map[int]Choices // guarded by mu
}

func (l *choiceLog) add(step int, key string, v any) {
	raw, err := json.Marshal(v)
	if err != nil {
		panic("nemesis: encode a choice as JSON: " + err.Error())
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byStep == nil {
		l.byStep = map[int]Choices{}
	}
	if l.byStep[step] == nil {
		l.byStep[step] = Choices{}
	}
	l.byStep[step][key] = raw
}

// take returns the choices of a step since the last call, nil for none.
func (l *choiceLog) take(step int) Choices {
	l.mu.Lock()
	defer l.mu.Unlock()
	choices := l.byStep[step]
	delete(l.byStep, step)
	return choices
}

// nodesChoice is the key in [Choices] of the nodes that a target was resolved to.
const nodesChoice = "nodes"

// Repeat returns a schedule whose steps make the same choices as in the run h, except for nodes,
// which are resolved by their roles again. The histories of older versions contain no choices;
// their steps derive them from their seeds again.
func (s Schedule) Repeat(h *history.History) Schedule { return s.repeat(h, false) }

// Exactly is [Schedule.Repeat] with the same nodes, whatever their roles are now. The histories of
// older versions contain no choices, so for them Exactly pins the targets to the recorded nodes, as
// in leader=n3 or minority=n1+n4. Steps of scenarios, and faults that wait for something or change
// members, resolve their nodes again in any case.
func (s Schedule) Exactly(h *history.History) Schedule { return s.repeat(h, true) }

func (s Schedule) repeat(h *history.History, exactly bool) Schedule {
	injected := map[int]Value{}
	for op := range h.Ops.Others() {
		var v Value
		endsAction := op.Process == history.Nemesis && op.Type != history.Invoke && op.F != "heal"
		if endsAction && json.Unmarshal(op.Value, &v) == nil && v.Action == "inject" {
			injected[v.Step] = v
		}
	}
	steps := slices.Clone(s.Steps)
	for i, step := range s.Steps {
		if !step.IsFault() {
			continue
		}
		recorded := injected[step.ID]
		f, err := step.configuredFault()
		def := definitionOf(f)
		dependsOnRun := step.hasTrigger() || step.Policy().KeepsOrder || def.reactive
		sameNodes := exactly && err == nil && !dependsOnRun && !def.changesMembersOrLeader
		step.Chosen = recorded.Chosen.clone(!sameNodes)
		hasOnlyNodes := recorded.Chosen == nil && len(recorded.Nodes) > 0
		if sameNodes && hasOnlyNodes && isVariableRole(step.Target) {
			step.Target = step.Target.pinnedTo(recorded.Nodes)
		}
		steps[i] = step
	}
	s.Steps = steps
	return s
}

// clone returns a copy of c. If dropNodes is set, the copy omits the choices of nodes.
func (c Choices) clone(dropNodes bool) Choices {
	var kept Choices
	for name, raw := range c {
		if dropNodes && (name == nodesChoice || strings.HasSuffix(name, "/"+nodesChoice)) {
			continue
		}
		if kept == nil {
			kept = Choices{}
		}
		kept[name] = raw
	}
	return kept
}
