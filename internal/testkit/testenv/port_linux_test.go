package testenv

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

func TestAReservedPortIsOnlyForTheTest(t *testing.T) {
	addr := ReservePort(t)
	if _, err := net.Dial("tcp", addr.String()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("dial without a listener: got %v, want it refused", err)
	}
	_, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: int(addr.Port())})
	if !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("listen on the usual address: got %v, want the port in use", err)
	}
	for range 2 { // as a server that restarts
		ln, err := net.Listen("tcp", addr.String())
		if err != nil {
			t.Fatal(err)
		}
		_ = ln.Close()
	}
}
