package failure

import (
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
)

// Outcome is the result of a run of a suite, or of a whole suite.
type Outcome string

const (
	// NotRun means that there was no time for the run, or that the suite ended before it. It is the
	// zero value, and not a success.
	NotRun Outcome = ""
	// Valid means that the system kept all its promises.
	Valid Outcome = "valid"
	// Invalid means that the system broke a promise.
	Invalid Outcome = "invalid"
	// Unknown means that the checkers could not decide.
	Unknown Outcome = "unknown"
	// Failed is a failure of the harness, which says nothing about the system.
	Failed Outcome = "failed"
	// Known means that the only broken promises are known issues.
	Known Outcome = "known"
	// CutShort is a suite whose budget left no time for some runs, and whose other runs were all
	// valid.
	CutShort Outcome = "cut short"
)

// Ending says what kept a run from ending as planned. The zero value is a run that did.
type Ending struct {
	// Cut reports that a budget or a signal ended the run early.
	Cut bool
	// Error is the error of raftcheck itself, or "".
	Error string
}

// OutcomeOf returns the outcome of a run. A broken promise counts however the run ended, since it
// is proven. A cut run that proved nothing must be repeated.
func OutcomeOf(verdict check.Validity, end Ending) Outcome {
	switch {
	case verdict == check.Invalid:
		return Invalid
	case end.Cut:
		return NotRun
	case end.Error != "":
		return Failed
	case verdict == check.Valid:
		return Valid
	}
	return Unknown
}

// worstFirst lists the outcomes, the worst first.
var worstFirst = []Outcome{Invalid, Failed, Unknown, NotRun, CutShort, Known, Valid}

// Rank returns the position of the outcome among all outcomes, the worst first.
func Rank(o Outcome) int { return slices.Index(worstFirst, o) }

// HasVerdict reports whether a run was found to keep or to break its promises.
func (o Outcome) HasVerdict() bool { return o == Valid || o == Invalid || o == Known }

// String returns the outcome as tables show it, in capitals if it needs attention.
func (o Outcome) String() string {
	switch o {
	case NotRun:
		return "NOT RUN"
	case Valid, Known:
		return string(o)
	}
	return strings.ToUpper(string(o))
}

// MarshalText implements [encoding.TextMarshaler].
func (o Outcome) MarshalText() ([]byte, error) {
	return []byte(strings.ToLower(o.String())), nil
}

// UnmarshalText implements [encoding.TextUnmarshaler]. The empty text is [NotRun] as the key of an
// object: encoding/json writes such keys without MarshalText.
func (o *Outcome) UnmarshalText(b []byte) error {
	*o = Outcome(b)
	if string(b) == "not run" {
		*o = NotRun
	}
	if Rank(*o) < 0 {
		return fmt.Errorf("unknown outcome %q", b)
	}
	return nil
}

// Tally counts runs by outcome.
type Tally map[Outcome]int

// Worst returns the worst outcome of the runs, and [NotRun] only if no run was made.
func (t Tally) Worst() Outcome {
	for _, o := range worstFirst {
		if o != NotRun && t[o] > 0 {
			return o
		}
	}
	return NotRun
}

// Made returns the number of runs that were made.
func (t Tally) Made() int { return t.Decided() + t[Unknown] + t[Failed] }

// Decided returns the number of runs with a verdict.
func (t Tally) Decided() int { return t[Valid] + t[Invalid] + t[Known] }

// String returns a text such as "3 valid, 1 invalid".
func (t Tally) String() string {
	var all []string
	for _, o := range []Outcome{Valid, Known, Invalid, Unknown, Failed, NotRun} {
		if n := t[o]; n > 0 {
			all = append(all, fmt.Sprintf("%d %s", n, strings.ToLower(o.String())))
		}
	}
	return strings.Join(all, ", ")
}
