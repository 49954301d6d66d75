package runreport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
)

const (
	// maxEvidenceCalls is the number of operations that are listed for a finding.
	maxEvidenceCalls = 8
	// maxEvidenceFaults limits the faults that are listed for a finding. At most maxHealedFaults of
	// them are faults that had been healed before the finding.
	maxEvidenceFaults, maxHealedFaults = 8, 3
)

// evidence holds the details that every report format shows below the text of a finding.
type evidence struct {
	// Operations describes the operations that prove the finding, a sentence or more for each.
	Operations []string
	// Faults describes the active faults at the time of the finding, and the last faults before it.
	Faults []string
}

// evidenceOf returns the evidence of a finding.
func (r *Report) evidenceOf(f finding) (e evidence) {
	proof := r.proofOf(f)
	for _, c := range proof {
		e.Operations = append(e.Operations, c.describe(r.Figures.Times == ""))
	}
	if excerpt := r.excerptOf(f); excerpt != nil && len(excerpt.proof()) > len(proof) {
		e.Operations = append(e.Operations, fmt.Sprintf("and %d more", len(excerpt.proof())-len(proof)))
	}
	if at, known := r.timeOf(f); known && f.breaksPromise && !r.Imported {
		e.Faults = r.describeFaults(at)
	}
	return e
}

// proofOf returns up to [maxEvidenceCalls] operations that prove a finding. If there are more, it
// keeps the earliest operations, the operation with the wrong result, and the last operation.
func (r *Report) proofOf(f finding) []Call {
	excerpt := r.excerptOf(f)
	if excerpt == nil {
		return nil
	}
	proof := excerpt.proof()
	if len(proof) > maxEvidenceCalls {
		if i := slices.IndexFunc(proof[:len(proof)-1], f.isWrongCall); i >= maxEvidenceCalls-1 {
			proof[maxEvidenceCalls-2] = proof[i] // move it out of the range that is deleted
		}
		return slices.Delete(proof, maxEvidenceCalls-1, len(proof)-1)
	}
	return proof
}

// timeOf returns when a finding happened: the time of its evidence, or of its outage.
func (r *Report) timeOf(f finding) (at timeline.Interval, known bool) {
	if proof := r.proofOf(f); len(proof) > 0 {
		at.From, at.To = spanOf(proof)
		return at, true
	}
	at = timeline.Interval{From: f.Time, To: max(f.Time, f.Until)}
	if f.Until == 0 && cause.IsOutage(f.Class) {
		at.To = r.Figures.Duration
	}
	return at, f.Time > 0
}

// violationTime returns when a promise was broken: when the wrong result arrived, or else the time
// that the finding gives, or else the end of its proof. It returns 0 if the time is not known.
func (r *Report) violationTime(f finding) time.Duration {
	proof := r.proofOf(f)
	if i := slices.IndexFunc(proof, f.isWrongCall); i >= 0 {
		_, end := spanOf(proof[i : i+1])
		return end
	}
	_, end := spanOf(proof)
	return cmp.Or(f.Time, end)
}

// firstNode returns the node to which the client sent the operation first.
func (c *Call) firstNode() string { return cmp.Or(c.Asked, c.Node) }

// describe returns a sentence with the operation's process, node, redirects and outcome.
func (c *Call) describe(withTimes bool) string {
	text := fmt.Sprintf("process %s%s%s: %s", c.Process, render.Prefixed(" on ", c.firstNode()),
		render.Prefixed(", key ", c.Key), c.Text)
	if withTimes && c.Done >= 0 {
		text = fmt.Sprintf("%s s to %s s, %s", render.Seconds(c.From), render.Seconds(c.To), text)
	} else if withTimes {
		text = fmt.Sprintf("from %s s, %s", render.Seconds(c.From), text)
	}
	text += render.Prefixed("; ", c.Redirects)
	switch {
	case c.Outcome == history.Ok && c.Asked != "":
		return text + "; served by " + c.Node
	case c.Outcome == history.Ok:
		return text + "; ok"
	case c.Outcome == history.Fail:
		text += "; failed"
	default:
		text += "; outcome unknown"
	}
	return text + render.Prefixed(": ", c.Error)
}

// describeRedirects returns a clause for each redirect of an operation.
func describeRedirects(all []history.Redirect) string {
	var clauses []string
	for _, r := range all {
		clauses = append(clauses, fmt.Sprintf("%s redirected it (%s), and it was sent again to %s",
			r.From, phrase.Truncate(r.Error, maxErrorLength), r.To))
	}
	return strings.Join(clauses, "; ")
}

// faultsBefore returns the faults that began at or before the given time and were not skipped.
func (r *Report) faultsBefore(at time.Duration) []Fault {
	return slices.DeleteFunc(slices.Clone(r.Faults), func(f Fault) bool {
		return f.Outcome == Skipped || f.From > at
	})
}

// describeFaults returns a line for each fault that was active during the interval at, and for the
// latest faults that had been healed before the interval.
func (r *Report) describeFaults(at timeline.Interval) (lines []string) {
	all := r.faultsBefore(at.To)
	if len(all) == 0 {
		return []string{"none so far"}
	}
	healedCount := 0
	for _, f := range slices.Backward(all) {
		state := "active"
		if f.Healed && f.To <= at.From {
			state = "already healed"
			healedCount++
			if healedCount > maxHealedFaults {
				continue
			}
		}
		lines = append(lines, fmt.Sprintf("%s s to %s s, %s: %s%s%s%s", render.Seconds(f.From),
			render.Seconds(f.To), state, f.label(), render.Prefixed(", aimed at ", f.aim()),
			render.Prefixed(", triggered by the event ", f.Event), render.Prefixed(", at the failpoint ",
				f.Point)))
	}
	slices.Reverse(lines)
	return truncateList(lines, maxEvidenceFaults)
}

// redirectAdvice returns a hint if the proof of the first finding has a write that was sent twice.
func (r *Report) redirectAdvice() string {
	isRedirectedWrite := func(c Call) bool {
		f, _, _ := strings.Cut(c.Text, " ")
		return c.Redirects != "" && !(&history.Op{F: f}).OnlyReads()
	}
	findings := r.findings()
	if len(findings) == 0 || !slices.ContainsFunc(r.proofOf(findings[0]), isRedirectedWrite) {
		return ""
	}
	return "A write in the evidence was redirected and sent again. raftcheck assumes that a " +
		"redirected write has not taken effect and never will; check whether that is true of the store."
}
