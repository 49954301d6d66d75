package program

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// A Request is a line of JSON that is sent to the program, and a Reply is a line that the program
// sends back.
type (
	Request struct {
		ID uint64 `json:"id"`
		// Workload is empty for get, put, cas and status.
		Workload string          `json:"workload,omitempty"`
		Function string          `json:"f"`
		Key      string          `json:"key,omitempty"`
		Value    json.RawMessage `json:"value,omitempty"`
		Old      *string         `json:"old,omitempty"`
		New      *string         `json:"new,omitempty"`
		Group    string          `json:"group,omitempty"`
		Task     string          `json:"task,omitempty"`
		To       sut.Node        `json:"to,omitzero"`
		tmpl.Arguments
	}
	Reply struct {
		ID uint64 `json:"id"`
		// Value is raw to tell null, which means an absent key, from a missing field.
		Value    json.RawMessage `json:"value,omitempty"`
		Swapped  *bool           `json:"swapped,omitempty"`
		FromRead bool            `json:"from_read,omitempty"` // see [exchange.Origin]
		Status   *Status         `json:"status,omitempty"`
		Error    *replyError     `json:"error,omitempty"`
		Line     []byte          `json:"-"` // the whole reply
	}
	// Status is the status in a reply. Its numbers are raw, so that an invalid number does not prevent
	// decoding the rest of the reply.
	Status struct {
		sut.Status
		Term    json.RawMessage `json:"term,omitempty"`
		Commit  json.RawMessage `json:"commit,omitempty"`
		Applied json.RawMessage `json:"applied,omitempty"`
	}
	replyError struct {
		Code     int    `json:"code"`
		Text     string `json:"text,omitempty"`
		Definite *bool  `json:"definite,omitempty"`
	}
)

// The error codes come from Maelstrom's protocol.
const (
	codeNodeNotFound       = 1
	CodeUnavailable        = 11
	codeMalformed          = 12
	CodeKeyAbsent          = 20
	codeKeyExists          = 21
	CodePreconditionFailed = 22
)

// definiteCodes has the default text of each code which means that the operation certainly did not
// happen.
var definiteCodes = map[int]string{
	codeNodeNotFound:       "node not found",
	10:                     "not supported",
	CodeUnavailable:        "temporarily unavailable",
	codeMalformed:          "malformed request",
	14:                     "aborted",
	CodeKeyAbsent:          "key does not exist",
	codeKeyExists:          "key already exists",
	CodePreconditionFailed: "precondition failed",
	30:                     "transaction conflict",
}

// err returns r as an error, or nil. The field "definite" overrides what the code implies.
func (r *replyError) err() error {
	if r == nil {
		return nil
	}
	defaultText, definite := definiteCodes[r.Code]
	if r.Definite != nil {
		definite = *r.Definite
	}
	if r.Text == "" {
		r.Text = defaultText
	}
	err := codedError{fmt.Errorf("code %d: %s", r.Code, r.Text), r.Code}
	if definite {
		return sut.Failed(err)
	}
	return err
}

// codedError is an error from the program, with its code.
type codedError struct {
	error
	code int
}

// HasCode reports whether err is definite and has one of the codes.
func HasCode(err error, codes ...int) bool {
	coded, ok := errors.AsType[codedError](err)
	return ok && slices.Contains(codes, coded.code) && sut.Definite(err)
}

// RefusalCode returns the code of an error with which the store has declined a request for a reason
// of its own, such as a missing key.
func RefusalCode(err error) (code int, ok bool) {
	coded, _ := errors.AsType[codedError](err)
	isRefusal := HasCode(err, codeMalformed, CodeKeyAbsent, codeKeyExists, CodePreconditionFailed)
	return coded.code, isRefusal
}
