package linearizability

import (
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// explainObject returns the finding for the core of an object.
func (s *explainer) explainObject(o *objectOps, r *invalidObject, p provenCore) check.Finding {
	ex := explanation{
		Finding:       check.Finding{Key: o.key, Basis: class.ByObject},
		contradiction: s.objectContradiction(o, &p),
		ops:           p.core,
		sentence:      func(i int32) string { return s.objectSentence(&o.ops[i]) },
	}
	if ex.class == class.MissingElement && o.ops[p.step].F == "dequeue" {
		ex.Basis = class.ByDequeue
	}
	return s.finding(ex, &p, r.highlights(&p), func(i int32) int { return o.ops[i].id })
}

// objectContradiction returns the contradiction between two operations: the impossible step of the
// proof, and the last operation that contradicts it.
func (s *explainer) objectContradiction(o *objectOps, p *provenCore) contradiction {
	x := &o.ops[p.step]
	before := int32(-1)
	for _, i := range p.pivots {
		if i != p.step && (before < 0 || o.ops[i].ret > o.ops[before].ret) {
			before = i
		}
	}
	if before < 0 || o.ops[before].ret == register.Never {
		switch c := s.classifyObject(o, x, x); c.class {
		case class.PhantomElement, class.LostElement, class.MissingElement:
			return c
		}
	} else if c := s.classifyObject(o, x, &o.ops[before]); c.class != "" {
		return c
	}
	return contradiction{class.NotLinearizable,
		describeResult(x, qualifier(" on key ", o.key), phrase.Inline) + noOrder, ""}
}

func (s *explainer) invocation(o *objectOp) history.Op { return s.h.Served(&s.calls[o.id]) }

// objectSentence describes one operation with its node and its times.
func (s *explainer) objectSentence(o *objectOp) string {
	shorten := func(value string) string { return phrase.Truncate(value, 200) }
	switch begin := s.invocation(o); {
	case begin.Process != history.Initial:
		return describeResult(o, phrase.OnNode(begin.Node), shorten) + timesClause(&s.calls[o.id])
	case o.F == "acquire":
		return "The lock was held from the start."
	case o.F == "permit":
		return "The number of permits was " + shorten(o.Arg) + "."
	}
	return "The initial state had " + shorten(o.Arg) + "."
}

// describeResult returns a clause with an operation and its result. where names its key or its
// node, and shorten formats values.
func describeResult(o *objectOp, where string, shorten func(string) string) string {
	subject := "The " + phrase.Inline(o.F)
	// The argument of a lock only names the client, and the response to a transaction repeats it.
	isLock := o.F == "acquire" || o.F == "release"
	if o.Arg != "null" && !isLock && (!isInformative(o) || !strings.HasPrefix(o.Arg, "[")) {
		subject += " of " + shorten(o.Arg)
	}
	subject += where
	switch {
	case o.ret == register.Never:
		return subject + unknownOutcome
	case !isInformative(o):
		return subject + " succeeded"
	case o.Answer == "null":
		return subject + " returned nothing"
	}
	return subject + " returned " + shorten(o.Answer)
}

// isInformative reports whether the response of o says more than that it took effect.
func isInformative(o *objectOp) bool {
	return o.observer || o.Answered && (o.F == "dequeue" || o.Answer != o.Arg && o.Answer != "null")
}
