package edn

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/importer"
	"github.com/raftcheck/raftcheck/linearizability"
)

// hardKeys are keys that a careless writer or reader would misinterpret.
var hardKeys = []string{"x", "8", "08", "010", "-0", "+5", "1e3", "0x1F", "nil", "true", ":a",
	"a b", `"q"`, "é", "1.0", "#{1}", "/", "a/b"}

// randomHistory generates a history for a model. Valid and invalid results are both common.
func randomHistory(rng *rand.Rand, model string) *history.History {
	functions := map[string][]string{
		"cas-register": {"read", "write", "cas", "delete"}, "kv": {"get", "put", "append"},
		"set": {"read", "add"}, "counter": {"read", "add"}, "mutex": {"acquire", "release"},
		"fifo-queue": {"enqueue", "dequeue"}, "unordered-queue": {"enqueue", "dequeue"},
	}[model]
	h := &history.History{Complete: true, Header: history.Header{Model: model}}
	text := rng.IntN(2) == 0
	value := func() string {
		n := rng.IntN(4)
		switch {
		case model == "kv":
			return fmt.Sprintf("%q", string(rune('a'+n)))
		case text && model != "counter":
			return []string{`"08"`, `"1"`, `"two words"`, `":k"`}[n]
		}
		return fmt.Sprint(n)
	}
	now := time.Duration(0)
	for range 2 + rng.IntN(6) {
		op := history.Op{Process: history.Process(rng.IntN(3)), Type: history.Invoke,
			F: functions[rng.IntN(len(functions))], Key: hardKeys[rng.IntN(len(hardKeys))]}
		answer := value()
		switch op.F {
		case "write", "put", "append", "add", "enqueue":
			op.Value = []byte(value())
			answer = "null"
		case "cas":
			op.Value = fmt.Appendf(nil, "[%s,%s]", value(), value())
			answer = fmt.Sprintf(`{"swapped":%v}`, rng.IntN(3) > 0)
		case "read":
			if model == "set" {
				answer = fmt.Sprintf("[%s]", answer)
			}
		case "delete", "acquire", "release":
			answer = "null"
		}
		if len(op.Value) == 0 {
			op.Value = []byte("null")
		}
		for _, end := range []history.Type{history.Invoke, history.Ok} {
			now += time.Millisecond
			op.Type, op.Time = end, now
			h.Ops.Append(op)
			op.Value = []byte(answer)
		}
	}
	return h
}

// TestRoundTripKeepsVerdict writes histories in Jepsen's format and reads them back, twice.
func TestRoundTripKeepsVerdict(t *testing.T) {
	rng := rand.New(rand.NewPCG(15, 8))
	invalid := 0
	for i := range 2_000 {
		models := []string{"cas-register", "kv", "set", "counter", "mutex", "fifo-queue",
			"unordered-queue"}
		model := models[i%len(models)]
		h := randomHistory(rng, model)
		checker := linearizability.NewChecker(linearizability.Options{Model: model})
		validityOf := func(h *history.History) check.Validity {
			return checker.Check(t.Context(), &check.Input{History: h}).Validity
		}
		want := validityOf(h)
		if want == check.Invalid {
			invalid++
		}
		var files [2]string
		for n := range files {
			var out bytes.Buffer
			if err := Write(&out, h); err != nil {
				t.Fatal(err)
			}
			files[n] = out.String()
			var err error
			if h, err = read(&out, importer.Options{Refused: true}); err != nil {
				t.Fatalf("%s, %d: %v\n%s", model, i, err, files[n])
			}
			if got := validityOf(h); got != want {
				t.Fatalf("%s, %d: it was %v, and is %v after %d conversions\n%s%s", model, i, want, got,
					n+1, files[n], brief(h))
			}
		}
		if diff := cmp.Diff(files[0], files[1]); diff != "" {
			t.Fatalf("%s, %d: the second conversion differs (-first +second):\n%s", model, i, diff)
		}
	}
	if invalid < 200 || invalid > 1_800 {
		t.Errorf("%d of 2000 are invalid: this tests little", invalid)
	}
}
