package network

import (
	"errors"
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Sockets returns the addresses of the TCP listeners, and the other ends of the connections.
func Sockets() (listens, remotes []netip.AddrPort, err error) {
	err = eachSocket(func(c connection, state uint8) {
		if state == netlink.TCP_LISTEN {
			listens = append(listens, c.local)
		} else if connected(state) {
			remotes = append(remotes, c.remote)
		}
	})
	return listens, remotes, err
}

// eachSocket calls visit for each TCP socket. The connections of a server that listens on IPv4 and
// IPv6 are listed as IPv6, so their addresses are converted.
func eachSocket(visit func(c connection, state uint8)) error {
	for _, family := range []uint8{unix.AF_INET, unix.AF_INET6} {
		sockets, err := netlink.SocketDiagTCP(family)
		if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
			return fmt.Errorf("list connections: %w", err)
		}
		for _, s := range sockets {
			local, ok1 := netip.AddrFromSlice(s.ID.Source)
			remote, ok2 := netip.AddrFromSlice(s.ID.Destination)
			if ok1 && ok2 {
				visit(connection{netip.AddrPortFrom(local.Unmap(), s.ID.SourcePort),
					netip.AddrPortFrom(remote.Unmap(), s.ID.DestinationPort), s.ID.Cookie}, s.State)
			}
		}
	}
	return nil
}
