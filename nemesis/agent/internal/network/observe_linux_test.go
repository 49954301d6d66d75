package network

import (
	"net"
	"testing"
)

func TestTCPOpensChangesWithAConnection(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	before := tcpOpens()
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got := tcpOpens(); got == before {
		t.Errorf("got %q before and after a connection", got)
	}
}
