package apicheck

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// manyRefusals is the number of refusals in a row that chance no longer explains. By then the run
// has long tried the writes that it had left out.
const manyRefusals = 60

// addRefusedAfterHeal makes res undecided if the store kept refusing requests after a heal. It may
// be broken, or have used up a quota.
func (t *table) addRefusedAfterHeal(res *check.Result) {
	faults := t.in.History.Faults()
	for _, f := range faults {
		// add looks for refusals in a row: many until another fault, or at least few until the end.
		add := func(what string, requests []request, few int) {
			refused, next := refusalsAfter(f, requests)
			wasRepaired := slices.ContainsFunc(faults, func(later history.Fault) bool {
				return next != nil && f.To < later.Asked && later.Asked < next.end.Time
			})
			if next == nil && len(refused) >= few || wasRepaired && len(refused) >= manyRefusals {
				res.Code = "the store refused every " + what + " after a heal"
				res.Reason = fmt.Sprintf("the store refused every %s after %s ended at %s; the last of %d "+
					"got %.200q. If that is an error about the cluster, add a rule with \"is: fail\" to the "+
					"section \"api\". If a quota is used up, raise it, or add a write that frees it",
					what, f.Name, phrase.Time(f.To), len(refused), refused[len(refused)-1].describe())
			}
		}
		for _, name := range t.in.Promises.APIWrites {
			if sent := named(name, t.writes); wasAlwaysAccepted(sent, f) {
				add(name, sent, minFailed)
			}
		}
		add("read", t.reads, manyRefusals)
		if add("write", t.writes, 1); res.Reason != "" { // the run went on until it gave up
			return
		}
	}
}

// named returns the requests with a name.
func named(name string, all []request) []request {
	return slices.DeleteFunc(slices.Clone(all), func(r request) bool { return r.Name != name })
}

// wasAlwaysAccepted reports whether the store accepted many of the writes, and refused none, until
// a fault began.
func wasAlwaysAccepted(writes []request, f history.Fault) bool {
	accepted := 0
	for _, w := range writes {
		if w.begin.Time < f.Asked && w.Refused {
			return false
		}
		if w.begin.Time < f.Asked && w.accepted() {
			accepted++
		}
	}
	return accepted >= minWrites
}

// refusalsAfter returns the requests that were refused after a fault, and the next request that was
// accepted, if any.
func refusalsAfter(f history.Fault, requests []request) (refused []request, next *request) {
	for _, r := range requests {
		if r.begin.Time > f.To && r.accepted() {
			return refused, &r
		}
		if r.begin.Time > f.To && r.Refused {
			refused = append(refused, r)
		}
	}
	return refused, nil
}
