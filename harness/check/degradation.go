package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/service"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// degradation checks whether each node serves as well after a heal as the cluster did before the
// first fault. A success rate or a latency is a finding if it is still many times worse at the end
// of a long period without faults. If anything else may explain it, it is a note.
type degradation struct{}

// Name implements [Checker].
func (degradation) Name() string { return "degradation" }

// Needs returns the checker's [Evidence].
func (degradation) Needs() Evidence { return AnyAnswer }

// Check implements [Checker].
func (degradation) Check(_ context.Context, in *Input) Result {
	const property = "as fast and reliable after heal as before"
	if len(in.timeline().Faults) == 0 || in.Promises.RecoveryLimit == 0 {
		return notObservable(property, "no fault was recorded, or there is no recovery limit")
	}
	all, compared := findDeclines(in)
	if compared < service.MinSample {
		return notObservable(property, "too few requests before the first fault, or after a heal")
	}
	slices.SortStableFunc(all, func(a, b decline) int { return cmp.Compare(b.Length(), a.Length()) })
	var found []Finding
	var notes []string
	noted := map[class.Class]bool{}
	for _, d := range all {
		if why := d.whyUnproved(in); why == "" {
			noted[d.class], found = true, append(found, d.finding(in))
		} else if !noted[d.class] {
			noted[d.class], notes = true, append(notes, d.describe()+"; not a finding, since "+why)
		}
	}
	res := judged(property, "compared "+phrase.Count(compared, "request")+" after heals", found)
	if len(found) == 0 && len(notes) > 0 {
		res = notObservable(property, "service was degraded, but the run does not prove a bug")
	}
	res.Notes = notes
	return res
}

// faultFreePeriods returns the periods in which clients worked as usual, and no fault was active.
func faultFreePeriods(in *Input) (periods []gap) {
	work := in.outages().Requests.StartedIn(gap{To: timeline.Phase(in.History, "final")})
	if len(work) == 0 {
		return nil
	}
	whole := gap{From: work[0].From, To: work[len(work)-1].From + 1}
	return whole.Without(whole.Without(in.outages().Healthy("")))
}

// decline is a metric of a node that was suspicious in successive windows of a period.
type decline struct {
	gap
	service.Metric
	class    class.Class
	scope    service.Scope
	normal   service.Quality
	ended    bool // before its period did
	requests service.Requests
}

// newDeclines returns an empty decline for each metric.
func newDeclines(scope service.Scope, normal service.Quality) []decline {
	return []decline{
		{Metric: service.SuccessRate, class: class.LowSuccessRate, scope: scope, normal: normal},
		{Metric: service.Latency, class: class.HighLatency, scope: scope, normal: normal},
	}
}

// findDeclines returns the declines after all heals, and the number of requests that it compared.
func findDeclines(in *Input) (all []decline, compared int) {
	run := in.outages()
	baselines := service.Baselines(run.BeforeFaults())
	for _, period := range faultFreePeriods(in) {
		end := gap{From: period.To - timing.WatchTime(in.Promises.RecoveryLimit)/2, To: period.To}
		for scope, requests := range run.Requests.StartedIn(period).GroupBy(service.ByAccess) {
			baseline, known := baselines[scope.Access]
			if !known || period.From < in.timeline().Faults[0].Asked {
				continue
			}
			for _, scope.Node = range baseline.Serving(requests.StartedIn(end).QualityByNode()) {
				if slices.ContainsFunc(run.Healthy(scope.Node), end.Overlaps) {
					own := requests.Where(scope.Includes)
					compared += len(own)
					all = append(all, declinesOf(in, scope, own, period, baseline.Quality)...)
				}
			}
		}
	}
	return all, compared
}

// declinesOf returns the declines of the reads or the writes of a node that lasted until the end of
// a period, or for a whole watch time before that.
func declinesOf(
	in *Input, scope service.Scope, requests service.Requests, period gap, normal service.Quality,
) (all []decline) {
	watched := timing.WatchTime(in.Promises.RecoveryLimit)
	window := watched / timing.WatchWindows
	for _, d := range newDeclines(scope, normal) {
		for d.To = period.To; d.To-window >= period.From; d.To = d.From - window {
			for d.From = d.To; d.From-window >= period.From; d.From -= window {
				q := requests.StartedIn(gap{From: d.From - window, To: d.From}).Quality()
				if !d.IsSuspicious(q, normal) {
					break
				}
			}
			d.requests, d.ended = requests.StartedIn(d.gap), d.To < period.To
			// A node that stops or starts serving has an outage, or another role.
			early, late := d.halves(d.gap)
			if len(d.requests) >= service.MinSample && min(early.Successes, late.Successes) > 0 &&
				(!d.ended || d.Length() >= watched) {
				all = append(all, d)
			}
		}
	}
	return all
}

// halves measures each half of a part of the decline.
func (d *decline) halves(part gap) (early, late service.Quality) {
	middle := part.From + part.Length()/2
	return d.requests.StartedIn(gap{From: part.From, To: middle}).Quality(),
		d.requests.StartedIn(gap{From: middle, To: part.To}).Quality()
}

// whyUnproved returns what else may explain the decline, or "" if it is a finding.
func (d *decline) whyUnproved(in *Input) string {
	t, watched := in.timeline(), timing.WatchTime(in.Promises.RecoveryLimit)
	last, before := gap{From: max(d.From, d.To-watched), To: d.To}, in.outages().BeforeFaults()
	first, second := d.halves(last)
	early, late := d.TimesWorse(first, d.normal), d.TimesWorse(second, d.normal)
	switch {
	case d.ended:
		return "it ended by itself"
	case whyBusy(in, last) != "" && !d.respondsPromptly():
		return whyBusy(in, last)
	case wasDeadlocked(in, last) && !d.respondsPromptly():
		return "transactions waited for each other's locks"
	case d.class == class.HighLatency &&
		perSecond(in.outages().Requests.StartedIn(last)) > 1.5*perSecond(before):
		return "clients sent more requests than before the first fault"
	case d.class == class.HighLatency && len(in.finalMembers()) > len(in.History.Header.Nodes):
		return "the cluster has more members than before the first fault"
	case len(t.Elections(last)) > 0:
		return "the leader changed meanwhile"
	case min(early, late) < d.Severe:
		return fmt.Sprintf("it was not always %.0f times worse", d.Severe)
	case d.Length() < watched || len(d.requests) < timing.WatchWindows*service.MinSample:
		return "it was not seen for long enough"
	case late < early/2:
		return "it was still improving"
	}
	return ""
}

// respondsPromptly reports whether most requests ended about as fast as normal, whatever their
// outcome. Load does not explain prompt refusals.
func (d *decline) respondsPromptly() bool {
	slow := d.requests.Where(func(r service.Request) bool {
		return service.Latency.IsSuspicious(service.Quality{Requests: 1, Latency: r.Length()}, d.normal)
	})
	return d.class == class.LowSuccessRate && 2*len(slow) < len(d.requests)
}

// whyBusy says why load may explain slow requests and elections in a period, or returns "". Load
// may come from other programs, from a compaction or from a larger data set.
func whyBusy(in *Input, period gap) string {
	switch {
	case in.Promises.Attached != nil:
		return "other clients may have kept the nodes busy"
	case in.timeline().BusyTime(period) > period.Length()/3:
		return "the nodes or the machine were busy"
	}
	return ""
}

// wasDeadlocked reports whether deadlocks of the workload may explain slow requests in a period.
// PostgreSQL aborts a transaction only after a second, and other requests queue up behind it.
func wasDeadlocked(in *Input, period gap) bool {
	var waited time.Duration
	for _, r := range in.outages().Requests.StartedIn(period) {
		if r.LostConflict() && r.Length() >= time.Second {
			waited += r.Length()
		}
	}
	return waited > period.Length()/3
}

func perSecond(requests service.Requests) float64 {
	return float64(len(requests)) / max(requests.Span().Length(), time.Millisecond).Seconds()
}

func (d *decline) describe() string {
	return fmt.Sprintf("%s were degraded from %.1f s to %.1f s, with no fault active: %s", d.scope,
		d.From.Seconds(), d.To.Seconds(), d.describeChange(d.requests.Quality()))
}

func (d *decline) describeChange(now service.Quality) string {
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
		measure, was, is := "median", d.normal.Latency, now.Latency
		// The median hides a few very slow requests.
		if now.MeanLatency.Seconds()*was.Seconds() > 2*is.Seconds()*d.normal.MeanLatency.Seconds() {
			measure, was, is = "mean", d.normal.MeanLatency, now.MeanLatency
		}
		change = fmt.Sprintf("The %s latency of %s was %s after the faults ended, up from %s",
			measure, d.scope,
			milliseconds(is), milliseconds(was))
	}
	f.Text = fmt.Sprintf("%s before the first fault.\nThat lasted for %s, from %s to %s, with no "+
		"fault active.", change, roundSeconds(d.Length()), phrase.Time(d.From), phrase.Time(d.To))
	f.addErrors(in, d.requests)
	return f
}
