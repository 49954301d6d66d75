package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestFaultsThatComeOnce(t *testing.T) {
	for _, others := range [][]string{nil, {"kill", "membership-add"}} {
		faults, err := Catalog{}.Select(append(others, "kill-all:when=last", "pause:when=throughout"), 3)
		if err != nil {
			t.Fatal(err)
		}
		s, err := Plan(Wishes{Faults: faults, Nodes: 3, TimeLimit: 10 * time.Second, Quiet: time.Second,
			Interval: time.Second, Duration: time.Second / 2}, rand.New(rand.NewPCG(1, 1)))
		if err != nil {
			t.Fatal(err)
		}
		s = s.On([]string{"snapshot"}, 1, rand.New(rand.NewPCG(1, 1)))
		var once []string
		for i, step := range s.Steps {
			if step.ID != i+1 || step.At+step.For > 10*time.Second {
				t.Errorf("step %d is %+v", i+1, step)
			}
			switch step.Fault {
			case "pause":
				once = append(once, fmt.Sprint("pause ", step.At, " to ", step.At+step.For, step.On))
			case "kill-all":
				once = append(once, fmt.Sprint("kill-all ", step.At, step.On))
			}
		}
		if want := []string{"pause 1s to 9s", "kill-all 9s"}; !slices.Equal(once, want) {
			t.Errorf("with %v: got %q, want %q", others, once, want)
		}
	}
}
