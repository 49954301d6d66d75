package sut

import "context"

type beforeSetupKey struct{}

// BeforeSetup returns a context for status requests that must not set up the cluster, as the first
// of them otherwise do.
func BeforeSetup(ctx context.Context) context.Context {
	return context.WithValue(ctx, beforeSetupKey{}, true)
}

// IsBeforeSetup reports whether ctx comes from [BeforeSetup].
func IsBeforeSetup(ctx context.Context) bool { return ctx.Value(beforeSetupKey{}) != nil }
