package transport

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/httpbody"
)

// The statuses of RESP replies that are not 0. They differ from all statuses of HTTP and gRPC, so
// that a rule for one protocol does not match the responses of another protocol.
const (
	RESPError       = -1 // the reply is an error
	RESPNestedError = -2 // the reply is an array that contains an error, as EXEC may return
)

// Limits of a reply, in addition to [httpbody.MaxBytes].
const (
	maxDepth    = 32
	maxElements = 1 << 20
)

// RESP is a client for version 2 of the Redis serialization protocol. It sends nothing but the
// commands that it is given.
type RESP struct {
	endpoint Endpoint
	conn     net.Conn // nil before the first command and after an error
	// replies carries the replies on conn. The reading goroutine closes it after an error.
	replies chan respResult
}

type respResult struct {
	Response
	err error
}

// NewRESP returns a client. The first command connects.
func NewRESP(to Endpoint) *RESP { return &RESP{endpoint: to} }

// Refresh closes the connection if the server has closed it, or has sent a reply without a command.
// [RESP.Do] does not check this, because a command may depend on the state that earlier commands
// left on the connection, as EXEC depends on WATCH.
func (c *RESP) Refresh() {
	select {
	case <-c.replies:
		c.Close()
	default:
	}
}

// Close closes the connection. The next command connects again.
func (c *RESP) Close() {
	if c.conn == nil {
		return
	}
	_ = c.conn.Close()
	for open := true; open; {
		_, open = <-c.replies
	}
	c.conn, c.replies = nil, nil
}

// Do sends a command and returns the reply. The body of the response is a string, a number or an
// error as text, or an array as JSON.
func (c *RESP) Do(ctx context.Context, args []string) (Response, error) {
	if c.conn == nil {
		conn, err := c.endpoint.dial(ctx)
		if err != nil {
			return Response{}, sut.Failed(err)
		}
		c.conn, c.replies = conn, make(chan respResult, 1)
		go readReplies(conn, c.replies)
	}
	command := fmt.Appendf(nil, "*%d\r\n", len(args))
	for _, arg := range args {
		command = fmt.Appendf(command, "$%d\r\n%s\r\n", len(arg), arg)
	}
	conn := c.conn
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	var r respResult
	if _, r.err = conn.Write(command); r.err == nil {
		r = <-c.replies
	}
	if !stop() {
		c.Close() // a late reply must not be taken for the reply to the next command
		if r.err != nil {
			r.err = context.Cause(ctx)
		}
	}
	if r.err != nil {
		c.Close()
		return Response{}, fmt.Errorf("%.40s: %w", args[0], r.err)
	}
	return r.Response, nil
}

// readReplies reads replies until an error occurs, which is the last result.
func readReplies(conn io.Reader, replies chan<- respResult) {
	defer close(replies)
	in := bufio.NewReaderSize(conn, 64<<10)
	for {
		resp, err := readReply(in)
		replies <- (respResult{resp, err})
		if err != nil {
			return
		}
	}
}

// errorReply is an error from the server.
type errorReply struct {
	Text string `json:"error"`
}

func readReply(in *bufio.Reader) (resp Response, err error) {
	p := replyParser{in: in}
	value, err := p.value(0)
	if err != nil {
		return Response{}, err
	}
	if resp.JSON, err = json.Marshal(value); err != nil {
		return Response{}, err
	}
	resp.Error = p.sawError
	if resp.Error {
		resp.Status = RESPNestedError
	}
	switch v := value.(type) {
	case nil:
		resp.Null = true
	case string:
		resp.Body = []byte(v)
	case errorReply:
		resp.Status, resp.Body = RESPError, []byte(v.Text)
	default:
		resp.Body = resp.JSON
	}
	return resp, nil
}

// replyParser parses one reply.
type replyParser struct {
	in             *bufio.Reader
	size, elements int // read so far
	sawError       bool
}

func (p *replyParser) value(depth int) (any, error) {
	line, err := p.line()
	if err != nil {
		return nil, err
	}
	kind, text := line[0], line[1:]
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case kind == '+':
		return text, nil
	case kind == '-':
		p.sawError = true
		return errorReply{text}, nil
	case err != nil:
	case kind == ':':
		return n, nil
	case (kind == '$' || kind == '*') && n == -1:
		return nil, nil
	case kind == '$' && n >= 0:
		return p.bulk(n)
	case kind == '*' && n >= 0:
		return p.array(n, depth)
	}
	return nil, notRESP(line)
}

// line returns the next line, which is not empty, without its end.
func (p *replyParser) line() (string, error) {
	var raw []byte
	for more := true; more; {
		part, err := p.in.ReadSlice('\n')
		more = errors.Is(err, bufio.ErrBufferFull)
		if err != nil && !more {
			return "", err
		}
		p.size += len(part)
		if p.size > httpbody.MaxBytes {
			return "", httpbody.ErrTooLarge
		}
		raw = append(raw, part...)
	}
	line, complete := strings.CutSuffix(string(raw), "\r\n")
	if !complete || line == "" {
		return "", notRESP(string(raw))
	}
	return line, nil
}

func notRESP(text string) error {
	return sut.Unreadable(fmt.Errorf("the answer is not RESP2: %.100q", text))
}

func (p *replyParser) bulk(size int64) (string, error) {
	if size > int64(httpbody.MaxBytes-p.size) {
		return "", httpbody.ErrTooLarge
	}
	p.size += int(size)
	raw := make([]byte, size+2)
	if _, err := io.ReadFull(p.in, raw); err != nil {
		return "", err
	}
	if string(raw[size:]) != "\r\n" {
		return "", sut.Unreadable(
			errors.New("the answer is not RESP2: a string is longer than its stated length"))
	}
	return string(raw[:size]), nil
}

func (p *replyParser) array(length int64, depth int) ([]any, error) {
	if depth >= maxDepth || length > int64(maxElements-p.elements) {
		return nil, fmt.Errorf("the answer has more than %d elements or %d levels", maxElements, maxDepth)
	}
	p.elements += int(length)
	all := []any{}
	for range length {
		element, err := p.value(depth + 1)
		if err != nil {
			return nil, err
		}
		all = append(all, element)
	}
	return all, nil
}
