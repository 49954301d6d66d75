package sysfile

import (
	"net"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut/httpclient"
)

// remoteDialTimeout leaves time for a DNS lookup and a handshake with another continent, or for TCP
// to repeat a lost SYN after a second. It is shorter than the timeout of a status request.
const remoteDialTimeout = 1500 * time.Millisecond

// DialTimeout returns how long a client may take to connect to a node.
func (s *Spec) DialTimeout() time.Duration {
	if s.Attach != nil {
		return remoteDialTimeout
	}
	return httpclient.DialTimeout
}

// AcceptsAnyCertificate reports whether certificates are not verified. Skipping verification is the
// default only for nodes that raftcheck starts, because clients send real credentials to a cluster
// that was already running.
func (s *Spec) AcceptsAnyCertificate() bool {
	if s.TLS == nil {
		return s.Attach == nil
	}
	return s.TLS.SkipVerify || s.TLS.CA == "" && s.Attach == nil
}

// Address is a host and an optional port, normalized for comparison.
type Address struct{ Host, Port string }

// ParseAddress parses a URL, a host with a port, or a host.
func ParseAddress(s string) Address {
	a := Address{Host: s}
	if u, err := url.Parse(s); err == nil && u.Host != "" {
		a = Address{u.Hostname(), u.Port()}
	} else if host, port, err := net.SplitHostPort(s); err == nil {
		a = Address{host, port}
	}
	a.Host = strings.ToLower(strings.TrimSuffix(a.Host, "."))
	if ip, err := netip.ParseAddr(a.Host); err == nil {
		a.Host = ip.Unmap().String()
	}
	if a.Host == "localhost" || a.Host == "::1" {
		a.Host = "127.0.0.1"
	}
	return a
}

// IsQualifiedFormOf reports whether the host of a is the host of short followed by a domain, as
// with db1.example.com and db1.
func (a Address) IsQualifiedFormOf(short Address) bool {
	return strings.HasPrefix(a.Host, short.Host+".") && net.ParseIP(a.Host) == nil
}
