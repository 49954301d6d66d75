package workloads

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/linearizability/unique"
	"github.com/raftcheck/raftcheck/workloads/internal/judge"
)

// judge checks one queue, see [queueChecker].
func (j *queueJudge) judge() {
	j.assignUnnamedDequeues()
	for _, r := range j.lists {
		j.list(r)
	}
	j.items = slices.DeleteFunc(j.items, func(it *queueElement) bool { return !it.wasEnqueued() })
	stays := make([]unique.Stay, len(j.items))
	for i, it := range j.items {
		if it.dequeueAcked { // it was enqueued before it was dequeued
			it.enqueue.To = min(it.enqueue.To, it.dequeue.To)
			it.dequeue.From = max(it.dequeue.From, it.enqueue.From)
		}
		stays[i] = it.stay()
	}
	for first, second := range unique.Overtaken(stays) {
		j.overtaken(j.items[first], j.items[second])
	}
	neverEmpty := unique.NeverEmpty(stays)
	for _, e := range j.empties {
		if neverEmpty(int64(e.From), int64(e.To)) {
			j.Found(class.Empty, e, nil, "Process %v was told by %s that the queue was empty (%s). At each "+
				"moment then an element was certainly in it.", e.Begin.Process, e.Begin.Node,
				judge.Span(e.Call))
		}
	}
}

// assignUnnamedDequeues assumes that unanswered dequeues removed the elements that were never
// returned. Elements that were enqueued first must have been removed first, so assigning them the
// earliest of these dequeues leaves no contradiction that another choice would avoid.
func (j *queueJudge) assignUnnamedDequeues() {
	slices.SortStableFunc(j.unnamed,
		func(a, b *judge.Operation) int { return cmp.Compare(a.From, b.From) })
	missing := slices.DeleteFunc(slices.Clone(j.items), func(it *queueElement) bool {
		lists := func(r queueList) bool { return slices.Contains(r.values, it.value) }
		return it.dequeue != nil || it.enqueue.Outcome != history.Ok ||
			slices.ContainsFunc(j.lists, lists)
	})
	slices.SortStableFunc(missing,
		func(a, b *queueElement) int { return cmp.Compare(a.enqueue.To, b.enqueue.To) })
	for i, c := range j.unnamed[:min(len(j.unnamed), len(missing))] {
		missing[i].dequeue = c
	}
}

// overtaken reports that b was dequeued before a, which had certainly been enqueued earlier.
func (j *queueJudge) overtaken(a, b *queueElement) {
	fate := "is still there, or gone"
	switch {
	case a.dequeueAcked:
		fate = "was dequeued " + judge.Span(a.dequeue.Call)
	case a.dequeue != nil:
		fate = "was never returned; no dequeue without an answer can have taken it before " +
			judge.Time(a.dequeue.From)
	}
	f := judge.FindingOf(class.OutOfOrder, b.dequeue,
		[]*judge.Operation{a.enqueue, b.enqueue, b.dequeue},
		"%s was enqueued (%s) before %s was (%s). But %s was dequeued first (%s), and %s %s.",
		a.value, judge.Span(a.enqueue.Call), b.value, judge.Span(b.enqueue.Call), b.value,
		judge.Span(b.dequeue.Call),
		a.value, fate)
	j.addMissing(f, a, b.dequeue)
}

// addMissing adds a finding about an element that c should have found. If the element never shows
// up afterwards, not even when the cluster has had time to converge, the class is "lost element".
func (j *queueJudge) addMissing(f check.Finding, it *queueElement, c *judge.Operation) {
	latest, showsUp := c.From, it.dequeueAcked
	for _, r := range j.lists {
		if r.To >= c.From {
			latest, showsUp = max(latest, r.From), showsUp || slices.Contains(r.values, it.value)
		}
	}
	f.Formerly = class.Names(class.LostElement)
	if !showsUp && j.HadTimeToConverge(it.enqueue.To, latest) {
		f.Class, f.Formerly = string(class.LostElement), nil
	}
	j.Add(f)
}

// withEnqueue returns a proof that consists of the enqueue of the element, which may be nil, and of
// other operations.
func (it *queueElement) withEnqueue(others ...*judge.Operation) []*judge.Operation {
	if it == nil {
		return others
	}
	return append([]*judge.Operation{it.enqueue}, others...)
}

// list checks the elements that a list operation returned.
func (j *queueJudge) list(r queueList) {
	at := map[string]bool{}
	for _, v := range r.values {
		it := j.byValue[v]
		switch {
		case it == nil, it.enqueue.From > r.To, it.enqueue.Outcome == history.Fail:
			j.Found(class.Phantom, r.Operation, it.withEnqueue(r.Operation),
				"%s lists %s (%s), which nobody had enqueued.", r.Begin.Node, v, judge.Span(r.Call))
			continue
		case at[v]:
			j.Found(class.Duplicated, r.Operation, it.withEnqueue(r.Operation),
				"%s lists %s twice (%s).", r.Begin.Node, v, judge.Span(r.Call))
		case it.dequeueAcked && it.dequeue.To < r.From:
			j.Found(class.NotGone, r.Operation, it.withEnqueue(it.dequeue, r.Operation),
				"%s lists %s (%s), which had been dequeued (%s).", r.Begin.Node, v, judge.Span(r.Call),
				judge.Span(it.dequeue.Call))
		}
		at[v] = true
		it.enqueue.To = min(it.enqueue.To, r.To)
	}
	for _, it := range j.items {
		if it.enqueue.Outcome == history.Ok && it.enqueue.To < r.From && !at[it.value] &&
			(it.dequeue == nil || it.dequeue.From > r.To) {
			f := judge.FindingOf(class.StaleRead, r.Operation, []*judge.Operation{r.Operation, it.enqueue},
				"%s was enqueued (%s) and nobody "+
					"had dequeued it, but %s does not list it (%s).", it.value, judge.Span(it.enqueue.Call),
				r.Begin.Node,
				judge.Span(r.Call))
			j.addMissing(f, it, r.Operation)
		}
	}
	j.listOrder(r)
}

// listOrder compares the order of a list with the order of the enqueues.
func (j *queueJudge) listOrder(r queueList) {
	var first *queueElement // of the later elements, the first enqueued
	for _, v := range slices.Backward(r.values) {
		it := j.byValue[v]
		if it == nil {
			continue
		}
		if first != nil && first.enqueue.To < it.enqueue.From {
			j.Found(class.OutOfOrder,
				r.Operation, []*judge.Operation{r.Operation, it.enqueue, first.enqueue},
				"%s lists %s before %s, "+
					"which had been enqueued (%s) before it (%s).", r.Begin.Node, v, first.value,
				judge.Span(first.enqueue.Call), judge.Span(it.enqueue.Call))
			return
		}
		if first == nil || it.enqueue.To < first.enqueue.To {
			first = it
		}
	}
}
