package reproduce

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/confidence"
)

func buildsOf(n int) []history.Build { return []history.Build{{Digest: fmt.Sprint("sha256:", n)}} }

func TestTheBaselineIsTheLowestRateOfAnyBuildThatHasFailed(t *testing.T) {
	for seed := range uint64(500) {
		rng := rand.New(rand.NewPCG(seed, 0))
		r := replay{Plan: &campaign.Plan{History: &history.History{}}}
		var totals [4]confidence.Rate // by build
		for range rng.IntN(8) {
			n := rng.IntN(len(totals))
			m := Measured{Invalid: rng.IntN(3), Valid: rng.IntN(6), OtherBuild: true, Builds: buildsOf(n)}
			r.series = append(r.series, m)
			totals[n].Failed += m.Invalid
			totals[n].Runs += m.Invalid + m.Valid
		}
		r.baseline = r.baselineOf(r.series)
		got := r.baseline.LowestRate()
		isMeasured := got == confidence.Rate{}
		for n, total := range totals {
			hasFailed := total.Failed > 0
			isMeasured = isMeasured || hasFailed && got == total
			if hasFailed && (got.Failed == 0 || got.Share() > total.Share()) {
				t.Errorf("seed %d: the baseline is %v, but a build failed in only %v", seed, got, total)
			}
			r.measured = Measured{OtherBuild: true, Builds: buildsOf(n)}
			if r.hasBug() != hasFailed {
				t.Errorf("seed %d: a build with the rate %v has failed before: %v", seed, total, !hasFailed)
			}
		}
		if !isMeasured {
			t.Errorf("seed %d: the baseline %v is none of the rates %v", seed, got, totals)
		}
	}
}

func TestWhichRateIsTheBaseline(t *testing.T) {
	always, r := Measured{Invalid: 6}, replay{Plan: &campaign.Plan{History: &history.History{}}}
	for _, c := range []struct {
		why  string
		next Measured
		want string
	}{
		{"replays of one build add up", Measured{Invalid: 1, Valid: 1}, "7 of 8"},
		{"those of another cut do not", Measured{Invalid: 9, Until: 1}, "6 of 6"},
		{"the plan does not fail on this machine", Measured{Valid: 20}, "0 of 0"},
		{"another system file may avoid the bug", Measured{Valid: 20, OtherSystem: true}, "6 of 6"},
		{"a failed attempt at a fix is no sign of a lower rate",
			Measured{Invalid: 1, OtherBuild: true, Builds: buildsOf(1)}, "6 of 6"},
	} {
		if got := r.baselineOf([]Measured{always, c.next}).LowestRate().String(); got != c.want {
			t.Errorf("%s: got %s, want %s", c.why, got, c.want)
		}
	}
}
