package register

import "context"

// OutOf returns the reason why a search was stopped: ctx is done, or the steps or the bytes are
// used up.
//
// Deprecated: use [Budget.Spent], which also says how much was used.
func OutOf(ctx context.Context, steps bool) string {
	switch {
	case ctx.Err() != nil:
		return "it ran out of time"
	case steps:
		return "it ran out of steps"
	}
	return "it ran out of memory"
}
