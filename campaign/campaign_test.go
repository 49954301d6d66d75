package campaign

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
)

// lasting simulates runs that take their time limit plus one second, or end when ctx is done.
func lasting(ctx context.Context, q run.Request) run.Result {
	began := time.Now()
	select {
	case <-ctx.Done():
	case <-time.After(q.Config.TimeLimit + time.Second):
	}
	return run.Result{Checked: checkedAs(check.Valid), Interrupted: ctx.Err() != nil,
		Took: time.Since(began)}
}

func job(limit time.Duration, ended func(run.Result)) *Job {
	spec := run.Spec{Config: config.Config{TimeLimit: limit}}
	return &Job{Request: run.Request{Spec: spec}, Ended: ended}
}

// runAll makes all runs that next returns.
func runAll(t *testing.T, c *Campaign, next func() (*Job, error)) {
	t.Helper()
	if err := c.Run(t.Context(), next); err != nil {
		t.Error(err)
	}
}

func always(int) int { return 100 }

// TestABusyMachineGetsFewerRuns has a machine with capacity for two runs, and then for one. A run
// that ends is replaced at once, without another measurement.
func TestABusyMachineGetsFewerRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		c := Campaign{AtOnce: 4, do: lasting, measure: func(int) int {
			if time.Since(began) < measureInterval {
				return 2
			}
			return 1
		}}
		const each = measureInterval * 3 / 5
		var starts []time.Duration // in runs
		runAll(t, &c, func() (*Job, error) {
			if len(starts) == 8 {
				return nil, nil
			}
			starts = append(starts, time.Since(began)/each)
			return job(each-time.Second, func(run.Result) {}), nil
		})
		if want := []time.Duration{0, 0, 1, 1, 2, 3, 4, 5}; !slices.Equal(starts, want) {
			t.Errorf("runs began at %d, want %d", starts, want)
		}
	})
}

func TestRunsInMemoryIgnoreTheLoad(t *testing.T) {
	cfg := config.Default()
	cfg.Runtime = "fake"
	spec, err := run.Resolve(catalog.Catalog{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		c := Campaign{AtOnce: 3, do: lasting, measure: func(int) int { return 1 }}
		began, runs := time.Now(), 0
		runAll(t, &c, func() (*Job, error) {
			if runs++; runs > 3 {
				return nil, nil
			}
			return &Job{Request: run.Request{Spec: spec}, Ended: func(run.Result) {}}, nil
		})
		if took, one := time.Since(began), cfg.TimeLimit+time.Second; took != one {
			t.Errorf("three runs took %v, want %v, as long as one", took, one)
		}
	})
}

func TestARemoteEngineGetsAClusterForEachCPU(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const cpus = 3
		running, most := 0, 0
		c := Campaign{AtOnce: 100, Until: time.Now().Add(time.Minute)}
		c.do = func(ctx context.Context, q run.Request) run.Result {
			q.Watch(run.Event{RemoteCPUs: cpus})
			return lasting(ctx, q)
		}
		runAll(t, &c, func() (*Job, error) {
			running++
			most = max(most, running)
			return job(20*time.Second, func(run.Result) { running-- }), nil
		})
		if most != cpus {
			t.Errorf("up to %d runs at once, want %d", most, cpus)
		}
	})
}

func TestTheFullestOfMachineAndQuotaCounts(t *testing.T) {
	idle, busy := cpuTimes{busy: 2, idle: 98}, cpuTimes{busy: 99, idle: 1}
	usedUp, spare := timesOfQuota(0.5, time.Second, 2*time.Second),
		timesOfQuota(8, time.Second, time.Second)
	for _, c := range []struct {
		all  []cpuTimes
		want int
	}{{[]cpuTimes{idle, spare}, 4}, {[]cpuTimes{idle, usedUp}, 2}, {[]cpuTimes{busy, spare}, 2}} {
		if load := busiest(c.all); capacityFor(3, load.busy, load.idle) != c.want {
			t.Errorf("%v: the load is %v, want capacity for %d runs", c.all, load, c.want)
		}
	}
}

func TestTheGaugeSeesABusyMachine(t *testing.T) {
	if now := readCPUTimes(); now.busy == 0 || now.idle == 0 {
		t.Fatalf("got %+v", now)
	}
	for _, c := range []struct {
		busy, idle float64 // since the last look
		runs, want int
	}{
		{0, 0, 0, 1}, {0, 0, 3, 4}, {1, 99, 1, 2}, {100, 0, 1, 1}, {60, 40, 1, 1}, {60, 40, 3, 4},
		{80, 20, 3, 4}, {95, 5, 3, 3}, {92, 8, 8, 8}, {100, 0, 3, 2},
	} {
		if got := capacityFor(c.runs, c.busy, c.idle); got != c.want {
			t.Errorf("%d runs, busy %v, idle %v: got %d, want %d", c.runs, c.busy, c.idle, got, c.want)
		}
	}
}

func TestAtOnceLimitsConcurrentRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := Campaign{AtOnce: 3, do: lasting, measure: always}
		began, asked, ended := time.Now(), 0, 0
		runAll(t, &c, func() (*Job, error) {
			if asked == 7 {
				return nil, nil
			}
			asked++
			if running := asked - ended; running > 3 {
				t.Errorf("%d runs are under way", running)
			}
			return job(time.Second, func(run.Result) { ended++ }), nil
		})
		if took := time.Since(began); ended != 7 || took != 6*time.Second {
			t.Errorf("%d runs ended in %v, want 7 in 6s", ended, took)
		}
	})
}

func TestNextMayWaitForResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := Campaign{AtOnce: 4, do: lasting, measure: always}
		runs, failures := 0, 0
		runAll(t, &c, func() (*Job, error) {
			if runs > 0 && failures == 0 || runs == 3 { // replays come once the first has failed
				return nil, nil
			}
			runs++
			return job(time.Second, func(run.Result) { failures++ }), nil
		})
		if runs != 3 || failures != 3 {
			t.Errorf("%d runs, %d results, want 3 of each", runs, failures)
		}
	})
}

func TestNoRunBeginsThatWouldEndTooLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := Campaign{Until: time.Now().Add(10 * time.Second), do: lasting}
		runs := 0
		runAll(t, &c, func() (*Job, error) {
			if !c.Fits(2 * time.Second) {
				return nil, nil
			}
			runs++
			return job(2*time.Second, func(run.Result) {}), nil
		})
		if left := time.Until(c.Until); runs != 3 || left != time.Second {
			t.Errorf("%d runs, %v left, want 3 runs and 1s", runs, left)
		}
	})
}

func TestInterruptedCampaignWaitsForStartedRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancelCause(t.Context())
		time.AfterFunc(5*time.Second, func() { stop(errors.New("enough")) })
		c := Campaign{AtOnce: 2, do: lasting, measure: always}
		whole, cut := 0, 0
		err := c.Run(ctx, func() (*Job, error) {
			j := job(2*time.Second, func(run.Result) { whole++ })
			j.Interrupted = func(run.Result) { cut++ }
			return j, nil
		})
		if whole != 2 || cut != 2 || err != nil {
			t.Errorf("%d runs ended, %d were interrupted, want 2 of each; error %v", whole, cut, err)
		}
	})
}

func TestOneSlowRunDoesNotEndACampaign(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := 0
		c := Campaign{Until: time.Now().Add(5 * time.Minute)}
		c.do = func(ctx context.Context, q run.Request) run.Result {
			if runs == 15 {
				time.Sleep(time.Minute)
			}
			res := lasting(ctx, q)
			if runs == 15 {
				res.Took += time.Minute
			}
			return res
		}
		runAll(t, &c, func() (*Job, error) {
			if !c.Fits(2 * time.Second) {
				return nil, nil
			}
			runs++
			return job(2*time.Second, func(run.Result) {}), nil
		})
		if left := time.Until(c.Until); left > 3*time.Second {
			t.Errorf("%d runs, and %v are left", runs, left)
		}
	})
}

func TestAnErrorEndsACampaignOnceItsRunsHaveEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := Campaign{AtOnce: 3, do: lasting, measure: always}
		wrong, begun, ended := errors.New("no such system"), 0, 0
		err := c.Run(t.Context(), func() (*Job, error) {
			if begun == 2 {
				return nil, wrong
			}
			begun++
			return job(time.Second, func(run.Result) { ended++ }), nil
		})
		if !errors.Is(err, wrong) || begun != 2 || ended != 2 {
			t.Errorf("%d runs began, %d ended, then %v; want 2 and 2, then %v", begun, ended, err, wrong)
		}
	})
}

// A clean run ends soon; one that waits for a node that never comes back does not.
func TestResultsInTheOrderInWhichRunsBegan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := Campaign{AtOnce: 3, InOrder: true, do: lasting,
			measure: always}
		var limits, delivered []time.Duration
		for _, s := range []time.Duration{9, 1, 2, 1} {
			limits = append(limits, s*time.Second)
		}
		begun := 0
		runAll(t, &c, func() (*Job, error) {
			if begun == len(limits) {
				return nil, nil
			}
			limit := limits[begun]
			begun++
			return job(limit, func(run.Result) { delivered = append(delivered, limit) }), nil
		})
		if !slices.Equal(delivered, limits) {
			t.Errorf("got results of %v, want %v", delivered, limits)
		}
	})
}

func TestACampaignGivesUpWhenRunsFailInARow(t *testing.T) {
	gone, runs := errors.New("the program is gone"), 0
	c := Campaign{MaxErrors: 3, do: func(context.Context, run.Request) run.Result {
		if runs == 2 {
			return run.Result{Checked: checkedAs(check.Valid)}
		}
		return run.Result{Failure: gone}
	}}
	err := c.Run(t.Context(), func() (*Job, error) {
		runs++
		return job(0, func(run.Result) {}), nil
	})
	if !errors.Is(err, gone) || runs != 5 {
		t.Errorf("%d runs, then %v; want 5, then %v", runs, err, gone)
	}
}

func TestAPoolGrowsOnceIdleTimeHasPaidForIt(t *testing.T) {
	const cost = 5 * time.Second
	var g poolGrowth
	for i, c := range []struct {
		runs, size int
		want       bool
	}{
		{2, 2, false},
		{1, 2, false}, // a larger pool would not have used this time
		{2, 2, true}, {2, 2, true},
		{3, 3, false}, {3, 3, true},
	} {
		if got := g.allows(c.runs, c.size, 3*time.Second, cost); got != c.want {
			t.Errorf("period %d: got %v, want %v", i+1, got, c.want)
		}
	}
	if !new(poolGrowth).allows(4, 0, 0, 0) {
		t.Error("runs without a pool are limited")
	}
}
