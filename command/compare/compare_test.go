package compare

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/runtest"
)

// always returns builds whose runs are all alike.
func always(onOld, onNew runtest.Run) builds {
	return func(side int, _ run.Request) runtest.Run { return [2]runtest.Run{onOld, onNew}[side] }
}

func TestComparisonWithoutSearch(t *testing.T) {
	taking := func(ms float64) runtest.Run { return runtest.Run{Latency: time.Duration(ms * 1e6)} }
	valid, stale := showing(), showing("stale read")
	for _, c := range []struct {
		why    string
		builds builds
		pairs  int // 0 leaves their number to the comparison
		budget time.Duration
		want   int
		runs   int // of NEW
		says   string
	}{
		{"the same", always(valid, valid), 0, 0, exit.Valid, 10, "NEW is no worse"},
		{"quicker", always(taking(2), taking(1)), 0, 0, exit.Valid, 10, "NEW is no worse"},
		{"slower, within the tolerance", always(taking(1), taking(1.05)), 0, 0, exit.Valid, 10,
			"NEW is no worse"},
		{"twice as slow", always(taking(1), taking(2)), 0, 0, exit.Invalid, 10,
			"median latency went from 1"},
		{"two pairs are too few", always(taking(1), taking(2)), 2, 0, exit.Unknown, 2, "are needed"},
		{"only NEW fails", always(valid, stale), 0, 0, exit.Invalid, 6, "6 of 6 runs, OLD in 0 of 6"},
		{"both fail", always(stale, stale), 0, 0, exit.Valid, 23, "NEW is no worse"},
		{"one failure is no proof, and no clearance", firstOnNew(stale, always(valid, valid)), 0, 0,
			exit.Unknown, 10 + maxReplays, "may be a regression"},
		{"runs without a verdict", always(valid, runtest.Run{Undecided: "no time"}), 0, 0, exit.Unknown,
			8, "it was measured in 0 pairs"},
		{"half a pair does not count", always(valid, valid), 20, 99 * time.Second, exit.Unknown, 4,
			"for 3 of 20 pairs"},
		{"enough pairs decide", always(valid, valid), 20, 340 * time.Second, exit.Valid, 12,
			"for 12 of 20 pairs"},
	} {
		s := simulationOf(c.builds)
		s.cluster = func(spec *run.Spec) { spec.Faults = nil } // count no runs for failover
		if s.opts.Budget = c.budget; c.pairs > 0 {
			s.opts.MaxPairs, s.opts.AllPairs = c.pairs, true
		}
		r := s.plain(t)
		if r.exitCode() != c.want || s.made[newSide] != c.runs || !strings.Contains(textOf(r), c.says) {
			t.Errorf("%s: exit code %d after %d runs, want %d after %d and %q in\n%s", c.why, r.exitCode(),
				s.made[newSide], c.want, c.runs, c.says, textOf(r))
		}
	}
}

// TestComparisonMetricsAreConsistent has pairs whose medians differ from the medians of their
// changes.
func TestComparisonMetricsAreConsistent(t *testing.T) {
	pairs := [][2]time.Duration{{100, 95}, {200, 214}, {835, 890}, {840, 831}, {900, 963}, {910, 900},
		{50, 53}}
	s := simulationOf(func(side int, q run.Request) runtest.Run {
		return runtest.Run{Latency: pairs[q.Config.Seed%7][side] * time.Millisecond}
	})
	s.opts.MaxPairs, s.opts.AllPairs = len(pairs), true
	text := textOf(s.plain(t))
	line := regexp.MustCompile(`median latency +835ms +(\S+) +(\S+) %`).FindStringSubmatch(text)
	if line == nil {
		t.Fatalf("no median in\n%s", text)
	}
	is, err := time.ParseDuration(line[1])
	if err != nil || fmt.Sprintf("%+.1f", 100*(is.Seconds()/0.835-1)) != line[2] {
		t.Errorf("from 835ms to %s is reported as %s %%, %v", line[1], line[2], err)
	}
}

// TestFailureCountsWhereItIsASymptom has stale reads in both builds. In NEW they come with lost
// updates, which name the failure.
func TestFailureCountsWhereItIsASymptom(t *testing.T) {
	s := simulationOf(always(showing("stale read"), showing("stale read", "lost update")))
	var got []string
	for _, f := range s.plain(t).Failures {
		got = append(got, fmt.Sprintf("%s %d %d", f.Name, f.OldShown, f.NewShown))
	}
	if got, want := strings.Join(got, ", "), "lost update 0 6, stale read 6 6"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestKnownIssuesWithoutSearch(t *testing.T) {
	for want, onNew := range map[string]runtest.Run{
		noWorse: showing("stale read"),
		worse:   showing("stale read", "lost update"),
	} {
		s := simulationOf(always(showing(), onNew))
		s.known = knownStaleRead(t)
		if r := s.plain(t); r.Verdict != want || !strings.Contains(textOf(r), "known issue: ticket 1") {
			t.Errorf("want %q and the known issue, got\n%s", want, textOf(r))
		}
	}
}
