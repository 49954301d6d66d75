package check

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/internal/phrase"
)

// Recovery checks whether everything that worked before works again soon enough whenever all faults
// are healed: every node, every key, and on each node the functions that every node served before
// the first fault. If a key never answers, the result is Unknown, since its state cannot be
// checked. The result is also Unknown if a node never answers, unless the node was running and
// refused for as long as a recovery may take, while other nodes answered. A node that need not
// serve clients must answer requests for their status. If nodes report an applied index, each
// member must also catch up with the others.
type Recovery struct{}

// Name implements [Checker].
func (Recovery) Name() string { return "recovery" }

// Check implements [Checker].
func (Recovery) Check(ctx context.Context, in *Input) Result {
	res := judgeServices(ctx, in)
	if in.timeline().Lost != nil || in.timeline().Healed() == history.Never {
		return res
	}
	switch stuck, doubt := stuckMembers(ctx, in); {
	case len(stuck) > 0 && res.Validity == Invalid:
		res.Findings = append(res.Findings, stuck...)
	case len(stuck) > 0:
		res.Validity, res.Reason, res.Findings = Invalid, stuck[0].Text, stuck
	case doubt != "" && (res.Validity == Valid || res.Validity == NotObservable):
		res.Validity, res.Reason = Unknown, doubt
	}
	return res
}

// judgeServices checks whether every key and every node serves clients again.
func judgeServices(ctx context.Context, in *Input) Result {
	const property = "back to work after heal"
	calls, err := in.History.Calls()
	if err != nil {
		return unknown(property, "%v", err)
	}
	if lost := in.timeline().Lost; lost != nil {
		return unknown(property, "raftcheck lost its own %s at %s, and could not observe the nodes "+
			"from then on",
			lost.Helper, phrase.Time(lost.Op.Time))
	}
	healed := in.timeline().Healed()
	switch healed {
	case 0:
		return notObservable(property, "no fault was recorded")
	case history.Never:
		return unknown(property, "the faults were never healed")
	}
	r := newRecoveryCheck(in, calls, healed)
	if len(r.services) == 0 {
		return unknown(property, "no key and no node is known that would have to work again")
	}
	res := Result{Property: property}
	slow := time.Duration(0)
	for _, s := range r.services {
		slow = max(slow, r.judge(ctx, &res, s))
	}
	res.Details = details(map[string]int64{"slowest_ns": int64(slow)})
	res.Summary = fmt.Sprintf("checked %s and %s after the heal; the slowest responded in %.3f s",
		phrase.Count(r.keys, "key"), phrase.Count(r.nodes, "node"), slow.Seconds())
	switch {
	case len(res.Findings) == 0:
		res.Validity = Valid
		return res
	case r.ownTrouble:
		return unknown(property, "raftcheck itself failed after the heal at %s, so it is not known "+
			"when everything answered again", phrase.Time(healed))
	case r.answered && in.Promises.Serves != OnlyLeader && followersRefuse(in, calls):
		return unknown(property, "no follower ever served a client; if only the leader does, the "+
			`system file needs "serves: leader"`)
	case slices.ContainsFunc(res.Findings, func(f Finding) bool {
		return f.Class == string(class.Slow) || f.Class == string(class.Stuck)
	}):
		res.Validity = Invalid
		res.Findings = slices.DeleteFunc(res.Findings, func(f Finding) bool {
			return f.Class == string(class.BusyMachine) // it would look like a failure of the store
		})
	}
	slices.SortStableFunc(res.Findings, func(a, b Finding) int {
		return cmp.Compare(b.Class, a.Class) // slow and stuck before never
	})
	res.Reason = res.Findings[0].Text
	return res
}

// recoveryCheck holds the state of [Recovery] for one history: the services that must work again.
type recoveryCheck struct {
	in           *Input
	healed       time.Duration
	final        time.Duration // when the final reads began
	services     []*service
	keys, nodes  int                           // how many of each the clients used
	ownTrouble   bool                          // raftcheck itself failed after the heal
	answered     bool                          // something succeeded after the heal
	threadErrors map[string]string             // by node, what its log says of threads that ended
	healthyTimes map[string][]timeline.Stretch // caches healthy
}

// service is a set of operations that must succeed again: those on a key, or on a node.
type service struct {
	what         string // "operation on key k1" or "read on node n2"
	key, node, f string // node is empty if any node may do it
	onlyStatus   bool   // the node need not serve clients
	attempts     []attempt
}

func newRecoveryCheck(in *Input, calls []history.Call, healed time.Duration) *recoveryCheck {
	r := &recoveryCheck{in: in, healed: healed, threadErrors: map[string]string{},
		healthyTimes: map[string][]timeline.Stretch{}}
	services := map[[3]string]*service{} // by key, node and function
	add := func(key, node, f string, tries ...attempt) {
		id := [3]string{key, node, f}
		if services[id] == nil {
			what := cmp.Or(f, "operation") + " on node " + node
			if node == "" {
				what = "operation on key " + key
			}
			services[id] = &service{what: what, key: key, node: node, f: f}
		}
		services[id].attempts = append(services[id].attempts, tries...)
	}
	members := in.finalMembers()
	end := in.timeline().Topology(members)
	end.OnlyLeaderServes = in.Promises.Serves == OnlyLeader
	for _, n := range members {
		if end.MustServe(n) {
			add("", n, "")
		} else {
			services[[3]string{"", n, ""}] = statusService(in, n, healed)
		}
	}
	everywhere := in.timeline().Baseline(in.History, calls).Everywhere()
	r.final = timeline.Phase(in.History, "final") // when every node is asked for everything
	for _, t := range clientAttempts(in, calls) {
		op := in.History.Invocation(&calls[t.call])
		began := func(s timeline.Stretch) bool { return s.From <= t.From && t.From < s.To }
		// A transaction over many keys has no key. A key that one node refuses may be available on
		// other nodes.
		if op.Key != "" && (t.succeeded || slices.ContainsFunc(r.healthy(op.Node), began)) {
			add(op.Key, "", "", t)
		}
		if op.Node != "" && (end.MustServe(op.Node) || members == nil && !end.OnlyLeaderServes) {
			if op.F != timeline.Watch && (t.succeeded || everywhere[op.F] || t.From >= r.final) {
				add("", op.Node, "", t)
			}
			if everywhere[op.F] {
				add("", op.Node, op.F, t)
			}
		}
		r.answered = r.answered || t.succeeded && t.From >= healed && op.F != timeline.Watch
	}
	for i := range calls {
		r.ownTrouble = r.ownTrouble || calls[i].From >= healed &&
			timeline.OwnTrouble(in.History, &calls[i])
	}
	for _, id := range slices.SortedFunc(maps.Keys(services), func(a, b [3]string) int {
		return slices.Compare(a[:], b[:])
	}) {
		s := services[id]
		r.services = append(r.services, s)
		switch {
		case s.key != "":
			r.keys++
		case s.f == "":
			r.nodes++
		}
	}
	return r
}

// healthy is [timeline.Timeline.Healthy], which is too slow to call for each of thousands of keys.
func (r *recoveryCheck) healthy(node string) []timeline.Stretch {
	times, known := r.healthyTimes[node]
	if !known {
		times = r.in.timeline().Healthy(node)
		r.healthyTimes[node] = times
	}
	return times
}

// statusService returns the service of a node that does not have to serve clients. raftcheck asks
// it for its status all the time, and records the first response of each process and the last
// response.
func statusService(in *Input, node string, healed time.Duration) *service {
	s := &service{what: "request for the status of node " + node, node: node, onlyStatus: true}
	back := healed
	if x := in.timeline().LastExit(node); x != nil {
		back = max(back, x.Back)
	}
	answered := slices.ContainsFunc(timeline.Observed(in.History, "status", "final_status"),
		func(o observation) bool { return o.Op.Node == node && o.Op.Time >= healed })
	switch {
	case back == history.Never:
		const askEvery = 200 * time.Millisecond
		for from := healed; from+askEvery <= in.History.Ops.End(); from += askEvery {
			s.attempts = append(s.attempts, attempt{gap: gap{From: from, To: from + askEvery}})
		}
	case answered:
		s.attempts = []attempt{{gap: gap{From: back, To: back}, succeeded: true}}
	default:
		s.what = "last " + s.what
	}
	return s
}

// judge adds a finding if a service was unavailable for too long or never came back, and returns
// how long it took to recover after the heal.
func (r *recoveryCheck) judge(ctx context.Context, res *Result, s *service) (took time.Duration) {
	limit, nodes := r.in.Promises.RecoveryLimit, r.in.timeline()
	first := history.Never
	for i := range s.attempts {
		if t := &s.attempts[i]; t.succeeded && t.From >= r.healed {
			first = min(first, t.To)
		}
	}
	var filter outageFilter
	if s.key != "" { // it only has to be served once, by any node
		filter = requireEveryNodeAsked
		s.attempts = slices.DeleteFunc(s.attempts, func(t attempt) bool { return t.From > first })
	} else if first != history.Never {
		filter = requireSecondRequest
	}
	worst := longestOutage(r.in, s.attempts, r.healthy(s.node), limit, filter)
	f := Finding{Time: r.healed, Key: s.key, Node: s.node}
	switch {
	case first == history.Never && s.f != "" && !r.stuck(s, &worst):
		return 0 // there may have been no attempts
	case first == history.Never:
		f.Class = string(class.Never)
		f.Text = fmt.Sprintf("No %s succeeded after the heal at %s.", s.what, phrase.Time(r.healed))
		if s.node != "" {
			f.Text += describeLastFault(r.in, s.node, r.healed+1,
				nodes.At(s.node, r.healed).State == timeline.Booting)
		}
		f.Text += r.tried(s, gap{From: r.healed, To: r.in.History.Ops.End()})
		if s.node != "" && r.answered && s.f == "" && r.in.Promises.Serves != OnlyLeader &&
			r.in.Promises.Kinds.Of(s.node).Serves &&
			!slices.ContainsFunc(s.attempts, func(t attempt) bool { return t.succeeded }) {
			f.Text += "\n  This node never served a client; if only the leader does, the system file " +
				`needs "serves: leader".`
		}
		if r.stuck(s, &worst) {
			f.Class = string(class.Stuck)
		}
	case limit > 0 && worst.Length() > limit && (s.key == "" || worst.doubt == ""):
		f.Class, f.Time, f.Until = string(class.Slow), worst.From, worst.To
		f.Text = fmt.Sprintf("From %s to %s no %s succeeded, although nothing was broken; it should "+
			"have worked within %.3f s", phrase.Time(worst.From), phrase.Time(worst.To), s.what,
			limit.Seconds())
		if worst.explained(limit) {
			f.Class = string(class.BusyMachine)
			f.Text += "; " + worst.explanation()
		}
		f.Text += "." + r.tried(s, worst.gap)
		took = first - r.healed
	default:
		return first - r.healed - r.queued(s)
	}
	if s.node != "" {
		text, known := r.threadErrors[s.node]
		if !known {
			text = endedThreads(ctx, r.in, s.node)
			r.threadErrors[s.node] = text
		}
		f.Text += text
	}
	f.Text += outlivedDiskErrors(r.in, f.Time)
	res.Findings = append(res.Findings, f)
	return took
}

// queued returns how long a key waited for its turn in the final reads, if no client had used it
// successfully since the heal. That time depends on the number of keys, not on the recovery.
func (r *recoveryCheck) queued(s *service) time.Duration {
	i := slices.IndexFunc(s.attempts, func(t attempt) bool { return t.From >= r.final })
	if s.key == "" || i < 0 {
		return 0
	}
	return s.attempts[i].From - r.final
}

// tried returns [describeAttempts] for a service. Requests for the status are not in the history.
func (r *recoveryCheck) tried(s *service, outage gap) string {
	if s.onlyStatus {
		return ""
	}
	tries := s.attempts
	if s.node != "" && s.f == "" { // also the functions that the node need not serve
		calls, _ := r.in.Calls()
		tries = slices.DeleteFunc(clientAttempts(r.in, calls), func(t attempt) bool {
			return r.in.History.Invocation(&calls[t.call]).Node != s.node
		})
	}
	return describeAttempts(r.in, tries, outage)
}

// stuck reports whether a service did not work for longer than a recovery may take, while other
// services did. The node must have had a CPU for a third of that time.
func (r *recoveryCheck) stuck(s *service, o *outage) bool {
	limit := r.in.Promises.RecoveryLimit
	return limit > 0 && r.answered && o.doubt == "" && o.Length() > limit &&
		o.Length()-o.waited >= limit/3 &&
		!r.in.timeline().EndedSince(s.node, r.healed) // NodeHealth reports that
}
