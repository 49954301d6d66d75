package exchange

import (
	"context"
	"net"
	"net/netip"
	"time"
)

type networkKey struct{}

// WithNetwork returns a context in which [Dial] calls connect. Tests in virtual time need it, since
// that time stands still while a goroutine waits for a real socket.
func WithNetwork(ctx context.Context, connect func(netip.AddrPort) net.Conn) context.Context {
	return context.WithValue(ctx, networkKey{}, connect)
}

// Dial connects to a TCP port of a node. A host name in address is resolved at each call, since a
// node may restart at another address.
func Dial(ctx context.Context, address string, timeout time.Duration) (net.Conn, error) {
	if connect, ok := ctx.Value(networkKey{}).(func(netip.AddrPort) net.Conn); ok {
		addr, err := netip.ParseAddrPort(address)
		if err != nil {
			return nil, err
		}
		return connect(addr), nil
	}
	return (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", address)
}
