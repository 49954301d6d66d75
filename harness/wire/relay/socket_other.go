//go:build !linux

package relay

import (
	"context"
	"errors"
	"net"
	"net/netip"
)

func dialPeer(context.Context, net.Addr, netip.AddrPort) (net.Conn, error) {
	return nil, errors.ErrUnsupported
}

func originalDestination(*net.TCPConn) (netip.AddrPort, error) {
	return netip.AddrPort{}, errors.ErrUnsupported
}
