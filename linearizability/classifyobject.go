package linearizability

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// classifyObject returns the class of the contradiction between x and b, the last operation that
// had returned before, and a sentence that states it. The class is [class.NotLinearizable] if
// these two operations alone do not show it.
func (s *explainer) classifyObject(
	ops []generalOp, x, b *generalOp,
) (kind class.Class, point string) {
	at := timeFormatter(time.Duration(b.ret), time.Duration(x.ret))
	then, now := at(time.Duration(b.ret)), at(time.Duration(x.ret))
	other, process := s.begin(b).Process, s.begin(x).Process
	switch {
	case x.F == "acquire" && b.F == "acquire":
		return class.DoubleAcquire,
			fmt.Sprintf("%s, and nobody had released it, yet process %v acquired it "+
				"at %s.", s.orInitial(b, "Process %v had acquired it at %s", other, then), process, now)
	case x.F == "dequeue" && x.Answer == "null":
		for i := range ops {
			if o := &ops[i]; o.F == "enqueue" && o.ret < x.call && !maybeDequeued(ops, o.Arg, x.ret) {
				enqueued := s.orInitial(o, "%.200s had been enqueued at %s", o.Arg, at(time.Duration(o.ret)))
				return s.lostOrMissing(ops, o), fmt.Sprintf("%s, and nobody had dequeued it, yet process "+
					"%v found the queue empty at %s.", enqueued, process, now)
			}
		}
	case x.F == "dequeue" && !slices.ContainsFunc(ops, func(o generalOp) bool {
		return o.F == "enqueue" && o.Arg == x.Answer && o.call <= x.ret
	}):
		return class.PhantomElement,
			fmt.Sprintf("Nobody had begun to enqueue %.200s when process %v dequeued "+
				"it at %s.", x.Answer, process, now)
	case x.F == "dequeue" && b.F == "dequeue" && b.Answer == x.Answer:
		return class.DuplicateDequeue,
			fmt.Sprintf("Process %v had dequeued %.200s at %s; process %v dequeued it "+
				"once more at %s.", other, x.Answer, then, process, now)
	case x.F == "dequeue" && b.F == "dequeue" && enqueuedBefore(ops, x.Answer, b.Answer):
		return class.DequeueOutOfOrder, overtaken(x.Answer, b.Answer, then)
	case x.F == "dequeue" && b.F == "enqueue" && enqueuedBefore(ops, b.Arg, x.Answer):
		return class.DequeueOutOfOrder, overtaken(b.Arg, x.Answer, now)
	case x.F == "read" && b.F == "add" && isList([]byte(x.Answer)):
		if !slices.Contains(x.sorted(), b.Arg) {
			return class.MissingElement, fmt.Sprintf("%s; the read by process %v did not have it at %s.",
				s.orInitial(b, "%.200s had been added at %s", b.Arg, then), process, now)
		}
	case x.F == "read" && b.F == "read" && isList([]byte(x.Answer)):
		has := x.sorted()
		for _, e := range b.sorted() {
			if _, found := slices.BinarySearch(has, e); !found {
				return class.MissingElement,
					fmt.Sprintf("Process %v had read %.200s at %s; the read by process %v "+
						"did not have it at %s.", other, e, then, process, now)
			}
		}
	case (x.F == "read" || x.F == "get") && (b.F == "add" || b.F == "increment"):
		if least, most, ok := counterBounds(ops, x); ok {
			sum := strconv.FormatInt(least, 10)
			if most > least {
				sum = fmt.Sprintf("From %d to %d", least, most)
			}
			return class.WrongCount,
				fmt.Sprintf("%s had been added by then; the read by process %v gave %s "+
					"at %s.", sum, process, x.Answer, now)
		}
	}
	return class.NotLinearizable, ""
}

// orInitial formats a clause about an operation, unless the operation stands for the initial state.
func (s *explainer) orInitial(o *generalOp, format string, args ...any) string {
	if s.begin(o).Process == history.Initial {
		return initialState(o)
	}
	return fmt.Sprintf(format, args...)
}

// lostOrMissing returns the class for an enqueued element that a dequeue did not find. It is lost
// if it was never dequeued, and the queue was still empty after the cluster had time to converge.
func (s *explainer) lostOrMissing(ops []generalOp, enqueue *generalOp) class.Class {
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

// maybeDequeued reports whether a dequeue that began by then may have returned element.
func maybeDequeued(ops []generalOp, element string, then int64) bool {
	return slices.ContainsFunc(ops, func(o generalOp) bool {
		return o.F == "dequeue" && (!o.Answered || o.Answer == element) && o.call <= then
	})
}

func overtaken(first, second, at string) string {
	return fmt.Sprintf("%.200s had been enqueued before %.200s, which was dequeued first all "+
		"the same, at %s.", first, second, at)
}

// enqueuedBefore reports whether the only enqueue of a had returned before the only enqueue of b
// was called.
func enqueuedBefore(ops []generalOp, a, b string) bool {
	var first, second []generalOp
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
// excluded reports whether the answer of x lies outside these bounds.
func counterBounds(ops []generalOp, x *generalOp) (least, most int64, excluded bool) {
	for i := range ops {
		o := &ops[i]
		if o.observer || o.call > x.ret {
			continue
		}
		by := int64(1)
		if o.Arg != "null" {
			n, err := strconv.ParseInt(o.Arg, 10, 64)
			if err != nil {
				return 0, 0, false
			}
			by = n
		}
		if o.F == "decrement" {
			by = -by
		}
		sure := o.ret != register.Never && o.ret < x.call
		if sure || by < 0 {
			least += by
		}
		if sure || by > 0 {
			most += by
		}
	}
	got, err := strconv.ParseInt(x.Answer, 10, 64)
	return least, most, err == nil && (got < least || got > most)
}
