package linearizability

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/linearizability/internal/object"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// randomObject chooses n operations on an object of the model, with many equal times and some
// operations without a response. Half of the histories have the responses of a correct object, with
// occasional bugs.
func randomObject(rng *rand.Rand, m *Model, n int) []objectOp {
	var functions []string
	for f := range m.Functions {
		functions = append(functions, f)
	}
	slices.Sort(functions)
	span := []int64{6, 40}[rng.IntN(2)]
	maybe := []int{0, 30, 60}[rng.IntN(3)]
	unique := rng.IntN(2) == 0 // no element is added twice
	ops := make([]objectOp, n)
	for i := range ops {
		o := &ops[i]
		o.F = functions[rng.IntN(len(functions))]
		o.observer, o.id, o.Answered = m.Functions[o.F], i, true
		o.call = rng.Int64N(span)
		o.ret = o.call + rng.Int64N(span/2+1)
		element := 1 + rng.IntN(4)
		if unique {
			element = 1 + i
		}
		o.Arg = randomArgument(rng, m, o.F, element)
		o.Answer, o.Parts = randomAnswer(rng, m, o)
		if !o.observer && rng.IntN(100) < maybe {
			o.Answered, o.ret = false, register.Never
			if m.name() == "queue" || o.F == "txn" {
				o.Answer = o.Arg
			}
		}
	}
	if rng.IntN(2) == 0 {
		answerCorrectly(rng, m, ops, span)
	}
	return ops
}

func (m *Model) name() string {
	if strings.HasSuffix(m.Name, "queue") {
		return "queue"
	}
	return m.Name
}

func randomArgument(rng *rand.Rand, m *Model, f string, element int) string {
	switch {
	case f == "txn" || m.Name == "multi-register":
		return randomTxn(rng, f)
	case m.Functions[f] || f == "dequeue" || m.Name == "mutex":
		return "null"
	case m.Name == "kv":
		return fmt.Sprintf("%q", string(rune('a'+element)))
	}
	return fmt.Sprint(element)
}

func randomTxn(rng *rand.Rand, f string) string {
	var parts []string
	for range 1 + rng.IntN(2) {
		key := string(rune('x' + rng.IntN(2)))
		if f == "write" || f == "txn" && rng.IntN(2) == 0 {
			parts = append(parts, fmt.Sprintf(`["w",%q,%d]`, key, rng.IntN(3)))
		} else {
			parts = append(parts, fmt.Sprintf(`["r",%q,%s]`, key, []string{"null", "0", "1"}[rng.IntN(3)]))
		}
	}
	return "[" + strings.Join(parts, ",") + "]"
}

func randomAnswer(rng *rand.Rand, m *Model, o *objectOp) (string, []json.RawMessage) {
	switch {
	case m.Name == "multi-register":
		var parts []json.RawMessage
		if err := json.Unmarshal([]byte(o.Arg), &parts); err != nil {
			panic(err)
		}
		return o.Arg, parts
	case m.Name == "set" && o.observer:
		var parts []json.RawMessage
		for v := 1; v <= 4; v++ {
			if rng.IntN(2) == 0 {
				parts = append(parts, json.RawMessage(fmt.Sprint(v)))
			}
		}
		raw, err := json.Marshal(parts)
		if err != nil {
			panic(err)
		}
		return string(raw), parts
	case o.F == "dequeue" && rng.IntN(4) == 0:
		return "null", nil // the queue was empty
	case o.F == "dequeue":
		return fmt.Sprint(1 + rng.IntN(4)), nil
	case o.F == "get":
		text := ""
		for range rng.IntN(3) {
			text += string(rune('b' + rng.IntN(4)))
		}
		if text == "" {
			return "null", nil
		}
		return fmt.Sprintf("%q", text), nil
	}
	return o.Arg, nil
}

// answerCorrectly applies ops to a correct object at points within their intervals. An operation
// that cannot happen there keeps its response, which is then usually wrong.
func answerCorrectly(rng *rand.Rand, m *Model, ops []objectOp, span int64) {
	at := make([]float64, len(ops))
	order := make([]int, len(ops))
	for i := range ops {
		order[i] = i
		length := float64(min(ops[i].ret, ops[i].call+span) - ops[i].call)
		at[i] = float64(ops[i].call) + rng.Float64()*length
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(at[a], at[b]) })
	state := m.Init
	for _, i := range order {
		o := &ops[i]
		if !o.Answered && rng.IntN(2) == 0 {
			continue
		}
		open := *o
		open.Answered = false
		next := m.Step(state, &open.Operation)
		if len(next) == 0 {
			continue
		}
		to := next[rng.IntN(len(next))]
		if o.Answered && rng.IntN(12) > 0 {
			o.Answer, o.Parts = correctAnswer(m, o, state, to)
		}
		if after := m.Step(state, &o.Operation); len(after) > 0 {
			to = after[0]
		}
		state = to
	}
}

// correctAnswer returns the response of a correct object that goes from one state to another.
func correctAnswer(m *Model, o *objectOp, from, to string) (string, []json.RawMessage) {
	switch {
	case m.Name == "set" && o.observer:
		var parts []json.RawMessage
		for _, e := range elements(from) {
			parts = append(parts, json.RawMessage(e))
		}
		raw, err := json.Marshal(parts)
		if err != nil {
			panic(err)
		}
		return string(raw), parts
	case o.F == "get":
		return from, nil
	case o.F == "dequeue":
		gone := elements(from)
		for _, e := range elements(to) {
			at := slices.Index(gone, e)
			gone = slices.Delete(gone, at, at+1)
		}
		return gone[0], nil
	}
	return o.Answer, o.Parts
}

// TestObjectsDifferential compares all engines for objects of any kind with trying every order.
func TestObjectsDifferential(t *testing.T) {
	rounds := roundsOf(t)
	var models []Model
	for _, m := range Models() {
		if !m.isRegister {
			models = append(models, m)
		}
	}
	rng := rand.New(rand.NewPCG(78, 1002))
	legal := map[string]int{}
	for round := range rounds {
		m := &models[round%len(models)]
		ops := randomObject(rng, m, 1+rng.IntN(8))
		k, in := newMachine(m, ops)
		want := register.Legal
		if k.confirmIllegal(in) {
			want = register.Illegal
		} else {
			legal[m.Name]++
		}
		budget := DefaultBudget()
		for _, d := range []Decision{
			{object.Decide(t.Context(), in, k.step, budget), "search"},
			decideObject(t.Context(), m, ops, budget),
		} {
			if d.Answer != want {
				t.Fatalf("round %d, %s: %s says %v (%s), trying every order says %v\n%s", round,
					m.Name, d.Engine, d.Answer, d.Reason, want, showObject(ops))
			}
			if d.Answer == register.Legal {
				if err := m.replay(ops, d.Order); err != nil {
					t.Fatalf("%s, %s: the order %v is invalid: %v\n%s", m.Name, d.Engine, d.Order, err,
						showObject(ops))
				}
			}
		}
	}
	for _, m := range models {
		share := 100 * legal[m.Name] * len(models) / rounds
		t.Logf("%s: %d %% legal", m.Name, share)
		if share < 10 || share > 90 {
			t.Errorf("%s: %d %% are legal: this tests little", m.Name, share)
		}
	}
}

func showObject(ops []objectOp) string {
	var s strings.Builder
	for i, o := range ops {
		answer := o.Answer
		if !o.Answered {
			answer = "?"
		}
		fmt.Fprintf(&s, "%d: [%d,%d] %s %s -> %s\n", i, o.call, o.ret, o.F, o.Arg, answer)
	}
	return s.String()
}

// TestRepeatedAppends decides logs of 50 clients that append some texts more than once, so that a
// response does not show the order of the operations.
func TestRepeatedAppends(t *testing.T) {
	log, ok := kvLog(t, "c50-bad")
	if !ok {
		t.Skip("the logs of porcupine are not here")
	}
	for i, ops := range log.objects {
		budget := register.Budget{Steps: 200_000, Bytes: 64 << 20}
		if d := decideObject(t.Context(), log.model, ops, budget); d.Answer != register.Illegal {
			t.Errorf("key %d: got %v (%s), want illegal", i, d.Answer, d.Reason)
		}
	}
}
