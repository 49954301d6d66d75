package check

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/service"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/harness/stats"
)

// SlowMinority measures the cost of a slow, paused or missing minority of followers: Raft only
// needs a majority, so the other nodes should work as before. A busy machine can have the same
// effect, so a cost beyond the bound is reported, but is neither a pass nor a violation.
type SlowMinority struct{}

// Name implements [Checker].
func (SlowMinority) Name() string { return "slow-minority" }

const (
	// minShare and maxSlowdown are the bound: the share of the baseline throughput that must remain,
	// and the factor by which p99 may grow.
	minShare, maxSlowdown = 0.8, 3.0
	// minOps is the number of successful operations that each side of the comparison needs for a
	// p99.
	minOps = 200
	// settleTime is the time after the heal of a fault that does not count towards the baseline.
	settleTime = time.Second
)

// period is an interval of a run, with the nodes that have no fault during that interval.
type period struct {
	timeline.Interval
	healthy []string
}

// throughput is the speed at which clients were served.
type throughput struct {
	ok        int
	nodeTime  float64 // seconds, summed over the nodes without a fault
	latencies []time.Duration
}

func (p *throughput) rate() float64 { return float64(p.ok) / p.nodeTime }

func (p *throughput) quantile(q float64) time.Duration {
	return stats.Quantile(slices.Sorted(slices.Values(p.latencies)), q)
}

// Check implements [Checker].
func (SlowMinority) Check(_ context.Context, in *Input) Result {
	res := measureSlowMinority(in)
	res.Notes = describeCostlyMinority(in)
	return res
}

// describeCostlyMinority returns a note about the first slow minority under which another node
// served many times worse than before the first fault, unless load explains that.
func describeCostlyMinority(in *Input) []string {
	t, run := in.timeline(), in.outages()
	baselines := service.Baselines(run.BeforeFaults())
	for _, f := range t.SlowMinorities(len(in.finalVoters()), settleTime) {
		during := gap{From: f.From, To: f.To}
		if during.Length() < settleTime || whyBusy(in, during) != "" || len(t.Elections(during)) > 0 {
			continue
		}
		for scope, requests := range run.Requests.StartedIn(during).GroupBy(service.ByAccess) {
			baseline, nodes := baselines[scope.Access], requests.QualityByNode()
			for _, scope.Node = range baseline.Serving(nodes) {
				for _, d := range newDeclines(scope, baseline.Quality) {
					if q := nodes[scope.Node]; !slices.Contains(f.Nodes, scope.Node) &&
						min(q.Requests, baseline.Requests) >= service.MinSample &&
						d.TimesWorse(q, d.normal) >= d.Severe {
						return []string{fmt.Sprintf("%s were degraded from %.1f s to %.1f s, although %s hit "+
							"only a minority of followers: %s", scope, f.From.Seconds(), f.To.Seconds(), f.Name,
							d.describeChange(q))}
					}
				}
			}
		}
	}
	return nil
}

func measureSlowMinority(in *Input) Result {
	const property = "a slow minority costs nothing"
	if in.Promises.Sharded {
		return notObservable(property, errSharded.Error())
	}
	calls, err := in.Calls()
	if err != nil {
		return unknown(property, "%v", err)
	}
	quiet, hit := periodsToCompare(in, calls)
	all := func(f string) bool { return f != timeline.Watch }
	before := throughputOf(in.History, calls, quiet, all)
	during := throughputOf(in.History, calls, hit, all)
	const tooFew = "the check needs %d successful operations %s, but the run had %d"
	if before.ok < minOps {
		return notObservable(property, fmt.Sprintf(tooFew, minOps, "without faults", before.ok))
	}
	if during.ok < minOps {
		return notObservable(property, fmt.Sprintf(tooFew, minOps, "with a slow minority", during.ok))
	}
	// At a fixed rate the other nodes take over the work of the minority, so their share may exceed 1.
	share := min(during.rate()/before.rate(), 1)
	was, is := before.quantile(0.99), during.quantile(0.99)
	text := fmt.Sprintf("with a minority slow, paused or down, the other nodes kept %.0f %% of "+
		"their throughput, with a p99 of %s instead of %s; the bounds are %.0f %% and %.0f times the p99",
		100*share, milliseconds(is), milliseconds(was), 100*minShare, maxSlowdown)
	res := Result{Property: property, Validity: Valid, Summary: text, Details: details(map[string]any{
		"throughput_share": math.Round(1000*share) / 1000, "p99_quiet_ns": was, "p99_ns": is,
		"ops_quiet": before.ok, "ops": during.ok,
	})}
	if share < minShare || float64(is) > maxSlowdown*float64(was) {
		res.Validity = NotObservable
		res.Reason = "outside the bounds, but timing alone does not prove a violation: " + text
	}
	return res
}

func milliseconds(d time.Duration) string { return fmt.Sprintf("%.1f ms", d.Seconds()*1000) }

// periodsToCompare returns the baseline, which is the periods without a fault, and the periods in
// which only a minority of followers had a fault.
func periodsToCompare(in *Input, calls []history.Call) (quiet, hit []period) {
	if len(calls) == 0 {
		return nil, nil
	}
	_, all := in.History.Members()
	nodes, voters := in.Promises.Kinds.Serving(all), in.Promises.Kinds.Voting(all)
	t := in.timeline()
	first, end := calls[0].From, time.Duration(0)
	// The final reads, and the wait before them, do not show how fast a store is.
	over := timeline.Phase(in.History, "heal", "final")
	for i := range calls {
		first = min(first, calls[i].From)
		end = max(end, min(calls[i].From, over))
	}
	for _, s := range t.Healthy("") {
		// A cluster is slow right after its start, and after a heal.
		s = timeline.Interval{From: max(s.From, first) + settleTime, To: min(s.To, end)}
		if s.Length() > 0 {
			quiet = append(quiet, period{s, nodes})
		}
	}
	for _, f := range t.SlowMinorities(len(voters), settleTime) {
		others := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool {
			return slices.Contains(f.Nodes, n)
		})
		hit = append(hit, period{timeline.Interval{From: f.From, To: min(f.To, end)}, others})
	}
	return quiet, hit
}

// throughputOf measures how fast the nodes without a fault served clients in some periods, for the
// wanted functions.
func throughputOf(
	h *history.History, calls []history.Call, in []period, wants func(f string) bool,
) (p throughput) {
	for _, s := range in {
		p.nodeTime += s.Length().Seconds() * float64(len(s.healthy))
	}
	for i := range calls {
		c := &calls[i]
		if c.Outcome != history.Ok {
			continue
		}
		op := h.Invocation(c)
		if !wants(op.F) {
			continue
		}
		for _, s := range in {
			if c.From >= s.From && c.From < s.To && slices.Contains(s.healthy, op.Node) {
				p.ok++
				p.latencies = append(p.latencies, c.To-c.From)
				break
			}
		}
	}
	return p
}
