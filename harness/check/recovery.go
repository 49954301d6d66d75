package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/outage"
	"github.com/raftcheck/raftcheck/harness/internal/service"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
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
	if in.Promises.Attached.IsPassive() {
		return passiveRecovery(in)
	}
	res := judgeServices(ctx, in)
	if in.timeline().Lost != nil || in.timeline().Healed() == history.Never {
		return res
	}
	switch stuck, doubt := stuckMembers(ctx, in); {
	case len(stuck) > 0 && res.Validity == Invalid:
		res.Findings = append(res.Findings, stuck...)
	case len(stuck) > 0:
		res.Validity, res.Reason, res.Findings = Invalid, stuck[0].Summary(), stuck
		res.Code = ""
	case doubt.Text != "" && (res.Validity == Valid || res.Validity == NotObservable):
		res.Validity, res.Reason, res.Code = Unknown, doubt.Text, doubt.Code
	}
	return res
}

const noFollowerServed = "no follower ever served a client; if only the leader does, the " +
	`system file needs "serves: leader"`

// judgeServices checks whether every key and every node serves clients again.
func judgeServices(ctx context.Context, in *Input) Result {
	const property = "back to work after heal"
	if _, err := in.Calls(); err != nil {
		return unknown(property, "%v", err)
	}
	if lost := in.timeline().Lost; lost != nil {
		if lost.Helper == timeline.CommandHelper {
			return unknown(property, "the run ended at %s, because a command of the system file failed",
				phrase.Time(lost.Op.Time))
		}
		return unknown(property, "raftcheck lost its own %s at %s, and could not observe the nodes "+
			"from then on",
			lost.Helper, phrase.Time(lost.Op.Time))
	}
	r := &recoveryCheck{in: in, healed: in.timeline().Healed(), threads: map[string][]endedThread{}}
	if r.healed == history.Never {
		return neverHealed(property)
	}
	r.afterHeal = in.outages().Requests.StartedIn(gap{From: r.healed, To: history.Never})
	r.answered = r.afterHeal.Where(service.Scope{}.Includes).FirstSuccess() != history.Never
	comebacks := r.comebacks()
	outages := r.outages(comebacks)
	exempt := byExemption(withVerdict(outages, outage.Exempt))
	res := summarizeRecovery(comebacks, exempt)
	res.Property, res.Findings = property, r.findings(ctx, comebacks, outages)
	isOwnFailure := func(req service.Request) bool {
		return in.outages().Completion(req).IsOwnTrouble()
	}
	switch {
	case len(res.Findings) == 0 && r.healed == 0:
		res.Validity, res.Summary = NotObservable, ""
		res.Reason = "no fault was recorded" + nameExemptions(exempt)
		return res
	case len(res.Findings)+len(comebacks) == 0:
		return nothingToRecover(property)
	case len(res.Findings) == 0:
		res.Validity = Valid
		return res
	case slices.ContainsFunc(r.afterHeal, isOwnFailure):
		return failedAfterHeal(property, r.healed)
	case r.answered && in.Promises.Serves != OnlyLeader && followersRefuse(in):
		return unknown(property, noFollowerServed)
	case slices.ContainsFunc(res.Findings, func(f Finding) bool {
		return f.Class == string(class.Slow) || f.Class == string(class.Stuck)
	}):
		res.Validity = Invalid
		res.Findings = slices.DeleteFunc(res.Findings, func(f Finding) bool {
			return f.Class == string(class.BusyMachine) // it would look like a failure of the store
		})
		for _, group := range byExemption(withVerdict(outages, outage.Undecided)) {
			res.Notes = append(res.Notes, describeGroup(group))
		}
	}
	slices.SortStableFunc(res.Findings, func(a, b Finding) int {
		// Slow and stuck come before never, and the cluster before nodes and keys.
		return cmp.Or(cmp.Compare(b.Class, a.Class), cmp.Compare(a.Key, b.Key),
			cmp.Compare(a.Node, b.Node))
	})
	res.Reason = res.Findings[0].Summary()
	return res
}

// summarizeRecovery returns a result with the figures of the recovery. Exempt gaps get no note,
// since every run has some: a killed node does not serve, and many followers refuse writes.
func summarizeRecovery(comebacks []comeback, exempt [][]outage.Outage) (res Result) {
	keys, slowest := 0, time.Duration(0)
	for _, c := range comebacks {
		if c.Key != "" {
			keys++
		}
		if c.took != history.Never {
			slowest = max(slowest, c.took)
		}
	}
	res.Summary = fmt.Sprintf("checked %s and %s after the heal; the slowest responded in %.3f s",
		phrase.Count(keys, "key"), phrase.Count(len(comebacks)-keys, "node"), slowest.Seconds())
	res.Details = details(map[string]any{"slowest_ns": slowest, "examples": examplesOf(exempt)})
	res.Summary += nameExemptions(exempt)
	return res
}

// nameExemptions returns a clause that names the exemptions of groups of outages, or "".
func nameExemptions(groups [][]outage.Outage) string {
	if len(groups) == 0 {
		return ""
	}
	var names []string
	for _, group := range groups {
		names = append(names, group[0].Decisive().Name)
	}
	return "; single nodes or keys had exempt outages (" + strings.Join(names, ", ") + ")"
}

// recoveryCheck holds the state of [Recovery] for one history.
type recoveryCheck struct {
	in        *Input
	healed    time.Duration // 0 if there was no fault
	afterHeal service.Requests
	answered  bool                     // something succeeded after the heal
	threads   map[string][]endedThread // by node
}

// comeback says how long a node or a key took to respond after the last heal.
type comeback struct {
	service.Scope
	took     time.Duration // [history.Never] if it did not respond
	requests service.Requests
}

// comebacks returns the comeback of each member, and of each key that clients used.
func (r *recoveryCheck) comebacks() (all []comeback) {
	if r.healed == 0 {
		return nil
	}
	in, final := r.in, timeline.Phase(r.in.History, "final")
	add := func(scope service.Scope, requests service.Requests) {
		c := comeback{scope, history.Never, requests.StartedIn(gap{From: r.healed, To: history.Never})}
		if first := c.requests.FirstSuccess(); first != history.Never {
			c.took = first - r.healed
			// The wait of a key for its turn in the final reads depends on the number of keys.
			if reads := c.requests.StartedIn(gap{From: final, To: first}); scope.Key != "" &&
				len(reads) > 0 {
				c.took -= reads[0].From - final
			}
		}
		all = append(all, c)
	}
	end := in.timeline().Topology(in.finalMembers())
	end.OnlyLeaderServes = in.Promises.Serves == OnlyLeader
	for _, node := range in.finalMembers() {
		if scope := (service.Scope{Node: node}); end.MustServe(node) {
			add(scope, r.afterHeal.Where(scope.Includes))
		} else if !in.Promises.Attached.Hides(node) {
			all = append(all, r.statusComeback(node))
		}
	}
	byKey := func(req service.Request) service.Scope { return service.Scope{Key: req.Key} }
	for scope, requests := range in.outages().Requests.GroupBy(byKey) {
		wasUsed := requests.FirstSuccess() != history.Never || requests[len(requests)-1].From >= r.healed
		if scope.Key != "" && wasUsed {
			add(scope, requests)
		}
	}
	return all
}

// statusComeback returns the comeback of a node that does not have to serve clients. The history
// has the first status of each of its processes, and its last status.
func (r *recoveryCheck) statusComeback(node string) comeback {
	c := comeback{Scope: service.Scope{Node: node, F: outage.Status}, took: history.Never}
	back := r.restartedBy(node)
	if back != history.Never && slices.ContainsFunc(
		timeline.Observed(r.in.History, "status", "final_status"),
		func(o observation) bool { return o.Op.Node == node && o.Op.Time >= r.healed }) {
		c.took = back - r.healed
	}
	return c
}

// restartedBy returns when the last process of a node first responded, but no time before the heal.
func (r *recoveryCheck) restartedBy(node string) time.Duration {
	if x := r.in.timeline().LastExit(node); x != nil {
		return max(r.healed, x.Back)
	}
	return r.healed
}

// outages returns the outages of nodes and keys, and of functions that the cluster lost for good.
func (r *recoveryCheck) outages(comebacks []comeback) []outage.Outage {
	run, limit := r.in.outages(), r.in.Promises.RecoveryLimit
	all := run.OfNodesAndKeys(limit)
	for _, c := range comebacks {
		if c.F == outage.Status && r.restartedBy(c.Node) == history.Never {
			silent := gap{From: r.healed, To: r.in.History.Ops.End()}
			all = append(all, run.OfStatus(c.Node, silent, limit)...)
		}
	}
	if r.healed > 0 && r.answered {
		all = append(all, run.LostFunctions(r.healed, limit)...)
	}
	return all
}
