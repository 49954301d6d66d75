package relay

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

	"github.com/raftcheck/raftcheck/harness/wire"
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
	// abort resets both connections, and cancels the context that is passed to run.
	abort func()

	duplicates sync.WaitGroup // the goroutines that send duplicate requests

	mu            sync.Mutex // guards the fields below
	numDuplicates int        // the number of these goroutines
	finished      bool       // set when no more may start
}

const (
	// splitTimeout is how long the rest of a message may take after its first byte, and how long a
	// node may take to send the HTTP/2 preface. Slower data is passed through without faults.
	splitTimeout = 250 * time.Millisecond
	// lossTimeout is how long a call hangs before it fails, if its request or response is dropped. The
	// call must fail: otherwise a caller without a timeout would wait forever, which cannot happen
	// over TCP.
	lossTimeout = 500 * time.Millisecond
	// orphanTimeout limits the wait for the response to a duplicate or an abandoned request.
	orphanTimeout = 5 * time.Second
	// maxDuplicates bounds the pending duplicates of a connection.
	maxDuplicates = 256
)

// run relays data in both directions until both sides have finished or ctx ends.
func (x *exchange) run(ctx context.Context) {
	node := bufio.NewReader(x.node)
	_ = x.node.SetReadDeadline(time.Now().Add(splitTimeout)) // the peer may have to speak first
	isHTTP2, _ := frameReader{wire.Framing{Opening: http2Preface}, node}.hasOpening()
	_ = x.node.SetReadDeadline(time.Time{})
	if isHTTP2 {
		x.relayGRPC(ctx, node)
	} else {
		x.relayHTTP(ctx, node)
	}
	x.mu.Lock()
	x.finished = true
	x.mu.Unlock()
	x.duplicates.Wait()
}

// toleranceOf returns the faults that are allowed for the messages of a URL path.
func (x *exchange) toleranceOf(urlPath string) tolerance {
	matches := func(patterns string) bool {
		return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
			ok, _ := path.Match(pattern, urlPath) // checkMessageArgs refuses bad patterns
			return ok
		})
	}
	return tolerance{duplicates: matches(x.framing.Repeatable),
		reordering: matches(x.framing.Unordered)}
}

func (x *exchange) count(change func(*wire.MessageCount)) { x.relay.count(x.to.Addr(), change) }

// delivery says when, and how often, a request or a response is delivered.
type delivery struct {
	direction direction
	seq       uint64          // position among the link's messages in that direction
	delays    []time.Duration // see [messageRelay.chooseDelays]
}

// chooseDelivery counts a new request or response, and chooses its faults at random.
func (x *exchange) chooseDelivery(d direction, t tolerance) delivery {
	return delivery{d, x.relay.nextSeq(x.to.Addr(), d), x.relay.admit(x.to.Addr(), t)}
}

// waitUntilDue waits until a message is due, and reports whether to deliver the message. If not,
// the call must fail.
func (x *exchange) waitUntilDue(ctx context.Context, deliv delivery) bool {
	if len(deliv.delays) == 0 {
		sleep(ctx, lossTimeout)
		return false
	}
	if !sleep(ctx, deliv.delays[0]) {
		return false
	}
	if x.relay.recordArrival(x.to.Addr(), deliv.direction, deliv.seq) && deliv.delays[0] > 0 {
		x.count(func(c *wire.MessageCount) { c.Overtaken++ })
	}
	return true
}

// scheduleDuplicate calls send when the duplicate of a request is due, if the request has a
// duplicate. send reports whether the peer responded.
func (x *exchange) scheduleDuplicate(
	ctx context.Context, deliv delivery, send func(context.Context) bool,
) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(deliv.delays) < 2 || x.finished || x.numDuplicates == maxDuplicates {
		return
	}
	x.numDuplicates++
	x.duplicates.Go(func() {
		if sleep(ctx, deliv.delays[1]) {
			ctx, cancel := context.WithTimeout(ctx, orphanTimeout)
			defer cancel()
			if send(ctx) {
				x.count(func(c *wire.MessageCount) { c.Duplicated++ })
			}
		}
		x.mu.Lock()
		defer x.mu.Unlock()
		x.numDuplicates--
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

// passThrough copies one direction of a connection unchanged, and then half-closes it. If that is
// not possible, it calls abort.
func passThrough(to net.Conn, from io.Reader, abort func()) {
	_, err := io.Copy(to, from)
	if half, ok := to.(interface{ CloseWrite() error }); ok && err == nil {
		_ = half.CloseWrite()
		return
	}
	abort()
}
