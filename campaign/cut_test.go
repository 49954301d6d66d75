package campaign

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/nemesis"
)

// A crash ended the saved run after two seconds, before its only fault.
func TestCutKeepsTheHealThatPrecededTheFailure(t *testing.T) {
	for seenAt, wantSteps := range map[time.Duration]int{time.Second: 0, 3 * time.Second: 1} {
		p := Plan{History: &history.History{}}
		p.Config.TimeLimit, p.Schedule.Steps = time.Minute, []nemesis.Step{{At: 5 * time.Second}}
		p.History.Ops.Append(history.Op{Process: history.Nemesis, F: "heal", Time: 2 * time.Second})
		if p.Cut(seenAt); len(p.Schedule.Steps) != wantSteps {
			t.Errorf("after a cut at %v: got %d steps, want %d", seenAt, len(p.Schedule.Steps), wantSteps)
		}
	}
}
