package campaign

import (
	"math"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/run"
)

func TestAMixDividesTheTimeOfACampaign(t *testing.T) {
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 0))
			atOnce, share, began := 1+rng.IntN(6), 0.2+0.5*rng.Float64(), time.Now()
			var used [2]time.Duration
			source := func(i int) func() (*Job, error) {
				limit := time.Duration(1+rng.IntN(20)) * time.Second
				return func() (*Job, error) {
					if time.Since(began) < time.Duration(i)*10*time.Minute { // the side makes up for this time
						return nil, nil
					}
					return job(limit, func(res run.Result) { used[i] += res.Took }), nil
				}
			}
			mix, main, side := NewMix(1), source(0), source(1)
			mix.SetPart(share / (1 - share))
			c := Campaign{AtOnce: atOnce, Until: began.Add(time.Hour), do: lasting, measure: always}
			_ = c.Run(t.Context(), func() (*Job, error) { return mix.Next(main, side) })
			for i, want := range []float64{1 - share, share} {
				if got := used[i].Hours() / float64(atOnce); math.Abs(got-want) > 0.02 {
					t.Errorf("seed %d: source %d had %.2f of the time, want %.2f", seed, i, got, want)
				}
			}
		})
	}
}
