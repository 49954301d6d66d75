// Package reason separates the wording of a reason, such as why a run has no verdict, from its
// identity.
//
// Nights, known issues and JUnit files name such a run after its reason, so the name must be the
// same in every release. That stable name is the reason's code, which is the wording that release
// 84ca2f6 used. A reason that has not been reworded since needs no separate code.
package reason

import (
	"errors"
	"strings"
)

// Error is a reason with its code.
type Error struct {
	// Code must never change. Names of failures ignore its words that contain digits, and everything
	// after 120 characters.
	Code string
	// Text is for people: what was observed, what was needed, and what to do.
	Text string
	// BlockedBy is as in check.Result.
	BlockedBy string
	// Err is the underlying error, or nil.
	Err error
}

func (e *Error) Error() string { return e.Text }

func (e *Error) Unwrap() error { return e.Err }

// CodeOf returns the message of err, with the code in place of the text of each reason that err
// wraps. It returns "" if err wraps no reason.
func CodeOf(err error) string {
	r, ok := errors.AsType[*Error](err)
	if !ok {
		return ""
	}
	code := err.Error()
	for ; ok; r, ok = errors.AsType[*Error](r.Err) {
		code = strings.Replace(code, r.Text, r.Code, 1)
	}
	return code
}
