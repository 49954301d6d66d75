package reproduce

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/nemesis"
)

func TestPartsRunSoonAlthoughTheWholePlanFails(t *testing.T) {
	var r tournament
	for _, n := range []int{20, 1, 2, 3} {
		r.add(candidate{steps: make([]nemesis.Step, n)})
	}
	var got []int
	for range 4 {
		e := r.next()
		if e.runsEnded++; len(e.steps) == 20 {
			e.failures++
		}
		got = append(got, len(e.steps))
	}
	if want := []int{20, 1, 2, 20}; !slices.Equal(got, want) {
		t.Errorf("the runs had %v faults, want %v", got, want)
	}
}
