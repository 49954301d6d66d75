package linearizability

import (
	"fmt"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// explainObject returns the finding for the core of an object.
func (s *explainer) explainObject(o *objectOps, r *invalidObject, p provenCore) check.Finding {
	a := explanation{
		Finding:  check.Finding{Key: o.key},
		ops:      p.core,
		sentence: func(i int32) string { return s.objectSentence(&o.ops[i]) },
	}
	kind, point := s.objectContradiction(o, &p)
	a.Class, a.contradiction = string(kind), point
	if kind != class.NotLinearizable {
		a.Formerly = class.Names(class.NotLinearizable)
	}
	if kind == class.MissingElement && o.ops[p.step].F == "dequeue" {
		a.Formerly = append(a.Formerly, string(class.LostElement))
	}
	return s.finding(a, &p, r.highlights(&p), func(i int32) int { return o.ops[i].id })
}

// objectContradiction returns the class of the violation and a sentence that states the
// contradiction between two operations: the step, and the last operation that contradicts it.
func (s *explainer) objectContradiction(
	o *objectOps, p *provenCore,
) (kind class.Class, point string) {
	x := &o.ops[p.step]
	before := int32(-1)
	for _, i := range p.pivots {
		if i != p.step && (before < 0 || o.ops[i].ret > o.ops[before].ret) {
			before = i
		}
	}
	if before < 0 || o.ops[before].ret == register.Never {
		kind, point = s.classifyObject(o.ops, x, x)
		if kind == class.PhantomElement || kind == class.LostElement || kind == class.MissingElement {
			return kind, point
		}
		return class.NotLinearizable,
			fmt.Sprintf("Whatever the other operations did, it is impossible that %s.",
				s.objectAction(x, timeFormatter(0, 0)))
	}
	b := &o.ops[before]
	if kind, point = s.classifyObject(o.ops, x, b); kind != class.NotLinearizable {
		return kind, point
	}
	at := timeFormatter(time.Duration(b.ret), time.Duration(x.ret))
	return class.NotLinearizable, fmt.Sprintf("%s; after that it is impossible that %s.",
		capitalize(s.objectAction(b, at)), s.objectAction(x, at))
}

// objectAction returns a clause that says what an operation did, and when it was answered.
func (s *explainer) objectAction(o *generalOp, at func(time.Duration) string) string {
	who := s.begin(o).Process
	if who == history.Initial {
		return initialState(o)
	}
	if o.F == "dequeue" && o.Answer == "null" {
		return fmt.Sprintf("the dequeue by process %v found nothing at %s", who, at(time.Duration(o.ret)))
	}
	if !isInformative(o) {
		return fmt.Sprintf("the %s by process %v succeeded at %s", describeCall(o), who,
			at(time.Duration(o.ret)))
	}
	return fmt.Sprintf("the %s by process %v gave %.200s at %s", describeCall(o), who, o.Answer,
		at(time.Duration(o.ret)))
}

func (s *explainer) begin(o *generalOp) history.Op { return s.h.Served(&s.calls[o.id]) }

// objectSentence describes one operation.
func (s *explainer) objectSentence(o *generalOp) string {
	c := &s.calls[o.id]
	begin := s.begin(o)
	who := clientOf(&begin)
	switch {
	case begin.Process == history.Initial:
		return initialState(o) + "."
	case o.ret == register.Never:
		return unanswered(describeCall(o), who, c)
	case !isInformative(o):
		return fmt.Sprintf("The %s by %s was acknowledged (%s).", describeCall(o), who, span(c))
	}
	if o.F == "dequeue" && o.Answer == "null" {
		return fmt.Sprintf("The dequeue by %s found nothing (%s).", who, span(c))
	}
	return fmt.Sprintf("The %s by %s answered %.200s (%s).", describeCall(o), who, o.Answer,
		span(c))
}

// initialState describes an operation that stands for the initial state of its object.
func initialState(o *generalOp) string {
	switch o.F {
	case "acquire":
		return "It was held from the start"
	case "permit":
		return fmt.Sprintf("The lock lets in %.200s at a time", o.Arg)
	}
	return fmt.Sprintf("It had %.200s from the start", o.Arg)
}

// isInformative reports whether the answer of o says more than that it took effect.
func isInformative(o *generalOp) bool {
	return o.observer || o.Answered && (o.F == "dequeue" || o.Answer != o.Arg && o.Answer != "null")
}

// describeCall returns an operation with its argument.
func describeCall(o *generalOp) string {
	if o.Arg == "null" || o.Arg == o.Answer && strings.HasPrefix(o.Arg, "[") {
		return o.F
	}
	return fmt.Sprintf("%s of %.200s", o.F, o.Arg)
}
