package relay

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// testLink is a node's link to a peer through the relay, in memory and in virtual time.
type testLink struct {
	t       *testing.T
	relay   messageRelay
	framing wire.Framing
	serve   func(net.Conn) // the peer
	running sync.WaitGroup

	mu  sync.Mutex // guards got
	got []string   // what the peer has received
}

func peerAddress() netip.AddrPort { return netip.MustParseAddrPort("10.0.0.2:7000") }

// withLink runs test with a link that has the faults m.
func withLink(
	t *testing.T, f wire.Framing, m wire.MessageFaults, test func(*testing.T, *testLink),
) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := &testLink{t: t, framing: f}
		l.change(m)
		t.Cleanup(func() {
			l.running.Wait()
			time.Sleep(time.Minute) // lets the timers of net/http run out
		})
		test(t, l)
	})
}

func (l *testLink) change(m wire.MessageFaults) {
	l.relay.setFaults(map[netip.Addr]wire.MessageFaults{peerAddress().Addr(): m}, 7)
}

// dial returns the node's end of a new connection.
func (l *testLink) dial(context.Context, string, string) (net.Conn, error) {
	dialPeer := func(context.Context) (net.Conn, error) {
		near, far := net.Pipe()
		l.running.Go(func() { l.serve(far) })
		return near, nil
	}
	ctx, cancel := context.WithCancel(l.t.Context())
	own, node := net.Pipe()
	peer, _ := dialPeer(ctx)
	context.AfterFunc(ctx, func() {
		node.Close()
		peer.Close()
	})
	x := &exchange{relay: &l.relay, framing: l.framing, to: peerAddress(), node: node, peer: peer,
		dial: dialPeer, abort: cancel}
	l.running.Go(func() { x.run(ctx) })
	return own, nil
}

// client lets handler be the peer, and returns the node's client.
func (l *testLink) client(http2 bool, handler http.HandlerFunc) *http.Client {
	var p http.Protocols
	p.SetHTTP1(!http2)
	p.SetUnencryptedHTTP2(http2)
	l.serve = func(conn net.Conn) {
		server := &http.Server{Protocols: &p, Handler: handler}
		_ = server.Serve(&singleListener{conn: conn, done: l.t.Context().Done()})
	}
	return &http.Client{Transport: &http.Transport{Protocols: &p, DialContext: l.dial}}
}

func (l *testLink) receive(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.got = append(l.got, text)
}

// settled waits for all late messages, and returns what the peer has received and the counts.
func (l *testLink) settled() ([]string, wire.MessageCount) {
	time.Sleep(time.Minute)
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.got), l.relay.copyCounts()[peerAddress().Addr()]
}

func TestWhatIsNotRecognizedPassesUntouched(t *testing.T) {
	const post = "POST /raft HTTP/1.1\r\nHost: n2\r\n"
	for name, script := range map[string][]string{ // what node and peer say, in turns
		"TLS":                   {"\x16\x03\x01\x00\x02hi", "\x16\x03\x03", "\x17\x03\x03\n"},
		"a binary protocol":     {"\x00\x00\x00\x01a", "\x00\x00\x00\x01b", "\x00"},
		"a protocol of lines":   {"GET key\r\n", "+OK\r\n", post + "\r\n"},
		"the peer speaks first": {"", "welcome\n", "thanks\n", "bye"},
		"half of a preface":     {"PRI * HT", "what?", "TP"},
		"an upgrade": {post + "Connection: Upgrade\r\nUpgrade: raft\r\n\r\n",
			"HTTP/1.1 101 Switching Protocols\r\n\r\n", post + "\r\n", "\x01"},
		"a request that waits for consent": {post + "Expect: 100-continue\r\nContent-Length: 1\r\n\r\n",
			"HTTP/1.1 100 Continue\r\n\r\n", "a", "HTTP/1.1 204 No Content\r\n\r\n"},
		"an endless request": {post + "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n",
			"HTTP/1.1 200 OK\r\n\r\n", "1\r\nb\r\n"},
		"a huge request": {post + "Content-Length: 5000000\r\n\r\n" + string(make([]byte, 5e6)),
			"HTTP/1.1 204 No Content\r\n\r\n"},
	} {
		t.Run(name, func(t *testing.T) {
			withLink(t, wire.Framing{}, wire.MessageFaults{Loss: 1}, func(t *testing.T, l *testLink) {
				l.play(script, func(int) {})
				if _, n := l.settled(); n.Messages != 0 || n.Unsplit+n.Secret != 1 ||
					(n.Secret == 1) != (name == "TLS") {
					t.Errorf("counted %+v, want one connection and no message", n)
				}
			})
		})
	}
}

// play lets node and peer say the texts of script in turns, and checks that each text arrives. It
// calls after with the index of each text that has arrived.
func (l *testLink) play(script []string, after func(int)) {
	l.t.Helper()
	accepted := make(chan net.Conn, 1)
	l.serve = func(conn net.Conn) { accepted <- conn }
	node, _ := l.dial(l.t.Context(), "", "")
	ends := []net.Conn{node, <-accepted}
	for i, text := range script {
		if text == "" {
			continue
		}
		l.running.Go(func() { _, _ = io.WriteString(ends[i%2], text) })
		got := make([]byte, len(text))
		if _, err := io.ReadFull(ends[1-i%2], got); err != nil || string(got) != text {
			l.t.Fatalf("got %.80q, %v, want %.80q", got, err, text)
		}
		after(i)
	}
}

func TestAnEndlessResponsePassesUntouched(t *testing.T) {
	withLink(t, wire.Framing{}, wire.MessageFaults{}, func(t *testing.T, l *testLink) {
		l.play([]string{"GET /stream HTTP/1.1\r\nHost: n2\r\n\r\n",
			"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n", "", "1\r\nb\r\n"},
			func(int) { l.change(wire.MessageFaults{Loss: 1}) })
		if _, n := l.settled(); n != (wire.MessageCount{Messages: 1, Unsplit: 1}) {
			t.Errorf("counted %+v, want the request and an unsplit response", n)
		}
	})
}

func TestHTTPMessagesKeepTheirBytes(t *testing.T) {
	late := wire.MessageFaults{Late: 1, Delay: time.Second}
	withLink(t, wire.Framing{}, late, func(t *testing.T, l *testLink) {
		l.play([]string{
			"HEAD / HTTP/1.1\r\nhOST:  n2\r\n\r\n", "HTTP/1.1 200 Fine\r\nContent-Length: 9\r\n\r\n",
			"PUT /a HTTP/1.1\r\nHost: n2\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n" +
				"PUT /b HTTP/1.1\r\nHost: n2\r\nContent-Length: 1\r\n\r\nb",
			"HTTP/1.1 204 \r\n\r\nHTTP/1.1 200 \r\nTransfer-Encoding: chunked\r\n\r\n0\r\nSum: 1\r\n\r\n",
		}, func(int) {})
		if _, n := l.settled(); n != (wire.MessageCount{Messages: 6, Delayed: 6}) {
			t.Errorf("counted %+v, want 6 delayed messages", n)
		}
	})
}

func TestATruncatedResponseDoesNotLookComplete(t *testing.T) {
	const start = "HTTP/1.1 200 OK\r\n\r\nhalf" // the end of the connection ends the body
	conn, _ := net.Pipe()
	defer conn.Close()
	in := newSplitter(conn, iotest.TimeoutReader(strings.NewReader(start))) // fails once
	if text, err := in.next(func(r *bufio.Reader) error { return readResponse(r, nil) }); err == nil {
		t.Fatalf("got the message %q", text)
	}
	if got, err := io.ReadAll(in.rest()); string(got) != start || err == nil {
		t.Errorf("got %q, %v, want the bytes and the error", got, err)
	}
}
