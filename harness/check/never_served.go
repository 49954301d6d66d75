package check

import (
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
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

// neverWrote returns a finding if the store must serve, but accepted no write in the whole run, not
// even for the recovery limit after all faults were healed.
func neverWrote(in *Input, calls []history.Call, all []attempt) (_ Finding, found bool) {
	limit := in.Promises.RecoveryLimit
	if !in.Promises.MustServe || limit == 0 {
		return Finding{}, false
	}
	var writes []attempt
	for _, t := range all {
		if op := in.History.Invocation(&calls[t.call]); op.OnlyReads() {
			continue
		} else if t.succeeded {
			return Finding{}, false
		}
		t.declined = false // no other write shows that the store had a reason
		writes = append(writes, t)
	}
	var healed []timeline.Stretch
	for _, s := range in.timeline().Majorities() {
		if s.From = max(s.From, in.timeline().Healed()); s.From < s.To {
			healed = append(healed, s)
		}
	}
	o := longestOutage(in, writes, healed, limit, requireClusterOutage)
	if o.explained(limit) || in.timeline().MayRefuseWrites(o.gap) {
		return Finding{}, false
	}
	return Finding{Class: string(class.NoWriteAccepted), Time: o.From, Until: o.To,
		Text: fmt.Sprintf("None of %s succeeded, not even from %s to %s, when no fault was in force.",
			phrase.Count(len(writes), "write"), phrase.Time(o.From), phrase.Time(o.To)) +
			describeAttempts(in, writes, o.gap)}, true
}
