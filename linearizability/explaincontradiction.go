package linearizability

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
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
func (e registerExplainer) contradiction(x *register.Op, cls classification) contradiction {
	observed := e.describe(x, ofKey(e.key))
	although := func(why, expected string) contradiction {
		return contradiction{cls.class, observed + ", although " + why + ".", expected}
	}
	failedButApplied := cls.failedWrite >= 0 &&
		(cls.witness >= 0 || e.failed[cls.failedWrite].ID == x.ID)
	switch {
	case failedButApplied:
		return contradiction{cls.class, e.describeApplied(x, cls), "success"}
	case x.Kind == register.Impossible:
		return although("its own response said that the key had "+e.valueText(x.A), "success")
	case x.Kind == register.Miss:
		return although("the key had "+e.valueText(x.A)+" the whole time", "success")
	case cls.failedWrite >= 0:
		failed := &e.failed[cls.failedWrite]
		change := e.describeChange(failed) + phrase.OnNode(e.served(failed).Node)
		return although("the "+change+" was reported as failed",
			expectedOf(x, "the value of a write that did not fail"))
	case cls.class == class.PhantomValue:
		return although("no client had tried to write "+e.valueText(x.A)+" by then",
			expectedOf(x, "a value that a client wrote"))
	case cls.contradictedBy < 0:
		return contradiction{cls.class, observed + noOrder, ""}
	}
	other := &e.ops[cls.contradictedBy]
	switch where := phrase.OnNode(e.served(other).Node); {
	case cls.class == class.ConflictingCAS:
		return contradiction{cls.class, fmt.Sprintf("Two compare-and-sets%s both replaced %s, with %s%s "+
			"and with %s%s. Only one of them should have succeeded.", ofKey(e.key), e.literal(x.A),
			e.literal(other.B), where, e.literal(x.B), phrase.OnNode(e.served(x).Node)), mismatch}
	case other.Ret >= x.Call:
		return contradiction{cls.class, fmt.Sprintf("%s, but a concurrent read%s returned %s. No "+
			"concurrent write explains the difference, so the reads should have agreed.", observed,
			where, e.valueText(other.A)), ""}
	}
	c := although(e.explainSuperseded(x, other))
	if cls.class == class.LostWrite {
		c.summary += " The write was still missing after the cluster had time to converge."
	}
	return c
}

// describeApplied describes x, a compare-and-set that reported a mismatch because x itself or
// another failed write took effect.
func (e registerExplainer) describeApplied(x *register.Op, cls classification) string {
	failed := &e.failed[cls.failedWrite]
	proof := "its own response showed "
	if cls.witness >= 0 {
		proof = "a " + e.function(&e.ops[cls.witness]) + " then found "
	}
	proof += e.valueText(failed.B)
	if failed.ID != x.ID {
		return fmt.Sprintf("%s, because the %s took effect although it was reported as failed: %s.",
			e.describe(x, ofKey(e.key)), e.describeChange(failed), proof)
	}
	return fmt.Sprintf("A compare-and-set%s from %s to %s reported a mismatch, but took effect: %s.\n"+
		"A client library or a proxy may have sent it twice.", ofKey(e.key), e.literal(failed.A),
		e.literal(failed.B), proof)
}

// explainSuperseded returns a clause that says why the value that x found was out of date, given an
// earlier operation that wrote or read a newer value. expected is the result that x should have
// had.
func (e registerExplainer) explainSuperseded(x, earlier *register.Op) (clause, expected string) {
	newer, verb := earlier.B, "acknowledged"
	if !earlier.Mutates() {
		newer, verb = earlier.A, "returned"
	}
	did := verb + " the newer value " + e.valueText(newer)
	expected = e.valueText(newer) + " or newer"
	switch {
	case newer == register.Absent:
		did, expected = "reported the key as deleted", "no value, or a newer value"
	case x.A == register.Absent:
		did = verb + " the value " + e.valueText(newer)
	}
	begin := e.served(earlier)
	if begin.Process == history.Initial {
		return "the initial value was " + e.literal(newer), expectedOf(x, expected)
	}
	return fmt.Sprintf("%s had %s before the %s began", nodeOrStore(begin.Node), did, e.function(x)),
		expectedOf(x, expected)
}

// mismatch is the result of a compare-and-set that does not find the value that it expects.
const mismatch = "a mismatch"

// expectedOf returns the result that x should have had: a mismatch for a cas, and otherwise read.
func expectedOf(x *register.Op, read string) string {
	if x.Kind == register.CAS {
		return mismatch
	}
	return read
}

// evidence returns the times that make x impossible, and what became of the value that it missed.
func (e registerExplainer) evidence(x *register.Op, cls classification) (lines []string) {
	if cls.contradictedBy < 0 {
		return nil
	}
	other := &e.ops[cls.contradictedBy]
	if other.Ret < x.Call && e.served(other).Process != history.Initial {
		first, second := "earlier "+e.function(other), "later "+e.function(x)
		if other.Mutates() {
			first, second = e.describeChange(other), e.function(x)+" that missed it"
		}
		ended, began := e.calls[other.ID].To, e.calls[x.ID].From
		lines = append(lines, fmt.Sprintf("The %s ended at %s, and the %s began at %s.", first,
			phrase.TimeApart(ended, began), second, phrase.TimeApart(began, ended)))
	}
	if cls.witness >= 0 && e.ops[cls.witness].Call > x.Call {
		lines = append(lines, "Later: "+e.sentence(&e.ops[cls.witness]))
	}
	return lines
}

// writeToAnotherKey describes the last write that sent the value which x found to another key
// before x returned, if there is such a write.
func (e registerExplainer) writeToAnotherKey(x *register.Op) []string {
	for _, i := range slices.Backward(e.writesOf(e.values[x.A])) {
		c := &e.calls[i]
		if key := e.h.Invocation(c).Key; key != e.key && int64(c.From) <= x.Ret {
			return []string{fmt.Sprintf("A client had sent %s to another key, %s%s", e.literal(x.A),
				phrase.Inline(keyName(key)), timesClause(c))}
		}
	}
	return nil
}

// writesOf returns the calls that tried to write a value to any register, in order.
func (s *explainer) writesOf(value string) []int32 {
	if s.writesByValue == nil {
		s.writesByValue = map[string][]int32{}
		keys, _ := s.h.ByKey() // the check has already reported any error
		for _, keyCalls := range keys {
			k, err := decode(s.h, s.calls, keyCalls)
			if err != nil {
				continue
			}
			for _, o := range slices.Concat(k.ops, k.failed) {
				if o.Mutates() {
					s.writesByValue[k.values[o.B]] = append(s.writesByValue[k.values[o.B]], o.ID)
				}
			}
		}
	}
	return slices.Sorted(slices.Values(s.writesByValue[value]))
}

// sentence describes one operation with its node and its times.
func (e registerExplainer) sentence(o *register.Op) string {
	begin := e.served(o)
	if begin.Process == history.Initial {
		return "The initial value was " + e.literal(o.B) + "."
	}
	return e.describe(o, phrase.OnNode(begin.Node)) + timesClause(&e.calls[o.ID])
}

// describe returns a clause with an operation and its result. where names its key or its node.
func (e registerExplainer) describe(o *register.Op, where string) string {
	subject, outcome := "A "+e.function(o)+where, " succeeded"
	if o.Maybe {
		outcome = unknownOutcome
	}
	switch {
	case o.Kind == register.Read && e.function(o) == "read":
		return subject + " returned " + e.valueText(o.A)
	case o.Kind == register.Read:
		return subject + " found " + e.valueText(o.A)
	case o.Kind == register.CAS:
		return subject + " from " + e.literal(o.A) + " to " + e.literal(o.B) + outcome
	case o.Kind != register.Write:
		return subject + " that expected " + e.valueText(o.A) + " reported " + mismatch
	case e.function(o) == "delete":
		return subject + outcome
	}
	return subject + " with the value " + e.literal(o.B) + outcome
}

// describeChange names the change that an operation asks for: "write of 5".
func (e registerExplainer) describeChange(o *register.Op) string {
	switch {
	case o.Kind == register.CAS:
		return "compare-and-set from " + e.literal(o.A) + " to " + e.literal(o.B)
	case e.function(o) == "delete":
		return "delete"
	}
	return "write of " + e.literal(o.B)
}

// function returns the usual name of the function of o.
func (e registerExplainer) function(o *register.Op) string {
	f := e.served(o).F
	return cmp.Or(map[string]string{"get": "read", "put": "write", "cas": "compare-and-set"}[f], f)
}

func (e registerExplainer) served(o *register.Op) history.Op { return e.h.Served(&e.calls[o.ID]) }

// valueText returns a value for use in a sentence, or "no value" if it is absent.
func (k *keyOps) valueText(v register.Value) string {
	if v == register.Absent {
		return "no value"
	}
	return k.literal(v)
}

// literal returns a value as the history has it, but shortened.
func (k *keyOps) literal(v register.Value) string { return phrase.Inline(k.values[v]) }
