package models

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// oracleState holds three lists or registers. Each byte is a value.
type oracleState [3]string

type oracleStep struct {
	write bool
	key   int
	value string
}

type oracleTxn struct {
	process, from, to int
	outcome           history.Type
	steps             []oracleStep
}

// oracle decides a small history by trying every order of commits, and every snapshot.
type oracle struct {
	level txn.Consistency
	lists bool
	txns  []oracleTxn
}

func (o *oracle) apply(state oracleState, steps ...oracleStep) oracleState {
	for _, s := range steps {
		if s.write && o.lists {
			state[s.key] += s.value
		} else if s.write {
			state[s.key] = s.value
		}
	}
	return state
}

// allows reports whether an order of commits can be completed. states[i] precedes order[i].
func (o *oracle) allows(order []int, states ...oracleState) bool {
	complete := true
	for i, t := range o.txns {
		if t.outcome == history.Fail || slices.Contains(order, i) {
			continue
		}
		complete = complete && t.outcome != history.Ok
		if first, ok := o.oldestSnapshot(t, order); ok && o.explains(t, states[first:]) &&
			o.allows(append(order, i), append(states, o.apply(states[len(order)], t.steps...))...) {
			return true
		}
	}
	return complete
}

// oldestSnapshot returns the number of commits that t must see, or false if t cannot commit next.
func (o *oracle) oldestSnapshot(t oracleTxn, order []int) (first int, ok bool) {
	name := string(o.level)
	for i, other := range o.txns {
		precedes := other.outcome == history.Ok && other.to < t.from &&
			(strings.Contains(name, "strict") ||
				strings.Contains(name, "session") && other.process == t.process)
		conflicts := strings.Contains(name, "serializable")
		for _, a := range t.steps {
			for _, b := range other.steps {
				conflicts = conflicts ||
					strings.Contains(name, "snapshot") && a.write && b.write && a.key == b.key
			}
		}
		if at := slices.Index(order, i); precedes && at < 0 {
			return 0, false
		} else if precedes || conflicts {
			first = max(first, at+1)
		}
	}
	return first, true
}

// explains reports whether one state, or below snapshot isolation one state for each step, gives t
// what it read.
func (o *oracle) explains(t oracleTxn, states []oracleState) bool {
	left := states
	for i, s := range t.steps {
		if strings.HasPrefix(string(o.level), "read-") {
			left = states
		}
		left = slices.DeleteFunc(slices.Clone(left), func(state oracleState) bool {
			return !s.write && o.apply(state, t.steps[:i]...)[s.key] != s.value
		})
		if len(left) == 0 {
			return t.outcome != history.Ok
		}
	}
	return true
}

// allowsSomeInitial tries every prefix of every read as the initial state of the keys from key on.
// If documented is set, it omits the states that docs/reference/HISTORIES.md says are not tried.
func (o *oracle) allowsSomeInitial(state oracleState, key int, documented bool) bool {
	if key == len(state) {
		return o.allows(nil, state)
	}
	candidates := map[string]bool{"": true}
	for _, t := range o.txns {
		for i, s := range t.steps {
			for n := range len(s.value) {
				if s.write || s.key != key || t.outcome != history.Ok ||
					documented && !o.mayBeInitial(t, i, s.value[n:n+1]) {
					break
				}
				candidates[s.value[:n+1]] = true
			}
		}
	}
	for state[key] = range candidates {
		if o.allowsSomeInitial(state, key+1, documented) {
			return true
		}
	}
	return false
}

func (o *oracle) mayBeInitial(reader oracleTxn, step int, value string) bool {
	begun, acknowledged := false, false
	for _, t := range o.txns {
		for i, s := range t.steps {
			if s.write && s.key == reader.steps[step].key {
				begun = begun || s.value == value && t.from < reader.to && (t.from != reader.from || i < step)
				acknowledged = acknowledged || t.outcome == history.Ok && t.to < reader.from
			}
		}
	}
	return !begun || !o.lists && !acknowledged
}

// generate runs transactions on a store that reads old, mixed and aborted states, and returns its
// initial state. A client may write an initial value again.
func (o *oracle) generate(rng *rand.Rand) (initial oracleState) {
	for key := range initial {
		initial[key] = []string{"", "", "", "A", "A", "b"}[rng.IntN(6)]
	}
	states, next, ends := []oracleState{initial}, 'a', map[int]int{}
	for i := range 2 + rng.IntN(5) {
		t := oracleTxn{process: rng.IntN(2), from: 20*(i+4-rng.IntN(4)) + i,
			to: 20*(i+4+rng.IntN(2)) + 10 + i, outcome: history.Ok}
		for ends[t.process] > t.from {
			t.process++
		}
		ends[t.process] = t.to
		if rng.IntN(6) == 0 {
			t.outcome = []history.Type{history.Fail, history.Info}[rng.IntN(2)]
		}
		var snapshot oracleState
		for n := range 1 + rng.IntN(4) {
			if n == 0 || rng.IntN(8) == 0 {
				snapshot = states[max(0, len(states)-1-rng.IntN(4))]
			}
			s := oracleStep{rng.IntN(2) == 0, rng.IntN(len(initial)), string(next)}
			if next++; !s.write {
				s.value = o.apply(snapshot, t.steps...)[s.key]
			}
			t.steps = append(t.steps, s)
		}
		if t.outcome == history.Ok || rng.IntN(2) == 0 {
			states = append(states, o.apply(states[len(states)-1], t.steps...))
		}
		o.txns = append(o.txns, t)
	}
	return initial
}

func (o *oracle) encode(value string, isState bool) json.RawMessage {
	switch {
	case value == "":
		return json.RawMessage("null")
	case o.lists && isState:
		return payload.JSON([]rune(value))
	}
	return payload.JSON(value[0])
}

func (o *oracle) history() *history.History {
	var ops []history.Op
	for _, t := range o.txns {
		var steps []payload.Step
		for _, s := range t.steps {
			f := "r"
			if s.write {
				f = map[bool]string{true: "append", false: "w"}[o.lists]
			}
			steps = append(steps, payload.Step{F: f, Key: fmt.Sprint(s.key),
				Value: o.encode(s.value, !s.write)})
		}
		for at, kind := range map[int]history.Type{t.from: history.Invoke, t.to: t.outcome} {
			ops = append(ops, history.Op{Process: history.Process(t.process), Type: kind, F: "txn",
				Time: time.Duration(at), Value: payload.JSON(steps)})
		}
	}
	slices.SortFunc(ops, func(a, b history.Op) int { return int(a.Time - b.Time) })
	h := &history.History{Complete: true}
	for _, op := range ops {
		h.Ops.Append(op)
	}
	return h
}

// compare checks a random history with its initial state and without it, and counts the results.
func (o *oracle) compare(t *testing.T, m Model, seed uint64, counts map[string]int) {
	initial := o.generate(rand.New(rand.NewPCG(seed, 1)))
	h := o.history()
	expect := func(mode string, got check.Validity, allowed bool) {
		// The oracle has no dirty reads, so it is too strict for read-uncommitted.
		if allowed && got == check.Invalid ||
			!allowed && got == check.Valid && o.level != txn.ReadUncommitted {
			t.Fatalf("seed %d, %s initial state %q: got %v for %+v", seed, mode, initial, got, o.txns)
		}
		if !allowed {
			counts[fmt.Sprintf("%s/%v", mode, got)]++
		}
	}
	_, v := m.checkFrom(t.Context(), h, fmt.Sprintf(`{"0":%s,"1":%s,"2":%s}`,
		o.encode(initial[0], true), o.encode(initial[1], true), o.encode(initial[2], true)))
	expect("known", v.Validity, o.allows(nil, initial))

	_, v = m.checkFrom(t.Context(), h, "null")
	if v.Validity == check.Invalid && slices.ContainsFunc(m.Initials(t.Context(), h),
		func(guess string) bool { return m.allowsInitial(t.Context(), h, guess) }) {
		v.Validity = check.Unknown
	}
	expect("guessed", v.Validity, o.allowsSomeInitial(oracleState{}, 0, v.Validity == check.Invalid))
	if v.Validity == check.Invalid && o.allowsSomeInitial(oracleState{}, 0, false) {
		counts["valid only from a state that is not tried"]++
	}
}

func TestTransactionsMatchBruteForce(t *testing.T) {
	histories := uint64(200)
	if os.Getenv("RAFTCHECK_LONG") != "" {
		histories = 2_000
	}
	for _, level := range txn.Consistencies() {
		for _, base := range []string{"list-append", "rw-register"} {
			t.Run(base+"/"+string(level), func(t *testing.T) {
				m, err := ModelNamed(base + "/" + string(level))
				if err != nil {
					t.Fatal(err)
				}
				counts := map[string]int{}
				for seed := range histories {
					(&oracle{level: level, lists: base == "list-append"}).compare(t, m, seed, counts)
				}
				t.Logf("verdicts for the violations among %d histories: %v", histories, counts)
				if level.DependsOnOrder() && counts["guessed/invalid"] <= counts["guessed/unknown"] {
					t.Error("most violations are undecided")
				}
			})
		}
	}
}
