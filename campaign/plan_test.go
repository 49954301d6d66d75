package campaign

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/nemesis"
)

func TestReplayEndsSoonAfterTheFailure(t *testing.T) {
	steps := []nemesis.Step{{At: time.Second}, {At: 4 * time.Second}, {At: 9 * time.Second}}
	for until, want := range map[time.Duration]time.Duration{
		0: 20 * time.Second, 19 * time.Second: 20 * time.Second, 5 * time.Second: 7 * time.Second,
	} {
		r := Plan{Schedule: nemesis.Schedule{Steps: steps}}
		r.Config.TimeLimit = 20 * time.Second
		if got := r.Cut(until); got != 0 && got != until {
			t.Errorf("seen at %v: cut at %v", until, got)
		}
		cut := want < 20*time.Second
		if r.Config.TimeLimit != want || cut != (len(r.Schedule.Steps) == 2) {
			t.Errorf("seen at %v: driven for %v, with %d faults", until, r.Config.TimeLimit,
				len(r.Schedule.Steps))
		}
	}
}
