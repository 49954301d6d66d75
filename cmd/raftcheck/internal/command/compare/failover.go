package compare

import (
	"fmt"
	"io"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

const (
	// minFailoverPairs is the least number of pairs that can settle failover.
	minFailoverPairs = 4
	minSamples       = minFailoverPairs * rounds
	// shortestOutage is what shorter outages count as. They are ordinary gaps between two writes.
	shortestOutage = 50 * time.Millisecond
	// notCompared is the verdict on failover if no disruption is possible.
	notCompared = "not compared"
)

// failoverPairs are the pairs that measure how long writes stop when a node fails.
type failoverPairs struct {
	failoverPlan
	begun int
	ended []*pair
}

// failoverResult is what these pairs have shown. docs/REPORT_JSON.md describes its JSON.
type failoverResult struct {
	Verdict string `json:"verdict"`
	Pairs   int    `json:"pairs"`
	// NotCompared names each figure that is left out, with the reason.
	NotCompared []string `json:"not_compared,omitempty"`

	figures []figureChange
	skipped []string // NotCompared as people read it
	whyOpen string   // why the verdict is "too few runs"
	text    string   // the verdict with its reason
	futile  bool     // most faults give no measurement, so more pairs would not help
}

// nextForFailover returns the first run of a pair that measures failover, or nil if none is needed
// or there is no time.
func (c *comparer) nextForFailover() *campaign.Job {
	f := &c.failover
	if c.startErr != nil || f.begun >= c.opts.Pairs || !c.fits(f.length) {
		return nil
	}
	if r := f.result(c.opts); r.Verdict != tooFew || r.futile {
		return nil
	}
	p := &pair{plan: plan{cfg: f.settings(c.drawnSettings), schedule: f.schedule}}
	p.cfg.Seed += uint64(f.begun)
	f.begun++
	c.inProgress = append(c.inProgress, p)
	return c.job(p)
}

// owns reports whether p is the plan that measures failover.
func (f *failoverPairs) owns(p plan) bool { return p.schedule != nil && p.schedule == f.schedule }

// result compares the outages after each disruption.
func (f *failoverPairs) result(opts Options) *failoverResult {
	r := &failoverResult{Verdict: notCompared, Pairs: len(f.ended)}
	for _, d := range f.skipped {
		r.skip(d, d.obstacle)
	}
	if f.schedule == nil {
		return r
	}
	level := levelAtLook(significanceLevel/2/float64(len(f.disruptions)), minFailoverPairs, r.Pairs)
	most := 0.0
	for _, d := range f.disruptions {
		samples, change := f.samples(d), figureChange{}
		if len(samples) < minSamples && f.roundsLostToOld(d) >= minSamples {
			r.skip(d, "OLD fails before it can be measured")
			continue
		}
		if len(samples) > 0 {
			fig := figure{name: d.figure, label: d.label, format: formatOutage, bound: d.bound}
			change = fig.compare(samples, opts.Tolerance, d.bound.margin(opts.Margin), level)
			if len(samples) < minSamples {
				change.Worse, change.Open = false, d.bound != unbounded
			}
			change.ToTell = (change.ToTell + rounds - 1) / rounds // from samples to pairs
			r.figures = append(r.figures, change)
		}
		switch {
		case d.bound == unbounded, change.Worse:
		case r.Pairs < minFailoverPairs:
			r.whyOpen = fmt.Sprintf("it was measured in %s of runs, but at least %d pairs are needed",
				phrase.Count(r.Pairs, "pair"), minFailoverPairs)
		case len(samples) < minSamples:
			r.whyOpen = fmt.Sprintf("the %s was measured %s, but %d measurements are needed", d.label,
				phrase.Count(len(samples), "time"), minSamples)
			r.futile = r.futile || 2*len(samples) < r.Pairs
		case change.Open:
			r.whyOpen = change.whyOpen()
		default:
			most = max(most, *change.AtMost)
		}
	}
	switch longer := (&comparison{Figures: r.figures}).whatIsWorse(); {
	case longer != "":
		r.Verdict, r.text = worse, "slower failover: "+longer
	case r.whyOpen != "":
		r.Verdict, r.text = tooFew, fmt.Sprintf("failover is undecided: %s (%s)", r.whyOpen,
			r.remedy(opts))
	case len(r.figures) > 0:
		r.Verdict, r.text = noWorse, "failover: "+boundText(most, r.Pairs)
	}
	return r
}

// remedy says what would settle failover.
func (r *failoverResult) remedy(opts Options) string {
	switch {
	case r.futile:
		return "the fault took no effect, or a build was down while it lasted; check " +
			"election_timeout and --op-timeout, or leave the fault out of --faults"
	case r.Pairs >= opts.Pairs:
		return "use more --pairs"
	}
	return "use a larger --budget"
}

// needs is [failoverResult.remedy] as values of flags.
func (r *failoverResult) needs(opts Options) effort {
	switch {
	case r.futile, r.Pairs >= MaxPairs:
		return effort{}
	case r.Pairs >= opts.Pairs:
		return effort{pairs: min(max(2*r.Pairs, minFailoverPairs), MaxPairs)}
	}
	return opts.twiceTheBudget()
}

// skip records why the outage after a disruption is not compared.
func (r *failoverResult) skip(d disruption, why string) {
	r.NotCompared = append(r.NotCompared, d.figure+": "+why)
	r.skipped = append(r.skipped, d.label+": "+why)
}

// samples returns the outages of both builds in each round. If a build did not fail over until the
// fault was healed, its outage is only a lower bound. Two such outages say nothing about which
// build is slower, and are left out.
func (f *failoverPairs) samples(d disruption) (all []sample) {
	for _, p := range f.ended {
		for round := range rounds {
			onOld, onNew := d.outage(p.runs[oldSide], round), d.outage(p.runs[newSide], round)
			if least := min(onOld, onNew); least > 0 && (!d.deposes || least < f.hold) {
				all = append(all, sample{onOld.Seconds(), onNew.Seconds(),
					[]string{p.runs[oldSide].Report.Run.Dir, p.runs[newSide].Report.Run.Dir}})
			}
		}
	}
	return all
}

// roundsLostToOld counts the rounds that only a valid run of NEW measured, since OLD had failed.
func (f *failoverPairs) roundsLostToOld(d disruption) (n int) {
	for _, p := range f.ended {
		onOld, onNew := p.runs[oldSide], p.runs[newSide]
		if onOld.Outcome() != report.RunInvalid || onNew.Outcome() != report.RunValid {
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
		if f.Scenario == scenario && f.Outcome == report.Installed {
			longest = max(longest, f.WriteOutage, shortestOutage)
		}
	}
	return longest
}

func formatOutage(seconds float64) string {
	return time.Duration(seconds * 1e9).Round(time.Millisecond).String()
}

// writeSkipped writes a line for each figure that was not compared.
func (r *failoverResult) writeSkipped(out io.Writer) {
	for _, text := range r.skipped {
		printLine(out, "Not compared: %s.", text)
	}
}
