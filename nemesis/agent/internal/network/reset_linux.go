package network

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// resetter resets TCP connections: it has the kernel abort the socket, idle or not, and send a
// reset to the peer. There is nothing to heal afterwards.
type resetter struct {
	mu sync.Mutex // one reset at a time, so that each counts only its own connections
}

// connected reports whether a socket has a connection: being opened, established or half closed.
// The states are defined in the kernel's tcp_states.h.
func connected(state uint8) bool {
	const established, finWait2, closeWait = 1, 5, 8
	return state >= established && state <= finWait2 || state == closeWait
}

func (r *resetter) family() op.Family {
	return op.Family{Capability: wire.ResetLinks, Needs: "INET_DIAG_DESTROY, CAP_NET_ADMIN",
		Probe: tryReset, Ops: map[string]op.Handler{wire.OpReset: op.WithArgs(r.reset)}}
}

// tryReset resets a connection that does not exist. The kernel returns ENOENT, or another error if
// it does not support aborting connections.
func tryReset() error {
	here := netip.MustParseAddrPort("127.0.0.1:1")
	err := connection{local: here, remote: here}.destroy()
	if errors.Is(err, unix.ENOENT) {
		return nil
	}
	return err
}

// connection identifies a TCP socket. Its addresses are not enough: once the socket is gone, the
// kernel would find the listening socket by them, or a new connection with the same addresses. The
// cookie is a number that the kernel gives to each socket and never reuses.
type connection struct {
	local, remote netip.AddrPort
	cookie        [2]uint32
}

func (c connection) String() string { return fmt.Sprintf("%v to %v", c.local, c.remote) }

// destroy has the kernel abort this socket.
func (c connection) destroy() error {
	req := nl.NewNetlinkRequest(nl.SOCK_DESTROY, unix.NLM_F_ACK)
	req.AddData(c)
	_, err := req.Execute(unix.NETLINK_INET_DIAG, 0)
	return err
}

// Len implements [nl.NetlinkRequestData]. The data is a struct inet_diag_req_v2 of the kernel's
// inet_diag.h.
func (c connection) Len() int { return 8 + 48 }

// Serialize implements [nl.NetlinkRequestData].
func (c connection) Serialize() []byte {
	b := make([]byte, 0, c.Len())
	family := uint8(unix.AF_INET)
	if c.local.Addr().Is6() {
		family = unix.AF_INET6
	}
	b = append(b, family, unix.IPPROTO_TCP, 0, 0, 0, 0, 0, 0) // no extensions, any state
	b = binary.BigEndian.AppendUint16(b, c.local.Port())
	b = binary.BigEndian.AppendUint16(b, c.remote.Port())
	for _, a := range []netip.Addr{c.local.Addr(), c.remote.Addr()} {
		b = append(b, a.AsSlice()...)
		b = append(b, make([]byte, 16-a.BitLen()/8)...)
	}
	b = append(b, 0, 0, 0, 0) // any interface
	b = binary.NativeEndian.AppendUint32(b, c.cookie[0])
	return binary.NativeEndian.AppendUint32(b, c.cookie[1])
}

// abort aborts the connection, and reports whether it still existed: it may have ended by itself,
// or the peer may be resetting it, too.
func (c connection) abort() (existed bool, err error) {
	switch err := c.destroy(); {
	case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ESTALE), errors.Is(err, unix.EINVAL):
		return false, nil
	case err != nil:
		return false, wire.Errorf(wire.Unable, "abort %v: %v", c, err)
	}
	return true, nil
}

// resetTimeout bounds the wait until aborted connections are gone.
const resetTimeout = time.Second

func (r *resetter) reset(ctx context.Context, args wire.ResetArgs) (any, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	found, err := connections(args.Peers)
	if err != nil {
		return nil, err
	}
	res := wire.ResetResult{Broken: map[netip.Addr]int{}}
	for _, c := range found {
		existed, err := c.abort()
		if err != nil {
			return res, err
		}
		if existed {
			res.Broken[c.remote.Addr()]++
		}
	}
	return res, abortAndVerify(ctx, found)
}

// abortAndVerify aborts each connection repeatedly until the kernel no longer finds it. Verifying
// that by listing all connections would take a hundred times as long.
func abortAndVerify(ctx context.Context, conns []connection) error {
	ctx, cancel := context.WithTimeout(ctx, resetTimeout)
	defer cancel()
	for _, c := range conns {
		for {
			existed, err := c.abort()
			if err != nil {
				return err
			}
			if !existed {
				break
			}
			if !procfs.Sleep(ctx, 100*time.Microsecond) {
				return wire.Errorf(wire.Unverified, "connection %v was aborted but still exists", c)
			}
		}
	}
	return nil
}

// connections returns the TCP connections with the peers.
func connections(peers []netip.Addr) (all []connection, err error) {
	err = eachSocket(func(c connection, state uint8) {
		if connected(state) && slices.Contains(peers, c.remote.Addr()) {
			all = append(all, c)
		}
	})
	return all, err
}
