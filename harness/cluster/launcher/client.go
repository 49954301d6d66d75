package launcher

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"time"
)

// Client is the harness's connection to a resident launcher. The launcher runs one process at a
// time, so each successful call of Start must be followed by a call of Wait.
//
//	launcher: Hello                         started   Exit
//	harness:         the streams, Program
type Client struct {
	Hello
	conn    *net.UnixConn
	replies *json.Decoder
}

// replyTimeout bounds the wait for every reply except [Exit]. A launcher sends the other replies
// immediately.
const replyTimeout = 30 * time.Second

// NewClient reads the first message of a launcher that has connected. It takes over conn.
func NewClient(conn *net.UnixConn) (*Client, error) {
	c := &Client{conn: conn, replies: json.NewDecoder(conn)}
	if err := c.read(&c.Hello, time.Now().Add(replyTimeout)); err != nil {
		conn.Close()
		return nil, err
	}
	return c, nil
}

// Start starts a process with the given standard streams, and returns when it has executed its
// program. A program that cannot be executed looks like a program that writes an error and exits.
func (c *Client) Start(p Program, streams map[byte]*os.File) error {
	request, err := json.Marshal(p)
	if err == nil {
		err = SendStreams(c.conn, streams)
	}
	if err == nil {
		_, err = c.conn.Write(request)
	}
	if err != nil {
		return fmt.Errorf("write to the gate: %w", err)
	}
	return c.read(&struct{}{}, time.Now().Add(replyTimeout))
}

// Wait waits until the process has ended. An error means that the launcher itself has ended.
func (c *Client) Wait() (Exit, error) {
	var x Exit
	err := c.read(&x, time.Time{})
	return x, err
}

// Close closes the connection. The launcher exits as soon as it has no process.
func (c *Client) Close() error { return c.conn.Close() }

func (c *Client) read(reply any, deadline time.Time) error {
	err := c.conn.SetReadDeadline(deadline)
	if err == nil {
		err = c.replies.Decode(reply)
	}
	if err != nil {
		return fmt.Errorf("read from the gate: %w", err)
	}
	return nil
}
