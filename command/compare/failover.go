package compare

import (
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

const (
	// minFailoverPairs is the least number of pairs that can decide failover.
	minFailoverPairs = 4
	// minSamples is the least number of measured outages for each [disruption].
	minSamples = minFailoverPairs * rounds
	// Outages below shortestOutage are rounded up to it, since they are only the ordinary gaps between
	// two writes.
	shortestOutage = 50 * time.Millisecond
	// notCompared is the verdict on failover if no disruption is possible.
	notCompared = "not compared"
)

// failoverPairs are the pairs that measure how long writes stop when a node fails.
type failoverPairs struct {
	failoverPlan
	series
	endedPairs []*pair
}

// failoverResult is the result of the [failoverPairs]. docs/reference/REPORT_JSON.md describes its
// JSON.
type failoverResult struct {
	Verdict string `json:"verdict"`
	Pairs   int    `json:"pairs"`
	// NotCompared names each metric that is left out, with the reason.
	NotCompared []string `json:"not_compared,omitempty"`

	metrics      []metricChange
	skipped      []string // NotCompared, with labels in place of the names
	whyUndecided string   // why the verdict is "too few runs"
	slowerAtMost float64  // the largest upper bound of a metric that has passed
	futile       bool     // most faults give no measurement, so more pairs would not help
}

// nextForFailover returns the first run of a pair that measures failover, or nil if none is needed
// or there is no time.
func (g *gate) nextForFailover() *campaign.Job {
	f := &g.failover
	if g.startErr != nil || f.begun >= g.opts.MaxPairs || !g.fitsBudget(f.length) {
		return nil
	}
	if r := f.result(g.opts); (r.Verdict != tooFew || r.futile) && !g.hasOpenGap(&f.series) {
		return nil
	}
	in := run.Plan{Config: f.settings(g.randomPairSettings), Schedule: f.schedule}
	in.Config.Seed += uint64(f.begun)
	return g.beginPair(in, &f.series)
}

// isFailoverPlan reports whether p is the plan that measures failover.
func (f *failoverPairs) isFailoverPlan(p run.Plan) bool {
	return p.Schedule != nil && p.Schedule == f.schedule
}

// result compares the outages after each disruption.
func (f *failoverPairs) result(opts Options) *failoverResult {
	r := &failoverResult{Verdict: notCompared, Pairs: len(f.endedPairs)}
	for _, d := range f.skipped {
		r.skip(d, d.skipReason)
	}
	if f.schedule == nil {
		return r
	}
	// Failover gets half of the significance level, and the disruptions share that half equally.
	level := repeatedTestLevel(significanceLevel/2/float64(len(f.disruptions)), minFailoverPairs,
		r.Pairs)
	for _, d := range f.disruptions {
		samples := f.samples(d)
		if len(samples) < minSamples && f.roundsUnmeasuredOnOld(d) >= minSamples {
			r.skip(d, "OLD fails before it can be measured")
			continue
		}
		var change metricChange
		if len(samples) > 0 {
			outage := metric{name: d.metricName, label: d.label, format: formatOutage, marginRule: d.limit}
			change = outage.compare(samples, opts.Tolerance, d.limit.allowedSlowdown(opts.Margin), level)
			if len(samples) < minSamples {
				change.Worse = false
				change.Undecided = d.limit != unbounded
			}
			change.PairsToDecide = (change.PairsToDecide + rounds - 1) / rounds // from samples to pairs
			r.metrics = append(r.metrics, change)
		}
		hasToPass := d.limit != unbounded // otherwise it is enough that NEW is not shown to be worse
		if !hasToPass || change.Worse {
			continue
		}
		switch {
		case r.Pairs < minFailoverPairs:
			r.whyUndecided = fmt.Sprintf("it was measured in %s of runs, but at least %d pairs are needed",
				phrase.Count(r.Pairs, "pair"), minFailoverPairs)
		case len(samples) < minSamples:
			r.whyUndecided = fmt.Sprintf("the %s was measured %s, but %d measurements are needed", d.label,
				phrase.Count(len(samples), "time"), minSamples)
			r.futile = r.futile || 2*len(samples) < r.Pairs
		case change.Undecided:
			r.whyUndecided = change.whyUndecided()
		default:
			r.slowerAtMost = max(r.slowerAtMost, *change.SlowerAtMost)
		}
	}
	switch {
	case len(worseMetrics(r.metrics)) > 0:
		r.Verdict = worse
	case r.whyUndecided != "":
		r.Verdict = tooFew
	case len(r.metrics) > 0:
		r.Verdict = noWorse
	}
	return r
}

// advice says what would decide failover.
func (r *failoverResult) advice(opts Options) advice {
	switch {
	case r.futile:
		return advice{text: "The fault took no effect, or a build was down while it lasted. Check " +
			"election_timeout and --op-timeout, or leave the fault out of --faults."}
	case r.Pairs >= MaxPairs:
		return advice{text: tooNoisyAdvice}
	case r.Pairs >= opts.MaxPairs:
		return advice{effort: effort{pairs: min(max(2*r.Pairs, minFailoverPairs), MaxPairs)}}
	}
	return advice{effort: opts.twiceTheBudget()}
}

// skip records why the outage after a disruption is not compared.
func (r *failoverResult) skip(d disruption, why string) {
	r.NotCompared = append(r.NotCompared, d.metricName+": "+why)
	r.skipped = append(r.skipped, d.label+": "+why)
}

// samples returns the outages of both builds in each round. If a build did not fail over until the
// fault was healed, its outage is only a lower bound. Two such outages say nothing about which
// build is slower, and are left out.
func (f *failoverPairs) samples(d disruption) (all []sample) {
	for _, p := range f.endedPairs {
		for round := range rounds {
			onOld, onNew := d.outage(p.runs[oldSide], round), d.outage(p.runs[newSide], round)
			bothMeasured := onOld > 0 && onNew > 0
			neitherFailedOver := d.forcesFailover && min(onOld, onNew) >= f.holdLimit
			if bothMeasured && !neitherFailedOver {
				all = append(all, sample{onOld.Seconds(), onNew.Seconds(),
					[]string{p.runs[oldSide].Report.Run.Dir, p.runs[newSide].Report.Run.Dir}})
			}
		}
	}
	return all
}

// roundsUnmeasuredOnOld counts the rounds that have a measurement from a valid run of NEW, but none
// from OLD, whose run was invalid.
func (f *failoverPairs) roundsUnmeasuredOnOld(d disruption) (n int) {
	for _, p := range f.endedPairs {
		onOld, onNew := p.runs[oldSide], p.runs[newSide]
		if onOld.Checked.Verdict != check.Invalid || onNew.Outcome() != failure.Valid {
			continue
		}
		for round := range rounds {
			if d.outage(onOld, round) == 0 && d.outage(onNew, round) > 0 {
				n++
			}
		}
	}
	return n
}

// outage returns how long writes stopped in a round; 0 if no fault of the round took effect. The
// run needs no verdict, since a long outage may be the reason why it has none.
func (d disruption) outage(res run.Result, round int) (longest time.Duration) {
	if res.Report == nil || res.Interrupted || res.Failure != nil {
		return 0
	}
	scenario := d.scenario(round)
	for _, f := range res.Report.Faults {
		if f.Scenario == scenario && f.Outcome == runreport.Installed {
			longest = max(longest, f.WriteOutage, shortestOutage)
		}
	}
	return longest
}

func formatOutage(seconds float64) string {
	return time.Duration(seconds * 1e9).Round(time.Millisecond).String()
}
