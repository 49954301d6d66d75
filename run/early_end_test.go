package run

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/triage/failure"
)

const longWork = 45 * time.Second

// doLong makes a run with long partitions in virtual time.
func doLong(t *testing.T, ends *failure.Selection, set func(*config.Config)) (res Result) {
	t.Helper()
	spec := fakeSpec(t, func(cfg *config.Config) {
		cfg.TimeLimit, cfg.AvailabilityLimit, cfg.Rate = longWork, 2*time.Second, 30
		cfg.FaultInterval, cfg.FaultDuration = 12*time.Second, 10*time.Second
		set(cfg)
	})
	synctest.Test(t, func(t *testing.T) {
		res = Do(t.Context(), Request{Spec: spec, Options: Options{EndsEarlyFor: ends}})
	})
	if res.Failure != nil {
		t.Fatal(res.Failure)
	}
	return res
}

func TestAFailingRunEndsEarly(t *testing.T) {
	for bug, workload := range map[string]string{
		"crash": "register", "needs-all": "register", "local-reads": "register", "early-ack": "set",
	} {
		t.Run(bug, func(t *testing.T) {
			set := func(cfg *config.Config) {
				cfg.Fake, cfg.Workload, cfg.Seed = bug, workload, 4
				cfg.Waive = []string{"coverage"} // which must not hide the early end
			}
			whole, early := doLong(t, nil, set), doLong(t, &failure.Selection{}, set)
			if early.EndedBy.IsZero() || early.Checked.Verdict != check.Invalid || early.Took >= longWork {
				t.Fatalf("got %v after %v, ended by %q", early.Checked.Verdict, early.Took, early.EndedBy)
			}
			got, want := early.Evidence(), whole.Evidence()
			if diff := cmp.Diff(got.Failures(), want.Failures()); diff != "" {
				t.Errorf("the failures differ from those of the whole run:\n%s", diff)
			}
			name, _, _ := strings.Cut(early.EndedBy.String(), ":") // the rest may be a pattern
			if m := early.Report.Missing; len(m) != 1 || !strings.Contains(m[0], name) {
				t.Errorf("the report does not say why the run ended: %q", m)
			}
			if v := checkAgain(t, early); v.Reason != early.Report.Why {
				t.Errorf("a later check says %q, want %q", v.Reason, early.Report.Why)
			}
			other := failure.Target{Name: cause.ParseID("two leaders"),
				Checkers: []string{check.OneLeader{}.Name()}}
			if o, why := other.Observe(got); !strings.Contains(why, "ended early") {
				t.Errorf("for another failure, the run counts as %s (%s)", o, why)
			}
		})
	}
}

func TestInterimChecksDoNotBlameACorrectStore(t *testing.T) {
	for _, w := range (catalog.Catalog{}).WorkloadsFor(fakeSpec(t, func(*config.Config) {}).System) {
		if w.Name() == "register-stale" { // it is meant to fail
			continue
		}
		res := doLong(t, &failure.Selection{}, func(cfg *config.Config) {
			cfg.Workload, cfg.TimeLimit = w.Name(), 30*time.Second
			cfg.Faults = []string{"partition-leader", "kill", "pause"}
			cfg.FaultInterval, cfg.FaultDuration = 5*time.Second, 3*time.Second
		})
		log, err := os.ReadFile(filepath.Join(res.Dir, "raftcheck.log"))
		if err != nil {
			t.Fatal(err)
		}
		checks := bytes.Count(log, []byte(`"interim check"`))
		if calm := bytes.Count(log, []byte(`"findings":0,`)); checks == 0 || calm != checks {
			t.Errorf("%s: %d of %d interim checks found something", w.Name(), checks-calm, checks)
		}
	}
}

func TestFailureWatch(t *testing.T) {
	a, laterA, b := findingID{cause.ParseID("a"), 1}, findingID{cause.ParseID("a"), 2},
		findingID{cause.ParseID("b"), 1}
	type checks = [][]findingID
	for name, c := range map[string]struct {
		checks     checks
		took, step time.Duration // how long each check takes, and each step of the nemesis
		began      []int         // the second at which each check begins
		want       string
	}{
		"a second check confirms":     {checks{{a}, {b, a}}, time.Second, 0, []int{15, 19}, "a"},
		"a finding may be exempted":   {checks{{a}, {laterA}, {}}, 0, 0, []int{15, 18, 21}, ""},
		"a step may yet exempt it":    {checks{{a}, {a}}, 0, 10 * time.Second, []int{15, 25}, "a"},
		"slow checks are rare":        {checks{{}, {}}, time.Second, 0, []int{15, 66}, ""},
		"changing findings are cheap": {checks{{a}, {b}, {a}}, time.Second, 0, []int{15, 19, 120}, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			start, began, got := time.Now(), []int(nil), ""
			w := failureWatch{snapshot: func() func(context.Context) []findingID {
				found := c.checks[len(began)]
				began = append(began, int(time.Since(start).Seconds()))
				return func(context.Context) []findingID {
					time.Sleep(c.took)
					return found
				}
			}}
			for got == "" && (len(began) < len(c.checks) || w.pendingResult != nil) {
				got = w.poll(t.Context(), time.Now().Add(-c.step)).String()
				time.Sleep(10 * time.Millisecond)
			}
			if got != c.want || !slices.Equal(began, c.began) {
				t.Errorf("%s: got %q after checks at %v, want %q and %v", name, got, began, c.want, c.began)
			}
		})
	}
}
