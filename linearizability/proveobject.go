package linearizability

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/linearizability/internal/certify"
	"github.com/raftcheck/raftcheck/linearizability/internal/object"
	"github.com/raftcheck/raftcheck/linearizability/internal/proof"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// invalidObject is the [invalidHistory] of an object of any model. Its operations are sorted by
// their calls.
type invalidObject struct {
	model    *Model
	ops      []objectOp
	frontier *objectFrontier // nil if the object can have too many states
	stepCost int64           // what one step of a search takes from the budget for a proof
}

// queueStepCost is the cost of a step in a queue. The search for a proof hides the responses of
// dequeues, and a dequeue without a response leads to a new state for each element that it may
// take.
const queueStepCost = 200

func newInvalidObject(m *Model, ops []objectOp) *invalidObject {
	slices.SortStableFunc(ops, func(a, b objectOp) int { return cmp.Compare(a.call, b.call) })
	s := &invalidObject{model: m, ops: ops, stepCost: 1}
	if _, isQueue := m.Functions["dequeue"]; isQueue && m.rules != nil {
		s.stepCost = queueStepCost
	}
	// The frontier repeats operations any number of times, so appends would give ever longer lists.
	appends := slices.ContainsFunc(ops, func(o objectOp) bool {
		return strings.Contains(o.Arg, `append",`)
	})
	if m.accesses != nil && !appends { // otherwise there can be too many states
		s.frontier = newObjectFrontier(m, ops)
	}
	return s
}

func (s *invalidObject) size() int { return len(s.ops) }

func (s *invalidObject) at(i int32) timing {
	o := &s.ops[i]
	return timing{o.call, o.ret, o.observer, blameResult}
}

// indeterminate returns o as an operation that may or may not have taken effect.
func (o objectOp) indeterminate() objectOp {
	o.Answered, o.ret, o.Answer = false, register.Never, ""
	return o
}

func (s *invalidObject) decide(
	ctx context.Context, base, known []int32, budget register.Budget,
) (register.Decision, []int32) {
	end := int64(0)
	for _, i := range known {
		end = max(end, s.ops[i].ret)
	}
	var ops []objectOp
	var kept []int32
	for _, i := range base {
		o := s.ops[i]
		switch {
		case len(known) > 0 && known[0] == i:
			known = known[1:]
		case o.call > end || o.observer:
			continue
		default:
			o = o.indeterminate()
		}
		ops = append(ops, o)
		kept = append(kept, i)
	}
	ops, observedIndexes := s.model.dropUnobserved(ops)
	budget.Steps = max(budget.Steps/s.stepCost, 1)
	d := s.model.decide(ctx, ops, budget)
	if d.Engine != "rules" {
		d.Steps *= s.stepCost
	}
	return d.Decision, positions(kept, observedIndexes)
}

func (s *invalidObject) quickProof(int64) []int32 { return nil }

func (s *invalidObject) indeterminateSources(int64) []int32 { return nil }

func (s *invalidObject) proves(pivots []int32) bool {
	return s.frontier != nil && s.frontier.proves(pivots)
}

// core returns the pivots, the operations that they depend on, and the operations of base that add
// an element. base has already lost the indeterminate operations whose elements nobody observed.
func (s *invalidObject) core(pivots, base []int32) []int32 {
	core := slices.Clone(pivots)
	for _, i := range base {
		if s.addsElement(&s.ops[i]) {
			core = append(core, i)
		}
	}
	core = append(core, s.dependencies(pivots)...)
	slices.Sort(core)
	return slices.Compact(core)
}

func (s *invalidObject) addsElement(o *objectOp) bool {
	return s.model.addsElements && o.Arg != "null"
}

// extend adds changes that began before the step returned, the latest first, until ordered reports
// true. Then it drops those that are not needed. If there are too many, it returns core unchanged.
func (s *invalidObject) extend(
	core, _ []int32, step int32, ordered func([]int32) bool,
) []int32 {
	if len(core) >= certify.MaxIllegal/2 {
		return core
	}
	coreWith := func(more []int32) []int32 {
		return slices.Compact(slices.Sorted(slices.Values(slices.Concat(core, more, s.sources(more)))))
	}
	hasOrder := func(more []int32) bool { return ordered(coreWith(more)) }
	var candidates []int32
	for i := len(s.ops) - 1; i >= 0 && len(candidates) < certify.MaxIllegal/2; i-- {
		mayAffectStep := !s.ops[i].observer && s.ops[i].call <= s.ops[step].ret
		if !mayAffectStep || slices.Contains(core, int32(i)) {
			continue
		}
		candidates = append(candidates, int32(i))
		if hasOrder(candidates) {
			return coreWith(check.Fewest(candidates, hasOrder))
		}
	}
	return core
}

// sources returns the operations that added the elements which takers returned. Without them a
// proof would show an element from nowhere.
func (s *invalidObject) sources(takers []int32) (all []int32) {
	for i := range s.ops {
		o := &s.ops[i]
		tookElement := func(t int32) bool { return s.ops[t].Answer == o.Arg && o.call <= s.ops[t].ret }
		if s.addsElement(o) && slices.ContainsFunc(takers, tookElement) {
			all = append(all, int32(i))
		}
	}
	return all
}

func (s *invalidObject) impossible(known, maybe []int32) bool {
	var subset []objectOp
	for _, i := range known {
		subset = append(subset, s.ops[i])
	}
	for _, i := range maybe {
		subset = append(subset, s.ops[i].indeterminate())
	}
	if s.stepCost > 1 && len(maybe) > 0 { // porcupine takes seconds for dequeues without responses
		budget := register.Budget{Steps: decisionSteps() / s.stepCost, Bytes: 256 << 20}
		return s.model.decide(context.Background(), subset, budget).Answer == register.Illegal
	}
	k, in := newMachine(s.model, subset)
	return k.confirmIllegal(in)
}

// highlights returns all operations of a small core, and only the pivots of a larger core.
func (s *invalidObject) highlights(p *provenCore) []int32 {
	if len(p.core) > maxDescribed {
		return p.pivots
	}
	return p.core
}

// objectFrontier checks whether some operations prove that the whole history is impossible. It
// tracks the frontier: all states that the object can have at one time; see [proof.Object.Proves].
type objectFrontier struct {
	object proof.Object
	ops    []object.Op
	step   object.Step
	steps  int64 // the remaining budget
}

func newObjectFrontier(m *Model, ops []objectOp) *objectFrontier {
	k, in := newMachine(m, ops)
	f := &objectFrontier{ops: in, step: k.step, steps: decisionSteps()}
	next := func(next []uint32, state uint32, i int32) []uint32 {
		for _, s := range k.step(object.State(state), in[i].Class) {
			next = append(next, uint32(s))
		}
		return next
	}
	f.object = proof.Object{
		Times:    func(i int32) (call, ret int64) { return in[i].Call, in[i].Ret },
		Observes: func(i int32) bool { return in[i].Observer },
		Step:     next, Other: next,
	}
	return f
}

func (f *objectFrontier) proves(core []int32) bool {
	if len(core) == 0 {
		return false
	}
	inCore := make(map[int32]bool, len(core))
	first := register.Never
	for _, i := range core {
		inCore[i] = true
		first = min(first, f.ops[i].Call)
	}
	var others []int32
	pastClasses := map[int32]bool{} // of the operations that had returned before the core began
	for i := range f.ops {
		switch o := &f.ops[i]; {
		case inCore[int32(i)] || o.Observer:
			continue
		case o.Ret < first:
			pastClasses[o.Class] = true
		default:
			others = append(others, int32(i))
		}
	}
	return f.object.Proves(core, others, f.reachable(pastClasses), &f.steps)
}

// reachable returns the states that operations of the given classes ([object.Op.Class]) can lead to
// from the initial state, 0. If there are too many states, it gives up by setting the budget to
// zero, so that no proof is accepted. It also gives up if reaching a state takes many more
// operations than there are classes: appends lead to ever longer lists, and the time to compute
// them grows with the square of their number.
func (f *objectFrontier) reachable(classes map[int32]bool) []uint32 {
	deepest := len(classes) + 64
	depth := map[object.State]int{0: 0} // how many operations lead to each state
	all := []uint32{0}
	for at := 0; at < len(all) && f.steps > 0; at++ {
		from := object.State(all[at])
		if len(all) > limit.ReachableStates.Value() || depth[from] > deepest {
			f.steps = 0
		}
		for class := range classes {
			f.steps--
			for _, s := range f.step(from, class) {
				if _, known := depth[s]; !known {
					depth[s] = depth[from] + 1
					all = append(all, uint32(s))
				}
			}
		}
	}
	return all
}

// dependencies returns the operations of core and, transitively, those that they depend on: for
// each value that was read, the last write of that value that had begun.
func (s *invalidObject) dependencies(core []int32) []int32 {
	if s.model.accesses == nil {
		return nil
	}
	writers := map[string][]int32{}
	for i := range s.ops {
		_, written := s.model.accesses(&s.ops[i].Operation)
		for _, value := range written {
			writers[value] = append(writers[value], int32(i))
		}
	}
	return proof.TransitiveClosure(core, func(i int32, add func(int32)) {
		found, _ := s.model.accesses(&s.ops[i].Operation)
		for _, value := range found {
			for _, w := range slices.Backward(writers[value]) {
				if w != i && s.ops[w].call <= s.ops[i].ret {
					add(w)
					break
				}
			}
		}
	})
}

// lockAccesses treats an acquire as a write of "held", and a release as a read of "held".
func lockAccesses(op *Operation) (read, written []string) {
	if op.F == "release" {
		return []string{"held"}, nil
	}
	return nil, []string{"held"}
}

// txnAccesses returns the values that a transaction read and wrote, as "register=value".
func txnAccesses(op *Operation) (read, written []string) {
	for _, raw := range op.Parts {
		var part [3]json.RawMessage
		var f string
		if json.Unmarshal(raw, &part) != nil || json.Unmarshal(part[0], &f) != nil {
			return nil, nil
		}
		what := fmt.Sprintf("%s=%s", part[1], part[2])
		switch f {
		case "w", "write", ":w", ":write", "append", ":append":
			written = append(written, what)
		default:
			var list []json.RawMessage
			if op.Answered && json.Unmarshal(part[2], &list) == nil {
				for _, e := range list {
					read = append(read, fmt.Sprintf("%s=%s", part[1], e))
				}
				continue
			}
			if op.Answered && string(part[2]) != "null" {
				read = append(read, what)
			}
		}
	}
	return read, written
}
