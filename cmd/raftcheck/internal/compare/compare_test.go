package compare

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
)

// runsOf returns n runs with a latency of about p50, of which broken ones broke a promise.
func runsOf(rng *rand.Rand, n, broken int, p50 time.Duration) (runs []run.Result) {
	for i := range n {
		rep := &report.Report{Verdict: check.Valid, Properties: []check.Result{
			{Property: "it tells the truth", Validity: check.Valid}}}
		rep.Figures.Rate = 1000
		rep.Figures.Total.P50 = time.Duration(float64(p50) * (0.9 + 0.2*rng.Float64()))
		if i < broken {
			rep.Verdict, rep.Properties[0].Validity = check.Invalid, check.Invalid
		}
		runs = append(runs, run.Result{Verdict: rep.Verdict, Report: rep})
	}
	return runs
}

func TestComparisonText(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		why                   string
		n, oldBroke, newBroke int
		old, new              time.Duration
		want                  int
		says                  string
	}{
		{"the same", 8, 0, 0, ms, ms, exit.Valid, "NEW is no worse"},
		{"quicker", 8, 0, 0, 2 * ms, ms, exit.Valid, "NEW is no worse"},
		{"slower, within the tolerance", 8, 0, 0, ms, ms * 105 / 100, exit.Valid, "NEW is no worse"},
		{"twice as slow", 8, 0, 0, ms, 2 * ms, exit.Invalid, "latency, median from 1"},
		{"twice as slow, but two runs are too few", 2, 0, 0, ms, 2 * ms, exit.Unknown,
			"at least 6 are needed"},
		{"one proof", 2, 0, 1, ms, ms, exit.Invalid, "in 1 of 2 runs (OLD: 0 of 2)"},
		{"both break it, and about as often", 8, 3, 4, ms, ms, exit.Valid, "in 3 of 8"},
		{"it breaks far more often", 8, 1, 8, ms, ms, exit.Invalid, "in 8 of 8 runs (OLD: 1 of 8)"},
	} {
		rng := rand.New(rand.NewPCG(5, 6))
		r := (&comparer{opts: Options{Tolerance: 0.1}, runs: [2][]run.Result{
			runsOf(rng, c.n, c.oldBroke, c.old), runsOf(rng, c.n, c.newBroke, c.new),
		}}).result()
		var text bytes.Buffer
		r.writeText(&text)
		if r.exitCode() != c.want || !strings.Contains(text.String(), c.says) {
			t.Errorf("%s: exit code %d, want %d and %q in\n%s", c.why, r.exitCode(), c.want, c.says, &text)
		}
	}
}

func TestComparisonIgnoresRunsWithoutVerdict(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 8))
	c := &comparer{runs: [2][]run.Result{runsOf(rng, 8, 0, 1), runsOf(rng, 8, 0, 1)}}
	for i := range c.runs[1] {
		c.runs[1][i] = run.Result{Failure: errors.New("no luck")}
	}
	if r := c.result(); r.Pairs != 0 || r.Undecided != 8 || r.exitCode() != exit.Unknown ||
		!c.failed() {
		t.Errorf("got %+v, want no pair and no answer", r)
	}
}

// TestComparisonFiguresAreConsistent has pairs whose medians differ from the medians of their
// changes.
func TestComparisonFiguresAreConsistent(t *testing.T) {
	c := &comparer{opts: Options{Tolerance: 0.1}}
	for _, p := range [][2]time.Duration{{100, 95}, {200, 214}, {835, 890}, {840, 831}, {900, 963},
		{910, 900}, {50, 53}} {
		for i, ms := range p {
			rep := &report.Report{}
			rep.Figures.Total.P50 = ms * time.Millisecond
			c.runs[i] = append(c.runs[i], run.Result{Verdict: check.Valid, Report: rep})
		}
	}
	var text bytes.Buffer
	c.result().writeText(&text)
	if line := regexp.MustCompile(`latency, median +835ms +(\S+) +(\S+) %`).FindStringSubmatch(
		text.String()); line == nil {
		t.Errorf("no median in\n%s", &text)
	} else if is, err := time.ParseDuration(line[1]); err != nil ||
		fmt.Sprintf("%+.1f", 100*(is.Seconds()/0.835-1)) != line[2] {
		t.Errorf("from 835ms to %s is reported as %s %%, %v", line[1], line[2], err)
	}
}

func TestComparisonEndsWhenTheAnswerIsClear(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		why      string
		broken   int
		old, new time.Duration
		want     bool
	}{
		{"the same", 0, ms, ms, true},
		{"NEW may be slower", 0, ms, 2 * ms, false},
		{"both break a promise, and one of them may do so more often", 1, ms, ms, false},
	} {
		rng := rand.New(rand.NewPCG(3, 4))
		all := comparer{opts: Options{Tolerance: 0.1, Pairs: 8}, runs: [2][]run.Result{
			runsOf(rng, enoughPairs, c.broken, c.old), runsOf(rng, enoughPairs, c.broken, c.new)}}
		if got := all.isSettled(); got != c.want {
			t.Errorf("%s: settled is %v", c.why, got)
		}
	}
}

// TestFailureOfBothBuildsIsNotBlamedOnNew has OLD fail on the plan when it runs again.
func TestFailureOfBothBuildsIsNotBlamedOnNew(t *testing.T) {
	rng := rand.New(rand.NewPCG(9, 9))
	for _, broken := range []int{0, 1} {
		c := &comparer{opts: Options{Pairs: 8},
			runs: [2][]run.Result{runsOf(rng, 1, 0, 1), runsOf(rng, 1, 1, 1)}}
		if c.isProven() {
			t.Error("one run of OLD is proof")
		}
		c.extraRuns = runsOf(rng, proofRuns, broken, 1)
		if got := c.isProven(); got != (broken == 0) {
			t.Errorf("OLD broke it %d times in further runs: proven is %v", broken, got)
		}
	}
}

// TestComparisonMakesTheRunsItNeeds finishes runs whenever no other run can start.
func TestComparisonMakesTheRunsItNeeds(t *testing.T) {
	for _, c := range []struct {
		why       string
		broken    int // runs of NEW, the first ones
		want      string
		wantEarly bool
	}{
		{"nothing is wrong", 0, strings.Repeat("OLD NEW ", enoughPairs), true},
		{"only NEW breaks a promise", 1, "OLD NEW OLD OLD ", true},
	} {
		cfg := config.Default()
		cfg.Runtime, cfg.Faults = "fake", []string{"none"}
		x := &comparer{env: run.Env{Stderr: io.Discard}, opts: Options{Tolerance: 0.1, Pairs: 8},
			sides: [2]build{{cfg: cfg}, {cfg: cfg}}}
		rng := rand.New(rand.NewPCG(1, 2))
		got, ran := "", [2]int{}
		for {
			var inProgress []func()
			for {
				begun := x.begun
				job, err := x.next()
				if err != nil {
					t.Fatal(err)
				}
				if job == nil {
					break
				}
				side := 0
				if x.begun > begun {
					side = begun % 2
				}
				broken := 0
				if side == 1 && ran[1] < c.broken {
					broken = 1
				}
				ran[side]++
				got += sideNames[side] + " "
				res := runsOf(rng, 1, broken, time.Millisecond)[0]
				inProgress = append(inProgress, func() { job.Ended(res) })
			}
			if len(inProgress) == 0 {
				break
			}
			for _, end := range inProgress {
				end()
			}
		}
		if got != c.want || x.early != c.wantEarly {
			t.Errorf("%s: ran %s, early is %v; want %s", c.why, got, x.early, c.want)
		}
	}
}

// TestFailureCountsWhereItIsASymptom has stale reads in both builds. In NEW they come with lost
// updates, which name the failure.
func TestFailureCountsWhereItIsASymptom(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	c := &comparer{runs: [2][]run.Result{runsOf(rng, 1, 1, 1), runsOf(rng, 1, 1, 1)}}
	c.runs[0][0].Report.Properties[0].Findings = []check.Finding{{Class: "stale read"}}
	c.runs[1][0].Report.Properties[0].Findings = []check.Finding{{Class: "stale read"},
		{Class: "lost update"}}
	var got []string
	for _, f := range c.result().Failures {
		got = append(got, fmt.Sprintf("%s %d %d", f.Name, f.OldShown, f.NewShown))
	}
	if got, want := strings.Join(got, ", "), "lost update 0 1, stale read 1 1"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestBudgetEndsTheComparison has a budget with time for a number of runs.
func TestBudgetEndsTheComparison(t *testing.T) {
	for _, c := range []struct {
		why                 string
		pairs, runs, broken int
		want                int
		says                []string
	}{
		{"too few pairs are no pass", 20, 6, 0, exit.Unknown,
			[]string{"left time for 3 of 20 pairs", "needed; use a larger --budget"}},
		{"half a pair does not count", 20, 7, 0, exit.Unknown, []string{"for 3 of 20 pairs"}},
		{"more time alone would not help", 3, 2, 0, exit.Unknown, []string{"--pairs 6, and a larger"}},
		{"enough pairs decide", 20, 16, 0, exit.Valid, []string{"no worse", "for 8 of 20 pairs"}},
		{"a broken promise counts without extra runs", 20, 2, 1, exit.Invalid,
			[]string{"(OLD: 0 of 1)", "for 1 of 20 pairs"}},
		{"the last pair just fits", 8, 16, 0, exit.Valid, nil},
	} {
		cfg := config.Default()
		cfg.Runtime, cfg.Faults = "fake", []string{"none"}
		made := 0
		x := &comparer{env: run.Env{Stderr: io.Discard}, sides: [2]build{{cfg: cfg}, {cfg: cfg}},
			opts: Options{Tolerance: 0.1, Pairs: c.pairs, AllPairs: true, Budget: time.Hour},
			fits: func(time.Duration) bool { return made < c.runs }}
		rng := rand.New(rand.NewPCG(1, 2))
		for ; ; made++ {
			job, err := x.next()
			if err != nil {
				t.Fatal(err)
			}
			if job == nil {
				break
			}
			job.Ended(runsOf(rng, 1, c.broken*(made%2), time.Millisecond)[0])
		}
		var text strings.Builder
		r := x.result()
		r.writeText(&text)
		if made != c.runs || r.exitCode() != c.want || r.OutOfBudget != (c.says != nil) {
			t.Errorf("%s: %d runs and exit code %d, want %d and %d\n%s", c.why, made, r.exitCode(),
				c.runs, c.want, &text)
		}
		for _, want := range c.says {
			if !strings.Contains(text.String(), want) {
				t.Errorf("%s: want %q in\n%s", c.why, want, &text)
			}
		}
	}
}
