package workloads

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// leaseChecker checks that each lease ends at a single point in time. That time is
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
	Evaluate: checkLeases}

// leaseHistory holds the operations on one lease.
type leaseHistory struct {
	grant *opcheck.Operation
	ttl   time.Duration // 0 if the grant got no response
	// sawLease holds the operations that found the lease or its key. sawEnd holds the operations that
	// did not find it, or that revoked it.
	sawLease, sawEnd []*opcheck.Operation
	// renewals and revokes are the operations of these kinds that may have happened.
	renewals, revokes []*opcheck.Operation
}

func checkLeases(_ context.Context, ev *opcheck.Evaluation) (untested string, err error) {
	var leases opcheck.ByKey[leaseHistory]
	for c := range ev.All() {
		if c.Outcome == history.Fail {
			continue
		}
		if err := leases.Of(c.Begin.Key).add(c); err != nil {
			return "", c.Errorf("%w", err)
		}
	}
	var granted, renewed, expired int
	faults := ev.History.Faults()
	for _, l := range leases.All {
		end := l.endWitness()
		l.check(ev, end)
		if l.ttl > 0 {
			granted++
		}
		renewed += len(l.renewals)
		if end != nil && !beganBy(l.revokes, end.To) {
			expired++
		}
		if why := l.overdueReason(faults, ev.Promises.RecoveryLimit); why != nil && untested == "" {
			untested = ev.Untested(why)
		}
	}
	ev.Result.Summary = fmt.Sprintf("%s with %s; %d expired", phrase.Count(granted, "lease"),
		phrase.Count(renewed, "renewal"), expired)
	if ev.Promises.Attached.IsPassive() && expired > 0 {
		ev.Result.Notes = append(ev.Result.Notes,
			"early expiry of leases was not checked, since something else may have shifted clocks")
	}
	ev.Result.Details = payload.JSON(map[string]any{"leases": granted, "renewals": renewed,
		"expired":    expired,
		"violations": ev.Classes})
	if granted == 0 {
		untested = ev.Untested(errNoLease)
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
		l.grant = c
		if c.Outcome != history.Ok {
			return nil
		}
		var g grant
		if json.Unmarshal(c.Response, &g) != nil || g.Millis <= 0 {
			return fmt.Errorf("the answer %.60s has no time to live", c.Response)
		}
		l.ttl, l.sawLease = g.ttl(), append(l.sawLease, c)
		return nil
	case "renew":
		l.renewals = append(l.renewals, c)
	case "revoke":
		if c.Outcome != history.Ok || string(c.Response) != "false" { // or else it ended nothing
			l.revokes = append(l.revokes, c)
		}
	case "read":
	default:
		return fmt.Errorf("a lease has no function %q", c.Begin.F)
	}
	if c.Outcome != history.Ok {
		return nil
	}
	var existed bool
	if err := json.Unmarshal(c.Response, &existed); err != nil {
		return fmt.Errorf("the answer %.60s: %w", c.Response, err)
	}
	if existed {
		l.sawLease = append(l.sawLease, c)
	}
	if !existed || c.Begin.F == "revoke" {
		l.sawEnd = append(l.sawEnd, c)
	}
	return nil
}

// endWitness returns the earliest-ending operation that proves that the lease had ended, or nil.
// Such an operation missed or revoked the lease after another operation had found it.
func (l *leaseHistory) endWitness() (first *opcheck.Operation) {
	existedBy := history.Never
	for _, c := range l.sawLease {
		existedBy = min(existedBy, c.To)
	}
	for _, c := range l.sawEnd {
		if c.From > existedBy && (first == nil || c.To < first.To) {
			first = c
		}
	}
	return first
}

// check reports the violation of a lease, if there is one. end is the result of
// [leaseHistory.endWitness].
func (l *leaseHistory) check(ev *opcheck.Evaluation, end *opcheck.Operation) {
	for _, c := range l.sawLease {
		switch {
		case l.grant == nil || c.To < l.grant.From:
			ev.ReportWrong(class.Phantom, c, nil, "no lease",
				"A client %s, although no lease had been granted for that key.", leaseResult(c))
			return
		case end != nil && c.From > end.To:
			ev.ReportWrong(class.LeaseCameBack, c, []*opcheck.Operation{end, c}, "no lease",
				"A client %s, although the lease had ended: earlier, a client%s %s.", leaseResult(c),
				phrase.OnNode(end.Begin.Node), leaseResult(end))
			return
		}
	}
	if end == nil || l.ttl == 0 || beganBy(l.revokes, end.To) ||
		ev.HadWrongClock(l.grant.From, end.To) {
		return
	}
	last := l.grant // the last operation that restarted the time to live
	for _, c := range l.sawLease {
		if c.Begin.F == "renew" {
			last = c
		}
	}
	// Stores count time in ticks, so a lease may end up to 10% early.
	if lasted := end.To - last.From; lasted < l.ttl*9/10 {
		event := "granted"
		if last != l.grant {
			event = "renewed"
		}
		ev.ReportWrong(class.LeaseEndedEarly, end, []*opcheck.Operation{last, end}, "an active lease",
			"The lease%s was gone %g s after it was %s, although its time to live was %g s and no "+
				"client had revoked it.\nA client %s in a request sent at %s.\nIn a request that ended "+
				"at %s, a client %s.", end.KeyPhrase("of"),
			lasted.Round(10*time.Millisecond).Seconds(), event, l.ttl.Seconds(), leaseResult(last),
			phrase.Time(last.From), phrase.Time(end.To), leaseResult(end))
	}
}

// overdueReason returns a reason for an Unknown result if the lease failed to expire, and nil
// otherwise. A lease is overdue if it still existed more than twice its time to live, plus the
// recovery limit, after its last renewal and the last fault.
func (l *leaseHistory) overdueReason(faults []history.Fault, recovery time.Duration) *reason.Error {
	if l.ttl == 0 || recovery == 0 {
		return nil
	}
	last, since := l.sawLease[len(l.sawLease)-1], l.grant.To
	allowed := 2*l.ttl + recovery
	for _, c := range l.renewals {
		switch {
		case c.From >= last.To:
		case c.Outcome == history.Ok:
			since = max(since, c.To)
		default: // it may arrive just before the lease expires, but only once
			allowed += 2*l.ttl + recovery
		}
	}
	for _, f := range faults {
		if f.Asked < last.To {
			since = max(since, f.To)
		}
	}
	if last.From-since <= allowed {
		return nil
	}
	return leaseOverdue(last.Begin.Key, l.ttl, last.From-since)
}

// beganBy reports whether one of the calls had begun by time t.
func beganBy(calls []*opcheck.Operation, t time.Duration) bool {
	return slices.ContainsFunc(calls, func(c *opcheck.Operation) bool { return c.From <= t })
}

// leaseResult says what a client did or learned in an operation that succeeded.
func leaseResult(c *opcheck.Operation) string {
	did := map[string]string{"grant": "got a lease for %s", "renew": "renewed the lease of %s",
		"revoke": "revoked the lease of %s", "read": "found the leased key %s"}[c.Begin.F]
	switch {
	case string(c.Response) != "false":
	case c.Begin.F == "read":
		did = "did not find the key %s"
	default:
		did = "was told that the lease of %s does not exist"
	}
	return fmt.Sprintf(did, opcheck.Short(c.Begin.Key))
}
