package run

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// behaviour changes the response of a [listStore]; see [listStore.respond].
type behaviour = func(*listStore, listCall) (any, error)

const lifetime = 2 * time.Second

// expires makes the read "version" count the items that are younger than their lifetime.
func expires(s *listStore, c listCall) (any, error) {
	if c.Name != "version" {
		return c.correct, nil
	}
	isOld := func(item listItem) bool { return time.Since(item.added) >= lifetime }
	return len(slices.DeleteFunc(slices.Clone(s.items), isOld)), nil
}

// padded adds a large field to the read "last".
func padded(size int) behaviour {
	text := strings.Repeat("x", size)
	return func(_ *listStore, c listCall) (any, error) {
		if c.Name == "last" {
			return map[string]any{"list": c.correct, "text": text}, nil
		}
		return c.correct, nil
	}
}

func when(holds func(*listStore, listCall) bool, body any, err error) behaviour {
	return func(s *listStore, c listCall) (any, error) {
		if holds(s, c) {
			return body, err
		}
		return c.correct, nil
	}
}

func (c listCall) isWrite() bool { return c.Name == "add" || c.Name == "touch" }

// quirks are harmless, but each makes the checkers exempt or skip something.
func quirks() map[string]behaviour {
	timeouts := 0
	return map[string]behaviour{
		"none":             when(func(*listStore, listCall) bool { return false }, nil, nil),
		"a large response": padded(70 << 10),
		"expiry":           expires,
		"lag":              lagging(3 * time.Second).respond,
		"timeouts": when(func(s *listStore, c listCall) bool {
			timesOut := c.isWrite() && len(s.faults) == 0 && len(s.items) > 0 && timeouts == 0
			if timesOut {
				timeouts++
			}
			return timesOut
		}, nil, errTimeout),
		"forwarding": when(func(_ *listStore, c listCall) bool { return !c.hasLeader && !c.isLeader },
			nil, errors.New("no leader")),
		"a read that never works": when(func(_ *listStore, c listCall) bool {
			return c.Name == "version"
		}, nil, errRefused),
	}
}

// damages are what a buggy store does.
func damages() map[string]behaviour {
	restarted := func(s *listStore) bool { return s.had("kill-all all") }
	return map[string]behaviour{
		"a node differs": when(func(s *listStore, c listCall) bool {
			return c.Name == "last" && c.node == "n2" && len(s.faults) > 0
		}, "lost", nil),
		"a restart loses the list": when(func(s *listStore, c listCall) bool {
			return c.Name == "last" && restarted(s)
		}, "lost", nil),
		"a restart loses what only the leader shows": when(func(s *listStore, c listCall) bool {
			return c.Name == "size" && restarted(s)
		}, 0, nil),
		"writes are refused after a restart": when(func(s *listStore, c listCall) bool {
			return c.isWrite() && restarted(s)
		}, nil, errRefused),
		"one write is refused after a restart": when(func(s *listStore, c listCall) bool {
			return c.Name == "add" && restarted(s)
		}, nil, errRefused),
		"reads are always refused": when(func(_ *listStore, c listCall) bool { return !c.isWrite() },
			nil, errRefused),
		"every body is an error": when(func(*listStore, listCall) bool { return true }, "error", nil),
	}
}

// runPasts runs the usual plan on a store with the behaviours, each of which changes the response
// of the one before.
func runPasts(t *testing.T, seed uint64, all ...behaviour) Result {
	t.Helper()
	s := &listStore{respond: func(s *listStore, c listCall) (_ any, err error) {
		for _, change := range all {
			if c.correct, err = change(s, c); err != nil {
				return nil, err
			}
		}
		return c.correct, nil
	}}
	spec := listSpec(t, s, api.Workload, seed)
	if err := spec.PlanPasts(func(string) bool { return false }); err != nil {
		t.Fatal(err)
	}
	restart := &spec.Schedule.Steps[len(spec.Schedule.Steps)-1]
	restart.For = 500 * time.Millisecond // so that [listStore.watch] notices it
	return runList(t, s, spec)
}

func TestNoQuirkHidesADamageOrIsBlamed(t *testing.T) {
	seed, rounds := uint64(0), testenv.SampleSize(1, 4)
	for _, quirk := range slices.Repeat(slices.Sorted(maps.Keys(quirks())), rounds) {
		seed++
		if res := runPasts(t, seed, quirks()[quirk]); res.Checked.Verdict != check.Valid {
			t.Errorf("seed %d, %s: got %v: %s", seed, quirk, res.Checked.Verdict, res.Report.Why)
		}
		for name, damage := range damages() {
			if res := runPasts(t, seed, quirks()[quirk], damage); res.Checked.Verdict == check.Valid {
				t.Errorf("seed %d, %s: valid, although %s", seed, quirk, name)
			}
		}
	}
}

func TestFollowersThatForwardAreNotCounted(t *testing.T) {
	for quirk, want := range map[string]bool{"none": false, "forwarding": true} {
		res := runPasts(t, 1, quirks()[quirk])
		tally, _ := api.ParseTally(resultNamed(res, api.RequestsWork).Details)
		last := tally.Reads[0]
		forwarded := last.NotCompared["no follower accepted it without the leader"]
		if (forwarded > last.Same) != want || (forwarded == 0) == want {
			t.Errorf("%s: got %+v", quirk, last)
		}
	}
}

func TestEachReadAndEachLaterFieldIsAFinding(t *testing.T) {
	res := runFixedPlan(t, &listStore{respond: func(s *listStore, c listCall) (any, error) {
		isWrong := c.node == "n3"
		switch c.Name {
		case "last":
			return map[string]any{"a": isWrong, "b": isWrong && s.had("kill-all all")}, nil
		case "version":
			return isWrong, nil
		}
		return c.correct, nil
	}})
	var got []string
	for _, f := range resultNamed(res, api.SameResponses).Findings {
		got = append(got, f.Request+": "+strings.Join(f.Fields, " "))
	}
	if diff := cmp.Diff(got, []string{"last: a", "version: .", "last: a b"}); diff != "" {
		t.Errorf("(-got +want):\n%s", diff)
	}
}

// Otherwise a waiver of the change would also hide the difference.
func TestAChangeDoesNotStandInForALaterDifferenceBetweenNodes(t *testing.T) {
	res := runFixedPlan(t, &listStore{respond: func(s *listStore, c listCall) (any, error) {
		if c.Name != "version" {
			return c.correct, nil
		}
		return s.had("partition-leader leader") && (c.node != "n3" || !s.had("kill-all all")), nil
	}})
	for _, checker := range []string{api.StateSurvives, api.SameResponses} {
		if got := resultNamed(res, checker); got.Validity != check.Invalid {
			t.Errorf("%s: got %v: %s", checker, got.Validity, got.Reason)
		}
	}
}

func TestTheHistoryHasEachLargeBodyOnce(t *testing.T) {
	const size = 70 << 10
	res := runPasts(t, 1, when(func(_ *listStore, c listCall) bool { return c.Name == "version" },
		strings.Repeat("y", size), nil))
	text, err := os.ReadFile(filepath.Join(res.Dir, store.HistoryFile))
	if n := strings.Count(string(text), strings.Repeat("y", size)); err != nil || n != 1 {
		t.Errorf("the body is there %d times: %v", n, err)
	}
}

func TestTheVerdictSaysWhatStandsBehindIt(t *testing.T) {
	res := runPasts(t, 1)
	for _, name := range []string{"report.txt", "report.md", "report.html"} {
		text, err := os.ReadFile(filepath.Join(res.Dir, name))
		const want = "2 of 3 writes accepted; 2 of 3 reads compared"
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks the tally: %v", name, err)
		}
	}
}

// The release 1c8ea1f has recorded these runs of the job board. It called the last two valid,
// although every read of the last got status 404.
func TestReleasedRunsKeepTheirVerdictsIfTheyHaveEvidence(t *testing.T) {
	for _, c := range []struct {
		name   string
		want   check.Validity
		reason string
	}{
		{"story", check.Invalid, "different responses to workers"},
		{"valid", check.Valid, ""},
		{"refused", check.Unknown, "(it was always refused)"},
	} {
		got := checkFile(t, filepath.Join("testdata", "1c8ea1f", c.name+".jsonl.zst"))
		if got.Validity != c.want || !strings.Contains(got.Reason, c.reason) {
			t.Errorf("%s: got %v: %s", c.name, got.Validity, got.Reason)
		}
	}
}
