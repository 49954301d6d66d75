package linearizability

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// classifyObject returns the contradiction between the impossible operation x and b, the last
// operation that had returned before x. The result is zero if these two operations alone show no
// contradiction.
func (s *explainer) classifyObject(o *objectOps, x, b *objectOp) contradiction {
	missing := func(element string) contradiction {
		element = phrase.Inline(element)
		return contradiction{class.MissingElement, fmt.Sprintf("A read%s did not return %s, "+
			"although %s.", ofKey(o.key), element, s.whyPresent(b, x)), "a set with " + element}
	}
	switch {
	case x.F == "acquire" && b.F == "acquire":
		why := "it was still held"
		if slices.ContainsFunc(o.ops, func(op objectOp) bool { return op.F == "permit" }) {
			why = "all its permits were taken"
		}
		return contradiction{class.DoubleAcquire, fmt.Sprintf("A client acquired the lock%s, "+
			"although %s.", qualifier(" ", o.key), why), "a refusal"}
	case x.F == "dequeue":
		return s.classifyDequeue(o, x, b)
	case x.F == "read" && b.F == "add" && isList([]byte(x.Answer)):
		if !slices.Contains(x.sortedElements(), b.Arg) {
			return missing(b.Arg)
		}
	case x.F == "read" && b.F == "read" && isList([]byte(x.Answer)):
		for _, e := range b.sortedElements() {
			if _, found := slices.BinarySearch(x.sortedElements(), e); !found {
				return missing(e)
			}
		}
	case (x.F == "read" || x.F == "get") && (b.F == "add" || b.F == "increment"):
		if least, most, ok := counterBounds(o.ops, x); ok {
			sum := strconv.FormatInt(least, 10)
			if most > least {
				sum = fmt.Sprintf("between %d and %d", least, most)
			}
			return contradiction{class.WrongCount, fmt.Sprintf("A read of the counter%s returned %s, "+
				"although the updates so far should have made it %s.",
				qualifier(" ", o.key), x.Answer, sum), sum}
		}
	}
	return contradiction{}
}

// classifyDequeue is [explainer.classifyObject] for a dequeue.
func (s *explainer) classifyDequeue(o *objectOps, x, b *objectOp) contradiction {
	dequeue, got := "A dequeue"+qualifier(" from ", o.key), phrase.Inline(x.Answer)
	switch {
	case x.Answer == "null":
		for i := range o.ops {
			if e := &o.ops[i]; e.F == "enqueue" && e.ret < x.call && !maybeDequeued(o.ops, e.Arg, x.ret) {
				element := phrase.Inline(e.Arg)
				return contradiction{s.lostOrMissing(o.ops, e), fmt.Sprintf("%s found the queue empty, "+
					"although %s should still have been there: %s.", dequeue, element, s.whyPresent(e, x)),
					"an element such as " + element}
			}
		}
	case !slices.ContainsFunc(o.ops, func(e objectOp) bool {
		return e.F == "enqueue" && e.Arg == x.Answer && e.call <= x.ret
	}):
		return contradiction{class.PhantomElement, fmt.Sprintf("%s returned %s, although no enqueue "+
			"of %[2]s could have succeeded by then.", dequeue, got), "an element that was enqueued"}
	case b.F == "dequeue" && b.Answer == x.Answer:
		return contradiction{class.DuplicateDequeue, fmt.Sprintf("%s returned %s, although another "+
			"dequeue%s had already removed it.", dequeue, got, phrase.OnNode(s.invocation(b).Node)),
			"anything but " + got}
	case b.F == "dequeue" && enqueuedBefore(o.ops, x.Answer, b.Answer):
		return overtaken(o.key, x.Answer, b.Answer)
	case b.F == "enqueue" && enqueuedBefore(o.ops, b.Arg, x.Answer):
		return overtaken(o.key, b.Arg, x.Answer)
	}
	return contradiction{}
}

// whyPresent returns a clause that says how the operation b proves the presence of an element that
// x did not find.
func (s *explainer) whyPresent(b, x *objectOp) string {
	begin, verb := s.invocation(b), "acknowledged"
	if b.observer {
		verb = "returned"
	}
	switch {
	case begin.Process == history.Initial:
		return "it was there from the start"
	case b.ret >= x.call:
		return fmt.Sprintf("%s %s it in an operation that must have come first",
			nodeOrStore(begin.Node), verb)
	}
	return fmt.Sprintf("%s had %s it before the %s began", nodeOrStore(begin.Node), verb, x.F)
}

// lostOrMissing returns the class for an enqueued element that a dequeue did not find. It is lost
// if it was never dequeued, and the queue was still empty after the cluster had time to converge.
func (s *explainer) lostOrMissing(ops []objectOp, enqueue *objectOp) class.Class {
	kind := class.MissingElement
	for i := range ops {
		switch o := &ops[i]; {
		case o.F != "dequeue" || !o.Answered:
		case o.Answer == enqueue.Arg:
			return class.MissingElement
		case o.Answer == "null" && s.converged(enqueue.ret, o.call):
			kind = class.LostElement
		}
	}
	return kind
}

// maybeDequeued reports whether a dequeue that began by the deadline may have returned element.
func maybeDequeued(ops []objectOp, element string, deadline int64) bool {
	return slices.ContainsFunc(ops, func(o objectOp) bool {
		return o.F == "dequeue" && (!o.Answered || o.Answer == element) && o.call <= deadline
	})
}

// overtaken returns the contradiction of a queue that returned its second element before its first.
func overtaken(key, first, second string) contradiction {
	first, second = phrase.Inline(first), phrase.Inline(second)
	return contradiction{class.DequeueOutOfOrder, fmt.Sprintf("The queue%s returned %s ahead of %s, "+
		"although %[3]s had been enqueued first.", qualifier(" ", key), second, first),
		first + " before " + second}
}

// enqueuedBefore reports whether the only enqueue of a had returned before the only enqueue of b
// was called.
func enqueuedBefore(ops []objectOp, a, b string) bool {
	var first, second []objectOp
	for _, o := range ops {
		switch {
		case o.F == "enqueue" && o.Arg == a:
			first = append(first, o)
		case o.F == "enqueue" && o.Arg == b:
			second = append(second, o)
		}
	}
	return len(first) == 1 && len(second) == 1 && first[0].ret < second[0].call
}

// counterBounds returns the least and the largest value that a counter can have while x reads it.
// excluded reports whether the response of x lies outside these bounds.
func counterBounds(ops []objectOp, x *objectOp) (least, most int64, excluded bool) {
	for i := range ops {
		o := &ops[i]
		if o.observer || o.call > x.ret {
			continue
		}
		delta := int64(1)
		if o.Arg != "null" {
			n, err := strconv.ParseInt(o.Arg, 10, 64)
			if err != nil {
				return 0, 0, false
			}
			delta = n
		}
		if o.F == "decrement" {
			delta = -delta
		}
		certain := o.ret != register.Never && o.ret < x.call
		if certain || delta < 0 {
			least += delta
		}
		if certain || delta > 0 {
			most += delta
		}
	}
	got, err := strconv.ParseInt(x.Answer, 10, 64)
	return least, most, err == nil && (got < least || got > most)
}
