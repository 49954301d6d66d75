package trace

import (
	"fmt"

	"github.com/raftcheck/raftcheck/internal/finding/limit"
	"github.com/raftcheck/raftcheck/internal/finding/reason"
)

// beyondModel returns the reason why the log cannot be replayed from index on.
func beyondModel(index uint64) error {
	return &reason.Error{Err: errBeyondModel,
		Code: fmt.Sprintf("at index %d there are %v", index, errBeyondModel),
		Text: fmt.Sprintf("the log could not be replayed past index %d: raftcheck tracks at most %d "+
			"client sessions with %d open requests each; lower --time-limit", index,
			limit.Sessions.Value(), limit.Answers.Value())}
}
