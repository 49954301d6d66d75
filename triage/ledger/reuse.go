package ledger

import (
	"fmt"

	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// ReuseCheck finds out whether the replays of a failure fail only in containers that earlier runs
// have used. State left by an earlier run may then be the cause. The zero value has seen no replay.
type ReuseCheck struct {
	// New and Reused count the replays in each kind of containers.
	New    confidence.Rate `json:"new"`
	Reused confidence.Rate `json:"reused"`

	newGranted int // the number of replays that were given new containers
}

// WantsNewContainers reports whether the replay that starts now must get new containers. These are
// slow, so only the first replay gets them, and one more for each replay that fails in reused
// containers, until the failure has shown in new containers.
func (c *ReuseCheck) WantsNewContainers() bool {
	if c.New.Failed > 0 || c.newGranted > c.Reused.Failed {
		return false
	}
	c.newGranted++
	return true
}

// Add counts a replay with what it says about the failure.
func (c *ReuseCheck) Add(r failure.Run, o failure.Observation) {
	if r.ReusedContainers {
		c.Reused = with(c.Reused, o, 1)
	} else {
		c.New = with(c.New, o, 1)
	}
}

// Warning returns a sentence if the failure has shown again only in reused containers, and so
// often that chance is an unlikely explanation. Otherwise it returns "".
func (c *ReuseCheck) Warning() string {
	const limit = 0.025
	if c.New.Failed > 0 || stats.Fisher(0, c.New.Runs, c.Reused.Failed, c.Reused.Runs) >= limit {
		return ""
	}
	return fmt.Sprintf("the failure occurred only in reused containers (in %v replays, compared "+
		"with %v in new containers); confirm the failure with raftcheck replay --new-containers",
		c.Reused, c.New)
}
