package reproduce

import (
	"path/filepath"

	"github.com/raftcheck/raftcheck/campaign/replays"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// placeOfBook returns where the earlier replays of the failure are recorded.
func (r *replay) placeOfBook(saved *store.Run) replays.Place {
	return replays.Place{Run: saved, Builds: r.History.Header.Builds, Name: r.Target.Name,
		Copy:       filepath.Join(r.Options.Store, "replays", r.Name(saved)+".json"),
		IsReadOnly: saved.Packed() || r.OnlyHistory,
		FormerName: r.FormerName(), IsOnlyFailure: r.IsOnlyFailure()}
}

// baselineRate returns the rate that explains how many passes a fix needs, and says on which build
// it was measured.
func (r *replay) baselineRate() (rate confidence.Rate, name string) {
	switch rate = r.baseline.LowestRate(); {
	case rate.PassesNeeded() > r.baseline.Needed: // that build was only lucky
		return r.baseline.Rate, "the code before"
	case r.book.InputsOf(replays.Runs{}).IncludeBuild(r.baseline.FailedOn):
		return rate, "the original build"
	}
	return rate, "an earlier build"
}

// status returns what the runs of this replay prove.
func (r *replay) status() ledger.Status {
	var round ledger.Round
	round.AddRate(ledger.Plan, r.book.InputsOf(r.measured), r.measured.Rate)
	return r.baseline.Status(round, "")
}

// hasBug reports whether the build of this replay has shown the failure before.
func (r *replay) hasBug() bool {
	return r.baseline.FailedOn.IncludeBuild(r.book.InputsOf(r.measured))
}
