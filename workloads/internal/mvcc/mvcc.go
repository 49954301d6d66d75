// Package mvcc checks histories of etcd: transactions, reads, leases, compactions and watches on
// one store with a global revision. Each change increments the revision, and each response includes
// the current revision. This determines almost the whole order, so checking costs little more than
// executing every request once.
package mvcc

import (
	"context"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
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
	decoded, err := decode(in.History, calls)
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	s := newSearch(decoded)
	ok, err := s.run(ctx)
	if err != nil {
		res.Reason, res.Code = err.Error(), reason.CodeOf(err)
		return res
	}
	if ok {
		ok = s.checkCompactions() && s.checkWatches()
	}
	res.Summary = fmt.Sprintf("%s and %s up to revision %d", phrase.Count(len(decoded.ops), "request"),
		phrase.Count(len(decoded.watches), "watcher"), s.maxRevision)
	res.Validity = check.Valid
	if ok {
		return res
	}
	p := &s.problem
	f := check.Finding{Class: string(p.class), Text: phrase.Capitalize(p.text)}
	for _, id := range p.ops {
		f.Ops = append(f.Ops, int64(calls[id].Invoke))
		f.Time = max(f.Time, calls[id].From)
	}
	if p.expected != "" {
		f.Wrong = &check.WrongResult{Op: f.Ops[0], Expected: p.expected}
	}
	res.Validity, res.Reason, res.Findings = check.Invalid, f.Summary(), []check.Finding{f}
	return res
}

// checkWatches reports whether all watches are correct.
func (s *search) checkWatches() bool {
	for i := range s.watches {
		w := &s.watches[i]
		text, revision := w.check(s)
		if text == "" {
			continue
		}
		ops := []int32{w.id}
		if creator := s.creatorOf(revision); creator != nil {
			ops = append(ops, creator.id)
		}
		s.problem = problem{revision, class.WrongEvent,
			fmt.Sprintf("A watcher %s.\nThe watch of %q started at revision %d. Its events were "+
				"wrong from revision %d on.", text, w.key, w.from, revision), ops, "every change once, " +
				"in order"}
		return false
	}
	return true
}

// compaction is a request to discard old revisions.
type compaction struct {
	id            int32 // the index of its call
	call, ret     int64
	revision      int64
	indeterminate bool   // there was no response
	err           string // the error that etcd returned, or ""
}

// checkCompactions reports whether all compactions are correct. Each must go further than the
// previous compaction but not beyond the last revision, and compacted revisions must not be
// readable.
func (s *search) checkCompactions() bool {
	fail := func(id, other int32, expected, format string, args ...any) bool {
		s.problem = problem{class: class.WrongCompaction, text: fmt.Sprintf(format, args...),
			ops: []int32{id, other}, expected: expected}
		return false
	}
	for i := range s.compactions {
		c := &s.compactions[i]
		if c.indeterminate {
			continue
		}
		first := s.earliest(c.revision)
		creator := s.creatorOf(c.revision)
		switch {
		case c.err == "" && creator != nil && creator.call > c.ret:
			return fail(c.id, creator.id, "an error", "A compaction at revision %d succeeded, although "+
				"that revision did not exist yet: %s created it later.", c.revision, creator.name())
		case c.err != "" && isFuture(c.err) && s.endOf(first) < c.call:
			return fail(c.id, s.ops[first].id, "no future-revision error",
				"A compaction at revision %d was rejected as a future revision, although %s had already "+
					"returned revision %d.", c.revision, s.ops[first].name(), s.ops[first].revision)
		}
		wronglyRefused := c.err != "" && !isFuture(c.err)
		for k := range s.compactions {
			o := &s.compactions[k]
			if o.err == "" && o.revision >= c.revision && o.call <= c.ret {
				wronglyRefused = false
			}
			succeededEarlier := o.ret < c.call && !o.indeterminate && o.err == ""
			if k != i && c.err == "" && succeededEarlier && o.revision >= c.revision {
				return fail(c.id, o.id, "an error", "A compaction at revision %d succeeded, although the "+
					"store had already been compacted at revision %d.", c.revision, o.revision)
			}
		}
		if wronglyRefused {
			return fail(c.id, c.id, "success", "A compaction at revision %d was rejected as already "+
				"compacted, although no earlier compaction covered that revision.", c.revision)
		}
		for _, n := range s.oldReads {
			if o := &s.ops[n]; c.err == "" && o.readRevision < c.revision && c.ret < o.call {
				return fail(o.id, c.id, "an error", "%s as of revision %d succeeded, although the store "+
					"had already been compacted at revision %d.", o.name(), o.readRevision, c.revision)
			}
		}
	}
	return true
}

func isFuture(err string) bool { return strings.Contains(err, "future") }
