package testenv

import (
	"net"
	"net/netip"
	"runtime"
	"testing"
)

// ReservePort returns a loopback address that refuses connections, except while the test or one of
// its processes listens on it.
//
// A port that is merely found to be free may be given to any other socket a moment later, or while
// its server restarts. So ReservePort holds the port on 127.0.0.1 until the test ends, and returns
// the same port on 127.0.0.2. Only Linux has that address by default; other systems get a free
// port.
func ReservePort(tb testing.TB) netip.AddrPort {
	tb.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	held := netip.MustParseAddrPort(ln.Addr().String())
	if runtime.GOOS != "linux" {
		_ = ln.Close()
		return held
	}
	tb.Cleanup(func() { _ = ln.Close() })
	return netip.AddrPortFrom(held.Addr().Next(), held.Port())
}
