package compare

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/runtest"
)

// builds says what happens in a run of OLD or NEW.
type builds func(side int, q run.Request) runtest.Run

// simulation is a comparison whose runs are made up, by default one at a time.
type simulation struct {
	builds   builds
	opts     Options
	known    knownissue.Issues
	coverage run.CoverageFunc
	// cluster changes what failover is planned for. It may be nil.
	cluster func(*run.Spec)
	// firstDelay is added to the duration that the first run reports.
	firstDelay time.Duration
	// firstDir is the directory that the first run reports.
	firstDir string
	// hasAPI says that the store has its own requests as well as keys.
	hasAPI bool
	// regressionFile is the text of a regression file, or "".
	regressionFile string
	// replace may be set to give another result for the nth run, counted from 1.
	replace func(ctx context.Context, n int) (_ run.Result, ok bool)

	mu sync.Mutex // guards made, and serializes the calls of builds
	// made counts the runs of each build.
	made [2]int
	// took is the duration of the latest gate.
	took time.Duration
}

func simulationOf(b builds) *simulation {
	return &simulation{builds: b, opts: Options{Budget: time.Hour, MaxPairs: DefaultPairs,
		Tolerance: DefaultTolerance, Margin: DefaultMargin,
		FlagChanged: func(string) bool { return false }}}
}

func (s *simulation) env() run.Env {
	simulate := func(ctx context.Context, q run.Request) run.Result {
		q.Coverage = s.coverage
		side := newSide
		if q.Config.Image == "old" && q.Config.UpgradeTo == "" {
			side = oldSide
		}
		s.mu.Lock()
		s.made[side]++
		n, script := s.made[oldSide]+s.made[newSide], s.builds(side, q)
		s.mu.Unlock()
		if s.replace != nil {
			if res, ok := s.replace(ctx, n); ok {
				return res
			}
		}
		res := script.Simulate(ctx, q)
		if res.Report != nil {
			res.Report.Run.Workload = q.Config.Workload
		}
		if n == 1 {
			res.Took += s.firstDelay
			res.Dir = s.firstDir
		}
		return res
	}
	return run.Env{Stderr: io.Discard, Known: s.known, Simulate: simulate}
}

func testBuilds() (sides [2]build) {
	for side, image := range []string{"old", "new"} {
		cfg := explore.Defaults(config.Default())
		cfg.Runtime, cfg.Image, cfg.Faults = "fake", image, []string{"kill", "partition-leader"}
		sides[side] = build{name: image, cfg: cfg}
	}
	return sides
}

// request skips the checks of settings, which would take most of the time of a simulation.
func (s *simulation) request(in run.Plan) (run.Request, error) {
	spec, err := resolved()
	spec.Config, spec.Schedule = in.Config, in.Schedule
	return s.env().RequestFor(spec), err
}

var resolved = sync.OnceValues(func() (run.Spec, error) {
	return run.Resolve(catalog.Catalog{}, testBuilds()[newSide].cfg)
})

func (s *simulation) specs(t *testing.T) [2]run.Spec {
	t.Helper()
	spec, err := resolved()
	if err != nil {
		t.Fatal(err)
	}
	if s.cluster != nil {
		s.cluster(&spec)
	}
	return [2]run.Spec{spec, spec}
}

// plan plans the pairs that prepare would.
func (s *simulation) plan(t *testing.T, g *gate) {
	t.Helper()
	g.planFailover(s.specs(t))
	if s.hasAPI {
		g.workloads = []*workloadPairs{{name: api.Workload, inBoth: true}}
	}
}

// gate runs a release gate.
func (s *simulation) gate(t *testing.T) (a *comparison) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s.opts.Search = true
		g := newGate(s.env(), testBuilds(), s.opts)
		space, err := explore.SpaceOf(g.env.Catalog, g.sides[newSide].cfg, g.isSetByUser)
		if err != nil {
			t.Fatal(err)
		}
		plan := &nemesis.Schedule{Steps: []nemesis.Step{{Fault: "kill", At: time.Second}}}
		g.search.Generate = func(n int) run.Plan {
			cfg := space.Base
			cfg.Seed = uint64(n)
			return run.Plan{Config: cfg, Schedule: plan}
		}
		if s.hasAPI {
			space.Workloads, g.upgrades.isPaired = append(space.Workloads, api.Workload), true
		}
		g.search.Space, g.search.Request, g.search.Known = space, s.request, s.known
		s.coverage = g.env.Coverage
		g.search.Scenarios.TimeShare, g.campaign.AtOnce = 0, max(s.opts.Jobs, 1)
		s.plan(t, g)
		if s.regressionFile != "" {
			path := filepath.Join(t.TempDir(), "file.yaml")
			err := os.WriteFile(path, []byte(s.regressionFile), 0o644)
			if err := errors.Join(err, g.readRegression(path)); err != nil {
				t.Fatal(err)
			}
		}
		began := time.Now()
		if err := g.run(t.Context()); err != nil {
			t.Fatal(err)
		}
		a, s.took = g.evaluate(false), time.Since(began)
		g.removeMeasuredRuns(a)
		a.Coverage = g.coverage.save(t.TempDir())
	})
	return a
}

// plain runs a comparison without a search.
func (s *simulation) plain(t *testing.T) (r *comparison) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s.opts.Search = false
		c := newGate(s.env(), testBuilds(), s.opts)
		c.search.Request, c.search.Known, c.campaign.AtOnce = s.request, s.known, 1
		s.plan(t, c)
		if err := c.runPlain(t.Context()); err != nil {
			t.Fatal(err)
		}
		r = c.evaluate(false)
	})
	return r
}

// situation is two builds whose latency varies from run to run with a standard deviation of 20 %.
// Their outages vary by 10 % from run to run, and by 40 % from fault to fault.
type situation struct {
	name string
	// rates are the shares of the runs with faults that fail on OLD and on NEW.
	rates [2]float64
	// slower and longer are how much latency and failover time NEW adds: 1 is twice as much.
	slower, longer float64
	// known lists the failure as a known issue, and plain compares without a search.
	known, plain bool
	// others are further failures, which occur independently at the same rates.
	others []string
	// The limits are shares of all comparisons, in percent; 0 is no limit.
	clearedAtLeast, clearedAtMost, blamedAtLeast, blamedAtMost int
}

func (s situation) builds(rng *rand.Rand) builds {
	return func(side int, q run.Request) (r runtest.Run) {
		noisy := func(d time.Duration) time.Duration {
			return time.Duration(float64(d) * (1 + float64(side)*s.slower) * math.Exp(0.2*rng.NormFloat64()))
		}
		r.Latency, r.SlowLatency = noisy(time.Millisecond), noisy(10*time.Millisecond)
		usual := float64(time.Second) * math.Exp(0.1*rng.NormFloat64())
		r.Outage = func(step nemesis.Step) time.Duration {
			outage := usual * math.Exp(0.4*rng.NormFloat64())
			if step.Target == nemesis.Leader {
				outage *= 1 + float64(side)*s.longer
			}
			return time.Duration(outage)
		}
		for _, name := range append([]string{"stale read"}, s.others...) {
			if (q.Schedule != nil || s.plain) && rng.Float64() < s.rates[side] {
				r.Findings = append(r.Findings, name)
			}
		}
		return r
	}
}

// comparisons is how often each situation is simulated.
const comparisons = 200

// percentages returns how often the comparisons of a situation have each verdict.
func (s situation) percentages(t *testing.T) map[string]float64 {
	t.Helper()
	percent := map[string]float64{}
	for seed := range uint64(comparisons) {
		sim := simulationOf(s.builds(rand.New(rand.NewPCG(seed, 1))))
		if s.known {
			sim.known = knownStaleRead(t)
		}
		if s.plain {
			percent[sim.plain(t).Verdict] += 100.0 / comparisons
		} else {
			percent[sim.gate(t).Verdict] += 100.0 / comparisons
		}
	}
	return percent
}

func knownStaleRead(t *testing.T) knownissue.Issues {
	t.Helper()
	return readKnown(t, "  - name: ticket 1\n    finding: stale read\n    until: 2999-01-01\n")
}

// readKnown returns the known issues of a file with these entries.
func readKnown(t *testing.T, entries string) knownissue.Issues {
	t.Helper()
	path := filepath.Join(t.TempDir(), "known.yaml")
	if err := os.WriteFile(path, []byte("known:\n"+entries), 0o644); err != nil {
		t.Fatal(err)
	}
	issues, err := knownissue.Read(path, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	return issues
}

// TestSimulatedComparisons measures the error rates of comparisons that have an hour, and checks
// the table in the manual.
func TestSimulatedComparisons(t *testing.T) {
	testenv.SkipUnlessLong(t)
	// The heap is tiny, so collecting it at the usual pace would take a quarter of the time.
	usual := debug.SetGCPercent(1000)
	t.Cleanup(func() { debug.SetGCPercent(usual) })
	manual, err := os.ReadFile("../../docs/reference/RELEASE_GATE.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []situation{
		{name: "failure rate 2 → 20 %", rates: [2]float64{0.02, 0.2}, clearedAtMost: 5},
		{name: "failure rate 5 → 50 %", rates: [2]float64{0.05, 0.5}, clearedAtMost: 5},
		{name: "failure rate 10 → 40 %", rates: [2]float64{0.1, 0.4}, clearedAtMost: 5},
		{name: "failure rate 30 → 90 %", rates: [2]float64{0.3, 0.9}, clearedAtMost: 5},
		{name: "failure rate 10 → 20 %", rates: [2]float64{0.1, 0.2}},
		{name: "a new failure in 20 % of runs", rates: [2]float64{0, 0.2}, blamedAtLeast: 95},
		{name: "a new failure in 2 % of runs", rates: [2]float64{0, 0.02}},
		{name: "50 % more latency", slower: 0.5, clearedAtMost: 5},
		{name: "25 % more latency", slower: 0.25, clearedAtMost: 5},
		{name: "10 % more latency", slower: 0.1, blamedAtMost: 5},
		{name: "three times the failover time", longer: 2, clearedAtMost: 5},
		{name: "twice the failover time", longer: 1, clearedAtMost: 5},
		{name: "50 % more failover time", longer: 0.5},
		{name: "equal builds without failures", clearedAtLeast: 90, blamedAtMost: 5},
		{name: "equal builds with a known issue in 20 % of runs", rates: [2]float64{0.2, 0.2},
			known: true, clearedAtLeast: 90, blamedAtMost: 5},
		{name: "equal builds with an unlisted failure in 20 % of runs", rates: [2]float64{0.2, 0.2},
			blamedAtMost: 5},
		{name: "equal builds with an unlisted failure in 2 % of runs", rates: [2]float64{0.02, 0.02},
			blamedAtMost: 5},
		{name: "equal builds with four unlisted failures, each in 50 % of runs",
			rates: [2]float64{0.5, 0.5}, others: []string{"odd", "strange", "weird"}, blamedAtMost: 5},
		{name: "without `--search`: three times the failover time", plain: true, longer: 2,
			clearedAtMost: 5},
		{name: "without `--search`: equal builds without failures", plain: true, clearedAtLeast: 90,
			blamedAtMost: 5},
		{name: "without `--search`: equal builds that fail in 10 % of runs", plain: true,
			rates: [2]float64{0.1, 0.1}, blamedAtMost: 5},
		{name: "without `--search`: equal builds that fail in 50 % of runs", plain: true,
			rates: [2]float64{0.5, 0.5}, blamedAtMost: 5},
	} {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			percent := s.percentages(t)
			row := fmt.Sprintf("| %s | %.1f %% | %.1f %% | %.1f %% |", s.name, percent[noWorse],
				percent[tooFew], percent[worse])
			within := func(x float64, least, most int) bool {
				return x >= float64(least) && (most == 0 || x <= float64(most))
			}
			if !within(percent[noWorse], s.clearedAtLeast, s.clearedAtMost) ||
				!within(percent[worse], s.blamedAtLeast, s.blamedAtMost) {
				t.Errorf("outside the limits: %s", row)
			}
			if !strings.Contains(string(manual), row) {
				t.Errorf("docs/reference/RELEASE_GATE.md lacks the row\n%s", row)
			}
		})
	}
}
