package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"time"
)

// runDriver reads one command per line, and writes one line in response: the text for "echo TEXT",
// "connected" or the error for "dial ADDR", and the node's response for "send ADDR TEXT".
func runDriver(ctx context.Context, in io.Reader, out io.Writer) error {
	sc := bufio.NewScanner(in)
	for ctx.Err() == nil && sc.Scan() {
		verb, rest, _ := strings.Cut(sc.Text(), " ")
		var response string
		switch verb {
		case "echo":
			response = rest
		case "dial":
			response = dial(rest, "", time.Second)
		case "send":
			addr, text, _ := strings.Cut(rest, " ")
			response = dial(addr, text, sendTimeout)
		default:
			return fmt.Errorf("driver: %q: want echo, dial or send", sc.Text())
		}
		if _, err := fmt.Fprintln(out, response); err != nil {
			return err
		}
	}
	return sc.Err()
}

// sendTimeout bounds a command to a node. It is long, since commands must arrive even on a busy
// machine.
const sendTimeout = time.Minute

// dial connects to addr, sends text, and returns the response. If text is empty, it only connects
// and returns "connected". A failure is returned as "error: " and the reason.
func dial(addr, text string, timeout time.Duration) string {
	conn, err := net.DialTimeout("tcp", addr, timeout)
	if err != nil {
		return "error: " + err.Error()
	}
	defer conn.Close()
	if text == "" {
		return "connected"
	}
	_ = conn.SetDeadline(time.Now().Add(timeout))
	if _, err := fmt.Fprintln(conn, text); err != nil {
		return "error: " + err.Error()
	}
	line, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		return "error: " + err.Error()
	}
	return strings.TrimSpace(line)
}
