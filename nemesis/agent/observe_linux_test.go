package agent

import (
	"net/netip"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

func TestObserveNewConnection(t *testing.T) {
	c := pod(t)
	args := wire.ObserveArgs{Event: wire.NewConnection, Within: 30 * time.Second,
		Peers: []netip.Addr{netip.MustParseAddr("127.0.0.2")}}
	type result struct {
		seen bool
		err  error
	}
	observed := make(chan result, 1)
	go func() {
		seen, err := c.Observe(t.Context(), args)
		observed <- result{seen, err}
	}()
	until(t, "the peer connects again after a reset", func() (bool, error) {
		select {
		case got := <-observed:
			if !got.seen {
				t.Errorf("got %+v, want the event", got)
			}
			return true, got.err
		default:
			_, err := c.Reset(t.Context(), args.Peers)
			return false, err
		}
	})
	args.Peers, args.Within = []netip.Addr{netip.MustParseAddr("192.0.2.1")}, 20*time.Millisecond
	if seen, err := c.Observe(t.Context(), args); seen || err != nil {
		t.Errorf("without a connection with that peer: got %v, %v", seen, err)
	}
}
