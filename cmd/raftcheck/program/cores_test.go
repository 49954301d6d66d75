package program

import (
	"bytes"
	"encoding/json"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/raftcheck/raftcheck/command/reproduce"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/run"
)

// TestCoresOfRuns shrinks the runs in the directory RAFTCHECK_CORES and tests each core: with any
// of the other operations added back, it must still be invalid for the checker that found it, and
// for porcupine alone. `make cores` makes the runs.
func TestCoresOfRuns(t *testing.T) {
	dir := os.Getenv("RAFTCHECK_CORES")
	if dir == "" {
		t.Skip("RAFTCHECK_CORES names no directory with runs; make cores")
	}
	runs, err := store.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	cores, without, again, sizes := 0, 0, 0, map[int]int{}
	for _, e := range runs {
		saved, err := store.Open(dir, filepath.Join(dir, e.ID))
		if err != nil {
			t.Fatal(err)
		}
		j, err := run.Check(t.Context(), saved, run.CheckOptions{Timeout: config.Default().CheckLimit})
		if err != nil {
			t.Errorf("%s: %v", e.ID, err)
		} else if j.Verdict.Validity == check.Invalid {
			if core, row, err := reproduce.Core(t.Context(), j); err != nil {
				t.Logf("%s: no operations prove it: %v", e.ID, err)
				without++
			} else {
				cores++
				sizes[len(callsOf(t, core))]++
				again += addBack(t, e.ID, j, core, row)
			}
		}
		if err := saved.Close(); err != nil {
			t.Error(err)
		}
	}
	t.Logf("%d runs, %d cores, by operations: %v; %d violations that no operations of clients prove; "+
		"%d samples refused by porcupine, too", len(runs), cores, sizes, without, again)
	if cores == 0 {
		t.Error("nothing was tested")
	}
}

func callsOf(t *testing.T, h *history.History) []history.Call {
	t.Helper()
	calls, err := h.Calls()
	if err != nil {
		t.Fatal(err)
	}
	return calls
}

// addBack adds random parts of the other operations to a core. It returns how often porcupine could
// check the result, which takes few operations.
func addBack(
	t *testing.T, id string, j *run.CheckedRun, core *history.History, row check.Result,
) (n int) {
	t.Helper()
	checkers, err := j.Checkers()
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(checkers, func(c check.Checker) bool { return c.Name() == row.Checker })
	type eventKey struct {
		who  history.Process
		kind history.Type
		at   time.Duration
	}
	proof, keys := map[eventKey]history.Op{}, map[string]bool{}
	for op := range core.Ops.All() {
		if op.Process.IsClient() {
			kind := op.Type
			if strings.HasPrefix(op.Error, "forgotten") {
				kind = 0
			}
			proof[eventKey{op.Process, kind, op.Time}] = op
			keys[op.Key] = true
		}
	}
	rng := rand.New(rand.NewPCG(1, uint64(j.History.Ops.Len())))
	for round := range 40 {
		share := rng.Float64()
		if round%2 == 0 {
			share *= 40 / float64(j.History.Ops.Len()) * float64(len(keys)*4)
		}
		var ops []history.Op
		for _, c := range callsOf(t, j.History) {
			begin := j.History.Invocation(&c)
			_, within := proof[eventKey{begin.Process, history.Invoke, begin.Time}]
			if !within && (!keys[begin.Key] && begin.Key != "" || rng.Float64() > share) {
				continue
			}
			ops = append(ops, begin)
			if c.Done < 0 {
				continue
			}
			end := j.History.Completion(&c)
			if lastErr, is := proof[eventKey{end.Process, 0, end.Time}]; is {
				index := end.Index
				end = lastErr
				end.Index = index
			}
			ops = append(ops, end)
		}
		slices.SortFunc(ops, func(a, b history.Op) int { return int(a.Index - b.Index) })
		h := &history.History{Header: core.Header, Ops: history.List(ops...), Complete: true}
		res := checkers[at].Check(t.Context(), &check.Input{History: h})
		if res.Validity != check.Invalid {
			t.Errorf("%s: %s: the core is %v with %d other operations: %s", id, row.Checker, res.Validity,
				(len(ops)-core.Ops.Len())/2, row.Findings[0].Text)
			return n
		}
		if row.Checker != "linearizability" || h.Ops.Len() > 120 {
			continue
		}
		switch checkWithPorcupine(t, h) {
		case porcupine.Ok:
			t.Errorf("%s: porcupine finds the core right with %d other operations: %s", id,
				(len(ops)-core.Ops.Len())/2, row.Findings[0].Text)
			return n
		case porcupine.Illegal:
			n++
		}
	}
	return n
}

// checkWithPorcupine checks registers with porcupine alone, which shares no code with the engines.
func checkWithPorcupine(t *testing.T, h *history.History) porcupine.CheckResult {
	t.Helper()
	type input struct {
		f, key string
		arg    json.RawMessage
	}
	var ops []porcupine.Operation
	for _, c := range callsOf(t, h) {
		begin := h.Invocation(&c)
		op := porcupine.Operation{ClientId: int(begin.Process), Call: int64(c.From),
			Return: math.MaxInt64,
			Input:  input{begin.F, begin.Key, begin.Value}}
		switch c.Outcome {
		case history.Fail:
			continue
		case history.Ok:
			op.Return, op.Output = int64(c.To), h.Completion(&c).Value
		}
		ops = append(ops, op)
	}
	return porcupine.CheckOperationsTimeout(porcupine.Model{
		Partition: func(all []porcupine.Operation) (parts [][]porcupine.Operation) {
			by := map[string][]porcupine.Operation{}
			for _, op := range all {
				key := op.Input.(input).key
				by[key] = append(by[key], op)
			}
			for _, part := range by {
				parts = append(parts, part)
			}
			return parts
		},
		Init: func() any { return "null" },
		Step: func(state, in, out any) (bool, any) {
			i := in.(input)
			response, reported := out.(json.RawMessage)
			switch i.f {
			case "read":
				return !reported || string(response) == state || len(response) == 0 && state == "null", state
			case "write":
				return true, string(i.arg)
			case "delete":
				if reported && string(response) == "false" {
					return state == "null", state
				}
				return true, "null"
			}
			var pair [2]json.RawMessage
			var res struct{ Found json.RawMessage }
			if err := json.Unmarshal(i.arg, &pair); err != nil {
				t.Fatalf("%s of %s: %v", i.f, i.arg, err)
			}
			refused := reported && bytes.Contains(response, []byte("false"))
			if refused && json.Unmarshal(response, &res) == nil && res.Found != nil {
				return string(res.Found) == state && string(pair[0]) != state, state
			}
			holds := string(pair[0]) == state
			switch {
			case refused:
				return !holds, state
			case holds:
				return true, string(pair[1])
			}
			return !reported, state
		},
	}, ops, 5*time.Second)
}
