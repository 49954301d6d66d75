// Package hint adds advice to errors.
package hint

import (
	"errors"

	"github.com/raftcheck/raftcheck/harness/store"
)

// Add returns err with advice.
func Add(err error, advice string) error { return &store.Error{Err: err, Advice: advice} }

// Of returns the advice of an error, or "".
func Of(err error) string {
	h, ok := errors.AsType[interface {
		error
		Hint() string
	}](err)
	if !ok {
		return ""
	}
	return h.Hint()
}
