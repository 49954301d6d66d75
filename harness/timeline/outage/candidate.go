package outage

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
)

// candidate is a gap in the service that exceeds the limit, while the [exemptions] are applied to
// it. Each exemption may remove time or requests. The outage is proved if a part above the limit
// remains.
type candidate struct {
	*Run
	scope servicelevel.Scope
	gap   servicelevel.Gap
	limit time.Duration
	// parts are the intervals of the gap that are not exempt so far; they may overlap. requests are
	// the requests that still count as evidence.
	parts    []part
	requests servicelevel.Requests
}

// part is a part of a gap. allowance is added to the limit for it.
type part struct {
	interval
	allowance time.Duration
}

// applyExemptions applies the table of exemptions to a gap above the limit.
func (r *Run) applyExemptions(
	scope servicelevel.Scope, gap servicelevel.Gap, limit time.Duration,
) Outage {
	c := &candidate{Run: r, scope: scope, gap: gap, limit: limit,
		parts: []part{{interval: gap.Interval}}, requests: gap.Requests()}
	o := Outage{Scope: scope, Gap: gap.Interval, Limit: limit, Verdict: Proved,
		LastSuccess: history.Never, Group: timeline.GroupOf(r.history)}
	if gap.Open {
		o.LastSuccess = gap.PreviousSuccess
	}
	for _, rule := range exemptions {
		before, requests := c.longest(), c.requests
		e := rule.apply(c)
		c.parts = slices.DeleteFunc(c.parts, func(p part) bool { return p.Length()-p.allowance <= limit })
		if len(c.parts) > 0 && (c.longest() == before || e.Reason == "") {
			continue
		}
		e.Name = string(rule.name)
		if e.Interval == (interval{}) {
			e.Interval = before.interval
		}
		o.Exemptions = append(o.Exemptions, e)
		if len(c.parts) == 0 {
			if o.Verdict = rule.verdict; o.Verdict == Undecided {
				o.Counted, o.Requests = before.interval, requests.PendingIn(before.interval)
			}
			return o
		}
	}
	o.Counted = c.longest().interval
	o.Requests = c.requests.PendingIn(o.Counted)
	return o
}

func (c *candidate) longest() (longest part) {
	for _, p := range c.parts {
		if p.Length() > longest.Length() {
			longest = p
		}
	}
	return longest
}

// split replaces each part by the intervals that keep returns for it.
func (c *candidate) split(keep func(interval) []interval) {
	var parts []part
	for _, p := range c.parts {
		for _, kept := range keep(p.interval) {
			if kept = kept.Intersect(p.interval); kept.Length() > 0 {
				parts = append(parts, part{kept, p.allowance})
			}
		}
	}
	c.parts = parts
}

// remove cuts the given intervals out of the parts. It returns the smallest interval that covers
// all removed time.
func (c *candidate) remove(times []interval) (span interval) {
	c.split(func(p interval) []interval {
		for _, t := range times {
			span = join(span, t.Intersect(p))
		}
		return p.Without(times)
	})
	return span
}

// join returns the span of two intervals, either of which may be empty.
func join(a, b interval) interval {
	switch {
	case b.Length() == 0:
		return a
	case a.Length() == 0:
		return b
	}
	return interval{From: min(a.From, b.From), To: max(a.To, b.To)}
}

// ignore drops the unsuccessful requests that match, and returns them. Time that is left without
// requests is removed from the parts.
func (c *candidate) ignore(
	matches func(servicelevel.Request) bool,
) (ignored servicelevel.Requests) {
	isEvidence := func(r servicelevel.Request) bool { return r.Succeeded || !matches(r) }
	ignored = c.requests.Where(func(r servicelevel.Request) bool { return !isEvidence(r) })
	if len(ignored) > 0 {
		c.requests = c.requests.Where(isEvidence)
		c.split(c.partsWithRequests)
	}
	return ignored
}

// longestPause returns how long clients may send no request before that time stops counting as a
// part of the outage.
func (c *candidate) longestPause() time.Duration { return c.limit / 4 }

// pendingTimes returns the intervals of p during which the requests were pending.
//
// A request that begins in the first half of the limit counts only until the end of that half. A
// correct store may lose a request during a leader change, and the client that keeps waiting for it
// learns nothing about the new leader. The exception is a passive run, in which raftcheck injects
// no faults: its limit applies to what clients experience, so each request counts in full.
func (c *candidate) pendingTimes(requests servicelevel.Requests, p interval) (all []interval) {
	for _, r := range requests.PendingIn(p) {
		wait := r.Intersect(p)
		if half := p.From + c.limit/2; wait.From < half && !c.promises.Attached.IsPassive() {
			wait.To = min(wait.To, half)
		}
		all = append(all, wait)
	}
	return all
}

// pauses returns the long parts of p that are not covered.
func (c *candidate) pauses(p interval, covered []interval) []interval {
	return slices.DeleteFunc(p.Without(covered), func(pause interval) bool {
		return pause.Length() <= c.longestPause()
	})
}

// partsWithRequests returns the parts of p in which clients kept asking.
func (c *candidate) partsWithRequests(p interval) []interval {
	if c.scope.Key != "" {
		if failing := c.whileOnlyKeyFailed(p); failing.Length() > c.limit {
			return []interval{failing}
		}
	}
	p = p.Intersect(c.requests.PendingIn(p).Span())
	askedParts := p.Without(c.pauses(p, c.pendingTimes(c.requests, p)))
	// Probes do not target keys, so it is normal that some node gets no request for a key. Such time
	// is removed here, so that it is exempt rather than undecided.
	if c.scope.Key != "" {
		var proved []interval
		for _, p := range askedParts {
			unasked, _ := c.partsMissingNode(p)
			proved = append(proved, p.Without(unasked)...)
		}
		return proved
	}
	return askedParts
}

// partsMissingNode returns the parts of p in which a node that might have served got no requests,
// and the node with the longest such part.
func (c *candidate) partsMissingNode(p interval) (all []interval, worstNode string) {
	var longest time.Duration
	for _, node := range c.timeline.ServingNodes() {
		sent := c.requests.Where(func(r servicelevel.Request) bool { return r.Node == node })
		covered := append(c.pendingTimes(sent, p), c.timeline.Downtimes(node)...)
		for _, pause := range c.pauses(p, covered) {
			all = append(all, pause)
			if pause.Length() > longest {
				longest, worstNode = pause.Length(), node
			}
		}
	}
	return all, worstNode
}
