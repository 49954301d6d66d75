package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/unique"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// queueChecker checks first-in-first-out queues of unique elements. A queue is linearizable if and
// only if none of four things happens (Henzinger, Sezgin and Vafeiadis, Aspect-oriented
// linearizability proofs, CONCUR 2013): an element is dequeued that was never enqueued, or before
// it was; an element is dequeued twice; an element is dequeued before another that was certainly
// enqueued earlier; a dequeue finds the queue empty while at each point in time some element was
// certainly in it.
//
// An enqueue without a response counts if its element was seen; otherwise it is taken as never
// applied. An indeterminate dequeue may record which element it tried to remove. The checker
// assumes that the removal happened at some time after the invocation, which cannot cause a false
// violation. A dequeue that names no element may have removed any element, see
// [queueEvaluation.assignUnnamedDequeues].
//
// A list of the remaining elements is checked for elements that must or must not be in it, and its
// order is compared with the order of enqueues that did not overlap. This part is sound but not
// complete.
var queueChecker = opcheck.Checker{ID: "queue", Evidence: check.FinalReads,
	Property: "nothing is lost in a queue, nothing comes twice or out of order", Evaluate: checkQueues}

// queueElement is an element with its enqueue and its dequeue.
type queueElement struct {
	value        string
	enqueue      *opcheck.Operation
	dequeue      *opcheck.Operation // nil if no operation can have dequeued it
	dequeueAcked bool               // an answered dequeue returned it
}

// timeInQueue returns when the element was in the queue. A dequeue without a response may have
// taken it.
func (elem *queueElement) timeInQueue() unique.Stay {
	s := unique.Stay{AddCall: int64(elem.enqueue.From), AddRet: int64(elem.enqueue.To),
		TakeCall: int64(history.Never), TakeRet: int64(history.Never)}
	if elem.dequeue != nil {
		s.TakeCall = int64(elem.dequeue.From)
	}
	if elem.dequeueAcked {
		s.TakeRet = int64(elem.dequeue.To)
	}
	return s
}

// queueHistory holds the operations on one queue.
type queueHistory struct {
	items         []*queueElement
	byValue       map[string]*queueElement
	emptyDequeues []*opcheck.Operation // dequeues that found the queue empty
	lists         []queueList
	// dequeues that may have removed an element, and do not say which
	unnamedDequeues []*opcheck.Operation
}

// queueList is a list of the remaining elements.
type queueList struct {
	*opcheck.Operation
	values []string
}

func checkQueues(_ context.Context, base *opcheck.Evaluation) (untested string, err error) {
	ev := &queueEvaluation{Evaluation: base}
	queues, err := ev.decode()
	if err != nil {
		return "", err
	}
	for _, q := range queues {
		ev.queueHistory = q
		ev.checkQueue()
	}
	slices.SortStableFunc(ev.Result.Findings, func(a, b check.Finding) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Text, b.Text))
	})
	ev.Result.Summary = fmt.Sprintf("%d enqueued, %d dequeued, %s empty, on %s", ev.enqueueCount,
		ev.dequeueCount,
		phrase.Count(ev.emptyCount, "time"), phrase.Count(len(queues), "queue"))
	ev.Result.Details = payload.JSON(map[string]any{"enqueued": ev.enqueueCount,
		"dequeued":   ev.dequeueCount,
		"empty":      ev.emptyCount,
		"violations": ev.Classes})
	if ev.dequeueCount == 0 {
		untested = ev.Untested(errNoDequeue)
	}
	return untested, nil
}

// queueEvaluation checks queues; queueHistory is the queue that is being checked.
type queueEvaluation struct {
	*opcheck.Evaluation
	*queueHistory
	enqueueCount, dequeueCount, emptyCount int // counts of successful operations, over all queues
}

// decode groups the operations by queue. Enqueues come first, because dequeues look up their
// elements.
func (ev *queueEvaluation) decode() ([]*queueHistory, error) {
	var queues opcheck.ByKey[queueHistory]
	for _, enqueuePass := range []bool{true, false} {
		for c := range ev.All() {
			ev.queueHistory = queues.Of(c.Begin.Key)
			if (c.Begin.F == "enqueue") != enqueuePass {
				continue
			}
			if err := ev.record(c); err != nil {
				return nil, c.Errorf("%w", err)
			}
		}
	}
	return queues.All, nil
}

// record adds an operation to the current queue.
func (ev *queueEvaluation) record(c *opcheck.Operation) error {
	value := string(c.Begin.Value)
	if c.Done >= 0 && c.Begin.F != "enqueue" {
		value = string(c.Response)
	}
	switch {
	case c.Begin.F == "enqueue":
		if ev.byValue[value] != nil {
			return fmt.Errorf("%s is enqueued a second time: elements have to be unique", value)
		}
		if ev.byValue == nil {
			ev.byValue = map[string]*queueElement{}
		}
		elem := &queueElement{value: value, enqueue: c}
		ev.items, ev.byValue[value] = append(ev.items, elem), elem
		if c.Outcome == history.Ok {
			ev.enqueueCount++
		}
	case c.Begin.F == "list" && c.Outcome == history.Ok:
		var raw []json.RawMessage
		if err := json.Unmarshal(c.Response, &raw); err != nil {
			return fmt.Errorf("the answer of a list is not a JSON list: %w", err)
		}
		r := queueList{Operation: c}
		for _, v := range raw {
			r.values = append(r.values, string(v))
		}
		ev.lists = append(ev.lists, r)
	case c.Begin.F == "dequeue" && c.Outcome == history.Ok && value == "null":
		ev.emptyCount++
		ev.emptyDequeues = append(ev.emptyDequeues, c)
	case c.Begin.F == "dequeue" && c.Outcome != history.Fail && value != "" && value != "null":
		ev.recordDequeue(c, value)
	case c.Begin.F == "dequeue" && c.Outcome != history.Fail:
		ev.unnamedDequeues = append(ev.unnamedDequeues, c)
	case c.Begin.F != "list" && c.Begin.F != "dequeue":
		return fmt.Errorf("a queue has no function %q", c.Begin.F)
	}
	return nil
}

// recordDequeue records the operation that removed an element, or may have.
func (ev *queueEvaluation) recordDequeue(c *opcheck.Operation, value string) {
	acked := c.Outcome == history.Ok
	if acked {
		ev.dequeueCount++
	}
	elem := ev.byValue[value]
	switch {
	case elem == nil && !acked:
		return
	case elem == nil, elem.enqueue.From > c.To, elem.enqueue.Outcome == history.Fail && acked:
		ev.ReportWrong(class.Phantom, c, elem.withEnqueue(c), "an enqueued element",
			"A dequeue%s returned %s, although %s.", c.KeyPhrase("from"), opcheck.Short(value),
			elem.whyAbsent())
		return
	case acked && elem.dequeueAcked:
		ev.ReportWrong(class.DequeuedTwice, c, elem.withEnqueue(elem.dequeue, c),
			"another element, or none",
			"Two dequeues%s both returned %s, although it was enqueued only once.", c.KeyPhrase("from"),
			opcheck.Short(value))
		return
	case elem.dequeueAcked, elem.dequeue != nil && !acked && elem.dequeue.From <= c.From:
		return // keep the recorded dequeue: it was acknowledged, or began no later
	}
	elem.dequeue, elem.dequeueAcked = c, acked
}

// wasEnqueued reports whether the element is known to have been enqueued.
func (elem *queueElement) wasEnqueued() bool {
	return elem.enqueue.Outcome == history.Ok ||
		elem.enqueue.Outcome == history.Info && elem.dequeueAcked
}

// whyAbsent says why an element that a client received cannot have been in the queue. The receiver
// is nil if no client enqueued the element.
func (elem *queueElement) whyAbsent() string {
	switch {
	case elem == nil:
		return "no client ever enqueued it"
	case elem.enqueue.Outcome == history.Fail:
		return "its enqueue was rejected"
	}
	return "no client had begun to enqueue it yet"
}
