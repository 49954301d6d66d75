package reproduce

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// baseline is what earlier replays have shown, and what a fix is proved against.
type baseline struct {
	ledger.Record
	// like is the measurement whose conditions the runs of a fix repeat.
	like Measured
	// shown is the rate that explains Needed, and name says on which build it was measured.
	shown confidence.Rate
	name  string
}

// baselineOf reads measurements into a ledger. A rate holds only for one length of the plan, so it
// takes the length for which a fix needs the most passes.
func (r *replay) baselineOf(series []Measured) (best baseline) {
	series = onThisMachine(series)
	failed := slices.DeleteFunc(slices.Clone(series), func(m Measured) bool { return m.Invalid == 0 })
	slices.SortStableFunc(failed,
		func(a, b Measured) int { return cmp.Compare(a.counts().Share(), b.counts().Share()) })
	if r.Failed() {
		best.FailedOn = r.inputsOf(Measured{})
	}
	saved := best.Record
	for _, like := range failed {
		var runs ledger.Round
		for _, m := range series {
			source := ledger.Uncounted
			if m.Until == like.Until {
				source = ledger.Plan
			}
			runs.AddRate(source, r.inputsOf(m), m.counts())
		}
		if record := saved.WithEachBuild(runs); record.Needed > best.Needed {
			best = baseline{record, like, record.LowestRate(), "the original build"}
		}
	}
	if slices.ContainsFunc(failed, func(m Measured) bool { return m.OtherBuild }) {
		best.name = "an earlier build"
	}
	if best.shown.PassesNeeded() > best.Needed { // that build was only lucky
		best.shown, best.name = best.Rate, "the code before"
	}
	return best
}

// onThisMachine drops the measurements of the original build that later passes have outweighed. The
// plan may not fail on this machine at all.
func onThisMachine(series []Measured) (all []Measured) {
	for _, m := range series {
		isOriginal := func(o Measured) bool { return !o.OtherBuild && o.OtherSystem == m.OtherSystem }
		runs := 0
		for _, o := range all {
			if isOriginal(o) {
				runs += o.counts().Runs
			}
		}
		if isOriginal(m) && m.Invalid == 0 && runs <= m.Valid {
			all = slices.DeleteFunc(all, isOriginal)
		}
		all = append(all, m)
	}
	return all
}

// inputsOf returns what a measurement has tested, or nil if its build is not known.
func (r *replay) inputsOf(m Measured) ledger.Inputs {
	inputs := ledger.InputsOf(m.Builds)
	if !m.OtherBuild {
		inputs = ledger.InputsOf(r.History.Header.Builds)
		if inputs == nil {
			inputs = ledger.InputsOf([]history.Build{{Digest: "original"}})
		}
	}
	if inputs == nil {
		return nil
	}
	return append(inputs,
		runfacts.Input{Kind: runfacts.SystemFile, Digest: strconv.FormatBool(m.OtherSystem)})
}

// status returns what the runs of this replay prove.
func (r *replay) status() ledger.Status {
	var round ledger.Round
	round.AddRate(ledger.Plan, r.inputsOf(r.measured), r.measured.counts())
	return r.baseline.Status(round, "")
}

// hasBug reports whether the build of this replay has shown the failure before.
func (r *replay) hasBug() bool { return r.baseline.FailedOn.IncludeBuild(r.inputsOf(r.measured)) }
