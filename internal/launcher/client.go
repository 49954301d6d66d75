package launcher

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"time"
)

// Gate is the harness's connection to a gate. A gate runs one process at a time, so each
// successful call of Start must be followed by a call of Wait.
//
//	gate:     Hello                         started   Exit
//	harness:         the streams, Program
type Gate struct {
	Hello
	conn    *net.UnixConn
	replies *json.Decoder
}

// replyLimit bounds the wait for a gate that has nothing to wait for itself.
const replyLimit = 30 * time.Second

// Greet reads the first message of a gate that has connected. It takes over conn.
func Greet(conn *net.UnixConn) (*Gate, error) {
	g := &Gate{conn: conn, replies: json.NewDecoder(conn)}
	if err := g.read(&g.Hello, time.Now().Add(replyLimit)); err != nil {
		conn.Close()
		return nil, err
	}
	return g, nil
}

// Start starts a process with the given standard streams, and returns when it has executed its
// program. A program that cannot be executed looks like a program that writes an error and exits.
func (g *Gate) Start(p Program, streams map[byte]*os.File) error {
	request, err := json.Marshal(p)
	if err == nil {
		err = Give(g.conn, streams)
	}
	if err == nil {
		_, err = g.conn.Write(request)
	}
	if err != nil {
		return fmt.Errorf("write to the gate: %w", err)
	}
	return g.read(&struct{}{}, time.Now().Add(replyLimit))
}

// Wait waits until the process has ended. An error means that the gate itself has ended.
func (g *Gate) Wait() (Exit, error) {
	var x Exit
	err := g.read(&x, time.Time{})
	return x, err
}

// Close closes the connection. The gate exits as soon as it has no process.
func (g *Gate) Close() error { return g.conn.Close() }

func (g *Gate) read(reply any, deadline time.Time) error {
	err := g.conn.SetReadDeadline(deadline)
	if err == nil {
		err = g.replies.Decode(reply)
	}
	if err != nil {
		return fmt.Errorf("read from the gate: %w", err)
	}
	return nil
}
