package workloads

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/unique"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// checkQueue checks one queue, see [queueChecker].
func (ev *queueEvaluation) checkQueue() {
	ev.confirmListedEnqueues()
	ev.assignUnnamedDequeues()
	for _, r := range ev.lists {
		ev.checkList(r)
	}
	ev.items = slices.DeleteFunc(ev.items,
		func(elem *queueElement) bool { return !elem.wasEnqueued() })
	stays := make([]unique.Stay, len(ev.items))
	for i, elem := range ev.items {
		if elem.dequeueAcked { // narrow both intervals: the enqueue took effect before the dequeue
			elem.enqueue.To = min(elem.enqueue.To, elem.dequeue.To)
			elem.dequeue.From = max(elem.dequeue.From, elem.enqueue.From)
		}
		stays[i] = elem.timeInQueue()
	}
	for first, second := range unique.Overtaken(stays) {
		ev.reportOvertaken(ev.items[first], ev.items[second])
	}
	neverEmpty := unique.NeverEmpty(stays)
	for _, e := range ev.emptyDequeues {
		if neverEmpty(int64(e.From), int64(e.To)) {
			ev.ReportWrong(class.Empty, e, nil, "an element", "A dequeue%s found the queue empty, although "+
				"the queue held at least one element during the whole request.", e.KeyPhrase("from"))
		}
	}
}

// confirmListedEnqueues treats an enqueue without a response as acknowledged by the first list that
// has its element.
func (ev *queueEvaluation) confirmListedEnqueues() {
	for _, r := range ev.lists {
		for _, v := range r.values {
			if elem := ev.byValue[v]; elem != nil && elem.enqueue.Outcome == history.Info &&
				elem.enqueue.From <= r.To {
				elem.enqueue.Outcome, elem.enqueue.To = history.Ok, r.To
			}
		}
	}
}

// assignUnnamedDequeues handles the dequeues that got no response and do not say which element they
// removed. It assumes that they removed the elements that were never returned. The elements that a
// list missed first, and among these the oldest, must have been removed first, so they get the
// earliest dequeues. An element that is listed again after it was missed was not removed.
func (ev *queueEvaluation) assignUnnamedDequeues() {
	if len(ev.unnamedDequeues) == 0 {
		return
	}
	slices.SortStableFunc(ev.unnamedDequeues,
		func(a, b *opcheck.Operation) int { return cmp.Compare(a.From, b.From) })
	missedAt := map[*queueElement]time.Duration{}
	missing := slices.DeleteFunc(slices.Clone(ev.items), func(elem *queueElement) bool {
		if elem.enqueue.Outcome != history.Ok || elem.dequeue != nil {
			return true
		}
		missedAt[elem] = history.Never
		for _, r := range ev.lists {
			if has := slices.Contains(r.values, elem.value); has && r.From > missedAt[elem] {
				return true
			} else if !has && r.From > elem.enqueue.To {
				missedAt[elem] = min(missedAt[elem], r.To)
			}
		}
		return false
	})
	slices.SortStableFunc(missing, func(a, b *queueElement) int {
		return cmp.Or(cmp.Compare(missedAt[a], missedAt[b]), cmp.Compare(a.enqueue.To, b.enqueue.To))
	})
	for i, c := range ev.unnamedDequeues[:min(len(ev.unnamedDequeues), len(missing))] {
		missing[i].dequeue = c
	}
}

// reportOvertaken reports that b was dequeued before a, which had certainly been enqueued earlier.
func (ev *queueEvaluation) reportOvertaken(a, b *queueElement) {
	fate := "was never dequeued"
	switch {
	case a.dequeueAcked:
		fate = "was dequeued later, " + opcheck.Span(a.dequeue.Call)
	case a.dequeue != nil:
		fate = "was never returned; no dequeue without a response can have taken it before " +
			phrase.Time(a.dequeue.From)
	}
	f := opcheck.FindingOf(class.OutOfOrder, b.dequeue,
		[]*opcheck.Operation{a.enqueue, b.enqueue, b.dequeue},
		"A dequeue%s returned %s and skipped %s, which had been enqueued earlier.\nElement %[3]s %s.",
		b.dequeue.KeyPhrase("from"), opcheck.Short(b.value), opcheck.Short(a.value), fate)
	ev.reportMissing(b.dequeue.MarkWrong(f, opcheck.Short(a.value)+" before "+opcheck.Short(b.value)),
		a, b.dequeue)
}

// reportMissing adds a finding about an element that c should have found. The class becomes "lost
// element" if no dequeue or later list returned it, although the cluster had time to converge.
func (ev *queueEvaluation) reportMissing(
	f check.Finding, elem *queueElement, c *opcheck.Operation,
) {
	latest, showsUp := c.From, elem.dequeueAcked
	for _, r := range ev.lists {
		if r.To >= c.From {
			latest = max(latest, r.From)
			showsUp = showsUp || slices.Contains(r.values, elem.value)
		}
	}
	f.Basis = class.ByQueue
	if !showsUp && ev.HadTimeToConverge(elem.enqueue.To, latest) {
		f.Class = string(class.LostElement)
		f.Text += fmt.Sprintf("\nIt was still missing at %s, after the cluster had time to converge.",
			phrase.Time(latest))
	}
	ev.Add(f)
}

// withEnqueue returns the operations that a finding cites: the enqueue of the element, unless the
// receiver is nil, followed by others.
func (elem *queueElement) withEnqueue(others ...*opcheck.Operation) []*opcheck.Operation {
	if elem == nil {
		return others
	}
	return append([]*opcheck.Operation{elem.enqueue}, others...)
}

// checkList checks the elements that a list operation returned.
func (ev *queueEvaluation) checkList(r queueList) {
	listed := map[string]bool{}
	oldestListed := history.Never // when the first listed element was certainly enqueued
	for _, v := range r.values {
		elem := ev.byValue[v]
		switch {
		case elem == nil, elem.enqueue.From > r.To, elem.enqueue.Outcome == history.Fail:
			ev.ReportWrong(class.Phantom, r.Operation, elem.withEnqueue(r.Operation),
				"a list without "+opcheck.Short(v),
				"A read%s listed %s, although %s.", r.KeyPhrase("of queue"), opcheck.Short(v), elem.whyAbsent())
			continue
		case listed[v]:
			ev.ReportWrong(class.Duplicated, r.Operation, elem.withEnqueue(r.Operation),
				opcheck.Short(v)+" only once",
				"A read%s listed %s twice, although it was enqueued only once.", r.KeyPhrase("of queue"),
				opcheck.Short(v))
		case elem.dequeueAcked && elem.dequeue.To < r.From:
			ev.ReportWrong(class.NotGone, r.Operation, elem.withEnqueue(elem.dequeue, r.Operation),
				"a list without "+opcheck.Short(v),
				"A read%s still listed %s, although %s had dequeued it before the read began.",
				r.KeyPhrase("of queue"), opcheck.Short(v), elem.dequeue.Server())
		}
		listed[v] = true
		elem.enqueue.To = min(elem.enqueue.To, r.To) // the enqueue had taken effect by then
		oldestListed = min(oldestListed, elem.enqueue.To)
	}
	for _, elem := range ev.items {
		enqueuedBefore := elem.enqueue.Outcome == history.Ok && elem.enqueue.To < r.From
		// A dequeue without a response cannot have taken an element from behind a listed one.
		mayBeDequeued := elem.dequeue != nil && elem.dequeue.From <= r.To &&
			(elem.dequeueAcked || elem.enqueue.From <= oldestListed)
		if enqueuedBefore && !mayBeDequeued && !listed[elem.value] {
			f := opcheck.FindingOf(class.StaleRead, r.Operation,
				[]*opcheck.Operation{r.Operation, elem.enqueue},
				"A read%s did not list %s, although it had been enqueued before the read began and no "+
					"client had dequeued it.", r.KeyPhrase("of queue"), opcheck.Short(elem.value))
			ev.reportMissing(r.MarkWrong(f, "a list with "+opcheck.Short(elem.value)), elem, r.Operation)
		}
	}
	ev.checkListOrder(r)
}

// checkListOrder compares the order of a list with the order of the enqueues.
func (ev *queueEvaluation) checkListOrder(r queueList) {
	var listed []*queueElement
	for _, v := range r.values {
		if elem := ev.byValue[v]; elem != nil {
			listed = append(listed, elem)
		}
	}
	interval := func(e *queueElement) (from, to time.Duration) { return e.enqueue.From, e.enqueue.To }
	for first, second := range opcheck.AgainstRealTime(listed, interval) {
		early, late := opcheck.Short(second.value), opcheck.Short(first.value)
		ev.ReportWrong(class.OutOfOrder, r.Operation,
			[]*opcheck.Operation{r.Operation, first.enqueue, second.enqueue}, early+" before "+late,
			"A read%s listed %s before %s, although they had been enqueued in the opposite order.",
			r.KeyPhrase("of queue"), late, early)
		return
	}
}
