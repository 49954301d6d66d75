package check

import (
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/internal/outage"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/internal/phrase"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// bootFindings returns a finding if the history says that the cluster did not start.
func bootFindings(in *Input) (found []Finding) {
	for _, o := range timeline.Observed(in.History, timing.BootObservation) {
		text := "The cluster did not start: " + o.Line + "."
		if len(o.Lines) > 0 {
			text += " From the log:\n  " + strings.Join(o.Lines, "\n  ")
		}
		found = append(found, Finding{Class: string(class.DoesNotStart), Node: o.Op.Node, Text: text})
	}
	return found
}

// noWriteFinding describes the outage of a store that accepted no write in the whole run.
func noWriteFinding(in *Input, o *outage.Outage) Finding {
	f := outageFinding(o)
	f.Class = string(class.NoWriteAccepted)
	f.Text = fmt.Sprintf("No write ever succeeded, not even from %s to %s, when a quorum was healthy.",
		phrase.Time(f.Time), phrase.Time(f.Until)) + describeErrors(in, o.Requests)
	return f
}
