package harness

import (
	"encoding/json"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// calm is a time around a heal in which only the readers work. Some nodes that were away catch up
// only when somebody writes, which other clients would do at once.
type calm struct {
	limit time.Duration // after the heal
	heals int
	until time.Duration // 0 if there is none
}

// calmHeals: one heal in so many is calm, beginning with the first.
const calmHeals = 3

// faultBegins notes that the nemesis begins to inject or heal a fault.
func (c *calm) faultBegins(op *history.Op) {
	c.until = 0
	var does struct{ Action string }
	if json.Unmarshal(op.Value, &does) != nil || does.Action != "heal" {
		return
	}
	if c.heals%calmHeals == 0 {
		c.until = history.Never
	}
	c.heals++
}

// faultEnds notes that it has done so.
func (c *calm) faultEnds(now time.Duration) {
	if c.until > 0 {
		c.until = now + c.limit
	}
}

// isCalm reports whether only the readers may work: until all nodes answer them that did so before
// the first fault, or for long enough to show that one does not.
func (in *interpreter) isCalm(now time.Duration) bool {
	if in.calm.until == 0 || in.readers.Rate == 0 {
		return false
	}
	answered := in.served.now.Reads().Includes(in.served.before.Reads(), in.memberNames())
	if in.nemesisBusy == 0 && answered || now >= in.calm.until {
		in.calm.until = 0
	}
	return in.calm.until > 0
}
