package replays

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

var staleRead = cause.ParseID("stale read")

// onOriginal returns replays of the saved run's build.
func onOriginal(failed, runs int) Runs {
	return Runs{Target: failure.Named(staleRead), Rate: confidence.Rate{Failed: failed, Runs: runs}}
}

// onBuild returns replays of the nth other build.
func onBuild(n, failed, runs int) Runs {
	r := onOriginal(failed, runs)
	r.OtherBuild, r.Builds = true, []history.Build{{Digest: fmt.Sprint("sha256:", n)}}
	return r
}

func hasBug(b Book, runs Runs) bool {
	return b.Baseline(runs).FailedOn.IncludeBuild(b.InputsOf(runs))
}

func TestTheBaselineIsTheLowestRateOfAnyBuildThatHasFailed(t *testing.T) {
	for seed := range uint64(500) {
		rng, b := rand.New(rand.NewPCG(seed, 0)), Book{}
		var totals [4]confidence.Rate // by build
		for range rng.IntN(8) {
			n, failed := rng.IntN(len(totals)), rng.IntN(3)
			runs := onBuild(n, failed, failed+rng.IntN(6))
			b, totals[n] = b.With(runs), totals[n].Plus(runs.Rate)
		}
		got := b.Baseline(Runs{}).LowestRate()
		isMeasured := got == confidence.Rate{}
		for n, total := range totals {
			hasFailed := total.Failed > 0
			isMeasured = isMeasured || hasFailed && got == total
			if hasFailed && (got.Failed == 0 || got.Share() > total.Share()) {
				t.Errorf("seed %d: the baseline is %v, but a build failed in only %v", seed, got, total)
			}
			if hasBug(b, onBuild(n, 0, 0)) != hasFailed {
				t.Errorf("seed %d: a build with the rate %v has failed before: %v", seed, total, !hasFailed)
			}
		}
		if !isMeasured {
			t.Errorf("seed %d: the baseline %v is none of the rates %v", seed, got, totals)
		}
	}
}

func TestWhichRateIsTheBaseline(t *testing.T) {
	cut, otherSystem, story := onOriginal(9, 9), onOriginal(0, 20), onOriginal(1, 9)
	cut.Until, otherSystem.OtherSystem, story.Story = 1, true, true
	for _, c := range []struct {
		why      string
		next     Runs
		want     string
		relapsed bool
	}{
		{"replays of one build add up", onOriginal(1, 2), "7 of 8", false},
		{"those of another cut do not", cut, "6 of 6", false},
		{"those of a story do not", story, "6 of 6", false},
		{"the plan does not fail on this machine", onOriginal(0, 20), "0 of 0", false},
		{"another system file may avoid the bug", otherSystem, "6 of 6", false},
		{"a failed attempt at a fix is no sign of a lower rate", onBuild(1, 1, 1), "6 of 6", false},
		{"one that has passed first is", onBuild(1, 1, 3), "1 of 3", true},
	} {
		r := NewBook(staleRead, nil).With(onOriginal(6, 6)).With(c.next).Baseline(Runs{})
		if got := r.LowestRate().String(); got != c.want || r.Relapsed != c.relapsed {
			t.Errorf("%s: got %s and a relapse: %t, want %s", c.why, got, r.Relapsed, c.want)
		}
	}
}

func TestARunOfANightBeginsWithTheRecordOfItsPlan(t *testing.T) {
	var first, second ledger.Round
	first.AddRate(ledger.Plan, ledger.InputsOf(onBuild(1, 0, 0).Builds), onOriginal(7, 10).Rate)
	second.AddRate(ledger.Plan, ledger.InputsOf(onBuild(2, 0, 0).Builds), onOriginal(0, 4).Rate)
	tonight := onOriginal(1, 1)
	tonight.Earlier = ledger.Record{}.With(first, "").With(second, "")
	b := NewBook(staleRead, nil).With(tonight)
	if r := b.Baseline(Runs{}); r.Rate.String() != "8 of 11" || r.Needed != 7 || r.Passed != 0 ||
		!hasBug(b, onBuild(1, 0, 0)) || hasBug(b, onBuild(2, 0, 0)) {
		t.Errorf("got %+v, want the rate and the bad build of the first night, and no passes", r)
	}
}
