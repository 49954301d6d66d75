package linearizability

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/linearizability/register"
)

// BenchmarkObjects decides histories of objects that are not registers, with our engines and with
// plain porcupine, which uses a suitable state type for each model. "x" is the processor time of
// porcupine divided by ours.
func BenchmarkObjects(b *testing.B) {
	for _, h := range objectHistories(b) {
		b.Run(h.name, func(b *testing.B) {
			var ours, theirs time.Duration
			answers := make([]bool, len(h.objects))
			for b.Loop() {
				ours += processorTime(func() {
					for i, ops := range h.objects {
						d := decideObject(b.Context(), h.model, ops, DefaultBudget())
						answers[i] = d.Answer == register.Legal
					}
				})
				theirs += processorTime(func() {
					for i, ops := range h.objects {
						if legal := plainPorcupine(h.model, ops); legal != answers[i] {
							b.Fatalf("history %d: porcupine says legal: %t, we do not", i, legal)
						}
					}
				})
			}
			b.ReportMetric(float64(theirs)/float64(ours), "x")
			b.ReportMetric(float64(ours.Microseconds())/float64(b.N*len(h.objects)), "us/history")
		})
	}
}

// processorTime returns the processor time that do takes, including garbage collection.
func processorTime(do func()) time.Duration {
	now := func() time.Duration {
		var u unix.Rusage
		if err := unix.Getrusage(unix.RUSAGE_SELF, &u); err != nil {
			panic(err)
		}
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	runtime.GC()
	begin := now()
	do()
	return now() - begin
}

// objectHistory is a named set of histories, one per object.
type objectHistory struct {
	name    string
	model   *Model
	objects [][]objectOp
}

// objectHistories returns the logs that come with porcupine, and thousands of short histories: two
// thirds of them from a correct object, the others with an operation moved in time.
func objectHistories(tb testing.TB) (all []objectHistory) {
	tb.Helper()
	// c50-bad is left out, since plain porcupine needs minutes for its first key.
	for _, name := range []string{"c01-ok", "c01-bad", "c10-ok", "c10-bad", "c50-ok"} {
		if h, ok := kvLog(tb, name); ok {
			all = append(all, h)
		}
	}
	for _, model := range []string{"fifo-queue", "kv", "mutex", "set", "unordered-queue"} {
		m, err := ModelNamed(model)
		if err != nil {
			tb.Fatal(err)
		}
		for _, n := range []int{5, 10, 20, 40} {
			h := objectHistory{name: fmt.Sprintf("%s, %d operations", model, n), model: m}
			for seed := range uint64(1000) {
				rng := rand.New(rand.NewPCG(7, seed))
				ops := simulateObject(rng, m, n, 2+int(seed%4))
				if o := &ops[rng.IntN(n)]; seed%3 == 0 && o.Answered {
					by := rng.Int64N(20)
					o.call, o.ret = o.call+by, o.ret+by
				}
				h.objects = append(h.objects, ops)
			}
			all = append(all, h)
		}
	}
	return all
}

// kvLog reads one of the logs of a key-value store that come with porcupine.
func kvLog(tb testing.TB, name string) (objectHistory, bool) {
	tb.Helper()
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}",
		"github.com/anishathalye/porcupine").Output()
	if err != nil {
		return objectHistory{}, false
	}
	raw, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(out)), "test_data", "kv",
		name+".txt"))
	if err != nil {
		return objectHistory{}, false
	}
	m, err := ModelNamed("kv")
	if err != nil {
		tb.Fatal(err)
	}
	line := regexp.MustCompile(
		`:process (\d+), :type :(\w+), :f :(\w+), :key "(.*)", :value (nil|"(.*)")}`)
	byKey := map[string][]objectOp{}
	open := map[string][2]any{}
	for n, l := range strings.Split(string(raw), "\n") {
		f := line.FindStringSubmatch(l)
		if f == nil {
			continue
		}
		if f[2] == "invoke" {
			o := objectOp{call: int64(n), ret: register.Never, id: n}
			o.F, o.observer, o.Arg = f[3], f[3] == "get", "null"
			if !o.observer {
				o.Arg = fmt.Sprintf("%q", f[6])
			}
			open[f[1]] = [2]any{f[4], len(byKey[f[4]])}
			byKey[f[4]] = append(byKey[f[4]], o)
			continue
		}
		at := open[f[1]]
		o := &byKey[at[0].(string)][at[1].(int)]
		o.ret, o.Answered, o.Answer = int64(n), true, o.Arg
		if o.observer {
			if o.Answer = fmt.Sprintf("%q", f[6]); f[6] == "" {
				o.Answer = "null"
			}
		}
	}
	h := objectHistory{name: "kv " + name, model: m}
	var keys []string
	for k := range byKey {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	for _, k := range keys {
		h.objects = append(h.objects, byKey[k])
	}
	return h, true
}

// simulateObject returns n operations of clients that work without a pause on a correct object. One
// in fifty has no response.
func simulateObject(rng *rand.Rand, m *Model, n, clients int) []objectOp {
	type doing struct {
		op     objectOp
		effect bool
	}
	var functions []string
	for f := range m.Functions {
		functions = append(functions, f)
	}
	slices.Sort(functions)
	var ops []objectOp
	now := make([]*doing, clients)
	state, element, holder := m.Init, 0, -1
	for clock := int64(0); len(ops) < n; clock++ {
		c := rng.IntN(clients)
		d := now[c]
		switch {
		case d == nil:
			o := objectOp{call: clock, id: len(ops)}
			o.F = functions[rng.IntN(len(functions))]
			switch {
			case m.Name == "mutex" && holder == c:
				o.F = "release"
			case m.Name == "mutex":
				o.F = "acquire"
			case m.name() == "queue":
				o.F = []string{"enqueue", "dequeue"}[c%2] // so that not all clients wait
			}
			o.observer, o.Arg = m.Functions[o.F], "null"
			switch o.F {
			case "enqueue", "add":
				element++
				o.Arg = fmt.Sprint(element)
			case "append", "put":
				element++
				o.Arg = fmt.Sprintf(`"x %d y"`, element)
			}
			o.Answer = o.Arg
			now[c] = &doing{op: o}
		case !d.effect:
			next := m.Step(state, &Operation{F: d.op.F, Arg: d.op.Arg})
			if len(next) == 0 {
				continue // it waits
			}
			to := next[rng.IntN(len(next))]
			d.op.Answer, d.op.Parts = correctAnswer(m, &d.op, state, to)
			state, d.effect = to, true
			switch d.op.F {
			case "acquire":
				holder = c
			case "release":
				holder = -1
			}
		default:
			d.op.Answered, d.op.ret = true, clock
			if !d.op.observer && d.op.F != "dequeue" && m.Name != "mutex" &&
				rng.IntN(50) == 0 {
				d.op.Answered, d.op.ret = false, register.Never
			}
			ops = append(ops, d.op)
			now[c] = nil
		}
	}
	return ops
}

// plainPorcupine decides with porcupine in the usual way.
func plainPorcupine(m *Model, ops []objectOp) bool {
	in := make([]porcupine.Operation, len(ops))
	for i := range ops {
		in[i] = porcupine.Operation{Input: &ops[i], Call: ops[i].call, Return: ops[i].ret}
	}
	return porcupine.CheckOperations(porcupine.Model{
		Init: func() any { return m.Init },
		Step: func(s, in, _ any) (bool, any) {
			o := in.(*objectOp)
			next := m.Step(s.(string), &o.Operation)
			if len(next) == 0 {
				return o.ret == register.Never, s
			}
			return true, next[0]
		},
		Hash: func(s any) uint64 {
			h := uint64(14695981039346656037)
			for _, c := range []byte(s.(string)) {
				h = (h ^ uint64(c)) * 1099511628211
			}
			return h
		},
	}, in)
}
