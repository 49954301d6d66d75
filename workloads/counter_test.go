package workloads

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// lostThenRefused is a store that loses the response to the first attempt and refuses all others.
type lostThenRefused struct {
	sut.Conn
	attempts int
}

func (c *lostThenRefused) Once(context.Context) (sut.Conn, error) { return c, nil }

func (c *lostThenRefused) Increment(context.Context, string, int64) (int64, error) {
	if c.attempts++; c.attempts == 1 {
		return 0, errors.New("the connection broke")
	}
	return 0, sut.Failed(errors.New("not_leader"))
}

func TestRefusedRetryKeepsOutcomeUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		conn := &lostThenRefused{}
		op := Retry{}.Do(ctx, conn, history.Op{F: "add-once", Key: "c0"})
		if op.Type != history.Info || conn.attempts < 2 {
			t.Errorf("%v after %d attempts: %s", op.Type, conn.attempts, op.Error)
		}
	})
}

func TestIncrementIsRepeatedThroughAnotherNode(t *testing.T) {
	g := Retry{}.Operations(rand.New(rand.NewPCG(1, 2)), Load{})
	increment := func(node, answer string, at time.Duration) {
		g.Update(history.Op{F: "add-once", Key: "c1", Node: node, Type: history.Ok, Time: at,
			Value: []byte(answer)})
	}
	next := func(at time.Duration) history.Op {
		op, _ := g.Next(at, 0)
		return op
	}
	const first = `{"value":1,"request":"7/1"}`
	increment("n1", first, 0)
	if op := next(9 * time.Second); op.F == "add-again" {
		t.Errorf("no other node has carried out an increment yet: got %+v", op)
	}
	increment("n2", `{"value":2}`, 9*time.Second)
	again := next(10 * time.Second)
	if again.F != "add-again" || again.Key != "c1" || string(again.Value) != first {
		t.Errorf("got %+v, want the request of n1 again", again)
	}
	if op := next(time.Hour); op.F == "add-again" {
		t.Errorf("it is sent again only once, got %+v", op)
	}
	again.Type = history.Fail
	sent := 1
	for ; again.F == "add-again"; sent++ {
		g.Update(again)
		again = next(time.Hour)
		again.Type = history.Fail
	}
	if sent < 2 || sent > 50 {
		t.Errorf("it was refused each time, and sent %d times", sent)
	}
}

func TestCounterChecker(t *testing.T) {
	add := func(n string, from, to int) testOp {
		return testOp{f: "add", key: "c", answer: n, from: from, to: to}
	}
	open := func(from int) testOp {
		return testOp{f: "add", key: "c", from: from, to: from + 1, how: history.Info}
	}
	read := func(n string, from, to int) testOp {
		return testOp{f: "read", key: "c", answer: n, from: from, to: to}
	}
	runCheckerTests(t, counterChecker, []checkerTest{
		{name: "one after the other", want: check.Valid,
			ops: []testOp{read("0", 0, 1), add("1", 2, 3), add("2", 4, 5), read("2", 6, 7)}},
		{name: "a concurrent read may or may not see an increment", want: check.Valid,
			ops: []testOp{add("1", 2, 9), read("0", 3, 4), read("1", 5, 6)}},
		{name: "without an answer it may count late", want: check.Valid,
			ops: []testOp{open(1), add("1", 3, 4), read("1", 5, 6), read("2", 7, 8)}},
		{name: "without an answer it may never count", want: check.Valid,
			ops: []testOp{open(1), add("1", 3, 4), read("1", 5, 6)}},
		{name: "sent again, the answer is the same", want: check.Valid, ops: []testOp{
			{f: "add-once", key: "c", answer: `{"value":1}`, from: 1, to: 2}, read("1", 3, 4)}},
		{name: "sent again, it counts twice", want: check.Invalid,
			classes: []string{"applied twice", "applied twice or from nowhere"}, ops: []testOp{
				{f: "add-once", key: "c", answer: `{"value":1,"again":2}`, from: 1, to: 2},
				read("2", 3, 4)}},
		{name: "sent again much later, the answer is the same", want: check.Valid, ops: []testOp{
			{f: "add-once", key: "c", answer: `{"value":1,"request":"7/1"}`, from: 1, to: 2}, add("2", 3, 4),
			{f: "add-again", key: "c", arg: `{"value":1,"request":"7/1"}`, answer: "1", from: 5, to: 6}}},
		{name: "sent again much later, it was forgotten", want: check.Valid, ops: []testOp{
			{f: "add-once", key: "c", answer: `{"value":1,"request":"7/1"}`, from: 1, to: 2},
			{f: "add-again", key: "c", arg: `{"value":1}`, how: history.Fail, from: 5, to: 6}}},
		{name: "sent again much later, it counts twice", want: check.Invalid,
			classes: []string{"applied twice", "applied twice or from nowhere"}, ops: []testOp{
				{f: "add-once", key: "c", answer: `{"value":1,"request":"7/1"}`, from: 1, to: 2},
				{f: "add-again", key: "c", arg: `{"value":1,"request":"7/1"}`, answer: "2", from: 5, to: 6},
				read("2", 7, 8)}},
		{name: "it counted twice", want: check.Invalid,
			classes: []string{"applied twice or from nowhere"},
			ops:     []testOp{add("1", 1, 2), read("2", 3, 4)}},
		{name: "an unanswered increment cannot count before it began", want: check.Invalid,
			classes: []string{"applied twice or from nowhere"},
			ops:     []testOp{add("2", 1, 2), open(3), read("2", 5, 6)}},
		{name: "one of two is lost", want: check.Invalid, classes: []string{"applied over"},
			ops: []testOp{add("1", 1, 2), add("1", 3, 4)}},
		{name: "an old value is read", want: check.Invalid, classes: []string{"out of order"},
			ops: []testOp{add("1", 1, 2), read("0", 3, 4)}},
		{name: "it goes back", want: check.Invalid, classes: []string{"out of order"},
			ops: []testOp{add("1", 1, 9), read("1", 3, 4), read("0", 5, 6)}},
		{name: "it is read before it is counted", want: check.Invalid,
			classes: []string{"out of order"}, ops: []testOp{read("1", 1, 2), add("1", 3, 4)}},
		{name: "it is not a number", want: check.Invalid, classes: []string{"garbage"},
			ops: []testOp{add("1", 1, 2), read(`"x"`, 3, 4)}},
		{name: "it is negative", want: check.Invalid, classes: []string{"phantom value"},
			ops: []testOp{add("1", 1, 2), read("-1", 1, 4)}},
		{name: "nothing was counted", want: check.Unknown, reason: "no increment succeeded",
			ops: []testOp{read("0", 1, 2)}},
	})
}

// counterHasOrder reports whether the operations have a legal order, by trying every order.
func counterHasOrder(all []testOp, placed []bool, value int) bool {
	done := true
	for i, d := range all {
		done = done && (placed[i] || d.how == history.Info)
	}
	if done {
		return true
	}
	for i, d := range all {
		if placed[i] {
			continue
		}
		first := true
		for j, e := range all {
			first = first && (placed[j] || e.how == history.Info || e.to >= d.from)
		}
		next := value
		if d.f == "add" {
			next++
		}
		if !first || d.how != history.Info && d.answer != strconv.Itoa(next) {
			continue
		}
		placed[i] = true
		if counterHasOrder(all, placed, next) {
			return true
		}
		placed[i] = false
	}
	return false
}

func TestCounterCheckerMatchesBruteForce(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	n, bad := 5000, 0
	for range n {
		var all []testOp
		value := 0
		for i := range 2 + rng.IntN(5) {
			d := testOp{f: "read", key: "c", from: max(0, 5*i-rng.IntN(12))}
			d.to = max(5*i, d.from) + 1 + rng.IntN(12)
			if rng.IntN(2) == 0 {
				d.f = "add"
				if rng.IntN(4) == 0 {
					d.how = history.Info
				}
				if d.how != history.Info || rng.IntN(2) == 0 {
					value++
				}
			}
			d.answer = strconv.Itoa(value)
			if rng.IntN(12) == 0 {
				d.answer = strconv.Itoa(max(0, value+rng.IntN(3)-1))
			}
			all = append(all, d)
		}
		all = append(all, testOp{f: "add", key: "c", answer: strconv.Itoa(value + 1), from: 90, to: 91})
		in := &check.Input{History: historyOf(all...)}
		res := counterChecker.Check(t.Context(), in)
		want := check.Valid
		if !counterHasOrder(all, make([]bool, len(all)), 0) {
			want = check.Invalid
			bad++
		}
		if res.Validity != want {
			t.Fatalf("got %v, want %v: %s\n%v", res.Validity, want, fmt.Sprintf("%+v", all),
				res.Findings)
		}
	}
	if bad < n/20 || bad > n*9/10 {
		t.Errorf("%d of %d histories are invalid; want a mix of valid and invalid", bad, n)
	}
}
