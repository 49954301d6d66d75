package network

import (
	"net/netip"
	"slices"
	"syscall"
)

const (
	maxDatagramBytes = 65507
	// maxDatagrams bounds the datagrams that wait in a socket. Further datagrams are lost.
	maxDatagrams = 256
)

// Datagram is a message of UDP.
type Datagram struct {
	From netip.AddrPort
	Data []byte
}

// SendTo sends a datagram. It takes ownership of data.
func (s *Socket) SendTo(to netip.AddrPort, data []byte) error {
	if len(data) > maxDatagramBytes {
		return syscall.EMSGSIZE
	}
	from, to, err := s.route(to)
	if err != nil {
		return err
	}
	s.host.send(packet{to: to.Addr(), size: len(data), isData: true, arrive: func(h *Host) {
		i := slices.IndexFunc(h.sockets, func(o *Socket) bool {
			return o.IsUDP && o.isAt(to) && (o.State != Connected || o.Remote == from)
		})
		if i < 0 {
			h.send(packet{to: from.Addr(), arrive: func(*Host) { s.portIsClosed(to) }})
		} else if o := h.sockets[i]; len(o.datagrams) < maxDatagrams {
			o.datagrams = append(o.datagrams, Datagram{from, data})
			o.changed()
		}
	}})
	return nil
}

// portIsClosed is the effect of ICMP's "port unreachable", which only a connected socket notices.
func (s *Socket) portIsClosed(at netip.AddrPort) {
	if s.State == Connected && s.Remote == at {
		s.Err = syscall.ECONNREFUSED
		s.changed()
	}
}

// PeekDatagram returns the next datagram, if there is one.
func (s *Socket) PeekDatagram() (d Datagram, ok bool) {
	if len(s.datagrams) == 0 {
		return d, false
	}
	return s.datagrams[0], true
}

// DropDatagram removes the datagram that [Socket.PeekDatagram] has returned.
func (s *Socket) DropDatagram() { s.datagrams = s.datagrams[1:] }
