package api

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
)

// ScriptObservation is the [history.Op.F] of the entry that records a [ScriptOutcome].
const ScriptObservation = "script"

// ScriptOutcome says what became of the client's steps of a plan. As JSON it is also the details of
// the result of the checker "coverage".
type ScriptOutcome struct {
	// Steps is the number of steps that are done. Writes has an element for each write among them.
	Steps  int            `json:"steps"`
	Writes []WriteOutcome `json:"writes,omitempty"`
	// Skipped has the indexes of the steps that needed an ID which no response had returned, unless
	// they need not be accepted.
	Skipped []int `json:"skipped,omitempty"`
	// NotCompared has those of the checkpoints that were left out, since a fault was still active.
	NotCompared []int `json:"not_compared,omitempty"`
}

// WriteOutcome says how often the write of a step was accepted. Before is [Step.TimesAccepted], and
// Refusal describes the last refusal, if there was any.
type WriteOutcome struct {
	Send     string `json:"send"`
	Accepted int    `json:"accepted"`
	Before   int    `json:"before"`
	Refusal  string `json:"refusal,omitempty"`
}

// FallsShort reports whether the write was accepted less than half as often as before. Some of the
// repetitions of a write may fail by chance.
func (w WriteOutcome) FallsShort() bool { return 2*w.Accepted < w.Before }

// ScriptOutcomeOf returns the outcome that a history records, or the zero value.
func ScriptOutcomeOf(h *history.History) (outcome ScriptOutcome) {
	for op := range h.Ops.Others() {
		if op.F == ScriptObservation && json.Unmarshal(op.Value, &outcome) == nil {
			return outcome
		}
	}
	return ScriptOutcome{}
}

// Add records that a step has ended.
func (o *ScriptOutcome) Add(step Step, accepted int, refusal string) {
	o.Steps++
	if !step.Compare {
		o.Writes = append(o.Writes, WriteOutcome{step.Send, accepted, step.TimesAccepted(), refusal})
	}
}

// A story of at least longStory writes may lose one write in every StepsPerLostWrite steps. Such a
// story comes from a history, and loses a few writes whenever an operation with an unknown outcome
// ends differently this time. A shrunk story is short, and needs all of its writes.
const longStory, StepsPerLostWrite = 50, 20

// Doubt names a write without which the story may not show its failure, and which the store did not
// accept as before. It returns "" if there is none. Chance is no excuse for a kind of write that
// was never accepted.
func (o ScriptOutcome) Doubt() string {
	var lost []int
	accepted := map[string]int{}
	for i, w := range o.Writes {
		accepted[w.Send] += w.Accepted
		if w.FallsShort() {
			lost = append(lost, i)
		}
	}
	mayBeChance := len(o.Writes) >= longStory && len(lost)*StepsPerLostWrite <= o.Steps
	first := slices.IndexFunc(lost,
		func(i int) bool { return !mayBeChance || accepted[o.Writes[i].Send] == 0 })
	if first < 0 {
		return ""
	}
	w, what := o.Writes[lost[first]], "was not served"
	if w.Refusal != "" {
		what = "was refused with " + w.Refusal
	}
	if w.Accepted > 0 {
		what += fmt.Sprintf(" (%d accepted, %d before)", w.Accepted, w.Before)
	}
	return fmt.Sprintf("write %d of the story, %s, %s", lost[first]+1, w.Send, what)
}
