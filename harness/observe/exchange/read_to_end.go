package exchange

import "context"

type readToEndKey struct{}

// WithReadToEnd returns a context for an operation that takes an empty response as proof that the
// store has no more data.
func WithReadToEnd(ctx context.Context) context.Context {
	return context.WithValue(ctx, readToEndKey{}, true)
}

// ReadsToEnd reports whether ctx comes from [WithReadToEnd].
func ReadsToEnd(ctx context.Context) bool { return ctx.Value(readToEndKey{}) != nil }
