package timing

import (
	"context"
	"errors"
)

// ErrStalled is the cause with which a command ends a boot that makes no progress. The run then
// fails as it would at its boot limit.
var ErrStalled = errors.New("the boot made no progress")

// IsStalled reports whether ctx has ended with [ErrStalled].
func IsStalled(ctx context.Context) bool { return errors.Is(context.Cause(ctx), ErrStalled) }
