package driver

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
)

// grpcProtocol is the [protocol] of unary gRPC methods.
type grpcProtocol struct{}

// The gRPC codes for a method that the server does not have, and for invalid credentials.
const grpcUnimplemented, grpcUnauthenticated = 12, 16

func (grpcProtocol) key() string                  { return "grpc" }
func (grpcProtocol) selectedBy(r *opSpec) bool    { return r.GRPC != "" }
func (grpcProtocol) isBadRequest(status int) bool { return status == grpcUnimplemented }

func (grpcProtocol) validate(_ *spec, errs *validationErrors, r *opSpec) {
	validateStatusRange(errs, r, 0, transport.MaxGRPCCode,
		fmt.Sprintf("a gRPC code from 0 (OK) to %d", transport.MaxGRPCCode))
}

func (grpcProtocol) newSender(s *System, _ node, endpoint transport.Endpoint) sender {
	return grpcSender{transport.NewGRPC(endpoint, s.schema), s.spec.Headers}
}

type grpcSender struct {
	*transport.GRPC
	commonHeaders headers
}

func (c grpcSender) send(
	ctx context.Context, r outgoingRequest,
) (transport.Response, string, error) {
	body, bodyErr := r.Body.render(r.data)
	metadata, metadataErr := c.commonHeaders.render(r.Headers, r.data)
	if err := errors.Join(bodyErr, metadataErr); err != nil {
		return transport.Response{}, "", renderError(err)
	}
	resp, err := c.Call(ctx, r.GRPC, metadata, []byte(body))
	return resp, strings.TrimSpace(r.GRPC + " " + body), err
}
