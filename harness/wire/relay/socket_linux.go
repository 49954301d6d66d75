package relay

import (
	"context"
	"net"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// dialTimeout bounds how long a peer may take to accept a connection; the node then retries.
	dialTimeout = time.Second
	// ackTimeout is how long data to a peer may stay unacknowledged. A node with a direct
	// connection would notice such a peer, too.
	ackTimeout = 2 * time.Second
)

// dialPeer opens a connection that is not redirected. from is [Network.Source].
func dialPeer(ctx context.Context, from net.Addr, to netip.AddrPort) (net.Conn, error) {
	d := net.Dialer{Timeout: dialTimeout, LocalAddr: from}
	d.Control = func(_, _ string, raw syscall.RawConn) error {
		var err error
		controlErr := raw.Control(func(fd uintptr) {
			err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, Mark)
			if err == nil {
				err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT,
					int(ackTimeout.Milliseconds()))
			}
		})
		if controlErr != nil {
			return controlErr
		}
		return err
	}
	return d.DialContext(ctx, "tcp4", to.String())
}

// originalDestination returns where a connection was going before it was redirected.
func originalDestination(conn *net.TCPConn) (to netip.AddrPort, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return to, err
	}
	controlErr := raw.Control(func(fd uintptr) {
		// The kernel returns a sockaddr_in, which fits into the first bytes of this type.
		var got *unix.IPv6Mreq
		got, err = unix.GetsockoptIPv6Mreq(int(fd), unix.SOL_IP, unix.SO_ORIGINAL_DST)
		if err == nil {
			b := got.Multiaddr
			to = netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[4:8])), uint16(b[2])<<8|uint16(b[3]))
		}
	})
	if controlErr != nil {
		return to, controlErr
	}
	return to, err
}
