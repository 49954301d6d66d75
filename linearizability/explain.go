package linearizability

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// maxDescribed bounds how many operations a finding describes, and how many earlier faults it
// names. Where a cas failed, or a few values are written again and again, a proof can take hundreds
// of operations.
const maxDescribed = 12

// explanation holds the parts of a finding about one object; [explainer.finding] puts them
// together.
type explanation struct {
	check.Finding                 // without time, node and text
	ops                   []int32 // the operations of the finding
	sentence              func(i int32) string
	before, contradiction string // the sentences before and after the operations
}

// finding describes a violation for a reader who did not see the run: the contradicting operations
// in order of time, the active faults, and finally the impossible step. The finding has the time of
// p.step, the operation that cannot be linearized, and lists every operation of the counterexample,
// p.core. call maps an index in this object's history to an index in s.calls.
func (s *explainer) finding(
	a explanation, p *provenCore, highlights []int32, call func(i int32) int,
) check.Finding {
	step := &s.calls[call(p.step)]
	f := a.Finding
	f.Time, f.Node = step.From, s.h.Served(step).Node
	for _, i := range a.ops {
		f.Ops = append(f.Ops, int64(s.calls[call(i)].Invoke))
	}
	slices.Sort(f.Ops)
	var text []string
	highlights = highlights[max(0, len(highlights)-maxDescribed):]
	switch n := len(p.core) - len(highlights); {
	case n == 1:
		text = append(text, "1 earlier operation led up to these.")
	case n > 1:
		text = append(text, fmt.Sprintf("%d earlier operations led up to these.", n))
	}
	if a.before != "" {
		text = append(text, a.before)
	}
	for _, i := range highlights {
		text = append(text, a.sentence(i))
	}
	changed := step.From // the start of the last change that the step should reflect
	for _, i := range slices.Backward(highlights) {
		c := &s.calls[call(i)]
		if op := s.h.Invocation(c); i != p.step && c.From < step.From && !op.OnlyReads() {
			changed = c.From
			break
		}
	}
	text = append(text, s.faultsDuring(step, changed)...)
	f.Text = strings.Join(append(text, a.contradiction), " ")
	return f
}

// explain returns the finding for the core of a register.
func (s *explainer) explain(
	ctx context.Context, k *keyOps, r *invalidRegister, p provenCore,
) check.Finding {
	v := classify(k.ops, k.failed, &p, s.converged)
	if v.by >= 0 {
		worse := r.lostUpdate(ctx, p, v.by)
		if w := classify(k.ops, k.failed, &worse, s.converged); w.class == class.LostUpdate {
			p, v = worse, w
		}
	}
	a := explanation{
		Finding:       check.Finding{Class: string(v.class), Formerly: v.formerly, Key: k.key},
		ops:           v.coreWithWitness(k.ops, p.core),
		sentence:      func(i int32) string { return s.sentence(k, &k.ops[i]) },
		contradiction: s.contradiction(k, &p, v),
	}
	if v.failed >= 0 {
		o := &k.failed[v.failed]
		a.before = s.refusal(k, o)
		a.Ops = append(a.Ops, int64(s.calls[o.ID].Invoke))
	}
	return s.finding(a, &p, r.highlights(&p), func(i int32) int { return int(k.ops[i].ID) })
}

// converged calls [check.Input.HadTimeToConverge] with times in nanoseconds.
func (s *explainer) converged(changed, read int64) bool {
	return s.in.HadTimeToConverge(time.Duration(changed), time.Duration(read))
}

// sentence describes one operation.
func (s *explainer) sentence(k *keyOps, o *register.Op) string {
	c := &s.calls[o.ID]
	begin := s.h.Served(c)
	who := clientOf(&begin)
	v := func(n register.Value) string { return k.text(n) }
	switch {
	case begin.Process == history.Initial:
		return fmt.Sprintf("The initial value was %s.", v(o.B))
	case o.Kind == register.Read && begin.F == "cas":
		return fmt.Sprintf("%s was told %s that its %s found %s.", capitalize(who), span(c),
			begin.F, v(o.A))
	case o.Kind == register.Read && begin.F == "delete":
		return fmt.Sprintf("%s was told %s that there was nothing to delete.", capitalize(who), span(c))
	case o.Kind == register.Read:
		return fmt.Sprintf("%s read %s %s.", capitalize(who), v(o.A), span(c))
	case o.Kind == register.Impossible:
		return fmt.Sprintf("%s was told %s that its cas from %s failed, and that it had found %s.",
			capitalize(who), span(c), v(o.A), v(o.A))
	case o.Kind == register.Miss:
		return fmt.Sprintf("%s was told %s that its cas from %s failed.", capitalize(who), span(c),
			v(o.A))
	}
	if c.Outcome == history.Ok {
		return fmt.Sprintf("The %s by %s was acknowledged (%s).", k.change(o, begin.F), who, span(c))
	}
	return unanswered(k.change(o, begin.F), who, c)
}

// refusal describes a write, delete or cas that was reported as failed.
func (s *explainer) refusal(k *keyOps, o *register.Op) string {
	c := &s.calls[o.ID]
	begin := s.h.Served(c)
	return fmt.Sprintf("%s was told that its %s had failed (%s).", capitalize(clientOf(&begin)),
		k.change(o, begin.F), span(c))
}

// clientOf returns the process of an operation, and its node if that is known.
func clientOf(begin *history.Op) string {
	if begin.Node == "" {
		return fmt.Sprintf("process %v", begin.Process)
	}
	return fmt.Sprintf("process %v at %s", begin.Process, begin.Node)
}

// unanswered describes a change that may or may not have taken effect.
func unanswered(what, who string, c *history.Call) string {
	return fmt.Sprintf("The %s by %s began at %s, and it is unknown when or whether it took effect.",
		what, who, at(c.From))
}

// change returns the change that an operation asks for, in words.
func (k *keyOps) change(o *register.Op, function string) string {
	switch {
	case function == "delete":
		return "delete"
	case o.Kind == register.CAS:
		return fmt.Sprintf("cas from %s to %s", k.text(o.A), k.text(o.B))
	}
	return "write of " + k.text(o.B)
}

// faultsDuring describes the faults that were active during c or shortly before, and names the
// earlier faults since the object was last changed.
func (s *explainer) faultsDuring(c *history.Call, changed time.Duration) []string {
	const before = 2 * time.Second
	end := s.h.Ended(c)
	var text, earlier []string
	for _, f := range s.faults {
		if f.From > end {
			continue
		}
		where := ""
		if len(f.Nodes) > 0 {
			where = " on " + strings.Join(f.Nodes, ", ")
		}
		until := "was not healed"
		if f.To != history.Never {
			if f.To < c.From-before {
				if f.To >= changed {
					earlier = append(earlier, f.Name+where)
				}
				continue
			}
			until = "was healed at " + at(f.To)
		}
		text = append(text, fmt.Sprintf("A %s%s was in force from %s and %s.", f.Name, where,
			at(f.From), until))
	}
	if len(earlier) > 0 {
		earlier = earlier[max(0, len(earlier)-maxDescribed):]
		text = slices.Insert(text, 0,
			"Earlier faults since the last change: "+strings.Join(earlier, "; ")+".")
	}
	return text
}

// text returns a value in words.
func (k *keyOps) text(v register.Value) string {
	if v == register.Absent {
		return "absent"
	}
	return k.values[v]
}

// span returns the time interval of c.
func span(c *history.Call) string {
	return fmt.Sprintf("from %.6f to %s", c.From.Seconds(), at(c.To))
}

func at(d time.Duration) string { return fmt.Sprintf("%.6f s", d.Seconds()) }

func capitalize(s string) string { return strings.ToUpper(s[:1]) + s[1:] }
