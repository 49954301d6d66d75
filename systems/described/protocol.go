package described

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
	"github.com/raftcheck/raftcheck/systems/described/internal/transport"
)

// protocol is a wire protocol for the requests of a system file. To add a protocol, implement this
// interface, list the type in [protocols], and add a [sysfile.Protocol].
type protocol interface {
	// newSender returns a sender for an endpoint of n. Its first request connects.
	newSender(b *requestBackend, n tmpl.Node, endpoint transport.Endpoint) sender
	// isBadRequest reports whether a status that no rule matches suggests that the request in the
	// system file is wrong.
	isBadRequest(status int) bool
}

var protocols = map[sysfile.Protocol]protocol{
	sysfile.HTTP: httpProtocol{}, sysfile.GRPC: grpcProtocol{}, sysfile.RESP: respProtocol{},
	sysfile.SQL: sqlProtocol{},
}

// sender sends requests to one endpoint, one at a time, and never sends a request twice.
type sender interface {
	// send fills in a request and sends it. It also returns the request as text. The error is
	// definite only if the request was not sent; see also [renderError].
	send(ctx context.Context, r outgoingRequest) (_ transport.Response, request string, _ error)
	// Close closes the connection. The next request connects again.
	Close()
}

// statefulSender is a sender whose requests can leave state on the connection, such as an open
// transaction. It is closed if an operation of several requests ends early.
type statefulSender interface {
	sender
	// Refresh closes the connection if the server has closed it. It is called between operations.
	Refresh()
}

// outgoingRequest is a request with the data for its templates.
type outgoingRequest struct {
	*sysfile.OpSpec
	data         tmpl.RequestData
	redirectPath string // the path that a redirect has named, or ""
}

// renderError returns the error of a request that was not sent because a template failed.
func renderError(err error) error {
	return sut.Failed(sut.Own(fmt.Errorf("fill in the request: %w", err)))
}
