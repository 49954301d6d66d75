package check

import (
	"encoding/json"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// checkStory checks that a run has carried out the steps of its story: a fixed list of writes,
// faults and comparisons. It returns notes on the steps that the run was allowed to skip.
func (Coverage) checkStory(in *Input, missing *findings) (notes []string) {
	outcome := api.ScriptOutcomeOf(in.History)
	if doubt := outcome.Doubt(); doubt != "" {
		missing.add("", class.FunctionNotTested, "The story may have needed a write: %s.", doubt)
	}
	if n := len(outcome.NotCompared); n > 0 {
		missing.add("", class.FunctionNotTested, "The story skipped %s, since a fault was still "+
			"active. Run the test again.", phrase.Count(n, "comparison"))
	}
	text := fmt.Sprintf("The story skipped %s, since an earlier write returned no ID.",
		phrase.Count(len(outcome.Skipped), "write"))
	if len(outcome.Skipped)*api.StepsPerLostWrite > outcome.Steps {
		missing.add("", class.FunctionNotTested, "%s", text)
	} else if len(outcome.Skipped) > 0 {
		notes = append(notes, text)
	}
	return notes
}

// storyDetails returns the [api.ScriptOutcome] of a run as JSON, or nil if the run has no story.
func storyDetails(in *Input) (details json.RawMessage) {
	if outcome := api.ScriptOutcomeOf(in.History); len(outcome.Writes) > 0 {
		details, _ = json.Marshal(outcome) // it has only strings and numbers
	}
	return details
}
