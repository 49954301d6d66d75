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

// registerExplainer puts the operations on one register into words.
type registerExplainer struct {
	*explainer
	*keyOps
}

// contradiction says why the operation x is impossible.
func (w registerExplainer) contradiction(x *register.Op, v classification) contradiction {
	observed := w.describe(x, ofKey(w.key))
	although := func(why, expected string) contradiction {
		return contradiction{v.class, observed + ", although " + why + ".", expected}
	}
	switch {
	case x.Kind == register.Impossible:
		return although("its own response said that the key had "+w.valueText(x.A), "success")
	case x.Kind == register.Miss:
		return although("the key had "+w.valueText(x.A)+" the whole time", "success")
	case v.failedWrite >= 0:
		failed := &w.failed[v.failedWrite]
		change := w.describeChange(failed) + phrase.OnNode(w.served(failed).Node)
		return although("the "+change+" was reported as failed",
			expectedOf(x, "the value of a write that did not fail"))
	case v.class == class.PhantomValue:
		return although("no client had tried to write "+w.valueText(x.A)+" by then",
			expectedOf(x, "a value that a client wrote"))
	case v.contradictedBy < 0:
		return contradiction{v.class, observed + noOrder, ""}
	}
	by := &w.ops[v.contradictedBy]
	switch where := phrase.OnNode(w.served(by).Node); {
	case v.class == class.ConflictingCAS:
		return contradiction{v.class, fmt.Sprintf("Two compare-and-sets%s both replaced %s, with %s%s "+
			"and with %s%s. Only one of them should have succeeded.", ofKey(w.key), w.literal(x.A),
			w.literal(by.B), where, w.literal(x.B), phrase.OnNode(w.served(x).Node)), mismatch}
	case by.Ret >= x.Call:
		return contradiction{v.class, fmt.Sprintf("%s, but a concurrent read%s returned %s. No "+
			"concurrent write explains the difference, so the reads should have agreed.", observed,
			where, w.valueText(by.A)), ""}
	}
	c := although(w.explainSuperseded(x, by))
	if v.class == class.LostWrite {
		c.summary += " The write was still missing after the cluster had time to converge."
	}
	return c
}

// explainSuperseded returns a clause that says why the value that x found was out of date, given an
// earlier operation that wrote or read a newer value. expected is the result that x should have
// had.
func (w registerExplainer) explainSuperseded(x, earlier *register.Op) (clause, expected string) {
	newer, verb := earlier.B, "acknowledged"
	if !earlier.Mutates() {
		newer, verb = earlier.A, "returned"
	}
	did, expected := verb+" the newer value "+w.valueText(newer), w.valueText(newer)+" or newer"
	switch {
	case newer == register.Absent:
		did, expected = "reported the key as deleted", "no value, or a newer value"
	case x.A == register.Absent:
		did = verb + " the value " + w.valueText(newer)
	}
	begin := w.served(earlier)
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
func (w registerExplainer) evidence(x *register.Op, v classification) (lines []string) {
	if v.contradictedBy < 0 {
		return nil
	}
	if by := &w.ops[v.contradictedBy]; by.Ret < x.Call && w.served(by).Process != history.Initial {
		first, second := "earlier "+w.function(by), "later "+w.function(x)
		if by.Mutates() {
			first, second = w.describeChange(by), w.function(x)+" that missed it"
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
func (w registerExplainer) sentence(o *register.Op) string {
	begin := w.served(o)
	if begin.Process == history.Initial {
		return "The initial value was " + w.literal(o.B) + "."
	}
	return w.describe(o, phrase.OnNode(begin.Node)) + timesClause(&w.calls[o.ID])
}

// describe returns a clause with an operation and its result. where names its key or its node.
func (w registerExplainer) describe(o *register.Op, where string) string {
	subject, outcome := "A "+w.function(o)+where, " succeeded"
	if o.Maybe {
		outcome = unknownOutcome
	}
	switch {
	case o.Kind == register.Read && w.function(o) == "read":
		return subject + " returned " + w.valueText(o.A)
	case o.Kind == register.Read:
		return subject + " found " + w.valueText(o.A)
	case o.Kind == register.CAS:
		return subject + " from " + w.literal(o.A) + " to " + w.literal(o.B) + outcome
	case o.Kind != register.Write:
		return subject + " that expected " + w.valueText(o.A) + " reported " + mismatch
	case w.function(o) == "delete":
		return subject + outcome
	}
	return subject + " with the value " + w.literal(o.B) + outcome
}

// describeChange names the change that an operation asks for: "write of 5".
func (w registerExplainer) describeChange(o *register.Op) string {
	switch {
	case o.Kind == register.CAS:
		return "compare-and-set from " + w.literal(o.A) + " to " + w.literal(o.B)
	case w.function(o) == "delete":
		return "delete"
	}
	return "write of " + w.literal(o.B)
}

// function returns the usual name of the function of o.
func (w registerExplainer) function(o *register.Op) string {
	f := w.served(o).F
	return cmp.Or(map[string]string{"get": "read", "put": "write", "cas": "compare-and-set"}[f], f)
}

func (w registerExplainer) served(o *register.Op) history.Op { return w.h.Served(&w.calls[o.ID]) }

// valueText returns a value for use in a sentence, or "no value" if it is absent.
func (k *keyOps) valueText(v register.Value) string {
	if v == register.Absent {
		return "no value"
	}
	return k.literal(v)
}

// literal returns a value as the history has it, but shortened.
func (k *keyOps) literal(v register.Value) string { return phrase.Inline(k.values[v]) }
