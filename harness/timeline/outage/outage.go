// Package outage decides which gaps in a store's service are the store's fault. Package
// servicelevel measures the gaps. Each gap above the limit then passes through one table of named
// exemptions, in exemptions.go, and ends as proved, exempt or undecided.
package outage

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
)

type interval = timeline.Interval

// Verdict says whether an outage is the store's fault.
type Verdict string

const (
	// Proved: the store had to serve for longer than the limit, was asked, and did not serve.
	Proved Verdict = "proved"
	// Exempt: a correct store may have such an outage.
	Exempt Verdict = "exempt"
	// Undecided: the store had to serve, but the run does not prove that it could not.
	Undecided Verdict = "undecided"
)

// Outage is a gap above the limit.
type Outage struct {
	servicelevel.Scope
	// Group is the Raft group whose requests were measured, or "" for the whole cluster.
	Group string `json:"group,omitempty"`
	// Gap is the time without a success, as it was measured.
	Gap     timeline.Interval `json:"gap"`
	Limit   time.Duration     `json:"limit_ns"`
	Verdict Verdict           `json:"verdict"`
	// Exemptions are the exemptions that shortened the outage. Unless it is proved, the last
	// exemption decided the verdict.
	Exemptions []Exemption `json:"exemptions,omitempty"`

	// Counted is the longest part of the gap in which the store had to serve, and Requests are the
	// requests that count in that part. Both are empty if the outage is exempt.
	Counted  timeline.Interval     `json:"counted,omitzero"`
	Requests servicelevel.Requests `json:"-"`
	// LastSuccess is the time of the last success in the scope, if the service never resumed after
	// the gap. Otherwise it is [history.Never].
	LastSuccess time.Duration `json:"-"`
}

// Exemption is a row of the table in exemptions.go, applied to an outage.
type Exemption struct {
	Name  string   `json:"name"`
	Nodes []string `json:"nodes,omitempty"`
	timeline.Interval
	Reason string `json:"reason"`
	// Code is a frozen wording of Reason. Failure names are derived from it, so that Reason can be
	// reworded without changing them.
	Code string `json:"-"`
}

// Decisive returns the exemption that decided an outage that is not proved.
func (o *Outage) Decisive() Exemption { return o.Exemptions[len(o.Exemptions)-1] }

// String describes an outage that is not proved, with its exemptions.
func (o *Outage) String() string {
	text := fmt.Sprintf("%s stopped for %.1f s at %.1f s (limit %.1f s); %s because", o.Scope,
		o.Gap.Length().Seconds(), o.Gap.From.Seconds(), o.Limit.Seconds(), o.Verdict)
	var reasons []string
	for _, e := range o.Exemptions {
		reasons = append(reasons, fmt.Sprintf("%s [%s]", e.Reason, e.Name))
	}
	return text + " " + strings.Join(reasons, ", and ")
}

// Run finds the outages of one history. Its methods may be called concurrently.
type Run struct {
	// Requests are all requests of the history.
	Requests servicelevel.Requests

	history        *history.History
	calls          []history.Call
	timeline       *timeline.Timeline
	quorums        []interval
	lostQuorums    []timeline.LostQuorum
	noStandby      []interval
	hindrances     []timeline.Hindrance
	healthy        map[string]func() []interval // by node
	promises       *history.Header
	finalReadsAt   time.Duration // when the final reads began
	opTimeout      time.Duration // 0 if it is not known
	slowBoots      func() *timeline.Timeline
	latency        func() time.Duration
	index          func() *requestIndex
	clusterOutages func() []clusterOutage
	requestsByKey  func() map[servicelevel.Scope]servicelevel.Requests
	usualErrors    func() map[string]bool
	usualRefusals  func() map[string]bool
	followersServe map[string]bool // the functions that followers serve
	everSucceeded  map[string]bool // the functions that ever succeeded
	wrote          bool            // a write succeeded
	lastSuccess    time.Duration   // when the last successful request began
	// firstFinalRead has the time at which the final read of each key first succeeded.
	firstFinalRead map[servicelevel.Scope]time.Duration
}

// New returns the run of a history with its timeline.
func New(h *history.History, promises *history.Header, t *timeline.Timeline) *Run {
	r := &Run{Requests: servicelevel.Of(h), history: h, timeline: t, quorums: t.Majorities(),
		hindrances: t.Hindrances(), healthy: map[string]func() []interval{},
		finalReadsAt: timeline.Phase(h, "final"), everSucceeded: map[string]bool{}, promises: promises,
		firstFinalRead: map[servicelevel.Scope]time.Duration{}, noStandby: t.WithoutStandby()}
	r.lostQuorums = t.LostQuorums()
	r.slowBoots = sync.OnceValue(func() *timeline.Timeline { return t.WithSlowBoots(h) })
	r.calls, _ = h.Calls() // without calls there are no requests
	r.latency = sync.OnceValue(func() time.Duration { return r.Requests.Quality().Latency })
	r.index = sync.OnceValue(func() *requestIndex { return newRequestIndex(r.Requests) })
	r.clusterOutages = sync.OnceValue(r.diagnoseCluster)
	r.requestsByKey = sync.OnceValue(func() map[servicelevel.Scope]servicelevel.Requests {
		return maps.Collect(r.Requests.GroupBy(servicelevel.ByKey))
	})
	r.usualErrors = sync.OnceValue(r.errorsBeforeFaults)
	r.usualRefusals = sync.OnceValue(r.refusalsBeforeFaults)
	var config struct {
		Timeout time.Duration `json:"op_timeout_ns"`
	}
	if json.Unmarshal(promises.Config, &config) == nil {
		r.opTimeout = config.Timeout
	}
	r.followersServe = r.servedByFollowers()
	for _, node := range append([]string{""}, t.Nodes...) {
		r.healthy[node] = sync.OnceValue(func() []interval { return t.Healthy(node) })
	}
	for _, req := range r.Requests {
		if !req.Succeeded {
			continue
		}
		r.everSucceeded[req.F] = true
		r.lastSuccess = req.From
		r.wrote = r.wrote || req.Access == servicelevel.Writes
		read := servicelevel.Scope{F: req.F, Key: req.Key}
		if _, known := r.firstFinalRead[read]; !known && req.From >= r.finalReadsAt {
			r.firstFinalRead[read] = req.To
		}
	}
	return r
}

// BeforeFaults returns the requests that ended before the first fault or, in a run without faults,
// in its first second.
func (r *Run) BeforeFaults() servicelevel.Requests {
	if len(r.timeline.Faults) > 0 {
		return r.endedBefore(r.timeline.Faults[0].Asked)
	}
	return r.endedBefore(r.firstSecond())
}

// servedByFollowers returns the functions that every node served before the first fault, or in the
// first second before any harmful fault. A run without faults uses only that second. Using it here
// too keeps a harmless fault from hiding a function, whether the fault comes very early or only
// after a node has begun to fail.
func (r *Run) servedByFollowers() map[string]bool {
	served := r.BeforeFaults().Work().ServedEverywhere()
	start := r.endedBefore(min(r.firstSecond(), r.timeline.FirstHarm()))
	for f, everywhere := range start.Work().ServedEverywhere() {
		served[f] = served[f] || everywhere
	}
	return served
}

// firstSecond returns when the clients had worked for a second.
func (r *Run) firstSecond() time.Duration { return r.Requests.Span().From + time.Second }

func (r *Run) endedBefore(end time.Duration) servicelevel.Requests {
	return r.Requests.Where(func(req servicelevel.Request) bool { return req.To < end })
}

// Healthy returns the cached result of [timeline.Timeline.Healthy], which is too slow to call for
// each gap.
func (r *Run) Healthy(node string) []timeline.Interval {
	if healthy, known := r.healthy[node]; known {
		return healthy()
	}
	return r.healthy[""]()
}

// OwesFirstWrite reports whether the store was required to accept writes, and never accepted any.
func (r *Run) OwesFirstWrite() bool { return r.promises.MustServe && !r.wrote }

// Completion returns the operation that ended a request.
func (r *Run) Completion(req servicelevel.Request) *history.Op {
	if req.F == Status {
		return &history.Op{}
	}
	return new(r.history.Completion(&r.calls[req.Call]))
}

// OfCluster returns the outages of the cluster: of all requests, of its reads and its writes, and
// of each function.
func (r *Run) OfCluster(limit time.Duration) []Outage {
	return r.find(r.Requests.ForCluster(r.history), limit,
		func(servicelevel.Request) servicelevel.Scope { return servicelevel.Scope{} },
		servicelevel.ByAccess, byFunction)
}

// OfNodesAndKeys returns the outages of each node and each key: of all its requests, of each
// function of a node, and of the reads and the writes of a key.
func (r *Run) OfNodesAndKeys(limit time.Duration) []Outage {
	type (
		request = servicelevel.Request
		scope   = servicelevel.Scope
	)
	all := r.find(r.Requests, limit,
		func(req request) scope { return scope{Node: req.Node} },
		func(req request) scope { return scope{Node: req.Node, Access: req.Access, F: req.F} },
		servicelevel.ByKey, byKeyAndAccess)
	// Transactions have no key, so grouping them by key gives the scope of the cluster. Drop those
	// outages, since [Run.OfCluster] covers that scope.
	return slices.DeleteFunc(all, func(o Outage) bool { return o.IsCluster() })
}

// LostFunctions returns the outages of functions that succeeded earlier in the run, but never after
// the time since. It omits exempt outages, which [Run.OfCluster] reports.
func (r *Run) LostFunctions(since, limit time.Duration) (all []Outage) {
	later := r.Requests.StartedIn(interval{From: since, To: history.Never})
	for scope, requests := range later.GroupBy(byFunction) {
		if r.everSucceeded[scope.F] && requests.FirstSuccess() == history.Never {
			all = append(all, r.ofScope(scope, requests, limit)...)
		}
	}
	return slices.DeleteFunc(all, func(o Outage) bool { return o.Verdict == Exempt })
}

func byFunction(r servicelevel.Request) servicelevel.Scope {
	return servicelevel.Scope{Access: r.Access, F: r.F}
}

// Status is the function of the status requests, which raftcheck sends to every node all the time.
const Status = "status"

// OfStatus returns the outages of a node that responded to no status request during an interval.
// The history does not record status requests, so OfStatus reconstructs them.
func (r *Run) OfStatus(node string, silent timeline.Interval, limit time.Duration) []Outage {
	const pollInterval = 200 * time.Millisecond
	var polls servicelevel.Requests
	var converter servicelevel.Converter
	for at := silent.From + pollInterval; at <= silent.To; at += pollInterval {
		failed := history.Op{F: Status, Node: node, Type: history.Info, Time: at}
		polls = append(polls, converter.Request(&failed, at-pollInterval))
	}
	return r.ofScope(servicelevel.Scope{Node: node, F: Status}, polls, limit)
}

// ofScope returns the outages of the requests of a scope.
func (r *Run) ofScope(
	scope servicelevel.Scope, requests servicelevel.Requests, limit time.Duration,
) []Outage {
	var all []Outage
	for gap := range requests.Gaps() {
		if limit == 0 || gap.Length() <= limit {
			continue
		}
		o := r.applyExemptions(scope, gap, limit)
		// Most keys and some functions are rarely used. An exempt gap with only a few requests is
		// normal for them, and is not listed.
		mayBeRarelyUsed := scope.Key != "" || scope.F != ""
		isNormal := mayBeRarelyUsed && o.Verdict == Exempt && len(gap.Requests()) < minFailures
		if !isNormal {
			all = append(all, o)
		}
	}
	return all
}

// find returns the outages of the scopes of each grouping. Wider groupings come first, so that an
// outage is not listed again for each part of its scope.
func (r *Run) find(
	among servicelevel.Requests, limit time.Duration,
	groupings ...func(servicelevel.Request) servicelevel.Scope,
) (all []Outage) {
	listed := map[string][]Outage{} // by place
	for _, scopeOf := range groupings {
		for scope, requests := range among.GroupBy(scopeOf) {
			for _, o := range r.ofScope(scope, requests, limit) {
				if place := scope.Place(); !slices.ContainsFunc(listed[place], o.duplicates) {
					all = append(all, o)
					listed[place] = append(listed[place], o)
				}
			}
		}
	}
	return all
}

// duplicates reports whether o adds nothing to another outage of the same node, key or cluster. o
// must extend beyond other by at most the limit. If both are exempt, the same exemption must have
// decided them. Otherwise other must not be exempt, must include the scope of o, and must be proved
// if o is.
func (o *Outage) duplicates(other Outage) bool {
	if o.Gap.Length()-o.Gap.Intersect(other.Gap).Length() > o.Limit {
		return false
	}
	if o.Verdict == Exempt && other.Verdict == Exempt {
		return o.Decisive().Name == other.Decisive().Name
	}
	isNarrower := other.F == "" && (other.Access == "" || other.Access == o.Access)
	provesMore := o.Verdict == Proved && other.Verdict != Proved
	return isNarrower && other.Verdict != Exempt && !provesMore
}

// Checked returns the time in which the cluster had to serve both reads and writes, and the total
// time in which clients worked.
func (r *Run) Checked(limit time.Duration) (checked, worked time.Duration) {
	work := r.Requests.Span()
	if limit == 0 {
		return 0, work.Length()
	}
	exempt := slices.Concat(work.Without(r.quorums), r.noStandby, r.misrouted(work))
	for _, q := range r.lostQuorums {
		exempt = append(exempt, q.Interval)
	}
	for _, h := range r.hindrances {
		if !r.isBounded(h, limit) {
			exempt = append(exempt, h.Interval)
		}
	}
	for _, part := range work.Without(exempt) {
		checked += part.Length()
	}
	return checked, work.Length()
}
