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
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/httpbody"
	"github.com/raftcheck/raftcheck/harness/sut/httpclient"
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

// GRPC is a client for gRPC methods. The protocol is described in
// https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md.
type GRPC struct {
	http   *HTTP
	schema *Schema
	// streamDelay is how long the latest stream took to send its first message, or 0.
	streamDelay time.Duration
}

// NewGRPC returns a client for the methods of schema. The first request connects.
func NewGRPC(to Endpoint, schema *Schema) *GRPC {
	return &GRPC{http: newHTTP(to, "h2"), schema: schema}
}

// Close closes the connection. The next request connects again.
func (c *GRPC) Close() { c.http.Close() }

// Call calls a unary method such as "package.Service/Method" with a message in JSON. The body of
// the response is a message in JSON, or the text of an error.
func (c *GRPC) Call(
	ctx context.Context, name string, metadata map[string]string, body []byte,
) (Response, error) {
	return c.callJSON(ctx, name, metadata, body, false)
}

// CallOrStream is like [GRPC.Call], but the method may respond with a stream. The body is then a
// list of the first messages of that stream; see [GRPC.listen].
func (c *GRPC) CallOrStream(
	ctx context.Context, name string, metadata map[string]string, body []byte,
) (Response, error) {
	return c.callJSON(ctx, name, metadata, body, true)
}

func (c *GRPC) callJSON(
	ctx context.Context, name string, metadata map[string]string, body []byte, mayStream bool,
) (Response, error) {
	m, err := c.schema.find(name, mayStream, func(service string) (*descriptors, error) {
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
	resp, messages, err := c.call(ctx, name, metadata, message, m.IsStreamingServer())
	if err != nil || resp.Error {
		return resp, err
	}
	resp.Body, err = m.decodeAll(messages, true)
	if bytes.Contains(resp.Body, []byte(`"0"`)) { // see [Response.Sparse]
		resp.Sparse, err = m.decodeAll(messages, false)
	}
	if err != nil {
		return Response{}, sut.Unreadable(
			fmt.Errorf("the answer is not a valid %s: %w", m.Output().FullName(), err))
	}
	resp.JSON = resp.Body
	return resp, nil
}

// call sends a message in the wire format, and returns the messages of a successful response. There
// is exactly one, unless isStream is set.
func (c *GRPC) call(
	ctx context.Context, name string, metadata map[string]string, message []byte, isStream bool,
) (_ Response, messages [][]byte, _ error) {
	headers := map[string]string{"TE": "trailers"}
	maps.Copy(headers, metadata)
	send := c.http.Do
	if isStream {
		send = c.listen
	}
	httpResp, err := send(ctx, httpclient.Request{
		Method: http.MethodPost, Path: "/" + name, Type: "application/grpc", Headers: headers,
		Body: append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...),
	})
	if err != nil {
		return Response{}, nil, err
	}
	resp, err := statusOf(httpResp)
	frames, rest := splitFrames(httpResp.Body)
	switch {
	case err == nil && resp.Error && isStream && len(frames) > 0:
		// A status such as OUT_OF_RANGE only ends the stream. The next read gets it again.
		resp = Response{Headers: resp.Headers}
	case err != nil || resp.Error:
		return resp, nil, err
	case !isStream && (len(frames) != 1 || len(rest) > 0):
		err = errors.New("the answer is not exactly one message")
	case len(rest) > 0:
		err = errors.New("the stream ends within a message")
	}
	messages = make([][]byte, len(frames))
	for i := 0; err == nil && i < len(frames); i++ {
		messages[i], err = decompress(frames[i], httpResp.Headers["grpc-encoding"])
	}
	return resp, messages, sut.Unreadable(err)
}

// statusOf returns the gRPC status of an HTTP response. The body is the text of an error, if any.
func statusOf(httpResp Response) (Response, error) {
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
	}
	return resp, nil
}

// splitFrames returns the complete messages at the beginning of body, each with its header.
func splitFrames(body []byte) (frames [][]byte, rest []byte) {
	for len(body) >= prefixSize && body[0] <= 1 {
		size := prefixSize + int64(binary.BigEndian.Uint32(body[1:]))
		if size > int64(len(body)) {
			break
		}
		frames = append(frames, body[:size])
		body = body[size:]
	}
	return frames, body
}

// decompress returns the message in a frame.
func decompress(frame []byte, coding string) ([]byte, error) {
	switch {
	case frame[0] == 0: // not compressed
		return frame[prefixSize:], nil
	case coding == "" || coding == "identity":
		return nil, errors.New("the answer is compressed, but names no encoding")
	}
	return httpbody.Decode(coding, frame[prefixSize:])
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

// decodeAll converts the messages of a response to JSON, which is a list for a stream.
func (m method) decodeAll(messages [][]byte, defaults bool) (_ []byte, err error) {
	if !m.IsStreamingServer() {
		return m.decode(messages[0], defaults)
	}
	texts := make([][]byte, len(messages))
	for i := 0; err == nil && i < len(messages); i++ {
		texts[i], err = m.decode(messages[i], defaults)
	}
	return fmt.Appendf(nil, "[%s]", bytes.Join(texts, []byte(","))), err
}

// decode converts a message from the wire format to JSON. With defaults, it includes fields with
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
