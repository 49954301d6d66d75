package linearizability

import (
	"cmp"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// contradiction is a violation in words.
type contradiction struct {
	class   class.Class
	summary string // see [check.Finding.Summary]
	// expected is what the impossible operation should have returned, or empty if that is not known.
	expected string
}

// noOrder ends the summary of a violation that has no simpler explanation.
const noOrder = ", which is impossible in any order of the earlier and concurrent operations."

// registerWords puts the operations on one register into words.
type registerWords struct {
	*explainer
	*keyOps
}

// contradiction says why the operation x is impossible.
func (w registerWords) contradiction(x *register.Op, v classification) contradiction {
	observed := w.describe(x, ofKey(w.key))
	although := func(why, expected string) contradiction {
		return contradiction{v.class, observed + ", although " + why + ".", expected}
	}
	switch {
	case x.Kind == register.Impossible:
		return although("its own response said that the key had "+w.found(x.A), "success")
	case x.Kind == register.Miss:
		return although("the key had "+w.found(x.A)+" the whole time", "success")
	case v.failed >= 0:
		failed := &w.failed[v.failed]
		return although("the "+w.change(failed)+onNode(w.served(failed).Node)+" was reported as failed",
			expectedOf(x, "the value of a write that did not fail"))
	case v.class == class.PhantomValue:
		return although("no client had tried to write "+w.found(x.A)+" by then",
			expectedOf(x, "a value that a client wrote"))
	case v.by < 0:
		return contradiction{v.class, observed + noOrder, ""}
	}
	by := &w.ops[v.by]
	switch where := onNode(w.served(by).Node); {
	case v.class == class.ConflictingCAS:
		return contradiction{v.class, fmt.Sprintf("Two compare-and-sets%s both replaced %s, with %s%s "+
			"and with %s%s. Only one of them should have succeeded.", ofKey(w.key), w.literal(x.A),
			w.literal(by.B), where, w.literal(x.B), onNode(w.served(x).Node)), mismatch}
	case by.Ret >= x.Call:
		return contradiction{v.class, fmt.Sprintf("%s, but a concurrent read%s returned %s. No "+
			"concurrent write explains the difference, so the reads should have agreed.", observed,
			where, w.found(by.A)), ""}
	}
	c := although(w.superseded(x, by))
	if v.class == class.LostWrite {
		c.summary += " The write was still missing after the cluster had time to converge."
	}
	return c
}

// superseded returns a clause that says how the earlier operation by shows that the value which x
// found was out of date, and the result that x should have had.
func (w registerWords) superseded(x, by *register.Op) (clause, expected string) {
	newer, verb := by.B, "acknowledged"
	if !by.Mutates() {
		newer, verb = by.A, "returned"
	}
	did, expected := verb+" the newer value "+w.found(newer), w.found(newer)+" or newer"
	switch {
	case newer == register.Absent:
		did, expected = "reported the key as deleted", "no value, or a newer value"
	case x.A == register.Absent:
		did = verb + " the value " + w.found(newer)
	}
	begin := w.served(by)
	if begin.Process == history.Initial {
		return "the initial value was " + w.literal(newer), expectedOf(x, expected)
	}
	return fmt.Sprintf("%s had %s before the %s began", nodeOrStore(begin.Node), did, w.function(x)),
		expectedOf(x, expected)
}

// mismatch is the result of a compare-and-set that does not find the value that it expects.
const mismatch = "a mismatch"

// expectedOf returns the result that x should have had, given the correct result of a read.
func expectedOf(x *register.Op, read string) string {
	if x.Kind == register.CAS {
		return mismatch
	}
	return read
}

// evidence returns the times that make x impossible, and what became of the value that it missed.
func (w registerWords) evidence(x *register.Op, v classification) (lines []string) {
	if v.by < 0 {
		return nil
	}
	if by := &w.ops[v.by]; by.Ret < x.Call && w.served(by).Process != history.Initial {
		first, second := "earlier "+w.function(by), "later "+w.function(x)
		if by.Mutates() {
			first, second = w.change(by), w.function(x)+" that missed it"
		}
		ended, began := w.calls[by.ID].To, w.calls[x.ID].From
		lines = append(lines, fmt.Sprintf("The %s ended at %s, and the %s began at %s.", first,
			phrase.TimeApart(ended, began), second, phrase.TimeApart(began, ended)))
	}
	if v.witness >= 0 && w.ops[v.witness].Call > x.Call {
		lines = append(lines, "Later: "+w.sentence(&w.ops[v.witness]))
	}
	return lines
}

// sentence describes one operation with its node and its times.
func (w registerWords) sentence(o *register.Op) string {
	begin := w.served(o)
	if begin.Process == history.Initial {
		return "The initial value was " + w.literal(o.B) + "."
	}
	return w.describe(o, onNode(begin.Node)) + during(&w.calls[o.ID])
}

// describe returns a clause with an operation and its result. where names its key or its node.
func (w registerWords) describe(o *register.Op, where string) string {
	subject, outcome := "A "+w.function(o)+where, " succeeded"
	if o.Maybe {
		outcome = unknownOutcome
	}
	switch {
	case o.Kind == register.Read && w.function(o) == "read":
		return subject + " returned " + w.found(o.A)
	case o.Kind == register.Read:
		return subject + " found " + w.found(o.A)
	case o.Kind == register.CAS:
		return subject + " from " + w.literal(o.A) + " to " + w.literal(o.B) + outcome
	case o.Kind != register.Write:
		return subject + " that expected " + w.found(o.A) + " reported " + mismatch
	case w.function(o) == "delete":
		return subject + outcome
	}
	return subject + " with the value " + w.literal(o.B) + outcome
}

// change names the change that an operation asks for: "write of 5".
func (w registerWords) change(o *register.Op) string {
	switch {
	case o.Kind == register.CAS:
		return "compare-and-set from " + w.literal(o.A) + " to " + w.literal(o.B)
	case w.function(o) == "delete":
		return "delete"
	}
	return "write of " + w.literal(o.B)
}

// function returns the usual name of the function of o.
func (w registerWords) function(o *register.Op) string {
	f := w.served(o).F
	return cmp.Or(map[string]string{"get": "read", "put": "write", "cas": "compare-and-set"}[f], f)
}

func (w registerWords) served(o *register.Op) history.Op { return w.h.Served(&w.calls[o.ID]) }

// found returns a value that was found, in words.
func (k *keyOps) found(v register.Value) string {
	if v == register.Absent {
		return "no value"
	}
	return k.literal(v)
}

// literal returns a value as the history has it, but shortened.
func (k *keyOps) literal(v register.Value) string { return phrase.Inline(k.values[v]) }
