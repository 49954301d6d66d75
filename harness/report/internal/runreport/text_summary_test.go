package runreport

import "testing"

func TestASummaryHasALineOfFaults(t *testing.T) {
	few := []FaultCount{{Name: "kill", Installed: 1, Skipped: 2}, {Name: "pause", Installed: 2},
		{Name: "partition-leader", Indeterminate: 1}, {Name: "freeze", Skipped: 1}}
	many := append(few, FaultCount{Name: "partition-minority", Installed: 2},
		FaultCount{Name: "membership-transfer", Installed: 1},
		FaultCount{Name: "membership-remove", Installed: 1},
		FaultCount{Name: "reactive-leader-kill", Installed: 1})
	for want, counts := range map[string][]FaultCount{
		"none": nil,
		"pause x2, kill, partition-leader; 3 skipped":                                      few,
		"partition-* x3, membership-* x2, pause x2, kill, reactive-leader-kill; 3 skipped": many,
	} {
		if got := (&textWriter{proseWidth: 96}).countFaults(counts); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
