package plant

import (
	"bytes"
	"context"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/history"
)

type doFunc = func(context.Context, history.Op) clientdriver.Done

// loseWrites acknowledges some writes without sending them. To forge a plausible response, it
// watches the store's real responses: some writes return their argument, and increments return the
// next number.
func (c *plantingClients) loseWrites() doFunc {
	echoesArgument := map[string]bool{} // by kind: every response so far equalled the argument
	highestCount := map[string]int64{}  // by key: the highest result of an increment
	nodeServes := map[string]bool{}     // by node: its last write succeeded
	return func(ctx context.Context, op history.Op) clientdriver.Done {
		if op.OnlyReads() {
			return c.send(ctx, op)
		}
		// In a transaction, null stands for a value that the store fills in.
		hasFullValue := len(op.Value) > 0 && !bytes.Contains(op.Value, []byte("null"))
		isIncrement := op.F == "add" && !hasFullValue
		// The parts of the mixed workload respond differently. A key's first letter names its part.
		kind := op.F + " " + op.Key[:min(len(op.Key), 1)]
		// An append can always be forged, since its response need not include the offset.
		canEcho := hasFullValue && (echoesArgument[kind] || op.F == "append")
		canForge := canEcho || isIncrement && highestCount[op.Key] > 0
		if canForge && nodeServes[op.Node] && c.claimSlot() {
			c.record(op)
			if isIncrement {
				op.Value = strconv.AppendInt(nil, highestCount[op.Key]+1, 10)
			}
			op.Type, op.Start, op.Time = history.Ok, c.now(), c.now()
			return clientdriver.Done{Op: op}
		}
		done := c.send(ctx, op)
		nodeServes[op.Node] = done.Op.Type == history.Ok
		if !nodeServes[op.Node] {
			return done
		}
		if n, err := strconv.ParseInt(string(done.Op.Value), 10, 64); isIncrement && err == nil {
			highestCount[op.Key] = max(highestCount[op.Key], n)
		}
		if alwaysEchoed, seen := echoesArgument[kind]; hasFullValue && (alwaysEchoed || !seen) {
			echoesArgument[kind] = bytes.Equal(op.Value, done.Op.Value)
		}
		return done
	}
}

// serveStaleReads makes some reads return the previous value: the last response to the same read
// that differs from the current response.
func (c *plantingClients) serveStaleReads() doFunc {
	type request struct{ f, key, argument string }
	type responses struct{ earlier, latest history.Op }
	responsesByRead := map[request]responses{}
	return func(ctx context.Context, op history.Op) clientdriver.Done {
		done := c.send(ctx, op)
		if !op.OnlyReads() || op.F == "watch" || done.Op.Type != history.Ok {
			return done
		}
		read := request{op.F, op.Key, string(op.Value)}
		recent := responsesByRead[read]
		if !bytes.Equal(recent.latest.Value, done.Op.Value) {
			recent = responses{earlier: recent.latest, latest: done.Op}
			responsesByRead[read] = recent
		}
		if recent.earlier.Value != nil && c.claimSlot() {
			done.Op.Value, done.Op.Version = recent.earlier.Value, recent.earlier.Version
			c.record(op)
		}
		return done
	}
}

// refuseWrites reports writes that took effect as refused. If canFail is set, they are recorded as
// failed. Otherwise the system file treats no response as a definite failure, so their outcome is
// unknown, like that of a real refusal.
func (c *plantingClients) refuseWrites(canFail bool) doFunc {
	return func(ctx context.Context, op history.Op) clientdriver.Done {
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
		return clientdriver.Done{Op: op}
	}
}

// repeatWrites sends writes again after the next write of their key. It leaves out
// compare-and-sets, which the store would not apply again.
func (c *plantingClients) repeatWrites() doFunc {
	lastWriteByKey := map[string]history.Op{}
	return func(ctx context.Context, op history.Op) clientdriver.Done {
		done := c.send(ctx, op)
		if !changedStore(done.Op) {
			return done
		}
		earlier, ok := lastWriteByKey[op.Key]
		lastWriteByKey[op.Key] = op
		if ok && earlier.F != "cas" && c.claimSlot() {
			duplicate := earlier
			duplicate.Process, duplicate.Node = op.Process, op.Node
			if c.send(ctx, duplicate).Op.Type != history.Fail {
				c.record(earlier)
			}
		}
		return done
	}
}

// changedStore reports whether an operation has changed the store, according to its response.
func changedStore(done history.Op) bool {
	// "add-again" resends an increment that has already taken effect.
	isWrite := !done.OnlyReads() && !done.FromRead && done.F != "add-again"
	response := string(done.Value)
	hadNoEffect := response == "false" || response == "null" ||
		bytes.Contains(done.Value, []byte(`"swapped":false`))
	return done.Type == history.Ok && isWrite && !hadNoEffect
}
