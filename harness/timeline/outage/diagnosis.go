package outage

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
)

// Diagnosis says what was wrong with the cluster at the time At, when an outage passed its limit.
type Diagnosis struct {
	At    time.Duration
	State cause.State
	// Error is an example of the refusals, if the state is that requests were refused.
	Error string
	// Nodes has the status of each node. It is empty if the store has no single leader.
	Nodes []timeline.NodeStatus
}

// Diagnose returns what was wrong while the requests of a scope failed. It depends only on the
// history around that time, and so not on other outages of the run.
//
// An outage of the cluster also keeps each node and key from serving, so that time is left out. If
// no remaining part exceeds the limit, the result is the diagnosis of the cluster's outage.
func (r *Run) Diagnose(scope servicelevel.Scope, during interval, limit time.Duration) Diagnosis {
	var including []Diagnosis
	var includingTimes []interval
	for _, o := range r.clusterOutages() {
		if o.includes(scope) && o.Gap.Overlaps(during) {
			including = append(including, o.diagnosis)
			includingTimes = append(includingTimes, o.Gap)
		}
	}
	for _, own := range during.Without(includingTimes) {
		if own.Length() > limit {
			return r.diagnose(scope, own, limit)
		}
	}
	if len(including) == 0 {
		return r.diagnose(scope, during, limit)
	}
	return including[0]
}

// clusterOutage is a proved outage of the cluster.
type clusterOutage struct {
	Outage
	diagnosis Diagnosis
}

// diagnoseCluster returns the proved outages of the cluster, the widest first.
func (r *Run) diagnoseCluster() (all []clusterOutage) {
	for _, o := range r.OfCluster(cmp.Or(r.promises.AvailabilityLimit, r.promises.RecoveryLimit)) {
		if o.Verdict == Proved {
			all = append(all, clusterOutage{o, r.diagnose(o.Scope, o.Counted, o.Limit)})
		}
	}
	return all
}

// includes reports whether o explains an outage of a scope. An outage of reads does not explain an
// outage of writes, or the reverse, and neither explains an outage of all requests of the cluster.
// But either explains an outage of all requests of a node or a key, which may get only reads or
// only writes for a while.
func (o *clusterOutage) includes(scope servicelevel.Scope) bool {
	hasOtherAccess := scope.Access != "" && o.Access != "" && scope.Access != o.Access
	isNarrower := scope.IsCluster() && scope.Access == "" && o.Access != ""
	return !hasOtherAccess && !isNarrower
}

// diagnose is [Run.Diagnose] for an outage that no other outage includes.
func (r *Run) diagnose(scope servicelevel.Scope, during interval, limit time.Duration) Diagnosis {
	d := Diagnosis{At: min(during.From+limit, during.To)}
	// Skip the first half of the limit, in which elections may still run and lose requests.
	settled := interval{From: (during.From + d.At) / 2, To: d.At}
	d.Nodes = r.timeline.Statuses(settled)
	failed := r.failedRequests(scope, settled, during)
	leader := leaderAmong(d.Nodes)
	refuses, hangs := cause.ClusterRefuses, cause.ClusterHangs
	switch {
	case scope.Node != "":
		d.State = r.stateOfNode(scope.Node, leader, d)
		refuses, hangs = cause.NodeRefuses, cause.NodeHangs
	case scope.Key != "":
		refuses, hangs = cause.KeyRefused, cause.KeyHangs
	case len(d.Nodes) > 0:
		d.State = stateOfCluster(leader, d)
		refuses, hangs = cause.LeaderRefuses, cause.LeaderHangs
	}
	atLeader := failed.Where(func(req servicelevel.Request) bool { return req.Node == leader })
	if len(atLeader) > 0 {
		failed = atLeader // the other nodes only redirect or forward
	}
	switch {
	case d.State != "": // the statuses explain the outage
	case len(failed) == 0 && scope.F != Status:
		d.State = cause.NotAsked
	case mostlyWaited(failed, limit):
		d.State = hangs
	default:
		d.State, d.Error = refuses, r.typicalError(failed)
	}
	return d
}

// failedRequests returns the failed requests of a scope that were pending during settled. A key
// gets few requests, so for a key it uses the whole outage instead.
func (r *Run) failedRequests(
	scope servicelevel.Scope, settled, whole interval,
) servicelevel.Requests {
	isFailure := func(req servicelevel.Request) bool { return scope.Includes(req) && !req.Succeeded }
	if scope.Key != "" {
		return r.requestsByKey()[servicelevel.Scope{Key: scope.Key}].PendingIn(whole).Where(isFailure)
	}
	return r.Requests.PendingIn(settled).Where(isFailure)
}

// leaderAmong returns the running node that leads in the highest term, or "".
func leaderAmong(all []timeline.NodeStatus) string {
	var leader timeline.NodeStatus
	for _, n := range all {
		if n.Leads && (leader.Node == "" || n.Term > leader.Term) {
			leader = n
		}
	}
	return leader.Node
}

// stateOfNode returns what the statuses say about the outage of a node, or "" if it looks healthy.
func (r *Run) stateOfNode(node, leader string, d Diagnosis) cause.State {
	if r.timeline.At(node, d.At).State == timeline.Exited {
		return cause.NodeDown
	}
	i := slices.IndexFunc(d.Nodes, func(n timeline.NodeStatus) bool { return n.Node == node })
	if i < 0 {
		return ""
	}
	return stateOfFollower(d.Nodes[i], leader)
}

// stateOfFollower returns what is wrong with a running node, or "" if it looks healthy.
func stateOfFollower(n timeline.NodeStatus, leader string) cause.State {
	switch {
	case !n.Running || n.Leads:
		return ""
	case n.LostLeader:
		return cause.NodeWithoutLeader
	case n.Leader != "" && n.Leader != leader:
		return cause.DeadLeaderFollowed
	case n.Stuck:
		return cause.ReplicaStuck
	}
	return ""
}

// stateOfCluster returns what the statuses say about an outage of the cluster, or "" if the leader
// has a quorum of nodes that look healthy. If the leader lacks a quorum, the result is the state of
// an unhealthy follower. The outage thus gets the same name as an outage of that follower alone.
func stateOfCluster(leader string, d Diagnosis) cause.State {
	healthy := 0
	var missing cause.State
	for _, n := range d.Nodes {
		if !n.Running {
			continue
		}
		switch state := stateOfFollower(n, leader); {
		case state == "":
			if !n.HasFault {
				healthy++
			}
		case state == cause.DeadLeaderFollowed || missing == "":
			missing = state
		}
	}
	switch {
	case leader == "" && missing != cause.DeadLeaderFollowed:
		return cause.NoLeader
	case leader != "" && healthy >= topology.Majority(len(d.Nodes)):
		return ""
	}
	return missing
}

// mostlyWaited reports whether most of the requests failed only after a long wait, or never ended.
func mostlyWaited(failed servicelevel.Requests, limit time.Duration) bool {
	long := limit / 8
	quick := failed.Where(func(req servicelevel.Request) bool { return req.Length() < long })
	return len(quick) <= len(failed)-len(quick)
}

// typicalError returns an example of the most frequent error. It prefers an error that the store
// did not return before the first fault, since healthy nodes refuse some requests too.
func (r *Run) typicalError(failed servicelevel.Requests) string {
	usual := r.usualErrors()
	counts := map[string]int{}
	var best, bestPattern string
	for _, req := range sample(failed) {
		text := r.Completion(req).Error
		pattern := cause.StableRefusal(text, r.timeline.Nodes)
		counts[pattern]++
		isMoreFrequent := usual[pattern] == usual[bestPattern] && counts[pattern] > counts[bestPattern]
		isLessUsual := usual[bestPattern] && !usual[pattern]
		if best == "" || isLessUsual || isMoreFrequent {
			best, bestPattern = text, pattern
		}
	}
	return best
}

// errorsBeforeFaults returns the errors of the requests before the first fault. The words that vary
// are masked; see [cause.StableRefusal].
func (r *Run) errorsBeforeFaults() map[string]bool {
	all := map[string]bool{}
	failed := r.BeforeFaults().Where(func(req servicelevel.Request) bool { return !req.Succeeded })
	for _, req := range sample(failed) {
		all[cause.StableRefusal(r.Completion(req).Error, r.timeline.Nodes)] = true
	}
	return all
}

// sample returns the last requests, since masking the errors of all would be slow.
func sample(all servicelevel.Requests) servicelevel.Requests {
	const size = 1000
	return all[max(len(all)-size, 0):]
}
