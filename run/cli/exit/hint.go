package exit

import (
	"errors"

	"github.com/raftcheck/raftcheck/harness/store"
)

// WithHint returns err with advice.
func WithHint(err error, advice string) error { return &store.Error{Err: err, Advice: advice} }

// HintOf returns the advice of an error, or "".
func HintOf(err error) string {
	h, ok := errors.AsType[interface {
		error
		Hint() string
	}](err)
	if !ok {
		return ""
	}
	return h.Hint()
}
