package trace

import (
	"fmt"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
)

// modelLimitError returns the error for a log that, at index, has more client sessions or open
// requests than the model of the store tracks. Its Code identifies it in stored results and must
// not change.
func modelLimitError(index uint64) error {
	return &reason.Error{Err: errModelLimit,
		Code: fmt.Sprintf("at index %d there are %v", index, errModelLimit),
		Text: fmt.Sprintf("the log could not be replayed past index %d: raftcheck tracks at most %d "+
			"client sessions with %d open requests each; lower --time-limit", index,
			limit.Sessions.Value(), limit.Answers.Value())}
}
