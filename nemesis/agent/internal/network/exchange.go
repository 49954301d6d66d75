package network

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/netip"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// exchange relays a connection on which a node sends requests and a peer responds, over HTTP/1.1 or
// gRPC. Not every request is a Raft message, so by default the nodes see only what TCP could do to
// them as well:
//
//  1. A request or a response arrives at most once.
//  2. The sender of a request learns that the request or its response was lost: the call fails.
//  3. The messages of a stream arrive in order and without gaps, until the stream breaks.
//
// [wire.Framing.Repeatable] lifts rule 1 for some paths, and [wire.Framing.Unordered] rule 3.
type exchange struct {
	relay      *messageRelay
	framing    wire.Framing
	to         netip.AddrPort
	node, peer net.Conn
	// dial opens another connection to the peer.
	dial func(context.Context) (net.Conn, error)
	// end resets both connections, and ends the context that is passed to run.
	end func()

	copies sync.WaitGroup

	mu       sync.Mutex // guards the fields below
	pending  int        // copies that are not done yet
	finished bool       // no more copies are started
}

const (
	// splitTimeout is how long the rest of a message may take after its first byte, and how long a
	// node may take to send the preface of HTTP/2. What takes longer passes through.
	splitTimeout = 250 * time.Millisecond
	// lossTimeout is the time after which a call fails whose request or response was lost. Without the
	// failure, a caller that has no timeout would wait forever, which TCP does not make it do.
	lossTimeout = 500 * time.Millisecond
	// orphanTimeout bounds the wait for a response that no caller wants.
	orphanTimeout = 5 * time.Second
	// maxCopies bounds the pending duplicates of a connection.
	maxCopies = 256
)

// run relays data in both directions until both sides have finished or ctx ends.
func (x *exchange) run(ctx context.Context) {
	node := bufio.NewReader(x.node)
	_ = x.node.SetReadDeadline(time.Now().Add(splitTimeout)) // the peer may have to speak first
	isHTTP2, _ := frames{wire.Framing{Opening: http2Preface}, node}.hasOpening()
	_ = x.node.SetReadDeadline(time.Time{})
	if isHTTP2 {
		x.relayGRPC(ctx, node)
	} else {
		x.relayHTTP(ctx, node)
	}
	x.mu.Lock()
	x.finished = true
	x.mu.Unlock()
	x.copies.Wait()
}

// toleranceOf returns what may happen to the messages of a path.
func (x *exchange) toleranceOf(urlPath string) tolerance {
	matches := func(patterns string) bool {
		return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
			ok, _ := path.Match(pattern, urlPath) // checkMessageArgs refuses bad patterns
			return ok
		})
	}
	return tolerance{copies: matches(x.framing.Repeatable), disorder: matches(x.framing.Unordered)}
}

func (x *exchange) count(change func(*wire.MessageCount)) { x.relay.count(x.to.Addr(), change) }

// fate is what happens to a request or a response.
type fate struct {
	direction direction
	n         uint64          // position among the link's messages in that direction
	after     []time.Duration // see [messageRelay.draw]
}

// decide chooses the fate of a request or a response at random, and counts it.
func (x *exchange) decide(d direction, t tolerance) fate {
	return fate{d, x.relay.number(x.to.Addr(), d), x.relay.admit(x.to.Addr(), t)}
}

// await waits until a message is due, and reports whether to deliver the message. If not, the call
// must fail.
func (x *exchange) await(ctx context.Context, f fate) bool {
	if len(f.after) == 0 {
		sleep(ctx, lossTimeout)
		return false
	}
	if !sleep(ctx, f.after[0]) {
		return false
	}
	if x.relay.arrive(x.to.Addr(), f.direction, f.n) && f.after[0] > 0 {
		x.count(func(c *wire.MessageCount) { c.Overtaken++ })
	}
	return true
}

// repeat calls send when the duplicate of a request is due, if the request has a duplicate. send
// reports whether the peer responded.
func (x *exchange) repeat(ctx context.Context, f fate, send func(context.Context) bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(f.after) < 2 || x.finished || x.pending == maxCopies {
		return
	}
	x.pending++
	x.copies.Go(func() {
		if sleep(ctx, f.after[1]) {
			ctx, cancel := context.WithTimeout(ctx, orphanTimeout)
			defer cancel()
			if send(ctx) {
				x.count(func(c *wire.MessageCount) { c.Duplicated++ })
			}
		}
		x.mu.Lock()
		defer x.mu.Unlock()
		x.pending--
	})
}

// sleep waits for d, and reports whether ctx is still active.
func sleep(ctx context.Context, d time.Duration) bool {
	if d > 0 {
		select {
		case <-ctx.Done():
		case <-time.After(d):
		}
	}
	return ctx.Err() == nil
}

// pass copies one direction of a connection, and calls end if that fails.
func pass(to net.Conn, from io.Reader, end func()) {
	_, err := io.Copy(to, from)
	if half, ok := to.(interface{ CloseWrite() error }); ok && err == nil {
		_ = half.CloseWrite()
		return
	}
	end()
}
