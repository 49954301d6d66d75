package render

import (
	"fmt"
	"slices"
	"strings"
)

// Outcome is the result of a run of a suite, or of a whole suite.
type Outcome string

const (
	// NotRun means that there was no time for the run, or that the suite ended before it. It is the
	// zero value, and not a success.
	NotRun Outcome = ""
	// RunValid, RunInvalid and RunUnknown are the verdicts.
	RunValid Outcome = "valid"
	// RunInvalid: see RunValid.
	RunInvalid Outcome = "invalid"
	// RunUnknown: see RunValid.
	RunUnknown Outcome = "unknown"
	// RunFailed is a failure of the harness, which says nothing about the system.
	RunFailed Outcome = "failed"
	// RunKnown means that the only broken promises are known issues.
	RunKnown Outcome = "known"
	// CutShort is a suite whose budget left no time for some runs, and whose other runs were all
	// valid.
	CutShort Outcome = "cut short"
)

// Worst lists the outcomes, the worst first.
var Worst = []Outcome{RunInvalid, RunFailed, RunUnknown, NotRun, CutShort, RunKnown, RunValid}

// Rank returns the position of the outcome in [Worst].
func Rank(o Outcome) int { return slices.Index(Worst, o) }

// String returns the outcome as tables show it, in capitals if it needs attention.
func (o Outcome) String() string {
	switch o {
	case NotRun:
		return "NOT RUN"
	case RunValid, RunKnown:
		return string(o)
	}
	return strings.ToUpper(string(o))
}

// Tone returns the class of an outcome or verdict in the style sheet, and a symbol for readers who
// do not see colours.
func Tone(of fmt.Stringer) (class, mark string) {
	tones := map[string][2]string{"valid": {"valid", "✓"}, "invalid": {"invalid", "✗"},
		"known": {"unseen", "="}, "not observable": {"unseen", "–"}, "not run": {"unknown", "–"},
		"failed": {"unknown", "!"}}
	if t, ok := tones[strings.ToLower(of.String())]; ok {
		return t[0], t[1]
	}
	return "unknown", "?"
}

// MarshalText implements [encoding.TextMarshaler].
func (o Outcome) MarshalText() ([]byte, error) {
	return []byte(strings.ToLower(o.String())), nil
}

// UnmarshalText implements [encoding.TextUnmarshaler]. The empty text is [NotRun] as the key of an
// object: encoding/json writes such keys without MarshalText.
func (o *Outcome) UnmarshalText(b []byte) error {
	if *o = Outcome(b); string(b) == "not run" {
		*o = NotRun
	}
	if Rank(*o) < 0 {
		return fmt.Errorf("there is no outcome %q", b)
	}
	return nil
}
