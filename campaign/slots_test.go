package campaign

import (
	"context"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/run"
)

// splitWithoutLoad is [Split] on a machine whose load limits nothing.
func splitWithoutLoad(t *testing.T, atOnce int, part float64) (first, second context.Context) {
	t.Helper()
	a, b := Split(atOnce, part/(1-part))
	a.measure, a.capacity = always, always(0)
	return a.Context(t.Context()), b.Context(t.Context())
}

func TestCampaignsSideBySideShareTheSlots(t *testing.T) {
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 0))
			atOnce, part := 1+rng.IntN(6), 0.2+0.3*rng.Float64()
			first, second := splitWithoutLoad(t, atOnce, part)
			began := time.Now()
			var running atomic.Int64
			var used [2]time.Duration
			var all sync.WaitGroup
			for i, ctx := range []context.Context{first, second} {
				c := Campaign{AtOnce: atOnce, Until: began.Add(time.Hour)}
				c.do = func(ctx context.Context, q run.Request) run.Result {
					if n := running.Add(1); n > int64(atOnce) {
						t.Errorf("seed %d: %d runs at once, want at most %d", seed, n, atOnce)
					}
					defer running.Add(-1)
					return lasting(ctx, q)
				}
				limit, delay := time.Duration(1+rng.IntN(20))*time.Second, time.Duration(i)*10*time.Minute
				all.Go(func() {
					time.Sleep(delay) // the second makes up for this time
					_ = c.Run(ctx, func() (*Job, error) {
						return job(limit, func(res run.Result) { used[i] += res.Took }), nil
					})
				})
			}
			all.Wait()
			total := float64(atOnce) * time.Hour.Seconds()
			for i, want := range []float64{1 - part, part} {
				if got := used[i].Seconds() / total; math.Abs(got-want) > 0.02 {
					t.Errorf("seed %d: campaign %d had %.2f of the time, want %.2f", seed, i, got, want)
				}
			}
		})
	}
}

func TestACampaignThatWaitsForASlotCanBeInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first, second := splitWithoutLoad(t, 1, 0.5)
		var all sync.WaitGroup
		defer all.Wait()
		all.Go(func() {
			c := Campaign{Until: time.Now().Add(time.Hour), do: lasting}
			_ = c.Run(first, func() (*Job, error) { return job(time.Hour, func(run.Result) {}), nil })
		})
		synctest.Wait()
		ctx, cancel := context.WithTimeout(second, time.Minute)
		defer cancel()
		began := time.Now()
		err := new(Campaign).Run(ctx, func() (*Job, error) {
			t.Error("it got a slot")
			return nil, nil
		})
		if took := time.Since(began); took != time.Minute || err != nil {
			t.Errorf("it returned %v after %v", err, took)
		}
	})
}
