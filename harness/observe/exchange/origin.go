package exchange

import "context"

// Origin says where a response came from.
type Origin struct {
	// Node is the ID of the node that responded. It is empty if that is the node the client
	// contacted.
	Node string
	// Read is set if the client derived the result from a read and never sent the write, as when the
	// comparison of a compare-and-set fails.
	Read bool
	// Redirects are the refusals that the client followed, in order, whatever the last response was.
	Redirects []Redirect
}

// Redirect is a refusal that named another node, to which the client sent the request again.
type Redirect struct {
	// From is the node that refused, Error is its response, and To is the node that it named.
	From, To, Error string
}

type originKey struct{}

// WithOrigin returns a context for one operation that is sent to the node target, and an Origin
// that is complete once the operation has ended. If the operation gets several responses, Node is
// the first other node that responded, and Read is set only if it is set for every response.
func WithOrigin(ctx context.Context, target string) (context.Context, *Origin) {
	c := &collector{target: target}
	return context.WithValue(ctx, originKey{}, c), &c.Origin
}

// collector combines the origins of the responses to one operation.
type collector struct {
	Origin
	target     string
	sawNonRead bool // some response did not have Read set
}

// RecordOrigin records the origin of a response. Calls for the same operation must not overlap.
func RecordOrigin(ctx context.Context, o Origin) {
	c, ok := ctx.Value(originKey{}).(*collector)
	if !ok {
		return
	}
	if c.Node == "" && o.Node != c.target {
		c.Node = o.Node
	}
	c.sawNonRead = c.sawNonRead || !o.Read
	c.Read = !c.sawNonRead
}

// RecordRedirects records that the client followed redirects.
func RecordRedirects(ctx context.Context, all ...Redirect) {
	if c, ok := ctx.Value(originKey{}).(*collector); ok {
		c.Redirects = append(c.Redirects, all[:min(len(all), maxRedirects-len(c.Redirects))]...)
	}
}

// maxRedirects bounds the redirects that are kept of an operation with many requests.
const maxRedirects = 10
