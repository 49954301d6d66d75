package transport

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"time"
)

// A server may keep a stream open to send future messages. So the client stops listening after
// firstMessageWait, or furtherMessagesWait after the first message has arrived.
const (
	firstMessageWait    = time.Second
	furtherMessagesWait = 100 * time.Millisecond
)

// listen sends r to a method that responds with a stream. If the server does not end the stream in
// time, the result is a successful response with the messages that have arrived.
func (c *GRPC) listen(ctx context.Context, r Request) (Response, error) {
	streamCtx, stop := context.WithCancel(ctx)
	defer stop()
	stream := &openStream{timer: time.AfterFunc(firstMessageWait, stop)}
	defer stream.timer.Stop()
	resp, err := c.http.do(streamCtx, r, stream.attach)
	stoppedListening := ctx.Err() == nil && streamCtx.Err() != nil
	if err == nil || !stoppedListening {
		return resp, err
	}
	frames, _ := splitFrames(stream.received)
	if len(frames) == 0 {
		// The node may have no messages, or it may hang. Send an empty health check to find out: any
		// response, even "unimplemented", shows that it does not hang.
		r.Path, r.Body = "/grpc.health.v1.Health/Check", make([]byte, prefixSize)
		if _, err := c.http.Do(ctx, r); err != nil {
			return Response{}, err
		}
	}
	return Response{Status: http.StatusOK, Body: bytes.Join(frames, nil),
		Headers: map[string]string{"grpc-status": "0", "grpc-encoding": stream.encoding}}, nil
}

// openStream is a response body that keeps what has been read from it.
type openStream struct {
	io.ReadCloser
	timer      *time.Timer // stops the request
	encoding   string
	received   []byte
	hasMessage bool
}

// attach makes s the body of resp.
func (s *openStream) attach(resp *http.Response) {
	s.ReadCloser, s.encoding = resp.Body, resp.Header.Get("Grpc-Encoding")
	resp.Body = s
}

func (s *openStream) Read(p []byte) (int, error) {
	n, err := s.ReadCloser.Read(p)
	s.received = append(s.received, p[:n]...)
	if !s.hasMessage {
		if frames, _ := splitFrames(s.received); len(frames) > 0 {
			s.hasMessage = true
			s.timer.Reset(furtherMessagesWait)
		}
	}
	return n, err
}
