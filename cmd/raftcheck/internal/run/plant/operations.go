package plant

import (
	"bytes"
	"context"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/driver"
	"github.com/raftcheck/raftcheck/harness/history"
)

type doFunc = func(context.Context, history.Op) driver.Done

// loseWrites acknowledges some writes without sending them. To forge a plausible response, it
// watches the store's real responses: some writes return their argument, and increments return the
// next number.
func (c *plantingClients) loseWrites() doFunc {
	echoes := map[string]bool{}  // by kind: every response so far was the argument
	counts := map[string]int64{} // by key: the highest result of an increment
	serves := map[string]bool{}  // by node: its last write succeeded
	return func(ctx context.Context, op history.Op) driver.Done {
		if op.OnlyReads() {
			return c.send(ctx, op)
		}
		// In a transaction, null stands for a value that the store fills in.
		hasFullValue := len(op.Value) > 0 && !bytes.Contains(op.Value, []byte("null"))
		increments := op.F == "add" && !hasFullValue
		// The parts of the mixed workload respond differently. A key's first letter names its part.
		kind := op.F + " " + op.Key[:min(len(op.Key), 1)]
		canForge := hasFullValue && echoes[kind] || increments && counts[op.Key] > 0
		if canForge && serves[op.Node] && c.claimSlot() {
			c.record(op)
			if increments {
				op.Value = strconv.AppendInt(nil, counts[op.Key]+1, 10)
			}
			op.Type, op.Start, op.Time = history.Ok, c.now(), c.now()
			return driver.Done{Op: op}
		}
		done := c.send(ctx, op)
		if serves[op.Node] = done.Op.Type == history.Ok; !serves[op.Node] {
			return done
		}
		if n, err := strconv.ParseInt(string(done.Op.Value), 10, 64); increments && err == nil {
			counts[op.Key] = max(counts[op.Key], n)
		}
		if always, seen := echoes[kind]; hasFullValue && (always || !seen) {
			echoes[kind] = bytes.Equal(op.Value, done.Op.Value)
		}
		return done
	}
}

// serveStaleReads makes some reads return the previous value: the last response to the same read
// that differs from the current response.
func (c *plantingClients) serveStaleReads() doFunc {
	type responses struct{ earlier, latest history.Op }
	all := map[[3]string]responses{}
	return func(ctx context.Context, op history.Op) driver.Done {
		done := c.send(ctx, op)
		if !op.OnlyReads() || op.F == "watch" || done.Op.Type != history.Ok {
			return done
		}
		read := [3]string{op.F, op.Key, string(op.Value)}
		a := all[read]
		if !bytes.Equal(a.latest.Value, done.Op.Value) {
			a = responses{earlier: a.latest, latest: done.Op}
			all[read] = a
		}
		if a.earlier.Value != nil && c.claimSlot() {
			done.Op.Value, done.Op.Version = a.earlier.Value, a.earlier.Version
			c.record(op)
		}
		return done
	}
}

// refuseWrites reports writes that took effect as refused. If canFail is set, they are recorded as
// failed. Otherwise the system file treats no response as a definite failure, so their outcome is
// unknown, like that of a real refusal.
func (c *plantingClients) refuseWrites(canFail bool) doFunc {
	return func(ctx context.Context, op history.Op) driver.Done {
		done := c.send(ctx, op)
		if !changedStore(done.Op) || !c.claimSlot() {
			return done
		}
		op.Type, op.Error = history.Info, "refused (planted by a control)"
		if canFail {
			op.Type = history.Fail
		}
		c.record(op)
		op.Start, op.Time = done.Op.Start, done.Op.Time
		return driver.Done{Op: op}
	}
}

// repeatWrites sends writes again after the next write of their key. It leaves out
// compare-and-sets, which the store would not apply again.
func (c *plantingClients) repeatWrites() doFunc {
	last := map[string]history.Op{}
	return func(ctx context.Context, op history.Op) driver.Done {
		done := c.send(ctx, op)
		if !changedStore(done.Op) {
			return done
		}
		earlier, ok := last[op.Key]
		last[op.Key] = op
		if ok && earlier.F != "cas" && c.claimSlot() {
			again := earlier
			again.Process, again.Node = op.Process, op.Node
			if c.send(ctx, again).Op.Type != history.Fail {
				c.record(earlier)
			}
		}
		return done
	}
}

// changedStore reports whether an operation has changed the store, according to its response.
func changedStore(done history.Op) bool {
	response := string(done.Value)
	return done.Type == history.Ok && !done.OnlyReads() && !done.FromRead && done.F != "add-again" &&
		response != "false" && response != "null" &&
		!bytes.Contains(done.Value, []byte(`"swapped":false`))
}
