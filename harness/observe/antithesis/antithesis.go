// Package antithesis reads the assertions that the SDKs of Antithesis write to the file in
// [OutputVariable].
package antithesis

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"
)

// OutputVariable is the environment variable that names the output file of an SDK.
const OutputVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT"

// Unreadable begins the line that raftcheck adds to a node's log if it cannot read that file.
const Unreadable = "raftcheck cannot read the file of assertions: "

// Assertion is a line that declares or evaluates an assertion.
type Assertion struct {
	Type    string `json:"assert_type"`
	Message string `json:"message"`
	// Hit is false in lines that only declare an assertion.
	Hit       bool  `json:"hit"`
	MustHit   *bool `json:"must_hit"`
	Condition *bool `json:"condition"`
	Location  struct {
		File string `json:"file"`
		Line int    `json:"begin_line"`
	} `json:"location"`
}

// cgoWarning is the message of an "always" that the Go SDK itself reports as false in every program
// that was built without cgo. It says nothing about the program's behaviour.
const cgoWarning = "Go application under test compiled with CGO enabled"

// Parse returns the program's assertion in a line, or the zero value if the line is something else.
func Parse(line []byte) Assertion {
	if !bytes.Contains(line, []byte(`"antithesis_assert"`)) {
		return Assertion{}
	}
	var wrapped struct {
		Assertion Assertion `json:"antithesis_assert"`
	}
	if json.Unmarshal(line, &wrapped) != nil || wrapped.Assertion.Message == cgoWarning {
		return Assertion{}
	}
	return wrapped.Assertion
}

func isFalse(b *bool) bool { return b != nil && !*b }

// Kind returns "always", "sometimes", "reachable" or "unreachable"; "" for the zero value.
func (a Assertion) Kind() string {
	switch {
	case a.Type != "reachability":
		return a.Type
	case isFalse(a.MustHit):
		return "unreachable"
	}
	return "reachable"
}

// Failed reports whether an "always" was false, or an "unreachable" was reached.
func (a Assertion) Failed() bool {
	return a.Hit && (a.Kind() == "always" && isFalse(a.Condition) || a.Kind() == "unreachable")
}

// IsGoal reports whether some run must satisfy the assertion. An "always" must be evaluated, unless
// the program allows it to be unreachable.
func (a Assertion) IsGoal() bool {
	return a.Kind() == "sometimes" || a.Kind() == "reachable" ||
		a.Kind() == "always" && !isFalse(a.MustHit)
}

// Satisfied reports whether a "sometimes" or an "always" was true, or a "reachable" was reached.
func (a Assertion) Satisfied() bool {
	return a.Hit && a.IsGoal() && (a.Kind() == "reachable" || !isFalse(a.Condition))
}

// String names the assertion and its place, and says what happened if it failed.
func (a Assertion) String() string {
	text := fmt.Sprintf("%s %q", a.Kind(), a.Message)
	if a.Failed() {
		text += map[string]string{"always": " is false", "unreachable": " was reached"}[a.Kind()]
	}
	if a.Location.File != "" {
		text += fmt.Sprintf(" at %s:%d", path.Base(a.Location.File), a.Location.Line)
	}
	return text
}
