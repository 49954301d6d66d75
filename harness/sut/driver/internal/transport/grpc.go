package transport

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/internal/httpbody"
)

// The gRPC codes that this package distinguishes.
const (
	codeUnimplemented = 12
	// MaxGRPCCode is the highest code of gRPC, UNAUTHENTICATED. The lowest code is 0, OK.
	MaxGRPCCode = 16
)

// prefixSize is the size of a message's header: one byte for the compression flag, and four for the
// length.
const prefixSize = 5

// GRPC is a client for unary gRPC methods. The protocol is described in
// https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md.
type GRPC struct {
	http   *HTTP
	schema *Schema
}

// NewGRPC returns a client for the methods of schema. The first request connects.
func NewGRPC(to Endpoint, schema *Schema) *GRPC {
	return &GRPC{http: newHTTP(to, "h2"), schema: schema}
}

// Close closes the connection. The next request connects again.
func (c *GRPC) Close() { c.http.Close() }

// Call calls a method such as "package.Service/Method" with a message in JSON. The body of the
// response is a message in JSON, or the text of an error.
func (c *GRPC) Call(
	ctx context.Context, name string, metadata map[string]string, body []byte,
) (Response, error) {
	m, err := c.schema.find(name, func(service string) (*descriptors, error) {
		return c.fetchDescriptors(ctx, service, metadata)
	})
	if err != nil {
		return Response{}, sut.Failed(err) // the method was not called
	}
	message, err := m.encode(body)
	if err != nil {
		return Response{}, sut.Failed(sut.Own(
			fmt.Errorf("the body is not a valid %s: %w", m.Input().FullName(), err)))
	}
	resp, err := c.call(ctx, name, metadata, message)
	if err != nil || resp.Error {
		return resp, err
	}
	wire := resp.Body
	resp.Body, err = m.decode(wire, true)
	if bytes.Contains(resp.Body, []byte(`"0"`)) { // see [Response.Sparse]
		resp.Sparse, err = m.decode(wire, false)
	}
	if err != nil {
		return Response{}, sut.Unreadable(
			fmt.Errorf("the answer is not a valid %s: %w", m.Output().FullName(), err))
	}
	resp.JSON = resp.Body
	return resp, nil
}

// call is like [GRPC.Call] for messages in the wire format.
func (c *GRPC) call(
	ctx context.Context, name string, metadata map[string]string, message []byte,
) (Response, error) {
	headers := map[string]string{"TE": "trailers"}
	maps.Copy(headers, metadata)
	httpResp, err := c.http.Do(ctx, Request{
		Method: http.MethodPost, Path: "/" + name, Type: "application/grpc", Headers: headers,
		Body: append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...),
	})
	if err != nil {
		return Response{}, err
	}
	code, err := strconv.ParseUint(httpResp.Headers["grpc-status"], 10, 16)
	if err != nil && httpResp.Status != http.StatusOK { // from a proxy, or a server that is not gRPC
		return Response{Status: codeOfHTTP(httpResp.Status), Error: true, Headers: httpResp.Headers,
			Body: fmt.Appendf(nil, "HTTP status %d: %.200s", httpResp.Status, httpResp.Body)}, nil
	}
	if err != nil {
		return Response{}, fmt.Errorf("the answer has no gRPC status: HTTP status %d: %.200q",
			httpResp.Status, httpResp.Body)
	}
	resp := Response{Status: int(code), Error: code != 0, Headers: httpResp.Headers}
	if resp.Error {
		text := httpResp.Headers["grpc-message"]
		if plain, err := url.PathUnescape(text); err == nil {
			text = plain
		}
		resp.Body = []byte(text)
		return resp, nil
	}
	if len(httpResp.Body) < prefixSize || httpResp.Body[0] > 1 ||
		int(binary.BigEndian.Uint32(httpResp.Body[1:])) != len(httpResp.Body)-prefixSize {
		return Response{}, sut.Unreadable(errors.New("the answer is not exactly one message"))
	}
	resp.Body = httpResp.Body[prefixSize:]
	if httpResp.Body[0] == 0 { // not compressed
		return resp, nil
	}
	coding := httpResp.Headers["grpc-encoding"]
	if coding == "" || coding == "identity" {
		return Response{}, sut.Unreadable(errors.New("the answer is compressed, but names no encoding"))
	}
	resp.Body, err = httpbody.Decode(coding, resp.Body)
	return resp, sut.Unreadable(err)
}

// codeOfHTTP returns the gRPC status of a response that has only an HTTP status, as gRPC's
// specification "HTTP to gRPC Status Code Mapping" demands.
func codeOfHTTP(status int) int {
	const unknown, permissionDenied, internal, unavailable, unauthenticated = 2, 7, 13, 14, 16
	switch status {
	case http.StatusBadRequest:
		return internal
	case http.StatusUnauthorized:
		return unauthenticated
	case http.StatusForbidden:
		return permissionDenied
	case http.StatusNotFound:
		return codeUnimplemented
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable,
		http.StatusGatewayTimeout:
		return unavailable
	}
	return unknown
}

// encode converts a request from JSON to the wire format. An empty body is an empty message.
func (m method) encode(body []byte) ([]byte, error) {
	message := dynamicpb.NewMessage(m.Input())
	if len(bytes.TrimSpace(body)) > 0 {
		if err := (protojson.UnmarshalOptions{Resolver: m.types}).Unmarshal(body, message); err != nil {
			return nil, err
		}
	}
	return proto.Marshal(message)
}

// decode converts a response from the wire format to JSON. With defaults, it includes fields with
// default values, so that a template can tell an empty value from a misspelled name.
func (m method) decode(wire []byte, defaults bool) ([]byte, error) {
	message := dynamicpb.NewMessage(m.Output())
	if err := (proto.UnmarshalOptions{Resolver: m.types}).Unmarshal(wire, message); err != nil {
		return nil, err
	}
	options := protojson.MarshalOptions{
		Resolver: m.types, UseProtoNames: true, EmitDefaultValues: defaults,
	}
	text, err := options.Marshal(message)
	if err != nil {
		return nil, err
	}
	var compact bytes.Buffer // protojson varies its spacing on purpose
	err = json.Compact(&compact, text)
	return compact.Bytes(), err
}
