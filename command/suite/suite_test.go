package suite

import "testing"

func TestSuiteOrder(t *testing.T) {
	s := &suiteFile{axes: [3][]entry{make([]entry, 2), make([]entry, 3), make([]entry, 3)}}
	order, _ := s.order()
	if len(order) != 2*3*3 {
		t.Fatalf("%d combinations, want 18", len(order))
	}
	var seen [3]map[int]bool
	for axis := range seen {
		seen[axis] = map[int]bool{}
		for _, pick := range order[:3] {
			seen[axis][pick[axis]] = true
		}
		if len(seen[axis]) != len(s.axes[axis]) {
			t.Errorf("axis %d: the first three runs have %d of %d entries", axis, len(seen[axis]),
				len(s.axes[axis]))
		}
	}
}

func TestEachRunFallsIntoOneShard(t *testing.T) {
	all := make([]*suiteRun, 10)
	for i := range all {
		all[i] = &suiteRun{}
	}
	times := map[*suiteRun]int{}
	for part := 1; part <= 3; part++ {
		for _, r := range (Shard{part, 3}).pick(all) {
			times[r]++
		}
	}
	for i, r := range all {
		if times[r] != 1 {
			t.Errorf("run %d is in %d parts", i, times[r])
		}
	}
}
