// Package presetup marks status requests that must not set up the cluster, as the first of them
// otherwise do.
package presetup

import "context"

type key struct{}

// Context returns a context for such requests.
func Context(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// Is reports whether ctx comes from [Context].
func Is(ctx context.Context) bool { return ctx.Value(key{}) != nil }
