package check

import (
	"fmt"

	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/observe/api"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// A story may skip one write for every stepsPerSkippedWrite steps. A long story from a history
// skips a few writes whenever an operation with an unknown outcome ends differently this time. A
// shrunk story is short, and needs all of its writes.
const stepsPerSkippedWrite = 20

// checkStory checks that a run has carried out the steps of its story: a fixed list of writes,
// faults and comparisons. It returns notes on the steps that the run was allowed to skip.
func (Coverage) checkStory(in *Input, missing *findings) (notes []string) {
	outcome := api.ScriptOutcomeOf(in.History)
	if n := len(outcome.NotCompared); n > 0 {
		missing.add("", class.FunctionNotTested, "The story skipped %s, since a fault was still "+
			"active. Run the test again.", phrase.Count(n, "comparison"))
	}
	text := fmt.Sprintf("The story skipped %s, since an earlier write returned no ID.",
		phrase.Count(len(outcome.Skipped), "write"))
	if len(outcome.Skipped)*stepsPerSkippedWrite > outcome.Steps {
		missing.add("", class.FunctionNotTested,
			"%s If the store now rightly refuses that write, remove the entries that use its ID.", text)
	} else if len(outcome.Skipped) > 0 {
		notes = append(notes, text)
	}
	return notes
}
