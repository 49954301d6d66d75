package api

import (
	"encoding/json"
	"math/big"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// Promise is a key with which a request of a system file states what its successful responses keep.
type Promise = string

const (
	// Unique selects values that no two writes return, and that no response has twice.
	Unique Promise = "unique"
	// Increases selects a number that grows in real time, for each combination of arguments. That of a
	// read may also stay the same.
	Increases Promise = "increases"
	// Always is a condition.
	Always Promise = "always"
)

// Stated has the values that the promises of a request select from a successful response. The
// client evaluates them, since the history lacks large bodies and ignored fields.
type Stated struct {
	Values map[Promise][]json.RawMessage `json:"values,omitempty"`
	// Gaps has the places in the condition of [Always] that were reached, by their numbers: "" if the
	// place had a value, and otherwise a text such as ".stock was null".
	Gaps map[int]string `json:"gaps,omitempty"`
	// Cut is set if Values lacks some of the values of [Unique]. It still has one that occurs twice.
	Cut Reason `json:"cut,omitempty"`
	// Error says why a promise could not be evaluated.
	Error string `json:"error,omitempty"`
}

// The reasons why a promise was not checked.
const (
	TooManyValues Reason = "a response had too many values to compare them with other responses"
	NoResult      Reason = "a part of the condition never had a result"
)

// Number returns the value of a number, which may be in quotes, as in the JSON of protobuf.
func Number(value json.RawMessage) (_ *big.Float, ok bool) {
	const precision, maxExponent = 256, 1024
	n, _, err := big.ParseFloat(Text(value), 10, precision, big.ToNearestEven)
	if err != nil || n.IsInf() || n.MantExp(nil) > maxExponent || n.MantExp(nil) < -maxExponent {
		return nil, false
	}
	return n, true
}

// Checked lists the failures that a checker could have found, by their class and their request. As
// JSON it is the details of the results of [SameAsReference] and [StatedPromises].
type Checked map[class.Class]map[string]Scope

// Scope says what was checked of a request: its responses under some rules, or a promise.
type Scope struct {
	Rules   Rules  `json:"rules,omitzero"`
	Promise string `json:"promise,omitempty"`
	// Fields are those that reference runs have compared. Rules.Ignore also has those that they have
	// masked in some response.
	Fields []string `json:"fields,omitempty"`
	// Gap says why some responses were not compared, although the plan would have allowed it.
	Gap Reason `json:"gap,omitempty"`
}

// Add adds a failure.
func (c Checked) Add(of class.Class, request string, scope Scope) {
	if c[of] == nil {
		c[of] = map[string]Scope{}
	}
	c[of][request] = scope
}
