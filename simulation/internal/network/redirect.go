package network

import (
	"net/netip"
	"slices"
)

// Redirection sends new TCP connections to a listener of the host that makes them.
type Redirection struct {
	Peers []netip.Addr
	// Port is the port of the peers, or 0 for all.
	Port, ListenerPort uint16
}

// covers reports whether the redirection applies to a TCP socket that has a remote address.
func (r Redirection) covers(s *Socket) bool {
	return !s.IsGuest && slices.Contains(r.Peers, s.Remote.Addr()) &&
		(r.Port == 0 || r.Port == s.Remote.Port())
}

// Redirect replaces the redirection of the host. It aborts the connections with some of the peers
// that it would have covered.
func (h *Host) Redirect(r Redirection, reset []netip.Addr) {
	h.redirection = r
	r.Peers = reset
	for _, s := range h.Sockets() {
		if !s.IsUDP && r.covers(s) {
			s.Abort()
		}
	}
}

// Visit makes a socket without an address a guest of the host whose first address was a. It reports
// whether there is such a host, other than its own.
func (s *Socket) Visit(a netip.Addr) bool {
	for _, h := range s.host.hosts {
		if h.firstAddr == a && h != s.host && s.Local.Port() == 0 {
			s.host, s.IsGuest = h, true
			return true
		}
	}
	return false
}

// Dialed returns the address that the peer of an accepted connection has connected to.
func (s *Socket) Dialed() (_ netip.AddrPort, ok bool) {
	if s.peer == nil {
		return netip.AddrPort{}, false
	}
	return s.peer.Remote, true
}
