package transport

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut/httpclient"
)

// A server may keep a stream open to send future messages. So the client stops listening after
// [GRPC.silenceLimit], or furtherMessagesWait after the first message has arrived.
const (
	firstMessageWait    = time.Second
	furtherMessagesWait = 100 * time.Millisecond
	healthCheckTime     = 300 * time.Millisecond
)

// silenceLimit returns how long a stream must be silent to count as empty. If that would be taken
// for the end of the data, it is all the time that the operation has. If too little time is left,
// the operation times out instead.
func (c *GRPC) silenceLimit(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok && exchange.ReadsToEnd(ctx) {
		return max(firstMessageWait, c.streamDelay*5/4, time.Until(deadline)-healthCheckTime)
	}
	return firstMessageWait
}

// listen sends r to a method that responds with a stream. If the server does not end the stream in
// time, the result is a successful response with the messages that have arrived.
func (c *GRPC) listen(ctx context.Context, r httpclient.Request) (Response, error) {
	streamCtx, stop := context.WithCancel(ctx)
	defer stop()
	stream := &openStream{timer: time.AfterFunc(c.silenceLimit(ctx), stop), opened: time.Now()}
	defer stream.timer.Stop()
	resp, err := c.http.do(streamCtx, r, stream.attach)
	c.streamDelay = stream.delay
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
		exchange.RecordSilence(ctx)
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
	opened     time.Time
	delay      time.Duration // until the first message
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
			s.hasMessage, s.delay = true, time.Since(s.opened)
			s.timer.Reset(furtherMessagesWait)
		}
	}
	return n, err
}
