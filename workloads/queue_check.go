package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/unique"
)

// queueChecker checks first-in-first-out queues of unique elements. A queue is linearizable if and
// only if none of four things happens (Henzinger, Sezgin and Vafeiadis, Aspect-oriented
// linearizability proofs, CONCUR 2013): an element is dequeued that was never enqueued, or before
// it was; an element is dequeued twice; an element is dequeued before another that was certainly
// enqueued earlier; a dequeue finds the queue empty while at each moment some element was certainly
// in it.
//
// An enqueue without an answer counts if its element was seen; otherwise it is taken as never
// applied. A dequeue without an answer may name the element that it would have removed. Assuming
// that it removed the element, at some time, never adds a contradiction. One that names none may
// have removed any element, see [queueJudge.explain].
//
// A list of the remaining elements is checked for elements that must or must not be in it, and its
// order is compared with the order of enqueues that did not overlap. This part is sound but not
// complete.
var queueChecker = callChecker{"queue",
	"nothing is lost in a queue, nothing comes twice or out of order", judgeQueues}

// item is an element with its enqueue and its dequeue.
type item struct {
	value string
	in    *call
	out   *call // nil if no operation can have dequeued it
	sure  bool  // an answered dequeue returned it
}

// stay returns when the element was in the queue. A dequeue without an answer may have taken it.
func (it *item) stay() unique.Stay {
	s := unique.Stay{AddCall: int64(it.in.From), AddRet: int64(it.in.To),
		TakeCall: int64(history.Never), TakeRet: int64(history.Never)}
	if it.out != nil {
		s.TakeCall = int64(it.out.From)
	}
	if it.sure {
		s.TakeRet = int64(it.out.To)
	}
	return s
}

// queueHistory holds the operations on one queue.
type queueHistory struct {
	items   []*item
	byValue map[string]*item
	empties []*call
	lists   []queueList
	unnamed []*call // dequeues that may have removed an element, and do not say which
}

// queueList is a list of the remaining elements.
type queueList struct {
	*call
	values []string
}

func judgeQueues(_ context.Context, all *judgement) (untested string, err error) {
	j := &queueJudge{judgement: all}
	queues, err := j.decode()
	if err != nil {
		return "", err
	}
	for _, q := range queues {
		j.queueHistory = q
		j.judge()
	}
	slices.SortStableFunc(j.res.Findings, func(a, b check.Finding) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Text, b.Text))
	})
	j.res.Summary = fmt.Sprintf("%d enqueued, %d dequeued, %d times empty, on %d queues", j.in, j.out,
		j.empty, len(queues))
	j.res.Details = toJSON(map[string]any{"enqueued": j.in, "dequeued": j.out, "empty": j.empty,
		"violations": j.classes})
	if j.out == 0 {
		untested = "nothing was dequeued"
	}
	return untested, nil
}

// queueJudge judges queues; queueHistory is the current one.
type queueJudge struct {
	*judgement
	*queueHistory
	in, out, empty int
}

// decode groups the operations by queue. Enqueues come first, because dequeues look up their
// elements.
func (j *queueJudge) decode() ([]*queueHistory, error) {
	var queues byKey[queueHistory]
	for _, adding := range []bool{true, false} {
		for c := range j.all() {
			j.queueHistory = queues.of(c.begin.Key)
			if (c.begin.F == "enqueue") != adding {
				continue
			}
			if err := j.take(c); err != nil {
				return nil, c.errorf("%w", err)
			}
		}
	}
	return queues.all, nil
}

func (j *queueJudge) take(c *call) error {
	value := string(c.begin.Value)
	if c.Done >= 0 && c.begin.F != "enqueue" {
		value = string(c.answer)
	}
	switch {
	case c.begin.F == "enqueue":
		if j.byValue[value] != nil {
			return fmt.Errorf("%s is enqueued a second time: elements have to be unique", value)
		}
		if j.byValue == nil {
			j.byValue = map[string]*item{}
		}
		it := &item{value: value, in: c}
		j.items, j.byValue[value] = append(j.items, it), it
		if c.Outcome == history.Ok {
			j.in++
		}
	case c.begin.F == "list" && c.Outcome == history.Ok:
		var raw []json.RawMessage
		if err := json.Unmarshal(c.answer, &raw); err != nil {
			return fmt.Errorf("the answer of a list is not a JSON list: %w", err)
		}
		r := queueList{call: c}
		for _, v := range raw {
			r.values = append(r.values, string(v))
		}
		j.lists = append(j.lists, r)
	case c.begin.F == "dequeue" && c.Outcome == history.Ok && value == "null":
		j.empty++
		j.empties = append(j.empties, c)
	case c.begin.F == "dequeue" && c.Outcome != history.Fail && value != "" && value != "null":
		j.dequeued(c, value)
	case c.begin.F == "dequeue" && c.Outcome != history.Fail:
		j.unnamed = append(j.unnamed, c)
	case c.begin.F != "list" && c.begin.F != "dequeue":
		return fmt.Errorf("a queue has no function %q", c.begin.F)
	}
	return nil
}

// dequeued records the operation that removed an element, or may have.
func (j *queueJudge) dequeued(c *call, value string) {
	sure := c.Outcome == history.Ok
	if sure {
		j.out++
	}
	it := j.byValue[value]
	switch {
	case it == nil && !sure:
		return
	case it == nil, it.in.From > c.To, it.in.Outcome == history.Fail && sure:
		j.found("phantom", c, nil, "Process %v got %s from %s (%s), which nobody had enqueued.",
			c.begin.Process, value, c.begin.Node, span(c.Call))
		return
	case sure && it.sure:
		j.found("dequeued twice", c, []*call{it.out, c}, "%s was dequeued %s and again, by process %v "+
			"on %s, %s.", value, span(it.out.Call), c.begin.Process, c.begin.Node, span(c.Call))
		return
	case it.sure, it.out != nil && !sure && it.out.From <= c.From:
		return // an unanswered dequeue did not take it, or not first
	}
	it.out, it.sure = c, sure
}

// wasEnqueued reports whether the element is known to have been enqueued.
func (it *item) wasEnqueued() bool {
	return it.in.Outcome == history.Ok || it.in.Outcome == history.Info && it.sure
}
