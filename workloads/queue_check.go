package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/unique"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// queueChecker checks first-in-first-out queues of unique elements. A queue is linearizable if and
// only if none of four things happens (Henzinger, Sezgin and Vafeiadis, Aspect-oriented
// linearizability proofs, CONCUR 2013): an element is dequeued that was never enqueued, or before
// it was; an element is dequeued twice; an element is dequeued before another that was certainly
// enqueued earlier; a dequeue finds the queue empty while at each moment some element was certainly
// in it.
//
// An enqueue without a response counts if its element was seen; otherwise it is taken as never
// applied. An indeterminate dequeue may record which element it tried to remove. The checker
// assumes that the removal happened at some time after the invocation, which cannot cause a false
// violation. A dequeue that names no element may have removed any element, see
// [queueJudge.assignUnnamedDequeues].
//
// A list of the remaining elements is checked for elements that must or must not be in it, and its
// order is compared with the order of enqueues that did not overlap. This part is sound but not
// complete.
var queueChecker = opcheck.Checker{ID: "queue", Evidence: check.FinalReads,
	Property: "nothing is lost in a queue, nothing comes twice or out of order", Judge: judgeQueues}

// queueElement is an element with its enqueue and its dequeue.
type queueElement struct {
	value        string
	enqueue      *opcheck.Operation
	dequeue      *opcheck.Operation // nil if no operation can have dequeued it
	dequeueAcked bool               // an answered dequeue returned it
}

// stay returns when the element was in the queue. A dequeue without a response may have taken it.
func (it *queueElement) stay() unique.Stay {
	s := unique.Stay{AddCall: int64(it.enqueue.From), AddRet: int64(it.enqueue.To),
		TakeCall: int64(history.Never), TakeRet: int64(history.Never)}
	if it.dequeue != nil {
		s.TakeCall = int64(it.dequeue.From)
	}
	if it.dequeueAcked {
		s.TakeRet = int64(it.dequeue.To)
	}
	return s
}

// queueHistory holds the operations on one queue.
type queueHistory struct {
	items   []*queueElement
	byValue map[string]*queueElement
	empties []*opcheck.Operation
	lists   []queueList
	unnamed []*opcheck.Operation // dequeues that may have removed an element, and do not say which
}

// queueList is a list of the remaining elements.
type queueList struct {
	*opcheck.Operation
	values []string
}

func judgeQueues(_ context.Context, all *opcheck.Judgement) (untested string, err error) {
	j := &queueJudge{Judgement: all}
	queues, err := j.decode()
	if err != nil {
		return "", err
	}
	for _, q := range queues {
		j.queueHistory = q
		j.judge()
	}
	slices.SortStableFunc(j.Result.Findings, func(a, b check.Finding) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Text, b.Text))
	})
	j.Result.Summary = fmt.Sprintf("%d enqueued, %d dequeued, %s empty, on %s", j.in, j.out,
		phrase.Count(j.empty, "time"), phrase.Count(len(queues), "queue"))
	j.Result.Details = payload.JSON(map[string]any{"enqueued": j.in, "dequeued": j.out,
		"empty":      j.empty,
		"violations": j.Classes})
	if j.out == 0 {
		untested = j.Untested(errNoDequeue)
	}
	return untested, nil
}

// queueJudge checks queues; queueHistory is the queue that is being checked.
type queueJudge struct {
	*opcheck.Judgement
	*queueHistory
	in, out, empty int
}

// decode groups the operations by queue. Enqueues come first, because dequeues look up their
// elements.
func (j *queueJudge) decode() ([]*queueHistory, error) {
	var queues opcheck.ByKey[queueHistory]
	for _, adding := range []bool{true, false} {
		for c := range j.All() {
			j.queueHistory = queues.Of(c.Begin.Key)
			if (c.Begin.F == "enqueue") != adding {
				continue
			}
			if err := j.take(c); err != nil {
				return nil, c.Errorf("%w", err)
			}
		}
	}
	return queues.All, nil
}

func (j *queueJudge) take(c *opcheck.Operation) error {
	value := string(c.Begin.Value)
	if c.Done >= 0 && c.Begin.F != "enqueue" {
		value = string(c.Answer)
	}
	switch {
	case c.Begin.F == "enqueue":
		if j.byValue[value] != nil {
			return fmt.Errorf("%s is enqueued a second time: elements have to be unique", value)
		}
		if j.byValue == nil {
			j.byValue = map[string]*queueElement{}
		}
		it := &queueElement{value: value, enqueue: c}
		j.items, j.byValue[value] = append(j.items, it), it
		if c.Outcome == history.Ok {
			j.in++
		}
	case c.Begin.F == "list" && c.Outcome == history.Ok:
		var raw []json.RawMessage
		if err := json.Unmarshal(c.Answer, &raw); err != nil {
			return fmt.Errorf("the answer of a list is not a JSON list: %w", err)
		}
		r := queueList{Operation: c}
		for _, v := range raw {
			r.values = append(r.values, string(v))
		}
		j.lists = append(j.lists, r)
	case c.Begin.F == "dequeue" && c.Outcome == history.Ok && value == "null":
		j.empty++
		j.empties = append(j.empties, c)
	case c.Begin.F == "dequeue" && c.Outcome != history.Fail && value != "" && value != "null":
		j.dequeued(c, value)
	case c.Begin.F == "dequeue" && c.Outcome != history.Fail:
		j.unnamed = append(j.unnamed, c)
	case c.Begin.F != "list" && c.Begin.F != "dequeue":
		return fmt.Errorf("a queue has no function %q", c.Begin.F)
	}
	return nil
}

// dequeued records the operation that removed an element, or may have.
func (j *queueJudge) dequeued(c *opcheck.Operation, value string) {
	sure := c.Outcome == history.Ok
	if sure {
		j.out++
	}
	it := j.byValue[value]
	switch {
	case it == nil && !sure:
		return
	case it == nil, it.enqueue.From > c.To, it.enqueue.Outcome == history.Fail && sure:
		j.Wrong(class.Phantom, c, it.withEnqueue(c), "an enqueued element",
			"A dequeue%s returned %s, although %s.", c.Key("from"), opcheck.Short(value), it.whyAbsent())
		return
	case sure && it.dequeueAcked:
		j.Wrong(class.DequeuedTwice, c, it.withEnqueue(it.dequeue, c), "another element, or none",
			"Two dequeues%s both returned %s, although it was enqueued only once.", c.Key("from"),
			opcheck.Short(value))
		return
	case it.dequeueAcked, it.dequeue != nil && !sure && it.dequeue.From <= c.From:
		return // keep the recorded dequeue: it was acknowledged, or began no later
	}
	it.dequeue, it.dequeueAcked = c, sure
}

// wasEnqueued reports whether the element is known to have been enqueued.
func (it *queueElement) wasEnqueued() bool {
	return it.enqueue.Outcome == history.Ok || it.enqueue.Outcome == history.Info && it.dequeueAcked
}

// whyAbsent says why a phantom element, which may be nil, cannot have been in the queue.
func (it *queueElement) whyAbsent() string {
	switch {
	case it == nil:
		return "no client ever enqueued it"
	case it.enqueue.Outcome == history.Fail:
		return "its enqueue was rejected"
	}
	return "no client had begun to enqueue it yet"
}
