package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/raftcheck/raftcheck/node/raft"
)

// The kernel resends a lost SYN only after a second, and then at growing intervals. To use a healed
// link at once, connect starts another attempt every synEvery, up to synCount at a time, and takes
// the first connection that succeeds.
const (
	synEvery = 250 * time.Millisecond
	synCount = 8
	// helloWait bounds the wait for the answer to a hello. The kernel of a paused node accepts
	// connections, but the node answers only when it resumes.
	helloWait = 2 * time.Second
)

var keepAlive = net.KeepAliveConfig{
	Enable: true, Idle: time.Second, Interval: time.Second, Count: 3,
}

// Fetch connects to a peer to read a snapshot from it; the peer's ServeSnapshot handles the other
// end.
func (t *Transport) Fetch(ctx context.Context, from raft.ID) (net.Conn, error) {
	addr := t.Addr(from)
	if addr == "" {
		return nil, fmt.Errorf("fetch snapshot: no address of %s is known", from)
	}
	conn, err := t.dial(ctx, from, addr, purposeSnapshot)
	if err != nil {
		return nil, fmt.Errorf("fetch snapshot from %s: %w", from, err)
	}
	return conn, nil
}

// dial connects, says hello and waits for the answer.
func (t *Transport) dial(ctx context.Context, to raft.ID, addr string, why purpose,
) (net.Conn, error) {
	conn, err := connect(ctx, addr)
	if err != nil {
		return nil, err
	}
	setStuckTimeout(conn, t.opts.Stuck)
	if t.opts.TLS != nil {
		cfg := t.opts.TLS.Clone()
		cfg.ServerName = to.String()
		conn = tls.Client(conn, cfg)
	}
	ctx, cancel := context.WithTimeout(ctx, helloWait)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	h := hello{why, t.opts.ID, to, t.opts.Incarnation, t.opts.Cluster, t.opts.Addr}
	if _, err = conn.Write(h.encode()); err == nil {
		var incarnation [16]byte
		if incarnation, err = readAnswer(conn); err == nil {
			err = t.known(to, incarnation)
		}
	}
	if !stop() && err == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		_ = conn.Close()
		if hungUp(err) {
			err = errHungUp
		}
		return nil, err
	}
	return conn, nil
}

var errHungUp = errors.New(
	"the peer closed the connection during the handshake; do both nodes use TLS?")

// hungUp reports whether the other side closed the connection without answering.
func hungUp(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return errors.Is(err, io.EOF) || ok && op.Source != nil && !op.Timeout()
}

// connect dials repeatedly until it gets an answer, even a refusal.
func connect(ctx context.Context, addr string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, synEvery*(synCount+1))
	defer cancel()
	type result struct {
		conn net.Conn
		err  error
	}
	results := make(chan result, synCount)
	d := net.Dialer{KeepAliveConfig: keepAlive}
	launch := func() {
		conn, err := d.DialContext(ctx, "tcp", addr)
		results <- result{conn, err}
	}
	ticker := time.NewTicker(synEvery)
	defer ticker.Stop()
	launched := 1
	go launch()
	for {
		select {
		case <-ticker.C:
			if launched < synCount {
				launched++
				go launch()
			}
		case first := <-results:
			cancel()
			for range launched - 1 { // they end at once, now that ctx is done
				if late := <-results; late.conn != nil {
					_ = late.conn.Close()
				}
			}
			return first.conn, first.err
		}
	}
}
