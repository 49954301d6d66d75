package docker

import "testing"

func TestPodStateTransitions(t *testing.T) {
	from := [4]podState{podClean, podUsed, podTainted, podUsedTainted}
	for _, c := range []struct {
		name  string
		event podEvent
		want  [4]podState // for each state in from
	}{
		{"a process makes a pod used, and leaves it tainted if it was", processStarted,
			[4]podState{podUsed, podUsed, podUsedTainted, podUsedTainted}},
		{"a pod that loses its baseline still knows whether it has data", baselineLost,
			[4]podState{podTainted, podUsedTainted, podTainted, podUsedTainted}},
		{"a baseline counts only if it is free of the node's data", baselineRecorded,
			[4]podState{podClean, podUsed, podClean, podUsedTainted}},
		{"restoring files does not clean a tainted pod", filesRestored,
			[4]podState{podClean, podClean, podTainted, podUsedTainted}},
		{"discarding the container cleans every pod", containerDiscarded,
			[4]podState{podClean, podClean, podClean, podClean}},
	} {
		got := from
		for i := range got {
			got[i].apply(c.event)
		}
		if got != c.want {
			t.Errorf("%s: from %v got %v, want %v", c.name, from, got, c.want)
		}
	}
}
