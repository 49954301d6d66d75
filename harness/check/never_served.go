package check

import (
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// bootFindings returns a finding if the history says that the cluster did not start.
func bootFindings(in *Input) (found []Finding) {
	for _, o := range timeline.Observed(in.History, timing.BootObservation) {
		summary, details, _ := strings.Cut(o.Line, "\n")
		text := strings.TrimSpace(phrase.Capitalize(summary) + ".\n" + details)
		found = append(found, Finding{Class: string(class.DoesNotStart), Node: o.Op.Node,
			Log: logExcerpt(o.Lines), Text: text + quoteLines("From the log", o.Lines...)})
	}
	return found
}

// noWriteFinding describes the outage of a store that accepted no write in the whole run.
func noWriteFinding(in *Input, o *outage.Outage) Finding {
	f := outageFinding(o)
	f.Class = string(class.NoWriteAccepted)
	f.Text = fmt.Sprintf("No write ever succeeded, although a quorum was healthy for %s.",
		outageLength(o)) + describeOutageTimes(o)
	f.addErrors(in, o.Requests)
	return f
}
