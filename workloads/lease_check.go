package workloads

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/finding/reason"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// leaseChecker checks that each lease has one moment at which it ends. That moment is
//
//   - before the end of each operation that revoked it, or missed it after it was known to exist;
//   - after the start of each operation that found it;
//   - at least its time to live after the start of each grant or renewal that succeeded, unless a
//     client had begun to revoke it by then, or a node's clock was wrong.
//
// The check is sound. A store may let a lease last longer, and many do after an election, so a
// lease that does not expire makes the result Unknown.
var leaseChecker = opcheck.Checker{ID: "lease", Evidence: check.FinalReads,
	Property: "a lease lasts as long as promised, and ends for good",
	Judge:    judgeLeases}

// leaseHistory holds the operations on one lease.
type leaseHistory struct {
	grant *opcheck.Operation
	ttl   time.Duration // 0 if the grant got no answer
	// found are the operations that found the lease or its key. missed are the operations that did not
	// find it, or that revoked it.
	found, missed []*opcheck.Operation
	// renewals and revokes are the operations of these kinds that may have happened.
	renewals, revokes []*opcheck.Operation
}

func judgeLeases(_ context.Context, j *opcheck.Judgement) (untested string, err error) {
	var leases opcheck.ByKey[leaseHistory]
	for c := range j.All() {
		if c.Outcome == history.Fail {
			continue
		}
		if err := leases.Of(c.Begin.Key).add(c); err != nil {
			return "", c.Errorf("%w", err)
		}
	}
	var granted, renewed, expired int
	faults := j.History.Faults()
	for _, l := range leases.All {
		end := l.end()
		l.judge(j, end)
		if l.ttl > 0 {
			granted++
		}
		renewed += len(l.renewals)
		if end != nil && !beganBy(l.revokes, end.To) {
			expired++
		}
		if why := l.overdue(faults, j.Promises.RecoveryLimit); why != nil && untested == "" {
			untested = j.Untested(why)
		}
	}
	j.Result.Summary = fmt.Sprintf("%s with %s; %d expired", phrase.Count(granted, "lease"),
		phrase.Count(renewed, "renewal"), expired)
	if j.Promises.Attached.IsPassive() && expired > 0 {
		j.Result.Notes = append(j.Result.Notes,
			"early expiry of leases was not checked, since something else may have shifted clocks")
	}
	j.Result.Details = payload.JSON(map[string]any{"leases": granted, "renewals": renewed,
		"expired":    expired,
		"violations": j.Classes})
	if granted == 0 {
		untested = j.Untested(errNoLease)
	}
	return untested, nil
}

// add adds an operation that may have happened.
func (l *leaseHistory) add(c *opcheck.Operation) error {
	switch c.Begin.F {
	case "grant":
		if l.grant != nil {
			return fmt.Errorf("%s gets a second lease", c.Begin.Key)
		}
		if l.grant = c; c.Outcome != history.Ok {
			return nil
		}
		var g grant
		if json.Unmarshal(c.Answer, &g) != nil || g.Millis <= 0 {
			return fmt.Errorf("the answer %.60s has no time to live", c.Answer)
		}
		l.ttl, l.found = g.ttl(), append(l.found, c)
		return nil
	case "renew":
		l.renewals = append(l.renewals, c)
	case "revoke":
		l.revokes = append(l.revokes, c)
	case "read":
	default:
		return fmt.Errorf("a lease has no function %q", c.Begin.F)
	}
	if c.Outcome != history.Ok {
		return nil
	}
	var existed bool
	if err := json.Unmarshal(c.Answer, &existed); err != nil {
		return fmt.Errorf("the answer %.60s: %w", c.Answer, err)
	}
	if existed {
		l.found = append(l.found, c)
	}
	if !existed || c.Begin.F == "revoke" {
		l.missed = append(l.missed, c)
	}
	return nil
}

// end returns the first operation to complete that proves that the lease had ended, or nil.
func (l *leaseHistory) end() (first *opcheck.Operation) {
	exists := history.Never
	for _, c := range l.found {
		exists = min(exists, c.To)
	}
	for _, c := range l.missed {
		if c.From > exists && (first == nil || c.To < first.To) {
			first = c
		}
	}
	return first
}

// judge reports the violation of a lease, if there is one. end is the result of [leaseHistory.end].
func (l *leaseHistory) judge(j *opcheck.Judgement, end *opcheck.Operation) {
	for _, c := range l.found {
		switch {
		case l.grant == nil || c.To < l.grant.From:
			j.Wrong(class.Phantom, c, nil, "no lease",
				"A client %s, although no lease had been granted for that key.", leaseResult(c))
			return
		case end != nil && c.From > end.To:
			j.Wrong(class.LeaseCameBack, c, []*opcheck.Operation{end, c}, "no lease",
				"A client %s, although the lease had ended: earlier, a client%s %s.", leaseResult(c),
				opcheck.OnNode(end.Begin.Node), leaseResult(end))
			return
		}
	}
	if end == nil || l.ttl == 0 || beganBy(l.revokes, end.To) ||
		j.HadWrongClock(l.grant.From, end.To) {
		return
	}
	last := l.grant // the last operation that restarted the time to live
	for _, c := range l.found {
		if c.Begin.F == "renew" {
			last = c
		}
	}
	// Stores count time in ticks, so a tenth may be missing.
	if lasted := end.To - last.From; lasted < l.ttl*9/10 {
		event := "granted"
		if last != l.grant {
			event = "renewed"
		}
		j.Wrong(class.LeaseEndedEarly, end, []*opcheck.Operation{last, end}, "an active lease",
			"The lease%s was gone %g s after it was %s, although its time to live was %g s and no "+
				"client had revoked it.\nA client %s in a request sent at %s.\nIn a request that ended "+
				"at %s, a client %s.", end.Key("of"),
			lasted.Round(10*time.Millisecond).Seconds(), event, l.ttl.Seconds(), leaseResult(last),
			phrase.Time(last.From), phrase.Time(end.To), leaseResult(end))
	}
}

// overdue says how long the lease outlasted its last renewal and all faults, if that is more than
// twice its time to live and the time that a recovery may take. Otherwise it returns nil.
func (l *leaseHistory) overdue(faults []history.Fault, recovery time.Duration) *reason.Error {
	if l.ttl == 0 || recovery == 0 {
		return nil
	}
	last, since := l.found[len(l.found)-1], l.grant.To
	for _, c := range l.renewals {
		if c.From < last.To {
			since = max(since, c.To)
		}
	}
	for _, f := range faults {
		if f.Asked < last.To {
			since = max(since, f.To)
		}
	}
	if last.From-since <= 2*l.ttl+recovery {
		return nil
	}
	return leaseOverdue(last.Begin.Key, l.ttl, last.From-since)
}

// beganBy reports whether one of the calls had begun at a time.
func beganBy(calls []*opcheck.Operation, t time.Duration) bool {
	return slices.ContainsFunc(calls, func(c *opcheck.Operation) bool { return c.From <= t })
}

// leaseResult says what a client did or learned in an operation that succeeded.
func leaseResult(c *opcheck.Operation) string {
	did := map[string]string{"grant": "got a lease for %s", "renew": "renewed the lease of %s",
		"revoke": "revoked the lease of %s", "read": "found the leased key %s"}[c.Begin.F]
	switch {
	case string(c.Answer) != "false":
	case c.Begin.F == "read":
		did = "did not find the key %s"
	default:
		did = "was told that the lease of %s does not exist"
	}
	return fmt.Sprintf(did, opcheck.Short(c.Begin.Key))
}
