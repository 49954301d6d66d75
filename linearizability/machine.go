package linearizability

import (
	"context"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/finding/limit"
	"github.com/raftcheck/raftcheck/linearizability/certify"
	"github.com/raftcheck/raftcheck/linearizability/object"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// machine applies the operations on one object. It numbers states and classes of operations, and
// applies each class to each state only once.
type machine struct {
	model   *Model
	classes []*Operation
	answers []string // for texts, what observers found, sorted
	states  []string
	ids     map[string]object.State
	done    map[[2]int32][]object.State // by state and class
}

// newMachine returns a machine, and the operations in the form that the engines take.
func newMachine(m *Model, ops []generalOp) (*machine, []object.Op) {
	k := &machine{
		model: m, ids: map[string]object.State{}, done: map[[2]int32][]object.State{},
	}
	if m.matchesSubstrings {
		for i := range ops {
			if ops[i].observer {
				k.answers = append(k.answers, ops[i].Answer)
			}
		}
		slices.Sort(k.answers)
	}
	k.id(m.Init)
	type effect struct {
		f, arg, answer string
		answered       bool
	}
	classes := make(map[effect]int32, len(ops))
	out := make([]object.Op, len(ops))
	for i := range ops {
		o := &ops[i]
		does := effect{o.F, o.Arg, "", o.Answered}
		if o.Answered {
			does.answer = o.Answer
		}
		class, known := classes[does]
		if !known {
			class = int32(len(k.classes))
			classes[does] = class
			k.classes = append(k.classes, &o.Operation)
		}
		out[i] = object.Op{
			Call: o.call, Ret: o.ret, Class: class,
			Observer: o.observer, Maybe: o.ret == register.Never,
		}
	}
	return k, out
}

// unseen stands for all strings that are not a prefix of any answer. They are equivalent: whatever
// is appended, no answer can follow before the next put. It also stands for all elements that
// appear in no answer, since their order does not matter. It is not valid JSON, so it differs from
// every real value.
const unseen = "\"\x00\""

func (k *machine) id(state string) object.State {
	if k.model.matchesSubstrings && state[0] == '"' {
		begin := state[:len(state)-1]
		at, _ := slices.BinarySearch(k.answers, begin)
		if at == len(k.answers) || !strings.HasPrefix(k.answers[at], begin) {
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
	next, known := k.done[at]
	if !known {
		for _, state := range k.model.Step(k.states[s], k.classes[class]) {
			next = append(next, k.id(state))
		}
		k.done[at] = next
	}
	return next
}

// confirm reports whether trying every order of ops finds none.
func (k *machine) confirm(ops []object.Op) bool {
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
	ctx context.Context, m *Model, all []generalOp, budget register.Budget,
) Decision {
	ops, kept := m.observed(all)
	d := m.decide(ctx, ops, budget)
	if d.Answer == register.Legal {
		if err := m.replay(ops, d.Order); err != nil {
			return Decision{register.Decision{
				Reason: "the order that was found is wrong: " + err.Error(), Steps: d.Steps,
			}, d.Engine}
		}
	}
	d.restore(kept)
	return d
}

// decide decides ops by the rules for objects in which no element is added twice, see
// [Model.byRules], and by a search if they do not apply.
func (m *Model) decide(ctx context.Context, ops []generalOp, budget register.Budget) Decision {
	if d := m.byRules(ctx, ops, budget); d.Answer != register.Undecided {
		return d
	}
	k, in := newMachine(m, m.merged(ops))
	return Decision{object.Decide(ctx, in, k.step, budget), "search"}
}

// merged replaces all elements that appear in no answer with a single element. The order in which
// they were added to a queue or a set does not matter, so the search need not try each one.
func (m *Model) merged(ops []generalOp) []generalOp {
	if !m.addsElements || m.matchesSubstrings {
		return ops
	}
	out, found := slices.Clone(ops), answered(ops)
	for i := range out {
		if o := &out[i]; o.adds() && !found[o.Arg] {
			o.Arg = unseen
		}
	}
	return out
}

// replay checks an order of ops by applying each operation again, independently of the engines.
func (m *Model) replay(ops []generalOp, order []int32) error {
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

// observed drops the operations without an answer whose element is in no answer. Without them, an
// order explains the same answers. kept are the indexes of the other operations, or nil if none was
// dropped.
func (m *Model) observed(ops []generalOp) (left []generalOp, kept []int32) {
	sure := !slices.ContainsFunc(ops, func(o generalOp) bool { return o.ret == register.Never })
	if !m.addsElements || sure {
		return ops, nil
	}
	var seen strings.Builder
	tokens := answered(ops)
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

// answered returns the values that operations found: their answers, and the elements of list
// answers. It skips adds, whose answer may only repeat the argument.
func answered(ops []generalOp) map[string]bool {
	found := map[string]bool{}
	for i := range ops {
		if !ops[i].Answered || ops[i].adds() {
			continue
		}
		found[ops[i].Answer] = true
		for _, p := range ops[i].sorted() {
			found[p] = true
		}
	}
	return found
}
