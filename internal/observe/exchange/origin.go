package exchange

import "context"

// Origin says where an answer came from.
type Origin struct {
	// Node is the ID of the node that answered; empty means the node that was asked.
	Node string
	// Read is set if a read decided the answer, and the change itself was never sent.
	Read bool
	// Redirects are the refusals that the client followed, in order, whatever the last answer was.
	Redirects []Redirect
}

// Redirect is a refusal that named another node, to which the client sent the request again.
type Redirect struct {
	// From is the node that refused, Error is its answer, and To is the node that it named.
	From, To, Error string
}

type originKey struct{}

// WithOrigin returns a context for one operation on a node, and the origin of its answer, which is
// known when the operation has ended. Of several answers, the first that was redirected gives the
// node, and Read must hold for all.
func WithOrigin(ctx context.Context, asked string) (context.Context, *Origin) {
	c := &collector{asked: asked}
	return context.WithValue(ctx, originKey{}, c), &c.Origin
}

// collector combines the origins of the answers to one operation.
type collector struct {
	Origin
	asked   string
	changed bool // some answer was not decided by a read
}

// RecordOrigin records the origin of an answer. Calls for the same operation must not overlap.
func RecordOrigin(ctx context.Context, o Origin) {
	c, ok := ctx.Value(originKey{}).(*collector)
	if !ok {
		return
	}
	if c.Node == "" && o.Node != c.asked {
		c.Node = o.Node
	}
	c.changed = c.changed || !o.Read
	c.Read = !c.changed
}

// RecordRedirects records that the client followed redirects.
func RecordRedirects(ctx context.Context, all ...Redirect) {
	if c, ok := ctx.Value(originKey{}).(*collector); ok {
		c.Redirects = append(c.Redirects, all[:min(len(all), maxRedirects-len(c.Redirects))]...)
	}
}

// maxRedirects bounds the redirects that are kept of an operation with many requests.
const maxRedirects = 10
