package docker

import (
	"context"
	"io"
	"log/slog"
)

// Guard is [Watch] without the report that it is ready.
//
// Deprecated: use [Watch].
func Guard(ctx context.Context, run string, in io.Reader, log *slog.Logger) error {
	return Watch(ctx, run, in, io.Discard, log)
}
