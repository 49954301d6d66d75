package failure

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// This file reads the findings that releases up to 84ca2f6 stored, which had only a text. No other
// code may depend on the wording of a finding.

var (
	releasedQuote  = regexp.MustCompile(`^\S+ printed (?:in line (\d+) of its log|at [^:]+): (.*)`)
	releasedSignal = regexp.MustCompile(`^A process of \S+ died of (SIG\w+) (?:at [^;]*; (.*)\.)?`)
	releasedExit   = regexp.MustCompile(`exit code (-?\d+),`)
	releasedError  = regexp.MustCompile(`(?m)^  \d+ x .*? on [^:\n]*: (.*)$`)
	releasedOutage = regexp.MustCompile(
		`^(?:No|From .*? no) (.*?)( on key | on node | for the status of node | succeeded)`)
	// releasedLabel matches the end of a first line that announces the following lines.
	releasedLabel = regexp.MustCompile(
		` (Clients tried|From the log|The last lines of its [a-z ]+):$`)
)

// WithFields returns a finding of an earlier release with the fields that its text implies. It
// returns other findings as they are.
func WithFields(f check.Finding) check.Finding {
	hasFields := f.Exit != nil || f.Log != nil || f.Outage != nil || f.ClientErrors != nil
	if hasFields {
		return f
	}
	first, lines := f.Summary(), strings.Split(f.Text, "\n  ")[1:]
	if m := releasedQuote.FindStringSubmatch(first); m != nil {
		number, _ := strconv.Atoi(m[1]) // 0 if the text has a time instead
		f.Log = &check.LogQuote{Number: number, Line: m[2]}
	} else if m := releasedSignal.FindStringSubmatch(first); m != nil {
		f.Log = &check.LogQuote{Signal: m[1], Line: strings.TrimPrefix(m[2], "its log says: ")}
	}
	switch class.Class(f.Class) {
	case class.NodeDied:
		if m := releasedExit.FindStringSubmatch(first); m != nil {
			code, _ := strconv.Atoi(m[1])
			f.Exit = &check.Exit{Code: code, Lines: lines, OOM: strings.Contains(first, "out of memory"),
				Booting:    strings.Contains(first, "not answered since its start"),
				CrashState: strings.Contains(first, "on a crash state")}
		}
	case class.DoesNotStart, class.NodeHung:
		if len(lines) > 0 {
			f.Log = &check.LogQuote{Line: lines[len(lines)-1], Lines: lines}
		}
	default:
		for _, m := range releasedError.FindAllStringSubmatch(f.Text, -1) {
			f.ClientErrors = append(f.ClientErrors, m[1])
		}
		if cause.IsOutage(f.Class) {
			f.Outage = parseOutage(f)
		}
	}
	return f
}

// parseOutage returns the outage that the text of a finding describes, or nil.
func parseOutage(f check.Finding) *check.Outage {
	m := releasedOutage.FindStringSubmatch(f.Text)
	if m == nil {
		return nil
	}
	o := &check.Outage{Scope: cause.NodeScope, Status: strings.Contains(m[2], "status"),
		From: f.Time, To: max(f.Time, f.Until)}
	if m[1] != "operation" && !o.Status {
		o.Functions = strings.Split(m[1], " or ")
	}
	switch m[2] {
	case " succeeded":
		o.Scope = cause.ClusterScope
	case " on key ":
		o.Scope = cause.KeyScope
	}
	return o
}

// addFormerNames sets [Problem.Formerly] for problems of a broken promise.
func (r *Run) addFormerNames(problems []Problem) {
	all := r.brokenPromises()
	for i := range problems {
		p := &problems[i]
		for _, f := range r.FindingsOf(*p) {
			former := cause.FormerID(causeFinding(f), all, r.Nodes)
			if former.Kind != "" && former.Match(p.id()) < cause.Covers {
				p.Formerly = former.String()
				break
			}
		}
	}
}

// summaryOf returns the summary of a finding of any release.
func summaryOf(f check.Finding) string { return releasedLabel.ReplaceAllString(f.Summary(), "") }

// assumedCause stands in for a missing [Problem.Cause], so that stored nights keep their failures.
// It returns the first earlier failure that may cause p, or else p's own failure. A stale read
// never explains a lost update.
func assumedCause(all []Problem, p *Problem) string {
	for i := 0; i < len(all) && all[i].Failure() != p.Failure(); i++ {
		if o := &all[i]; MayCause(o, p) && !cause.MayAppearAs(p.Failure(), o.Failure()) {
			return o.Failure()
		}
	}
	return p.Failure()
}

// MayCause reports whether earlier releases took a problem for the cause of another, by rank alone.
func MayCause(p, effect *Problem) bool {
	return CompareCauses(p, effect) <= 0 && cause.Explains(p.id(), effect.id()) &&
		!OfOtherRequests(p, effect)
}
