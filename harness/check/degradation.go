package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// degradation checks whether each node serves as well after a heal as the cluster did before the
// first fault. It reports a finding if the success rate or the latency is still many times worse at
// the end of a long period without faults. If something other than a bug, such as load, may explain
// the decline, it adds a note instead. It also notes a slow minority that degrades other nodes.
type degradation struct{}

// Name implements [Checker].
func (degradation) Name() string { return "degradation" }

func (degradation) promise() Promise {
	return Promise{Term: "normal service after heal", SelfExplanatory: true, Kind: Liveness,
		Section: ServiceSection, Timed: true, perGroup: true}
}

// Needs returns the checker's [Evidence].
func (degradation) Needs() Evidence { return AnyAnswer }

// Check implements [Checker].
func (degradation) Check(_ context.Context, in *Input) Result {
	res := checkServiceAfterHeals(in)
	res.Notes = append(res.Notes, describeCostlyMinority(in)...)
	return res
}

func checkServiceAfterHeals(in *Input) Result {
	const property = "as fast and reliable after heal as before"
	if len(in.timeline().Faults) == 0 || in.Promises.RecoveryLimit == 0 {
		return notObservable(property, "no fault was recorded, or there is no recovery limit")
	}
	all, compared := findDeclines(in)
	if compared < servicelevel.MinSample {
		return notObservable(property, "too few requests before the first fault, or after a heal")
	}
	slices.SortStableFunc(all, func(a, b decline) int { return cmp.Compare(b.Length(), a.Length()) })
	var found []Finding
	var notes []string
	reported := map[class.Class]bool{}
	for _, d := range all {
		if why := d.whyUnproved(in); why == "" {
			found = append(found, d.finding(in))
		} else if !reported[d.class] {
			notes = append(notes, d.describe()+"; not a finding, since "+string(why))
		}
		reported[d.class] = true
	}
	res := resultOf(property, "compared "+phrase.Count(compared, "request")+" after heals", found)
	if len(found) == 0 && len(notes) > 0 {
		res = notObservable(property, "service was degraded, but the run does not prove a bug")
	}
	res.Notes = notes
	return res
}

// faultFreePeriods returns the periods in which clients worked as usual, and no fault was active.
func faultFreePeriods(in *Input) (periods []interval) {
	work := in.outages().Requests.StartedIn(interval{To: timeline.Phase(in.History, "final")})
	if len(work) == 0 {
		return nil
	}
	whole := interval{From: work[0].From, To: work[len(work)-1].From + 1}
	// The healthy intervals may overlap. Taking the complement twice merges them.
	withFaults := whole.Without(in.outages().Healthy(""))
	for _, healthy := range whole.Without(withFaults) {
		periods = append(periods, in.timeline().Idle(healthy)...)
	}
	return periods
}

// decline is an interval in which one metric of a node's reads or writes was much worse than
// normal. It consists of consecutive measurement windows within one fault-free period.
type decline struct {
	interval
	servicelevel.Metric
	class     class.Class
	scope     servicelevel.Scope
	normal    servicelevel.Quality // measured before the first fault
	recovered bool                 // the metric recovered before the end of the period
	requests  servicelevel.Requests
}

// newDeclines returns an empty decline for each metric.
func newDeclines(scope servicelevel.Scope, normal servicelevel.Quality) []decline {
	return []decline{
		{Metric: servicelevel.SuccessRate, class: class.LowSuccessRate, scope: scope, normal: normal},
		{Metric: servicelevel.Latency, class: class.HighLatency, scope: scope, normal: normal},
	}
}

// findDeclines returns the declines after all heals, and the number of requests that it compared.
func findDeclines(in *Input) (all []decline, compared int) {
	run := in.outages()
	baselines := servicelevel.Baselines(run.BeforeFaults())
	for _, period := range faultFreePeriods(in) {
		end := interval{From: period.To - timing.WatchTime(in.Promises.RecoveryLimit)/2, To: period.To}
		for scope, requests := range run.Requests.StartedIn(period).GroupBy(servicelevel.ByAccess) {
			baseline, known := baselines[scope.Access]
			if !known || period.From < in.timeline().Faults[0].Asked {
				continue
			}
			for _, scope.Node = range baseline.Serving(requests.StartedIn(end).QualityByNode()) {
				if slices.ContainsFunc(run.Healthy(scope.Node), end.Overlaps) {
					nodeRequests := requests.Where(scope.Includes)
					compared += len(nodeRequests)
					all = append(all, declinesOf(in, scope, nodeRequests, period, baseline.Quality)...)
				}
			}
		}
	}
	return all, compared
}

// declinesOf returns the declines of the requests in scope during a fault-free period. A decline
// counts if it lasted until the end of the period, or for at least [timing.WatchTime].
func declinesOf(
	in *Input, scope servicelevel.Scope, requests servicelevel.Requests, period interval,
	normal servicelevel.Quality,
) (all []decline) {
	watchTime := timing.WatchTime(in.Promises.RecoveryLimit)
	window := watchTime / timing.WatchWindows
	for _, d := range newDeclines(scope, normal) {
		// Walk backwards from the end of the period. The inner loop extends d over consecutive
		// suspicious windows, and the outer loop skips the normal window that stopped it.
		for d.To = period.To; d.To-window >= period.From; d.To = d.From - window {
			for d.From = d.To; d.From-window >= period.From; d.From -= window {
				q := requests.StartedIn(interval{From: d.From - window, To: d.From}).Quality()
				if !d.IsSuspicious(q, normal) {
					break
				}
			}
			d.requests = requests.StartedIn(d.interval)
			d.recovered = d.To < period.To
			// Both halves must have successes. A node that stops or starts serving altogether has an
			// outage or has changed its role, which is not a decline.
			early, late := d.halves(d.interval)
			hasSample := len(d.requests) >= servicelevel.MinSample
			lasted := !d.recovered || d.Length() >= watchTime
			if hasSample && min(early.Successes, late.Successes) > 0 && lasted {
				all = append(all, d)
			}
		}
	}
	return all
}

// halves returns the quality of service in the first and the second half of part.
func (d *decline) halves(part interval) (early, late servicelevel.Quality) {
	middle := part.From + part.Length()/2
	return d.requests.StartedIn(interval{From: part.From, To: middle}).Quality(),
		d.requests.StartedIn(interval{From: middle, To: part.To}).Quality()
}

// doubtReason says why slow requests or elections prove no bug.
type doubtReason string

// notAlways is followed by how much worse the service must be.
const notAlways doubtReason = "it was not always"

// whyUnproved returns the reason why the decline does not prove a bug, or "" if it does.
func (d *decline) whyUnproved(in *Input) doubtReason {
	t, watchTime := in.timeline(), timing.WatchTime(in.Promises.RecoveryLimit)
	tail := interval{From: max(d.From, d.To-watchTime), To: d.To}
	run := in.outages()
	loadGrew := perSecond(run.Requests.StartedIn(tail)) > 1.5*perSecond(run.BeforeFaults())
	first, second := d.halves(tail)
	earlyRatio, lateRatio := d.TimesWorse(first, d.normal), d.TimesWorse(second, d.normal)
	switch {
	case d.recovered:
		return "it ended by itself"
	case whyBusy(in, tail) != "" && !d.failsFast():
		return whyBusy(in, tail)
	case wasDeadlocked(in, tail) && !d.failsFast():
		return "transactions waited for each other's locks"
	case d.class == class.HighLatency && loadGrew:
		return "clients sent more requests than before the first fault"
	case d.class == class.HighLatency && len(in.finalMembers()) > len(in.History.Header.Nodes):
		return "the cluster has more members than before the first fault"
	case d.class == class.HighLatency && d.growsWithState(in):
		return "the latency grew in step with the number of writes, as if it depends on the data's size"
	case d.class == class.LowSuccessRate && d.dependsOnArguments(in):
		return "the errors depend on the arguments, and occurred before the first fault too. " +
			outage.RefusalHint
	case d.class == class.LowSuccessRate && d.doubt(in) != "":
		return doubtReason(d.doubt(in))
	case len(t.Elections(tail)) > 0:
		return "the leader changed meanwhile"
	case min(earlyRatio, lateRatio) < d.Severe:
		return notAlways + doubtReason(fmt.Sprintf(" %.0f times worse", d.Severe))
	case d.Length() < watchTime || len(d.requests) < timing.WatchWindows*servicelevel.MinSample:
		return "it was not seen for long enough"
	case lateRatio < earlyRatio/2:
		return "it was still improving"
	}
	return ""
}

// failsFast reports whether the success rate declined while most requests still ended about as fast
// as normal. Load would make requests slow, so it does not explain such a decline.
func (d *decline) failsFast() bool {
	slow := d.requests.Where(func(r servicelevel.Request) bool {
		quality := servicelevel.Quality{Requests: 1, Latency: r.Length()}
		return servicelevel.Latency.IsSuspicious(quality, d.normal)
	})
	return d.class == class.LowSuccessRate && 2*len(slow) < len(d.requests)
}

// whyBusy says why load may explain slow requests and elections in a period, or returns "". Load
// may come from other programs, from a compaction or from a larger data set.
func whyBusy(in *Input, period interval) doubtReason {
	switch {
	case !in.rights().SoleUser:
		return "other clients may have kept the nodes busy"
	case in.timeline().BusyTime(period) > period.Length()/3:
		return "the nodes or the machine were busy"
	}
	return ""
}

// wasDeadlocked reports whether deadlocks of the workload may explain slow requests in a period.
// PostgreSQL aborts a transaction only after a second, and other requests queue up behind it.
func wasDeadlocked(in *Input, period interval) bool {
	var waited time.Duration
	for _, r := range in.outages().Requests.StartedIn(period) {
		if r.LostConflict() && r.Length() >= time.Second {
			waited += r.Length()
		}
	}
	return waited > period.Length()/3
}

func perSecond(requests servicelevel.Requests) float64 {
	return float64(len(requests)) / max(requests.Span().Length(), time.Millisecond).Seconds()
}

func (d *decline) describe() string {
	return fmt.Sprintf("%s were degraded from %.1f s to %.1f s, with no fault active: %s", d.scope,
		d.From.Seconds(), d.To.Seconds(), d.describeChange(d.requests.Quality()))
}

func (d *decline) describeChange(now servicelevel.Quality) string {
	if d.class == class.HighLatency {
		return fmt.Sprintf("their median latency went from %s before the first fault to %s, and their "+
			"mean from %s to %s", milliseconds(d.normal.Latency), milliseconds(now.Latency),
			milliseconds(d.normal.MeanLatency), milliseconds(now.MeanLatency))
	}
	return fmt.Sprintf("their success rate fell from %.0f %% before the first fault to %.0f %%",
		100*d.normal.SuccessRate, 100*now.SuccessRate)
}

func (d *decline) finding(in *Input) Finding {
	f := Finding{Class: string(d.class), Node: d.scope.Node, Time: d.From,
		Until: d.To - 1} // the next fault may begin at d.To
	now := d.requests.Quality()
	change := fmt.Sprintf("Only %.0f %% of %s succeeded after the faults ended, down from %.0f %%",
		100*now.SuccessRate, d.scope, 100*d.normal.SuccessRate)
	if d.class == class.HighLatency {
		measure, oldLatency, newLatency := "median", d.normal.Latency, now.Latency
		meanGrewTwiceAsMuch := now.MeanLatency.Seconds()*oldLatency.Seconds() >
			2*newLatency.Seconds()*d.normal.MeanLatency.Seconds()
		if meanGrewTwiceAsMuch { // the median hides a few very slow requests
			measure, oldLatency, newLatency = "mean", d.normal.MeanLatency, now.MeanLatency
		}
		change = fmt.Sprintf("The %s latency of %s was %s after the faults ended, up from %s",
			measure, d.scope, milliseconds(newLatency), milliseconds(oldLatency))
	}
	f.Text = fmt.Sprintf("%s before the first fault.\nThat lasted for %s, from %s to %s, with no "+
		"fault active.", change, roundSeconds(d.Length()), phrase.Time(d.From), phrase.Time(d.To))
	f.addErrors(in, d.requests)
	return f
}
