package doctor

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
)

// TestCleanupKeepsRunningRuns checks that no option removes a run that is running, or may be.
func TestCleanupKeepsRunningRuns(t *testing.T) {
	for _, c := range []struct {
		name           string
		run            docker.Run
		removed, byAll bool
	}{
		{"alive", docker.Run{Alive: true}, false, false},
		{"alive, and to be kept", docker.Run{Alive: true, Keep: true}, false, false},
		{"state unknown", docker.Run{}, false, false},
		{"state unknown, and to be kept", docker.Run{Keep: true}, false, false},
		{"dead", docker.Run{Dead: true}, true, true},
		{"dead, and kept", docker.Run{Dead: true, Keep: true}, false, true},
	} {
		if got := reasonToKeep(c.run, false) == ""; got != c.removed {
			t.Errorf("%s: cleanup removes it: %v", c.name, got)
		}
		if got := reasonToKeep(c.run, true) == ""; got != c.byAll {
			t.Errorf("%s: cleanup --all removes it: %v", c.name, got)
		}
	}
}
