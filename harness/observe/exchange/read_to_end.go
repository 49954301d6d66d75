package exchange

import "context"

type readToEndKey struct{}

// WithReadToEnd returns a context for an operation that reads until a response is empty. silent is
// set once the operation has ended, if [RecordSilence] was called.
func WithReadToEnd(ctx context.Context) (_ context.Context, silent *bool) {
	silent = new(bool)
	return context.WithValue(ctx, readToEndKey{}, silent), silent
}

// ReadsToEnd reports whether ctx comes from [WithReadToEnd].
func ReadsToEnd(ctx context.Context) bool { return ctx.Value(readToEndKey{}) != nil }

// RecordSilence records that an empty response stands for a store that sent nothing in time. That
// does not prove that the store has no more data.
func RecordSilence(ctx context.Context) {
	if silent, ok := ctx.Value(readToEndKey{}).(*bool); ok {
		*silent = true
	}
}
