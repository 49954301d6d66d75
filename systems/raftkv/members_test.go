package raftkv

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestJoiningNodeKnowsAllNodesButDoesNotVote(t *testing.T) {
	node := func(id sut.NodeID, last byte) sut.Node {
		return sut.Node{ID: id, Addr: netip.AddrFrom4([4]byte{10, 0, 0, last})}
	}
	all := []sut.Node{node("n1", 1), node("n2", 2), node("n3", 3), node("n4", 4)}
	j := System{}.Joining(all[2], all[:2], all)
	want := append(System{}.Command(all[2], all).Args, "--voters", "n1,n2")
	if !slices.Equal(j.Args, want) {
		t.Errorf("got %q, want %q", j.Args, want)
	}
	if j.AddFirst || j.Wipe {
		t.Errorf("got %+v: it has to run first, and to keep its disk", j)
	}
}

func TestRequestsShareAConnection(t *testing.T) {
	node := httptest.NewServer(answering(http.StatusOK, `{"role":"leader","term":3}`))
	defer node.Close()
	s, err := New(nil)
	if err != nil {
		t.Fatal(err)
	}
	dials := 0
	s.client.Dial = func(
		ctx context.Context, network, _ string,
	) (net.Conn, error) {
		dials++
		return (&net.Dialer{}).DialContext(ctx, network, node.Listener.Addr().String())
	}
	defer s.client.Close()
	n := sut.Node{ID: "n1", Addr: netip.MustParseAddr("127.0.0.1")}
	for range 3 {
		st, err := s.Status(t.Context(), n)
		if err != nil || st.Role != "leader" || st.Term != 3 {
			t.Fatalf("got %+v, %v", st, err)
		}
		conn, err := s.Dial(t.Context(), n)
		if err == nil {
			err = errors.Join(conn.(sut.KV).Put(t.Context(), "k", "1"), conn.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if dials != 1 {
		t.Errorf("%d connections for 6 requests in a row", dials)
	}
}
