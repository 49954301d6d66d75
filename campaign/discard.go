package campaign

import (
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/run"
)

// Discard removes a run that its command has no use for, and returns "".
//
// The exception is the first run that took a third of the campaign's time and has no verdict. The
// limits of a run do not depend on the budget, so one wait may outlast it, and only that run shows
// why. Discard keeps it, and returns a note that says where it is and what it waited for.
func (c *Campaign) Discard(res run.Result) (note string) {
	isSlow := !c.Until.IsZero() && res.Took > c.Until.Sub(c.began)/3
	if !isSlow || c.hasKeptSlowRun || res.Interrupted || res.Outcome().HasVerdict() {
		RemoveRun(res)
		return ""
	}
	c.hasKeptSlowRun = true
	name, took := "a run", res.Took.Round(time.Second)
	if res.Dir != "" {
		name = "the run " + res.Dir
	}
	if res.Cut {
		return fmt.Sprintf("%s had taken %v when the budget ran out, and was %s", name, took,
			res.CutWhile)
	}
	return fmt.Sprintf("%s took %v, and has no verdict: %s", name, took, WhyNotValid(res))
}
