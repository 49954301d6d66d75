package outage

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// exemptionReason names a row of [exemptions].
type exemptionReason string

// exemptions is the table of all reasons not to blame a store for a gap. Each row takes time out of
// the gap, or extends the limit. The row after which no part exceeds the limit gives its verdict.
// docs/reference/PROMISES.md shows the same table.
var exemptions = []struct {
	name    exemptionReason
	verdict Verdict
	apply   func(*candidate) Exemption
}{
	{"raftcheck failed", Exempt, ownFailure},
	{"leader only", Exempt, leaderOnly},
	{"no quorum", Exempt, noQuorum},
	{"own voters", Exempt, ownVoters},
	{"hindered leader", Exempt, hinderedLeader},
	{"no standby", Exempt, noStandby},
	{"fault active", Exempt, faultActive},
	{"load balancer", Exempt, loadBalancer},
	{"new election", Exempt, newElection},
	{"bounded delay", Exempt, boundedDelay},
	{"few requests", Exempt, fewRequests},
	{"declined", Exempt, declined},
	{"uncertain voters", Undecided, uncertainVoters},
	{"slow boot", Undecided, slowBoot},
	{"unsuitable requests", Undecided, unsuitableRequests},
	{"possible refusals", Undecided, possibleRefusals},
	{"possible quota", Undecided, doubtfulErrors(api.OverQuota)},
	{"unclear tasks", Undecided, doubtfulErrors(api.TaskUnclear)},
	{"node not asked", Undecided, nodeNotAsked},
	{"leader not asked", Undecided, leaderNotAsked},
	{"busy machine", Undecided, busyMachine},
}

// ownFailure exempts the requests and the time in which raftcheck itself did not work.
func ownFailure(c *candidate) Exemption {
	c.ignore(func(r servicelevel.Request) bool { return c.Completion(r).IsOwnTrouble() })
	reason := "raftcheck could not send requests"
	if lost := c.timeline.Lost; lost != nil && lost.Helper == timeline.CommandHelper {
		reason = "a command of the system file failed"
	}
	return Exemption{Interval: c.remove([]interval{c.timeline.Unobserved()}), Reason: reason}
}

// leaderOnly ignores the requests that a node may refuse because it is a follower. Unless only the
// leader serves, a function counts if every node served it before the first fault. For the node as
// a whole, two more kinds of request count: the final reads after faults, which must succeed on
// every node, and all requests of a passive run, which has no fault-free period to compare with.
func leaderOnly(c *candidate) Exemption {
	if c.scope.Node == "" || c.scope.F == Status {
		return Exemption{}
	}
	c.ignore(func(r servicelevel.Request) bool {
		showsRecovery := c.scope.F == "" &&
			(r.From >= c.finalReadsAt && len(c.timeline.Faults) > 0 || c.promises.Attached.IsPassive())
		return c.promises.Serves == topology.Leader || !c.followersServe[r.F] && !showsRecovery
	})
	return Exemption{Nodes: []string{c.scope.Node},
		Reason: "followers of this store need not serve such requests"}
}

// noQuorum exempts the time in which no quorum was known to be healthy.
func noQuorum(c *candidate) Exemption {
	span := c.remove(c.gap.Without(c.quorums))
	nodes := c.timeline.Affected(span)
	reason := "there may have been no healthy quorum"
	if len(nodes) > 0 {
		reason = "faults or restarts of " + phrase.List(nodes) + " left no healthy quorum"
	}
	return Exemption{Nodes: nodes, Interval: span, Reason: reason}
}

// ownVoters exempts the time in which the voters that the store had chosen had no quorum.
func ownVoters(c *candidate) Exemption {
	return c.removeLostQuorums(true, "the store had reduced its voters to %s, which had no quorum")
}

// uncertainVoters withholds the verdict for the time in which [ownVoters] may apply.
func uncertainVoters(c *candidate) Exemption {
	e := c.removeLostQuorums(false, "the store changes its own voters, and may have had only %s, "+
		"which had no quorum")
	e.Code = "the store changes its own voters"
	return e
}

// slowBoot withholds the verdict for the time in which restarted nodes may still have been booting;
// see [timeline.Timeline.WithSlowBoots].
func slowBoot(c *candidate) Exemption {
	slow := c.slowBoots()
	if slow == nil {
		return Exemption{}
	}
	mustServe := slow.Majorities()
	if c.scope.Node != "" {
		mustServe = slow.Healthy(c.scope.Node)
	}
	span := c.remove(c.gap.Without(mustServe))
	return Exemption{Nodes: slow.Affected(span), Interval: span,
		Reason: "restarted nodes may still have been booting; give the system file a status that " +
			"names the leader, or lower --boot-limit"}
}

// removeLostQuorums removes the times of [timeline.Timeline.LostQuorums] that are certain, or the
// others. format gets the voters.
func (c *candidate) removeLostQuorums(certain bool, format string) (e Exemption) {
	for _, q := range c.lostQuorums {
		if q.Certain != certain {
			continue
		}
		if span := c.remove([]interval{q.Interval}); span.Length() > 0 {
			e.Interval, e.Reason = join(e.Interval, span), fmt.Sprintf(format, phrase.List(q.Voters))
		}
	}
	e.Nodes = c.timeline.Affected(e.Interval)
	return e
}

// hinderedLeader exempts the time of each [timeline.Hindrance], except for short delays, which
// [boundedDelay] handles.
func hinderedLeader(c *candidate) (e Exemption) {
	var causes []string
	for _, h := range c.hindrances {
		if !h.Overlaps(c.gap.Interval) || c.isBounded(h, c.limit) ||
			h.OnlyWrites && !c.onlyWritesFailed(h) {
			continue
		}
		if span := c.remove([]interval{h.Interval}); span.Length() > 0 {
			e.Nodes, e.Interval = collect.AppendUnique(e.Nodes, h.Node), join(e.Interval, span)
			who := "a possible leader, "
			if h.Leads {
				who = "the leader, "
			}
			causes = collect.AppendUnique(causes, h.Fault.Name+" was active on "+who+h.Node)
		}
	}
	e.Reason = phrase.List(causes)
	return e
}

// onlyWritesFailed reports whether no read failed during a hindrance.
func (c *candidate) onlyWritesFailed(h timeline.Hindrance) bool {
	return !slices.ContainsFunc(c.requests.PendingIn(h.Interval), func(r servicelevel.Request) bool {
		return !r.Succeeded && r.Access != servicelevel.Writes
	})
}

// noStandby exempts the time in which the store may have had no standby to promote.
func noStandby(c *candidate) Exemption {
	span := c.remove(c.noStandby)
	return Exemption{Nodes: c.timeline.Affected(span), Interval: span, Reason: fmt.Sprintf(
		"the store promotes only a standby, and may have lost its leader together with another node, "+
			"or within %v of a start, a heal or an election", c.promises.StandbyTime)}
}

// faultActive counts the gap of a node only while no fault is active: Raft promises nothing for a
// single node, which may depend on any other node to reach the leader or to catch up. The same
// holds for a key, unless other keys were served for longer than the cluster may take to fail over.
func faultActive(c *candidate) Exemption {
	failoverLimit := c.promises.AvailabilityLimit
	keyFailedAlone := c.scope.Key != "" && failoverLimit > 0 &&
		c.whileOnlyKeyFailed(c.longest().interval).Length() > failoverLimit
	if c.scope.IsCluster() || keyFailedAlone {
		return Exemption{}
	}
	span := c.remove(c.gap.Without(c.Healthy(c.scope.Node)))
	return Exemption{Nodes: c.timeline.Affected(span), Interval: span,
		Reason: "a fault was active, or the node was down, booting or not a member"}
}

// newElection splits the gap wherever the store may have needed an election, so that the limit
// applies to each part separately.
func newElection(c *candidate) Exemption {
	c.split(func(interval) []interval { return c.quorums })
	return Exemption{Nodes: c.timeline.Affected(c.gap.Interval),
		Reason: "a fault hit the leader or changed the quorum, which restarts the limit"}
}

// delaysPerRecovery is the assumed maximum number of sequential syncs and messages in a few
// elections and a commit; a fault may delay each of them. delaysPerRequest is the corresponding
// number for one request, including its time in a queue.
const delaysPerRecovery, delaysPerRequest = 16, 8

// isBounded reports whether a hindrance is a delay that at most doubles the limit, and under which
// requests can succeed before clients give up.
func (r *Run) isBounded(h timeline.Hindrance, limit time.Duration) bool {
	fitsTimeout := r.opTimeout == 0 || h.Delay <= r.opTimeout/delaysPerRequest
	return h.Delay > 0 && h.Delay <= limit/delaysPerRecovery && fitsTimeout
}

// boundedDelay extends the limit by the time that a short injected delay can add to a recovery.
func boundedDelay(c *candidate) (e Exemption) {
	var longest time.Duration
	for _, h := range c.hindrances {
		for i := range c.parts {
			if p := &c.parts[i]; h.Overlaps(p.interval) && c.isBounded(h, c.limit) {
				p.allowance, longest = max(p.allowance, delaysPerRecovery*h.Delay), max(longest, h.Delay)
				e.Nodes = collect.AppendUnique(e.Nodes, h.Node)
				e.Interval = join(e.Interval, h.Intersect(p.interval))
			}
		}
	}
	e.Reason = fmt.Sprintf("a delay of %v on %s extends the limit by %v", longest,
		phrase.List(e.Nodes), delaysPerRecovery*longest)
	return e
}

// fewRequests exempts the time in which clients sent too few requests to prove an outage. For a gap
// of the cluster or of a key, a request stops counting when its node goes down, and a final read
// stops counting once another node has served it.
func fewRequests(c *candidate) Exemption {
	if c.scope.Node == "" {
		var kept servicelevel.Requests
		for _, r := range c.requests {
			if !r.Succeeded {
				r.To = c.timeline.UpUntil(r.Node, r.Interval)
			}
			servedAt, isFinal := c.firstFinalRead[servicelevel.Scope{F: r.F, Key: r.Key}]
			servedElsewhere := isFinal && servedAt <= r.To
			if r.Succeeded || r.From <= r.To && !servedElsewhere {
				kept = append(kept, r)
			}
		}
		c.requests = kept
	}
	c.split(c.partsWithRequests)
	return Exemption{Reason: "clients sent too few requests to the nodes that could serve"}
}

// declined splits the gap at each conditional request that the store declined, since such a
// response shows that it was working. A gap with [servicelevel.ManyDeclined] such responses stays
// whole.
func declined(c *candidate) Exemption {
	c.split(func(p interval) []interval {
		var responses []interval
		for _, r := range c.requests.PendingIn(p) {
			// A follower may refuse anything, which says nothing about the other nodes.
			if r.Declined() && (c.scope.Node != "" || !c.timeline.Follows(r.Node, r.From)) {
				responses = append(responses, interval{From: r.To, To: r.To})
			}
		}
		// On a single key, any number of declined requests may be correct, since a lock may stay taken.
		// Lost conflicts are different: some request must win.
		conflicts := c.requests.PendingIn(p).Where(func(r servicelevel.Request) bool {
			return r.LostConflict() && servicelevel.IsUnconditional(r.F)
		})
		if len(responses) >= servicelevel.ManyDeclined && c.scope.Key == "" ||
			len(conflicts) >= servicelevel.ManyDeclined {
			return []interval{p}
		}
		return p.Without(responses)
	})
	return Exemption{Reason: "the store responded, but declined conditional requests"}
}

// tooLarge matches the errors with which stores and proxies reject a request for its size.
var tooLarge = regexp.MustCompile(`(?i)too[ _-]?(large|big)|larger than max`)

// unsuitableRequests withholds the verdict if the requests could not have succeeded.
func unsuitableRequests(c *candidate) Exemption {
	if c.opTimeout > 0 && c.latency() >= c.opTimeout/4 {
		c.parts = nil
		return Exemption{Reason: fmt.Sprintf("clients gave up after %v, and the store usually needs "+
			"%.1f ms; raise --op-timeout", c.opTimeout, 1000*c.latency().Seconds())}
	}
	if c.scope.Node != "" { // the other nodes show that the requests are suitable
		return Exemption{}
	}
	rejected := c.ignore(func(r servicelevel.Request) bool {
		isRequired := r.Access == servicelevel.Writes && c.OwesFirstWrite()
		return !c.everSucceeded[r.F] && !isRequired || tooLarge.MatchString(c.Completion(r).Error)
	})
	if len(rejected) == 0 {
		return Exemption{}
	}
	nodeNotAsked(c) // also remove the time in which a node got only unsuitable requests
	atLeader := func(r servicelevel.Request) bool { return c.timeline.ServingLeader(r.From) == r.Node }
	example := rejected[max(slices.IndexFunc(rejected, atLeader), 0)]
	format := "the store rejected requests for their size (%.200s); lower keys or value-bytes " +
		"of --load"
	if !tooLarge.MatchString(c.Completion(example).Error) {
		format = "none succeeded at any other time either, so the store may not accept such requests " +
			"at all (%.200s); check --load, --op-timeout and the system file"
	}
	return Exemption{Reason: fmt.Sprintf(format, c.Completion(example).Error)}
}

// possibleRefusals withholds the verdict if only errors that look like refusals show the outage.
func possibleRefusals(c *candidate) Exemption {
	c.ignore(c.LooksLikeRefusal)
	return Exemption{Reason: "the requests got such errors before the first fault too. " + RefusalHint}
}

// nodeNotAsked withholds the verdict if a node that might have served got no requests.
func nodeNotAsked(c *candidate) Exemption {
	if !c.scope.IsCluster() {
		return Exemption{}
	}
	_, node := c.partsMissingNode(c.longest().interval)
	c.split(func(p interval) []interval {
		unasked, _ := c.partsMissingNode(p)
		return p.Without(unasked)
	})
	return Exemption{Nodes: []string{node},
		Reason: node + " was not asked throughout, and may have served; raise --rate and --concurrency"}
}

// busyMachine extends the limit by the time that nodes or clients waited for a CPU or a disk. The
// extension is smaller for a node or key that never recovered while others were served: the machine
// was evidently fast enough, so a third of the limit without such waits proves the outage.
func busyMachine(c *candidate) Exemption {
	longest := c.longest().interval
	for i := range c.parts {
		p := &c.parts[i]
		waited := c.timeline.MachineWait(p.From, p.To)
		if c.gap.Open && !c.scope.IsCluster() && c.lastSuccess > p.From {
			waited = max(waited-c.limit*2/3, 0)
		}
		p.allowance += waited
	}
	return BusyMachine(c.timeline, longest)
}

// BusyMachine returns an exemption that says how long nodes or clients waited for the machine.
func BusyMachine(t *timeline.Timeline, in timeline.Interval) Exemption {
	what, code := "a CPU", "a node or its clients had no processor, since the machine was busy"
	if t.WaitedForDisk(in.From, in.To) {
		what = "a CPU or for the file system that injects disk faults"
		code = "a node waited for a processor or for the file system with which raftcheck injects " +
			"disk faults"
	}
	waited := t.MachineWait(in.From, in.To).Seconds()
	return Exemption{Code: fmt.Sprintf("for %.3f s of them %s", waited, code),
		Reason: fmt.Sprintf("the machine was busy, and a node or its clients waited %.1f s for %s; "+
			"repeat the run with less load on the machine", waited, what)}
}
