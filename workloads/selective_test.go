package workloads

import (
	"context"
	"encoding/json"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// selectiveConn has more methods than it offers, and records which method was called last.
type selectiveConn struct {
	sut.KV
	offers []sut.Ability
	called string
}

func (c *selectiveConn) Offers(a sut.Ability) bool { return slices.Contains(c.offers, a) }

func (c *selectiveConn) Put(context.Context, string, string) error {
	c.called = "Put"
	return nil
}

func (c *selectiveConn) PutGuarded(context.Context, string, string, string) (bool, error) {
	c.called = "PutGuarded"
	return true, nil
}

func (c *selectiveConn) Do(
	context.Context, string, string, string, json.RawMessage,
) (json.RawMessage, error) {
	c.called = "Do"
	return nil, nil
}

func TestAWorkloadUsesOnlyWhatAConnectionOffers(t *testing.T) {
	for want, offer := range map[string]sut.Ability{
		"Put": sut.AbleAll("queue"), "PutGuarded": sut.AbleGuard, "Do": sut.AbleAll("set"),
	} {
		conn := &selectiveConn{offers: []sut.Ability{sut.AbleKV, offer}}
		Set{}.Do(t.Context(), conn, history.Op{F: "add", Key: "s0", Value: json.RawMessage("1")})
		if conn.called != want {
			t.Errorf("with %s: got %s, want %s", offer, conn.called, want)
		}
	}
}
