package network

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/simulation/internal/world"
)

// twoHosts has a client that has begun to connect to a listener.
type twoHosts struct {
	*world.World
	hosts            [2]*Host
	client, listener *Socket
}

func newTwoHosts(t *testing.T, seed uint64) *twoHosts {
	t.Helper()
	x := &twoHosts{World: world.New(seed)}
	n := New(x.World, netip.MustParsePrefix("10.0.0.0/24"))
	x.hosts = [2]*Host{n.AddHost("a", netip.MustParseAddr("10.0.0.1")),
		n.AddHost("b", netip.MustParseAddr("10.0.0.2"))}
	x.client, x.listener = x.hosts[0].NewSocket(false), x.hosts[1].NewSocket(false)
	at := netip.AddrPortFrom(x.hosts[1].Addr(), 80)
	if err := errors.Join(x.listener.Bind(at), x.listener.Listen(), x.client.Connect(at)); err != nil {
		t.Fatal(err)
	}
	return x
}

func (x *twoHosts) pass(d time.Duration) {
	isOver := false
	for x.After(d, func() { isOver = true }); !isOver && x.Skip(); {
		x.CallDue()
	}
}

// breakRandomly replaces the faults of a host.
func (x *twoHosts) breakRandomly(rng *rand.Rand, i int) {
	other := []netip.Addr{x.hosts[1-i].Addr()}
	x.hosts[i].Cut([]wire.CutArgs{{}, {}, {From: other}, {Data: other}}[rng.IntN(4)])
	link := []wire.Link{{}, {Hold: true}, {Loss: 0.3}, {Corrupt: 0.3}, {Duplicate: 0.5, Loss: 0.1},
		{Reorder: 0.5, Delay: 20 * time.Millisecond}, {Rate: 1e6}}[rng.IntN(7)]
	x.hosts[i].Shape(wire.ShapeArgs{To: map[netip.Addr]wire.Link{other[0]: link}})
}

func TestAStreamArrivesWholeAndInOrderWhateverTheFaults(t *testing.T) {
	for seed := range uint64(50) {
		x, rng := newTwoHosts(t, seed), rand.New(rand.NewPCG(seed, 0))
		var server *Socket
		var sent, received []byte
		read := func() {
			if server == nil {
				server = x.listener.Accept()
			}
			if server != nil {
				received = append(received, server.Peek()...)
				server.Consume(len(server.Peek()))
			}
		}
		for range 40 {
			x.breakRandomly(rng, rng.IntN(2))
			x.pass(time.Duration(rng.Int64N(int64(300 * time.Millisecond))))
			if x.client.State == Connected {
				data := bytes.Repeat([]byte{byte(rng.Uint32())}, min(rng.IntN(200_000), x.client.Room()))
				x.client.Write(data)
				sent = append(sent, data...)
			}
			if rng.IntN(3) == 0 {
				read()
			}
		}
		for _, h := range x.hosts {
			h.Cut(wire.CutArgs{})
			h.Shape(wire.ShapeArgs{})
		}
		x.pass(3 * lastRetry)
		x.client.Close()
		for range 20 {
			x.pass(10 * time.Millisecond)
			read()
		}
		if server == nil || !server.EOF || !bytes.Equal(sent, received) {
			t.Fatalf("seed %d: %d of %d bytes arrived, or they differ", seed, len(received), len(sent))
		}
		if x.Skip() {
			t.Fatalf("seed %d: a finished connection still has a timer", seed)
		}
	}
}

func TestAConnectionAttemptThroughACutTimesOut(t *testing.T) {
	x := newTwoHosts(t, 1)
	x.hosts[1].Cut(wire.CutArgs{From: []netip.Addr{x.hosts[0].Addr()}})
	x.pass(connectTimeout + time.Second)
	if x.client.Err != syscall.ETIMEDOUT || x.hosts[1].Dropped()[x.hosts[0].Addr()] == 0 {
		t.Errorf("got the error %v, and the drops %v", x.client.Err, x.hosts[1].Dropped())
	}
}

func TestOtherNetworksAreRefusedAndRemembered(t *testing.T) {
	h, outside := newTwoHosts(t, 1).hosts[0], netip.MustParseAddrPort("192.0.2.1:80")
	err := h.NewSocket(false).Connect(outside)
	if !errors.Is(err, syscall.ENETUNREACH) || !h.Refused[outside.Addr()] {
		t.Errorf("got %v and %v", err, h.Refused)
	}
}

func TestOnlyUnacknowledgedDataEndsAConnectionWithAUserTimeout(t *testing.T) {
	x := newTwoHosts(t, 1)
	x.client.UserTimeout = time.Second
	x.pass(time.Second)
	x.client.Write([]byte("arrives"))
	x.pass(time.Second / 2)
	x.hosts[1].Cut(wire.CutArgs{From: []netip.Addr{x.hosts[0].Addr()}})
	x.pass(time.Minute)
	x.client.Write([]byte("is lost"))
	if x.pass(time.Second - time.Millisecond); x.client.State != Connected {
		t.Fatal("the connection has ended too early")
	}
	if x.pass(2 * time.Millisecond); x.client.State != Closed {
		t.Error("the connection is still open")
	}
}
