// Package exchange lets a command observe the requests that a system sends to its nodes, with their
// responses and how the responses were understood. It also lets a client say where the response to
// an operation came from, and lets a test replace the network.
package exchange

import "context"

// Exchange is one request with its response. Its texts may contain secrets, and may be long.
type Exchange struct {
	// Operation is the key of the request in the system file, such as "get", or the function that
	// a client program was asked for.
	Operation string
	// Node is the ID of the node that the operation was meant for.
	Node string
	// Request is empty if the request's template could not be filled in. Answer is the response, and
	// is empty if none arrived.
	Request, Answer string
	// Rule is the position of the rule that matched the response, as "file:line". It is empty if no
	// rule matched, if no response arrived, and for client programs, which have no rules.
	Rule string
	// FailedTemplate is the error of the first rule whose condition could not be evaluated.
	FailedTemplate string
	// Meaning is a word that rules use, such as "ok", "absent", "fail" or "unknown".
	Meaning string
	// Err says why the meaning is "fail" or "unknown".
	Err error
	// Call is an ID that the exchanges of one operation on one node share. More is set in all but the
	// last of these exchanges. The client driver sets both; clients do not.
	Call uint64
	More bool
}

type observerKey struct{}

// WithObserver returns a context whose exchanges are passed to observe. The goroutine that sent a
// request calls observe, so calls may overlap.
func WithObserver(ctx context.Context, observe func(Exchange)) context.Context {
	return context.WithValue(ctx, observerKey{}, observe)
}

// Observer returns the observer of ctx, or nil if ctx has no observer.
func Observer(ctx context.Context) func(Exchange) {
	observe, _ := ctx.Value(observerKey{}).(func(Exchange))
	return observe
}
