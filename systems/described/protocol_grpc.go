package described

import (
	"context"
	"errors"
	"strings"

	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
	"github.com/raftcheck/raftcheck/systems/described/internal/transport"
)

// grpcProtocol is the [protocol] of gRPC methods.
type grpcProtocol struct{}

func (grpcProtocol) isBadRequest(status int) bool { return status == sysfile.GRPCUnimplemented }

func (grpcProtocol) newSender(b *requestBackend, _ tmpl.Node, endpoint transport.Endpoint) sender {
	return grpcSender{transport.NewGRPC(endpoint, b.schema), b.spec}
}

type grpcSender struct {
	*transport.GRPC
	spec *sysfile.Spec
}

func (c grpcSender) send(
	ctx context.Context, r outgoingRequest,
) (transport.Response, string, error) {
	body, bodyErr := r.Body.Render(r.data)
	metadata, metadataErr := c.spec.Headers.Render(r.Headers, r.data)
	if err := errors.Join(bodyErr, metadataErr); err != nil {
		return transport.Response{}, "", renderError(err)
	}
	call := c.Call
	if c.spec.ReadsLog(r.OpSpec) {
		call = c.CallOrStream
	}
	resp, err := call(ctx, r.GRPC, metadata, []byte(body))
	return resp, strings.TrimSpace(r.GRPC + " " + body), err
}
