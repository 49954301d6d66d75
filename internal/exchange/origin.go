package exchange

import "context"

// Origin says where an answer came from.
type Origin struct {
	// Node is the ID of the node that answered; empty means the node that was asked.
	Node string
	// Read is set if a read decided the answer, and the change itself was never sent.
	Read bool
}

type originKey struct{}

// WithOrigin returns a context for one operation on a node, and the origin of its answer, which is
// known when the operation has ended. Of several answers, the first that was redirected gives the
// node, and Read must hold for all.
func WithOrigin(ctx context.Context, asked string) (context.Context, *Origin) {
	var all Origin
	onlyReads := true
	return context.WithValue(ctx, originKey{}, func(o Origin) {
		if all.Node == "" && o.Node != asked {
			all.Node = o.Node
		}
		onlyReads = onlyReads && o.Read
		all.Read = onlyReads
	}), &all
}

// NoteOrigin records the origin of an answer. Calls for the same operation must not overlap.
func NoteOrigin(ctx context.Context, o Origin) {
	if note, ok := ctx.Value(originKey{}).(func(Origin)); ok {
		note(o)
	}
}
