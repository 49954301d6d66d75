// Package mvcc checks histories of etcd: transactions, reads, leases, compactions and watches on
// one store with a global revision. Each change increments the revision, and each answer includes
// the current revision. This determines almost the whole order, so checking costs little more than
// executing every request once.
package mvcc

import (
	"context"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/class"
)

// Function is the name of the only function. Its argument is a request in the format of etcd's
// robustness tests.
const Function = "etcd"

// Checker checks a history of such requests. It implements [check.Checker].
//
// It is sound. It is complete except for unanswered requests that changed nothing.
type Checker struct{}

// Name implements [check.Checker].
func (Checker) Name() string { return "linearizability" }

// Proves implements [check.Prover].
func (Checker) Proves(check.Finding) bool { return true }

// Check implements [check.Checker].
func (Checker) Check(ctx context.Context, in *check.Input) check.Result {
	res := check.Result{
		Property: "requests take effect one after the other, each change as one revision",
	}
	calls, err := in.History.Calls()
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	l, err := decode(in.History, calls)
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	s := newSearch(l, func(o *op) string {
		c := &calls[o.id]
		begin := in.History.Invocation(c)
		return fmt.Sprintf("the request of process %v at %.6f s", begin.Process, c.From.Seconds())
	})
	ok, err := s.run(ctx)
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	if ok {
		ok = s.checkCompactions() && s.checkWatches()
	}
	res.Summary = fmt.Sprintf("%d requests and %d watches up to revision %d", len(l.ops),
		len(l.watches), s.last)
	if res.Validity = check.Valid; ok {
		return res
	}
	p := &s.problem
	res.Validity, res.Reason = check.Invalid, fmt.Sprintf("%s at revision %d", p.class, p.revision)
	f := check.Finding{Class: string(p.class), Text: capitalize(p.text)}
	for _, id := range p.ops {
		f.Ops = append(f.Ops, int64(calls[id].Invoke))
		f.Time = max(f.Time, calls[id].From)
	}
	res.Findings = []check.Finding{f}
	return res
}

func capitalize(text string) string {
	if text != "" && text[0] >= 'a' && text[0] <= 'z' {
		return string(text[0]-'a'+'A') + text[1:]
	}
	return text
}

// checkWatches reports whether all watches are correct.
func (s *search) checkWatches() bool {
	for i := range s.watches {
		w := &s.watches[i]
		text, revision := w.judge(s)
		if text == "" {
			continue
		}
		ops := []int32{w.id}
		if by := s.creatorOf(revision); by != nil {
			ops = append(ops, by.id)
		}
		s.problem = problem{revision, class.WrongEvent,
			fmt.Sprintf("A watch of %s from revision %d on is wrong at revision %d: %s.", w.key, w.from,
				revision, text), ops}
		return false
	}
	return true
}

// compaction is a request to discard old revisions.
type compaction struct {
	id        int32
	call, ret int64
	revision  int64
	lost      bool
	err       string
}

// checkCompactions reports whether all compactions are correct. Each must go further than the
// previous compaction but not beyond the last revision, and compacted revisions must not be
// readable.
func (s *search) checkCompactions() bool {
	wrong := func(c *compaction, other int32, format string, args ...any) bool {
		s.problem = problem{c.revision, class.WrongCompaction, fmt.Sprintf(format, args...),
			[]int32{c.id, other}}
		return false
	}
	for i := range s.compactions {
		c := &s.compactions[i]
		if c.lost {
			continue
		}
		first := s.earliest(c.revision)
		maker := s.creatorOf(c.revision)
		switch {
		case c.err == "" && maker != nil && maker.call > c.ret:
			return wrong(c, maker.id, "Revision %d was compacted before %s made it.", c.revision,
				s.name(maker))
		case c.err != "" && isFuture(c.err) && s.endOf(first) < c.call:
			return wrong(c, s.ops[first].id, "A compaction of revision %d was refused as if it were in the "+
				"future, but %s had seen it.", c.revision, s.name(&s.ops[first]))
		}
		refused := c.err != "" && !isFuture(c.err)
		for k := range s.compactions {
			o := &s.compactions[k]
			if o.err == "" && o.revision >= c.revision && o.call <= c.ret {
				refused = false
			}
			before := o.ret < c.call && !o.lost && o.err == ""
			if k != i && c.err == "" && before && o.revision >= c.revision {
				return wrong(c, o.id, "Revision %d was compacted after revision %d had been.", c.revision,
					o.revision)
			}
		}
		if refused {
			return wrong(c, c.id, "A compaction of revision %d was refused as if it had been compacted, "+
				"but no earlier compaction covers it.", c.revision)
		}
		for _, n := range s.oldReads {
			if o := &s.ops[n]; c.err == "" && o.old < c.revision && c.ret < o.call {
				return wrong(c, o.id, "%s read revision %d after revision %d had been compacted.", s.name(o),
					o.old, c.revision)
			}
		}
	}
	return true
}

func isFuture(err string) bool { return strings.Contains(err, "future") }
