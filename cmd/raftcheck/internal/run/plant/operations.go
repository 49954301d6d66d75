package plant

import (
	"bytes"
	"context"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/driver"
	"github.com/raftcheck/raftcheck/harness/history"
)

type doFunc = func(context.Context, history.Op) driver.Done

// loseWrites acknowledges writes without sending them. It learns from the store how to answer: some
// writes are answered with their argument, and increments with the next number.
func (c *clients) loseWrites() doFunc {
	echoes := map[string]bool{}  // by kind: every answer so far was the argument
	counts := map[string]int64{} // by key
	serves := map[string]bool{}  // by node: its last write succeeded
	return func(ctx context.Context, op history.Op) driver.Done {
		if op.OnlyReads() {
			return c.send(ctx, op)
		}
		// In a transaction, null stands for what the store is to fill in.
		complete := len(op.Value) > 0 && !bytes.Contains(op.Value, []byte("null"))
		increments := op.F == "add" && !complete
		kind := op.F + " " + op.Key[:min(len(op.Key), 1)] // the parts of mixed answer differently
		answerable := complete && echoes[kind] || increments && counts[op.Key] > 0
		if answerable && serves[op.Node] && c.takeTurn() {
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
		if always, seen := echoes[kind]; complete && (always || !seen) {
			echoes[kind] = bytes.Equal(op.Value, done.Op.Value)
		}
		return done
	}
}

// answerStale gives reads the answer that the same read had before its latest answer.
func (c *clients) answerStale() doFunc {
	type answers struct{ earlier, latest history.Op }
	all := map[[3]string]answers{}
	return func(ctx context.Context, op history.Op) driver.Done {
		done := c.send(ctx, op)
		if !op.OnlyReads() || op.F == "watch" || done.Op.Type != history.Ok {
			return done
		}
		read := [3]string{op.F, op.Key, string(op.Value)}
		a := all[read]
		if !bytes.Equal(a.latest.Value, done.Op.Value) {
			a = answers{earlier: a.latest, latest: done.Op}
			all[read] = a
		}
		if a.earlier.Value != nil && c.takeTurn() {
			done.Op.Value, done.Op.Version = a.earlier.Value, a.earlier.Version
			c.record(op)
		}
		return done
	}
}

// refuseWrites reports writes that took effect as refused. Unless canFail, their outcome is
// unknown, like that of a real refusal.
func (c *clients) refuseWrites(canFail bool) doFunc {
	return func(ctx context.Context, op history.Op) driver.Done {
		done := c.send(ctx, op)
		if !hasChanged(done.Op) || !c.takeTurn() {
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
func (c *clients) repeatWrites() doFunc {
	last := map[string]history.Op{}
	return func(ctx context.Context, op history.Op) driver.Done {
		done := c.send(ctx, op)
		if !hasChanged(done.Op) {
			return done
		}
		earlier, ok := last[op.Key]
		last[op.Key] = op
		if ok && earlier.F != "cas" && c.takeTurn() {
			again := earlier
			again.Process, again.Node = op.Process, op.Node
			if c.send(ctx, again).Op.Type != history.Fail {
				c.record(earlier)
			}
		}
		return done
	}
}

// hasChanged reports whether an operation has changed the store, according to its response.
func hasChanged(done history.Op) bool {
	answer := string(done.Value)
	return done.Type == history.Ok && !done.OnlyReads() && !done.FromRead && done.F != "add-again" &&
		answer != "false" && answer != "null" && !bytes.Contains(done.Value, []byte(`"swapped":false`))
}
