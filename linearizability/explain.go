package linearizability

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// maxDescribed bounds how many operations a finding describes, and how many earlier faults it
// names. Where a cas failed, or a few values are written again and again, a proof can take hundreds
// of operations.
const maxDescribed = 12

// explanation holds the parts of a finding about one object; [explainer.finding] puts them
// together.
type explanation struct {
	check.Finding // Key and Basis are already set
	contradiction
	ops      []int32              // the operations of the finding
	sentence func(i int32) string // describes operation i
	evidence []string             // further lines of the finding's text
}

// finding describes a violation for a reader who did not see the run: the summary, the evidence and
// the faults. The finding has the time of p.step, the operation that cannot be linearized, and
// lists every operation of the counterexample, p.core. Reports already show these operations. So
// the text describes the most important ones, highlights, only if the violation has no specific
// class or the core has more operations. call maps an index in this object's history to an index in
// s.calls.
func (s *explainer) finding(
	ex explanation, p *provenCore, highlights []int32, call func(i int32) int,
) check.Finding {
	step := &s.calls[call(p.step)]
	f := ex.Finding
	f.Class, f.Time, f.Node = string(ex.class), step.From, s.h.Served(step).Node
	if step.Outcome == history.Ok {
		f.Wrong = &check.WrongResult{Op: int64(step.Invoke), Expected: ex.expected}
	}
	for _, i := range ex.ops {
		f.Ops = append(f.Ops, int64(s.calls[call(i)].Invoke))
	}
	slices.Sort(f.Ops)
	text := []string{ex.summary}
	highlights = highlights[max(0, len(highlights)-maxDescribed):]
	if others := len(p.core) - len(highlights); others > 0 || ex.class == class.NotLinearizable {
		for _, i := range highlights {
			text = append(text, ex.sentence(i))
		}
		if others > 0 {
			text = append(text, "The full proof has "+phrase.Count(others, "more operation")+".")
		}
	}
	changedAt := step.From // the start of the last change that the step should reflect
	for _, i := range slices.Backward(highlights) {
		c := &s.calls[call(i)]
		isEarlier := i != p.step && c.From < step.From
		if op := s.h.Invocation(c); isEarlier && !op.OnlyReads() {
			changedAt = c.From
			break
		}
	}
	f.Text = strings.Join(slices.Concat(text, ex.evidence, s.faultsDuring(step, changedAt)), "\n")
	return f
}

// explain returns the finding for the core of a register.
func (s *explainer) explain(
	ctx context.Context, k *keyOps, r *invalidRegister, p provenCore,
) check.Finding {
	v := classify(ctx, k.ops, k.failed, &p, s.converged)
	if v.contradictedBy >= 0 {
		worse := r.lostUpdate(ctx, p, v.contradictedBy)
		if w := classify(ctx, k.ops, k.failed, &worse, s.converged); w.class == class.LostUpdate {
			p, v = worse, w
		}
	}
	describer := registerExplainer{s, k}
	step := &k.ops[p.step]
	ex := explanation{
		Finding:       check.Finding{Basis: v.basis, Key: k.key},
		contradiction: describer.contradiction(step, v),
		ops:           v.coreWithWitness(k.ops, p.core),
		sentence:      func(i int32) string { return describer.sentence(&k.ops[i]) },
		evidence:      describer.evidence(step, v),
	}
	mayHaveSupplied := func(i int32) bool { return k.ops[i].Maybe && k.ops[i].B == step.A }
	if v.contradictedBy >= 0 && slices.ContainsFunc(p.pivots, mayHaveSupplied) {
		ex.evidence = append(ex.evidence, "A write without a response takes effect at most once, so "+
			"it cannot explain both this result and the earlier results in the proof.")
	}
	if v.class == class.PhantomValue {
		ex.evidence = append(ex.evidence, describer.writeToAnotherKey(step)...)
	}
	if v.failedWrite >= 0 && k.failed[v.failedWrite].ID != step.ID {
		ex.Ops = append(ex.Ops, int64(s.calls[k.failed[v.failedWrite].ID].Invoke))
	}
	return s.finding(ex, &p, r.highlights(&p), func(i int32) int { return int(k.ops[i].ID) })
}

// converged calls [check.Input.HadTimeToConverge] with times in nanoseconds.
func (s *explainer) converged(changedAt, read int64) bool {
	return s.in.HadTimeToConverge(time.Duration(changedAt), time.Duration(read))
}

// faultsDuring describes the faults that were active during c or shortly before, and names the
// earlier faults since the object was last changed.
func (s *explainer) faultsDuring(c *history.Call, changedAt time.Duration) []string {
	const before = 2 * time.Second
	end := s.h.Ended(c)
	var text, earlier []string
	for _, f := range s.faults {
		if f.From > end {
			continue
		}
		where := phrase.OnNode(strings.Join(f.Nodes, ", "))
		until := "the end"
		if f.To != history.Never {
			if f.To < c.From-before {
				if f.To >= changedAt {
					earlier = append(earlier, f.Name+where)
				}
				continue
			}
			until = phrase.Time(f.To)
		}
		text = append(text, fmt.Sprintf("The %s fault%s was active from %s to %s.", f.Name, where,
			phrase.Time(f.From), until))
	}
	if len(earlier) > 0 {
		earlier = earlier[max(0, len(earlier)-maxDescribed):]
		text = slices.Insert(text, 0,
			"Earlier faults since the last write: "+strings.Join(earlier, "; ")+".")
	}
	return text
}

// unknownOutcome ends the description of an indeterminate operation.
const unknownOutcome = " may or may not have taken effect"

// timesClause ends a sentence about c with its times.
func timesClause(c *history.Call) string {
	if c.Outcome == history.Info {
		return " (sent at " + phrase.Time(c.From) + ")."
	}
	return fmt.Sprintf(" (%s to %s).", phrase.TimeApart(c.From, c.To), phrase.TimeApart(c.To, c.From))
}

func formatSeconds(d time.Duration) string { return fmt.Sprintf("%.6f s", d.Seconds()) }

// The histories of other tools may have neither keys nor nodes.

func ofKey(key string) string        { return qualifier(" of ", key) }
func nodeOrStore(node string) string { return cmp.Or(phrase.Inline(node), "the store") }

// qualifier returns a name after a prefix, or nothing if the name is empty.
func qualifier(prefix, name string) string {
	if name == "" {
		return ""
	}
	return prefix + phrase.Inline(name)
}
