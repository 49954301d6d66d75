package models

import (
	"context"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// WithOwnWrites returns a checker that is like c, but also reports the first operation that ended
// with an [exchange.MissedOwnWrite]. No consistency level allows that.
func WithOwnWrites(c check.Checker) check.Checker { return ownWrites{wrapped{c}} }

type ownWrites struct{ wrapped }

// Needs returns the checker's [check.Evidence].
func (c ownWrites) Needs() check.Evidence { return check.EvidenceOf(c.Checker) }

// Check implements [check.Checker].
func (c ownWrites) Check(ctx context.Context, in *check.Input) check.Result {
	res := c.Checker.Check(ctx, in)
	calls, _ := in.Calls() // the inner checker has reported any error
	for _, call := range calls {
		if call.Outcome != history.Info {
			continue
		}
		begin, end := in.History.Invocation(&call), in.History.Completion(&call)
		m, ok := exchange.ParseMissedOwnWrite(end.Error)
		if !ok {
			continue
		}
		f := check.Finding{Class: string(class.MissedOwnWrite), Key: m.Key, Node: end.Node,
			Time: end.Time, Ops: []int64{begin.Index},
			Wrong: &check.WrongResult{Op: begin.Index, Expected: m.Expected},
			Text: fmt.Sprintf("A transaction did not see its own write to %s: it read %s instead of %s.\n"+
				"The transaction was the %s, and committed at %s.", phrase.InlineKey(m.Key), m.Read,
				m.Expected, begin.Describe(), phrase.Time(end.Time))}
		if res.Validity != check.Invalid {
			res.Findings = nil // they prove no violation
		}
		res.Validity, res.Reason, res.Code = check.Invalid, f.Summary(), ""
		res.Findings = slices.Insert(res.Findings, 0, f)
		break
	}
	return res
}
