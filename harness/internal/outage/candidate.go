package outage

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/service"
)

// candidate is a gap on its way through the table of exemptions.
type candidate struct {
	*Run
	scope service.Scope
	gap   service.Gap
	limit time.Duration
	// parts are the parts of the gap that still count. They may overlap. requests are the requests
	// that still count.
	parts    []part
	requests service.Requests
}

// part is a part of a gap. allowance is added to the limit for it.
type part struct {
	interval
	allowance time.Duration
}

// examine applies the table of exemptions to a gap above the limit.
func (r *Run) examine(scope service.Scope, gap service.Gap, limit time.Duration) Outage {
	c := &candidate{Run: r, scope: scope, gap: gap, limit: limit,
		parts: []part{{interval: gap.Interval}}, requests: gap.Requests()}
	o := Outage{Scope: scope, Gap: gap.Interval, Limit: limit, Verdict: Proved,
		LastSuccess: history.Never}
	if gap.Open {
		o.LastSuccess = gap.Previous
	}
	for _, rule := range exemptions {
		before, requests := c.longest(), c.requests
		e := rule.apply(c)
		c.parts = slices.DeleteFunc(c.parts, func(p part) bool { return p.Length()-p.allowance <= limit })
		if len(c.parts) > 0 && (c.longest() == before || e.Reason == "") {
			continue
		}
		if e.Name = rule.name; e.Interval == (interval{}) {
			e.Interval = before.interval
		}
		if o.Exemptions = append(o.Exemptions, e); len(c.parts) == 0 {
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

// remove takes times out of the parts, and returns the span of what it took.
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

// ignore stops counting the unsuccessful requests that match, and the time that only they covered.
func (c *candidate) ignore(matches func(service.Request) bool) (ignored service.Requests) {
	counts := func(r service.Request) bool { return r.Succeeded || !matches(r) }
	ignored = c.requests.Where(func(r service.Request) bool { return !counts(r) })
	if len(ignored) > 0 {
		c.requests = c.requests.Where(counts)
		c.split(c.whileAsked)
	}
	return ignored
}

// longestPause returns the longest time between two requests in which clients count as asking.
func (c *candidate) longestPause() time.Duration { return c.limit / 4 }

// waits returns the times in which the requests waited during p. A request that begins in the first
// half of the limit counts only for that half: a correct store may lose a request while it changes
// its leader, and the client that still waits does not find out whether the new leader serves.
// The limit of a passive run is on what clients see, so there each request counts in full.
func (c *candidate) waits(requests service.Requests, p interval) (all []interval) {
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

// whileAsked returns the parts of p in which clients kept asking.
func (c *candidate) whileAsked(p interval) []interval {
	if c.scope.Key != "" {
		if refused := c.whileOnlyKeyFailed(p); refused.Length() > c.limit {
			return []interval{refused}
		}
	}
	p = p.Intersect(c.requests.PendingIn(p).Span())
	asked := p.Without(c.pauses(p, c.waits(c.requests, p)))
	if c.scope.Key != "" { // no probes ask for a key, so nodes that are left out are to be expected
		var proved []interval
		for _, p := range asked {
			unasked, _ := c.unasked(p)
			proved = append(proved, p.Without(unasked)...)
		}
		return proved
	}
	return asked
}

// unasked returns the parts of p in which a node that might have served got no requests, and the
// node with the longest such part.
func (c *candidate) unasked(p interval) (all []interval, worst string) {
	var longest time.Duration
	for _, node := range c.timeline.ServingNodes() {
		own := c.requests.Where(func(r service.Request) bool { return r.Node == node })
		for _, pause := range c.pauses(p, append(c.waits(own, p), c.timeline.Downtimes(node)...)) {
			if all = append(all, pause); pause.Length() > longest {
				longest, worst = pause.Length(), node
			}
		}
	}
	return all, worst
}
