package check

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/internal/stats"
)

const (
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
	successes int     // the number of successful operations
	nodeTime  float64 // seconds, summed over the nodes without a fault
	latencies []time.Duration
}

// rate returns the successful operations per second per healthy node.
func (t *throughput) rate() float64 { return float64(t.successes) / t.nodeTime }

func (t *throughput) quantile(q float64) time.Duration {
	return stats.Quantile(slices.Sorted(slices.Values(t.latencies)), q)
}

// describeCostlyMinority returns at most one note. It describes the first fault that slowed only a
// minority of followers, yet made a healthy node serve many times worse than before any fault.
// Faults during which the machine was busy or the leader changed are skipped.
func describeCostlyMinority(in *Input) []string {
	t, run := in.timeline(), in.outages()
	baselines := servicelevel.Baselines(run.BeforeFaults())
	for _, f := range t.SlowMinorities(len(in.finalVoters()), settleTime) {
		during := interval{From: f.From, To: f.To}
		if during.Length() < settleTime || whyBusy(in, during) != "" || len(t.Elections(during)) > 0 {
			continue
		}
		for scope, requests := range run.Requests.StartedIn(during).GroupBy(servicelevel.ByAccess) {
			baseline, nodes := baselines[scope.Access], requests.QualityByNode()
			for _, scope.Node = range baseline.Serving(nodes) {
				q := nodes[scope.Node]
				hasSample := min(q.Requests, baseline.Requests) >= servicelevel.MinSample
				if !hasSample || slices.Contains(f.Nodes, scope.Node) {
					continue
				}
				for _, d := range newDeclines(scope, baseline.Quality) {
					if d.TimesWorse(q, d.normal) >= d.Severe {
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

// measureSlowMinority compares the throughput and p99 latency of the healthy nodes with and without
// a slow, paused or missing minority of followers. Raft only needs a majority, so the healthy nodes
// should work as before.
func measureSlowMinority(in *Input, calls []history.Call) (m Measurement, ok bool) {
	faultFree, slowed := periodsToCompare(in, calls)
	isMeasured := func(f string) bool { return f != timeline.Watch }
	before := throughputOf(in.History, calls, faultFree, isMeasured)
	during := throughputOf(in.History, calls, slowed, isMeasured)
	if min(before.successes, during.successes) < minOps {
		return m, false
	}
	// Clients send at a fixed total rate, so the healthy nodes take over requests from the minority
	// and may exceed their baseline. Cap the ratio at 1.
	share := min(during.rate()/before.rate(), 1)
	p99Before, p99During := before.quantile(0.99), during.quantile(0.99)
	text := fmt.Sprintf("with a minority slow, paused or down, the other nodes kept %.0f %% of "+
		"their throughput, with a p99 of %s instead of %s",
		100*share, milliseconds(p99During), milliseconds(p99Before))
	return Measurement{Name: SlowMinority, Summary: text, Details: encodeDetails(map[string]any{
		"throughput_share": math.Round(1000*share) / 1000, "p99_quiet_ns": p99Before, "p99_ns": p99During,
		"ops_quiet": before.successes, "ops": during.successes,
	})}, true
}

// periodsToCompare returns the baseline, which is the periods without a fault, and the periods in
// which only a minority of followers had a fault.
func periodsToCompare(in *Input, calls []history.Call) (faultFree, slowed []period) {
	if len(calls) == 0 {
		return nil, nil
	}
	_, members := in.History.Members()
	nodes, voters := in.Promises.Kinds.Serving(members), in.Promises.Kinds.Voting(members)
	t := in.timeline()
	first, end := calls[0].From, time.Duration(0)
	// The final reads, and the wait before them, do not show how fast a store is.
	workEnd := timeline.Phase(in.History, "heal", "final")
	for i := range calls {
		first = min(first, calls[i].From)
		end = max(end, min(calls[i].From, workEnd))
	}
	var idle []interval
	for _, s := range t.Healthy("") {
		idle = append(idle, t.Idle(s)...)
	}
	for _, s := range idle {
		// A cluster is slow right after its start, and after a heal.
		s = timeline.Interval{From: max(s.From, first) + settleTime, To: min(s.To, end)}
		if s.Length() > 0 {
			faultFree = append(faultFree, period{s, nodes})
		}
	}
	for _, f := range t.SlowMinorities(len(voters), settleTime) {
		others := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool {
			return slices.Contains(f.Nodes, n)
		})
		slowed = append(slowed, period{timeline.Interval{From: f.From, To: min(f.To, end)}, others})
	}
	return faultFree, slowed
}

// throughputOf measures how fast the nodes without a fault served clients in some periods, for the
// wanted functions.
func throughputOf(
	h *history.History, calls []history.Call, periods []period, wants func(f string) bool,
) (t throughput) {
	for _, s := range periods {
		t.nodeTime += s.Length().Seconds() * float64(len(s.healthy))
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
		for _, s := range periods {
			if c.From >= s.From && c.From < s.To && slices.Contains(s.healthy, op.Node) {
				t.successes++
				t.latencies = append(t.latencies, c.To-c.From)
				break
			}
		}
	}
	return t
}
