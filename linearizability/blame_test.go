package linearizability

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
)

// fewValues writes the script of a register with ten values, for [script]. It stays correct, except
// in incidents.
type fewValues struct {
	rng   *rand.Rand
	lines []string
	now   int
	value int
}

// add adds an operation that begins at r.now and overlaps the next three operations, if there is no
// pause. It takes effect when it begins.
func (r *fewValues) add(outcome, format string, args ...any) {
	r.lines = append(r.lines, fmt.Sprintf("%d %d-%d %s ", len(r.lines), r.now, r.now+7, outcome)+
		fmt.Sprintf(format, args...))
	r.now += 2
}

func (r *fewValues) pause() { r.now += 10 }

func (r *fewValues) writeAlone(value int) {
	r.pause()
	r.add("ok", "write x %d", value)
	r.value = value
	r.pause()
}

func (r *fewValues) work(operations int) {
	r.writeAlone(9)
	for range operations {
		from, to := r.rng.IntN(10), r.rng.IntN(10)
		switch r.rng.IntN(3) {
		case 0:
			r.add("ok", "read x %d", r.value)
		case 1:
			r.add("ok", "write x %d", to)
			r.value = to
		default:
			r.add("ok", `cas x [%d,%d] {"swapped":%t}`, from, to, r.value == from)
			if r.value == from {
				r.value = to
			}
		}
	}
}

// The incidents need one more write of 1 than was acknowledged. The values that they write begin at
// unique.

func (r *fewValues) bothSwap(unique int) {
	r.writeAlone(1)
	r.add("ok", `cas x [1,%d] {"swapped":true}`, unique)
	r.add("ok", `cas x [1,%d] {"swapped":true}`, unique+1)
}

func (r *fewValues) readStale(unique int) {
	r.writeAlone(1)
	r.writeAlone(unique)
	r.add("ok", "read x 1")
}

// oneIncidentTooMany returns a history in which writes of 1 time out. Each can explain one
// incident, so the last incident is a violation. Its values begin at 100.
func oneIncidentTooMany(
	t testing.TB, seed uint64, timeouts, operations int, last func(*fewValues, int),
) *history.History {
	r := &fewValues{rng: rand.New(rand.NewPCG(seed, 0))}
	incidents := []func(*fewValues, int){(*fewValues).bothSwap, (*fewValues).readStale}
	for i := range timeouts {
		r.work(operations / (timeouts + 1))
		r.add("info", "write x 1")
		r.add("info", "write x %d", 2+r.rng.IntN(8))
		incidents[r.rng.IntN(len(incidents))](r, 20+2*i)
	}
	r.work(operations / (timeouts + 1))
	last(r, 100)
	return script(t, r.lines...)
}

func TestAProofWithTimeoutsIsSmallAndBlamesTheLastIncident(t *testing.T) {
	for want, last := range map[string]func(*fewValues, int){
		"both replaced 1, with 100":        (*fewValues).bothSwap,
		"acknowledged the newer value 100": (*fewValues).readStale,
	} {
		for seed := range uint64(16) {
			timeouts := int(seed % 8)
			f := checkHistory(t, oneIncidentTooMany(t, seed, timeouts, 200, last)).Findings[0]
			if !strings.Contains(f.Summary(), want) {
				t.Errorf("seed %d: got %q, want it to say %q", seed, f.Summary(), want)
			}
			if limit := 5 * (timeouts + 1); len(f.Ops) > limit {
				t.Errorf("seed %d: the proof has %d operations, want at most %d", seed, len(f.Ops), limit)
			}
			if mentioned := strings.Contains(f.Text, "at most once"); mentioned != (timeouts > 0) {
				t.Errorf("seed %d, with %d timeouts: got %q", seed, timeouts, f.Text)
			}
		}
	}
}

func TestAValueOfAnotherKeyIsTraced(t *testing.T) {
	for _, c := range []struct {
		other, want string
	}{
		{"1 30-40 ok write y 76", "A client had sent 76 to another key, y"},
		{`1 30-40 ok cas y [null,76] {"swapped":true}`, "76 to another key, y"},
		{"1 70-80 ok write y 76", ""},
		{"1 30-40 ok write y 77", ""},
	} {
		h := script(t, "0 10-20 ok write x 75", c.other, "0 55-65 ok read x 76")
		f := checkHistory(t, h).Findings[0]
		namesKey := strings.Contains(f.Text, "another key")
		if !strings.Contains(f.Text, c.want) || namesKey != (c.want != "") {
			t.Errorf("with %q: got %q, want it to say %q", c.other, f.Text, c.want)
		}
		onOtherKey := func(i int64) bool { return h.Ops.At(int(i)).Key != "x" }
		if slices.ContainsFunc(f.Ops, onOtherKey) {
			t.Errorf("with %q: the proof has an operation on another key", c.other)
		}
	}
}

// BenchmarkProof compares the check of 3,800 operations without a timeout, where the proof is
// local, and with timeouts, where the proof spans the history.
func BenchmarkProof(b *testing.B) {
	for _, timeouts := range []int{0, 1, 4} {
		h := oneIncidentTooMany(b, 1, timeouts, 3800, (*fewValues).bothSwap)
		b.Run(fmt.Sprintf("timeouts=%d", timeouts), func(b *testing.B) {
			for b.Loop() {
				checkHistory(b, h)
			}
		})
	}
}
