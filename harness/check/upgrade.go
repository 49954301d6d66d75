package check

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// This file reads the findings that releases up to 84ca2f6 stored, which had only a text. No other
// code may take facts from the wording of a finding.

var (
	releasedQuote  = regexp.MustCompile(`^\S+ printed (?:in line (\d+) of its log|at [^:]+): (.*)`)
	releasedSignal = regexp.MustCompile(`^A process of \S+ died of (SIG\w+) (?:at [^;]*; (.*)\.)?`)
	releasedExit   = regexp.MustCompile(`exit code (-?\d+),`)
	releasedError  = regexp.MustCompile(`(?m)^  \d+ x .*? on [^:\n]*: (.*)$`)
	releasedOutage = regexp.MustCompile(
		`^(?:No|From .*? no) (.*?)( on key | on node | for the status of node | succeeded)`)
)

// CurrentSchema returns [Schema].
func (*Verdict) CurrentSchema() int { return Schema }

// Upgrade converts a verdict of version 1, and changes its findings in place.
func (v *Verdict) Upgrade() {
	v.Schema = Schema
	for _, res := range v.Results {
		for i, f := range res.Findings {
			res.Findings[i] = withFields(f)
		}
	}
}

// withFields returns a finding that has only a text with the fields that this text implies. It
// returns other findings as they are.
func withFields(f Finding) Finding {
	hasFields := f.Exit != nil || f.Log != nil || f.Outage != nil || f.ClientErrors != nil
	if hasFields {
		return f
	}
	first, lines := f.Summary(), strings.Split(f.Text, "\n  ")[1:]
	if m := releasedQuote.FindStringSubmatch(first); m != nil {
		number, _ := strconv.Atoi(m[1]) // 0 if the text has a time instead
		f.Log = &LogQuote{Number: number, Line: m[2]}
	} else if m := releasedSignal.FindStringSubmatch(first); m != nil {
		f.Log = &LogQuote{Signal: m[1], Line: strings.TrimPrefix(m[2], "its log says: ")}
	}
	switch class.Class(f.Class) {
	case class.NodeDied:
		if m := releasedExit.FindStringSubmatch(first); m != nil {
			code, _ := strconv.Atoi(m[1])
			f.Exit = &Exit{Code: code, Lines: lines, OOM: strings.Contains(first, "out of memory"),
				Booting:    strings.Contains(first, "not answered since its start"),
				CrashState: strings.Contains(first, "on a crash state")}
		}
	case class.DoesNotStart, class.NodeHung:
		if len(lines) > 0 {
			f.Log = &LogQuote{Line: lines[len(lines)-1], Lines: lines}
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
func parseOutage(f Finding) *Outage {
	m := releasedOutage.FindStringSubmatch(f.Text)
	if m == nil {
		return nil
	}
	o := &Outage{Scope: cause.NodeScope, Status: strings.Contains(m[2], "status"),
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
