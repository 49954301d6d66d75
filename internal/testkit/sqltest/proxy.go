package sqltest

import (
	"context"
	"net"
	"net/netip"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// A Proxy forwards TCP connections to a server, and closes a connection at a chosen request.
//
// It does not parse the protocol: a request is what one read returns. So a client must not use TLS,
// must send a request in one small write, and must wait for the response before it sends the next.
// A text does not match the start of a longer word: "COMMIT" is not found in "READ COMMITTED".
type Proxy struct {
	Addr netip.AddrPort // where clients connect

	connections atomic.Int64

	mu          sync.Mutex // guards the fields below
	pattern     *regexp.Regexp
	pending     cut
	occurrences int
}

type cut int

const (
	noCut cut = iota
	cutBefore
	cutAfter
)

// NewProxy returns a proxy to server that runs until the test ends.
func NewProxy(tb testing.TB, server netip.AddrPort) *Proxy {
	tb.Helper()
	p := &Proxy{Addr: testenv.ReservePort(tb)}
	listener, err := net.Listen("tcp", p.Addr.String())
	must(tb, err)
	var wg sync.WaitGroup
	tb.Cleanup(func() {
		listener.Close()
		wg.Wait()
	})
	ctx := tb.Context()
	wg.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			p.connections.Add(1)
			wg.Go(func() { p.serve(ctx, client, server) })
		}
	})
	return p
}

// CutBefore closes the connection of the next request that contains text, without forwarding that
// request. Later requests pass, so a retry would succeed.
func (p *Proxy) CutBefore(text string) { p.arm(text, cutBefore) }

// CutAfter is like [Proxy.CutBefore], but forwards the request, and closes the connection when the
// server responds. The client does not get the response.
func (p *Proxy) CutAfter(text string) { p.arm(text, cutAfter) }

// Connections returns how many connections the proxy has accepted.
func (p *Proxy) Connections() int { return int(p.connections.Load()) }

// Occurrences returns how many requests have contained the text since the last call of
// [Proxy.CutBefore] or [Proxy.CutAfter], including the request that was cut.
func (p *Proxy) Occurrences() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.occurrences
}

func (p *Proxy) arm(text string, c cut) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pattern = regexp.MustCompile(regexp.QuoteMeta(text) + `(\b|\W|$)`)
	p.pending, p.occurrences = c, 0
}

// inspect counts request if it matches, and returns the cut that it triggers.
func (p *Proxy) inspect(request []byte) cut {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pattern == nil || !p.pattern.Match(request) {
		return noCut
	}
	p.occurrences++
	c := p.pending
	p.pending = noCut
	return c
}

func (p *Proxy) serve(ctx context.Context, client net.Conn, addr netip.AddrPort) {
	defer client.Close()
	server, err := new(net.Dialer).DialContext(ctx, "tcp", addr.String())
	if err != nil {
		return
	}
	var withhold atomic.Bool
	var wg sync.WaitGroup
	wg.Go(func() { forward(ctx, client, server, func([]byte) bool { return !withhold.Load() }) })
	forward(ctx, server, client, func(request []byte) bool {
		c := p.inspect(request)
		if c == cutAfter {
			withhold.Store(true)
		}
		return c != cutBefore
	})
	wg.Wait()
}

// forward copies from src to dst until either fails, ctx ends or pass returns false. It closes dst.
func forward(ctx context.Context, dst, src net.Conn, pass func([]byte) bool) {
	defer dst.Close()
	stop := context.AfterFunc(ctx, func() {
		src.Close()
		dst.Close()
	})
	defer stop()
	buf := make([]byte, 64<<10)
	for {
		n, err := src.Read(buf)
		if err != nil || !pass(buf[:n]) {
			return
		}
		if _, err := dst.Write(buf[:n]); err != nil {
			return
		}
	}
}
