package driver

import (
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut/internal/httpclient"
)

// remoteDialTimeout leaves time for a DNS lookup and a handshake with another continent, or for TCP
// to repeat a lost SYN after a second. It is shorter than the timeout of a status request.
const remoteDialTimeout = 1500 * time.Millisecond

func (s *spec) dialTimeout() time.Duration {
	if s.Attach != nil {
		return remoteDialTimeout
	}
	return httpclient.DialTimeout
}

// acceptsAnyCertificate reports whether certificates are not verified; s.TLS must be set. Skipping
// verification is the default only for nodes that raftcheck starts, because clients send real
// credentials to a cluster that was already running.
func (s *spec) acceptsAnyCertificate() bool {
	return s.TLS.SkipVerify || s.TLS.CA == "" && s.Attach == nil
}

// hostPort returns the address of a port of n.
func (n node) hostPort(port uint16) string {
	return net.JoinHostPort(n.Addr, strconv.Itoa(int(port)))
}

// address is a host and an optional port, normalized for comparison.
type address struct{ host, port string }

// parseAddress parses a URL, a host with a port, or a host.
func parseAddress(s string) address {
	a := address{host: s}
	if u, err := url.Parse(s); err == nil && u.Host != "" {
		a = address{u.Hostname(), u.Port()}
	} else if host, port, err := net.SplitHostPort(s); err == nil {
		a = address{host, port}
	}
	a.host = strings.ToLower(strings.TrimSuffix(a.host, "."))
	if ip, err := netip.ParseAddr(a.host); err == nil {
		a.host = ip.Unmap().String()
	}
	if a.host == "localhost" || a.host == "::1" {
		a.host = "127.0.0.1"
	}
	return a
}

// isQualifiedFormOf reports whether the host of a is the host of short followed by a domain, as
// with db1.example.com and db1.
func (a address) isQualifiedFormOf(short address) bool {
	return strings.HasPrefix(a.host, short.host+".") && net.ParseIP(a.host) == nil
}
