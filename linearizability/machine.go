package linearizability

import (
	"context"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/linearizability/internal/certify"
	"github.com/raftcheck/raftcheck/linearizability/internal/object"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// machine adapts a [Model] to the search engine. It numbers the states and the classes of
// operations, and caches the transitions. Operations are in the same class if they have the same
// function, argument and response.
type machine struct {
	model       *Model
	classes     []*Operation
	responses   []string // the sorted responses of reads; set only if the model matches substrings
	states      []string
	ids         map[string]object.State
	transitions map[[2]int32][]object.State // by state and class
}

// newMachine returns a machine, and the operations in the form that the engines take.
func newMachine(m *Model, ops []objectOp) (*machine, []object.Op) {
	k := &machine{
		model: m, ids: map[string]object.State{}, transitions: map[[2]int32][]object.State{},
	}
	if m.matchesSubstrings {
		for i := range ops {
			if ops[i].observer {
				k.responses = append(k.responses, ops[i].Answer)
			}
		}
		slices.Sort(k.responses)
	}
	k.stateID(m.Init)
	type effect struct {
		f, arg, answer string
		answered       bool
	}
	classes := make(map[effect]int32, len(ops))
	out := make([]object.Op, len(ops))
	for i := range ops {
		o := &ops[i]
		key := effect{o.F, o.Arg, "", o.Answered}
		if o.Answered {
			key.answer = o.Answer
		}
		class, known := classes[key]
		if !known {
			class = int32(len(k.classes))
			classes[key] = class
			k.classes = append(k.classes, &o.Operation)
		}
		out[i] = object.Op{
			Call: o.call, Ret: o.ret, Class: class,
			Observer: o.observer, Maybe: o.ret == register.Never,
		}
	}
	return k, out
}

// unseen stands for all strings that are not a prefix of any response. They are equivalent:
// whatever is appended, no response can follow before the next put. It also stands for all elements
// that appear in no response, since their order does not matter. It is not valid JSON, so it
// differs from every real value.
const unseen = "\"\x00\""

// stateID returns the number of a state, and assigns a number if the state is new.
func (k *machine) stateID(state string) object.State {
	if k.model.matchesSubstrings && state[0] == '"' {
		begin := state[:len(state)-1]
		at, _ := slices.BinarySearch(k.responses, begin)
		if at == len(k.responses) || !strings.HasPrefix(k.responses[at], begin) {
			state = unseen
		}
	}
	id, known := k.ids[state]
	if !known {
		id = object.State(len(k.states))
		k.states = append(k.states, state)
		k.ids[state] = id
	}
	return id
}

// step implements [object.Step].
func (k *machine) step(s object.State, class int32) []object.State {
	at := [2]int32{int32(s), class}
	next, known := k.transitions[at]
	if !known {
		for _, state := range k.model.Step(k.states[s], k.classes[class]) {
			next = append(next, k.stateID(state))
		}
		k.transitions[at] = next
	}
	return next
}

// confirmIllegal reports whether porcupine also finds that ops have no valid order.
func (k *machine) confirmIllegal(ops []object.Op) bool {
	timed := make([]certify.Timed, len(ops))
	for i := range ops {
		timed[i] = certify.Timed{Call: ops[i].Call, Ret: ops[i].Ret, Maybe: ops[i].Maybe}
	}
	illegal, decided := certify.Impossible(timed, func(s int32, i int) []int32 {
		var next []int32
		for _, n := range k.step(object.State(s), ops[i].Class) {
			next = append(next, int32(n))
		}
		return next
	}, limit.ObjectConfirmSteps.Value())
	return illegal && decided
}

// decideObject decides the operations on one object. Operations whose effect was never observed are
// left out.
func decideObject(
	ctx context.Context, m *Model, all []objectOp, budget register.Budget,
) Decision {
	ops, kept := m.dropUnobserved(all)
	d := m.decide(ctx, ops, budget)
	if d.Answer == register.Legal {
		if err := m.replay(ops, d.Order); err != nil {
			return Decision{register.Decision{
				Reason: "the order that was found is wrong: " + err.Error(), Steps: d.Steps,
			}, d.Engine}
		}
	}
	d.restoreIndexes(kept)
	return d
}

// decide decides ops by the rules for objects in which no element is added twice, see
// [Model.byRules], and by a search if they do not apply.
func (m *Model) decide(ctx context.Context, ops []objectOp, budget register.Budget) Decision {
	if d := m.byRules(ctx, ops, budget); d.Answer != register.Undecided {
		return d
	}
	k, in := newMachine(m, m.mergeUnobserved(ops))
	return Decision{object.Decide(ctx, in, k.step, budget), "search"}
}

// mergeUnobserved replaces all elements that appear in no response with a single element. The order
// in which they were added to a queue or a set does not matter, so the search need not try each
// one.
func (m *Model) mergeUnobserved(ops []objectOp) []objectOp {
	if !m.addsElements || m.matchesSubstrings {
		return ops
	}
	out, found := slices.Clone(ops), observedValues(ops)
	for i := range out {
		if o := &out[i]; o.adds() && !found[o.Arg] {
			o.Arg = unseen
		}
	}
	return out
}

// replay checks an order of ops by applying each operation again, independently of the engines.
func (m *Model) replay(ops []objectOp, order []int32) error {
	timed := func(i int32) certify.Timed {
		o := &ops[i]
		return certify.Timed{Call: o.call, Ret: o.ret, Maybe: o.ret == register.Never}
	}
	states := []string{m.Init}
	return certify.Replay(len(ops), timed, order, func(i int32) bool {
		if len(states) == 1 {
			states = m.Step(states[0], &ops[i].Operation)
			return len(states) > 0
		}
		var next []string
		for _, s := range states {
			next = append(next, m.Step(s, &ops[i].Operation)...)
		}
		slices.Sort(next)
		states = slices.Compact(next)
		return len(states) > 0
	})
}

// dropUnobserved drops the indeterminate operations whose element appears in no response, since
// they cannot affect the verdict. kept holds the indexes of the remaining operations, or is nil if
// the model or the history allows no such reduction.
func (m *Model) dropUnobserved(ops []objectOp) (left []objectOp, kept []int32) {
	allDeterminate := !slices.ContainsFunc(ops,
		func(o objectOp) bool { return o.ret == register.Never })
	if !m.addsElements || allDeterminate {
		return ops, nil
	}
	var seen strings.Builder
	tokens := observedValues(ops)
	for i := range ops {
		if m.matchesSubstrings && ops[i].Answered {
			seen.WriteString(ops[i].Answer)
			seen.WriteByte(0)
		}
	}
	text := seen.String()
	for i := range ops {
		o := &ops[i]
		seen := o.Arg == "null" || tokens[o.Arg] ||
			m.matchesSubstrings && strings.Contains(text, strings.Trim(o.Arg, `"`))
		if o.ret == register.Never && !seen {
			continue
		}
		left = append(left, *o)
		kept = append(kept, int32(i))
	}
	return left, kept
}

// observedValues returns the values that operations found: their responses, and the elements of
// list responses. It skips adds, whose response may only repeat the argument.
func observedValues(ops []objectOp) map[string]bool {
	found := map[string]bool{}
	for i := range ops {
		if !ops[i].Answered || ops[i].adds() {
			continue
		}
		found[ops[i].Answer] = true
		for _, p := range ops[i].sortedElements() {
			found[p] = true
		}
	}
	return found
}
