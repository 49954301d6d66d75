package plant

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"

	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// isAccepted reports whether the store has accepted one of its own requests.
func isAccepted(done history.Op) bool {
	result, _ := api.ResultOf(&done)
	return done.Type == history.Ok && !result.Refused
}

// loseRequests acknowledges some of the store's own writes without sending them. It picks those
// whose kind was accepted last time. The response has that status, and a body that is not compared.
func (c *plantingClients) loseRequests() doFunc {
	latest := map[string]history.Op{} // by name
	return func(ctx context.Context, op history.Op) clientdriver.Done {
		result, _ := api.ResultOf(&op)
		earlier := latest[result.Name]
		if op.OnlyReads() || !isAccepted(earlier) || !c.claimSlot() {
			done := c.send(ctx, op)
			latest[result.Name] = done.Op
			return done
		}
		c.record(op)
		usual, _ := api.ResultOf(&earlier)
		result.Response = api.Response{Status: usual.Status, Digest: api.Unread}
		op.Value, _ = json.Marshal(result) // it was decoded from JSON
		op.Type, op.Start, op.Time = history.Ok, c.now(), c.now()
		return clientdriver.Done{Op: op}
	}
}

// repeatRequests sends some of the store's own writes twice, and returns the first response. A
// repetition counts only if it is accepted with another response, and so has done something.
func (c *plantingClients) repeatRequests() doFunc {
	return func(ctx context.Context, op history.Op) clientdriver.Done {
		done := c.send(ctx, op)
		if op.OnlyReads() || !isAccepted(done.Op) || !c.claimSlot() {
			return done
		}
		if again := c.send(ctx, op).Op; isAccepted(again) && !bytes.Equal(again.Value, done.Op.Value) {
			c.record(op)
		} else {
			c.slotsUsed--
		}
		return done
	}
}

// divergeReplica makes one node seem to differ from the others. It picks the first node that
// responds to a read at a checkpoint, and replaces that node's responses at all checkpoints.
func (c *plantingClients) divergeReplica() doFunc {
	diverged := ""
	return func(ctx context.Context, op history.Op) clientdriver.Done {
		done := c.send(ctx, op)
		result, _ := api.ResultOf(&done.Op)
		if invocation, _ := api.ResultOf(&op); !invocation.AtCheckpoint || done.Op.Type != history.Ok {
			return done
		}
		responder := cmp.Or(done.Op.ServedBy, op.Node)
		if diverged == "" {
			diverged = responder
			c.record(op)
		}
		if responder == diverged {
			result.Body, result.Digest = json.RawMessage(`"planted by a control"`), ""
			done.Op.Value, _ = json.Marshal(result) // it was decoded from JSON
		}
		return done
	}
}
