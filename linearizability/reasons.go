package linearizability

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Each function returns a reason for an Unknown, and its code, which must never change; see
// [check.Result.Code].

func nothingToCheck() (text, code string) {
	return "no operation succeeded, so there is nothing to check; see the errors of the clients",
		"there are no operations to judge"
}

// unfinished returns the reason if some keys or objects are undecided; noun is their plural noun.
func unfinished(ctx context.Context, d *details, noun string) (text, code string) {
	u := d.Undecided[0]
	upto := time.Duration(u.Upto)
	text = fmt.Sprintf("no violation was found, but the check%s did not finish: %s",
		ofKey(u.Key), u.Reason)
	if upto > 0 {
		text += fmt.Sprintf("; of its %s, all up to %s were correct",
			phrase.Count(u.Operations, "operation"), phrase.Time(upto))
	}
	if d.Keys > 1 {
		text += fmt.Sprintf("; %d of %d %s passed", d.Keys-len(d.Undecided), d.Keys, noun)
	}
	switch {
	case errors.Is(context.Cause(ctx), context.DeadlineExceeded):
		text += "; raise --check-limit"
	case ctx.Err() == nil:
		text += "; try fewer concurrent clients"
	}
	return text,
		fmt.Sprintf("%d of %d %s are proven, no violation was found; key %s: %s with %d operations, "+
			"those up to %.6f s are right", d.Keys-len(d.Undecided), d.Keys, noun, keyName(u.Key),
			u.Reason,
			u.Operations, upto.Seconds())
}
