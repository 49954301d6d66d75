package compare

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/runtest"
)

// withRequests returns a valid run in which a write was accepted and a read compared so often, each
// of 20 times.
func withRequests(t *testing.T, write string, accepted, compared int) runtest.Run {
	t.Helper()
	details, err := json.Marshal(api.Tally{
		Writes: []api.WriteTally{{Name: write, Sent: 20, Accepted: accepted}},
		Reads: []api.ReadTally{
			{Name: "jobs", Same: compared, NotCompared: map[string]int{"forwarded": 20 - compared}}}})
	if err != nil {
		t.Fatal(err)
	}
	return runtest.Run{Results: []check.Result{
		{Checker: api.RequestsWork, Validity: check.Valid, Details: details}}}
}

func withLogs(v check.Validity) runtest.Run {
	return runtest.Run{Results: []check.Result{{Checker: "logs", Validity: v}}}
}

// inOwnRequests returns builds whose runs are valid, unless they send the store's own requests.
func inOwnRequests(onOld, onNew runtest.Run) builds {
	return func(side int, q run.Request) runtest.Run {
		if q.Config.Workload != api.Workload || q.Config.UpgradeTo != "" {
			return runtest.Run{}
		}
		return [2]runtest.Run{onOld, onNew}[side]
	}
}

func TestBothKindsOfComparisonNeedTheEvidenceOfOld(t *testing.T) {
	full, kept := withRequests(t, "submit", 15, 20), withLogs(check.Valid)
	unseen := withLogs(check.NotObservable)
	for _, c := range []struct {
		why    string
		builds builds
		want   int
		says   string
	}{
		{"equal builds", inOwnRequests(full, full), exit.Valid, "workload whole-api: "},
		{"only the store's own requests fail", inOwnRequests(showing(), showing("odd")), exit.Invalid,
			"new in this build: odd"},
		{"they have no verdict on either build", inOwnRequests(runtest.Run{Undecided: "slow"},
			runtest.Run{Undecided: "slow"}), exit.Unknown, "the workload whole-api is incomplete"},
		{"a write is always refused", inOwnRequests(full, withRequests(t, "submit", 0, 20)),
			exit.Unknown, "NOT CLEARED to ship: NEW has lost evidence: with the workload whole-api, " +
				"the write submit was accepted 0 of 200 times on NEW, but 150 of 200 on OLD"},
		{"a read is not compared", inOwnRequests(full, withRequests(t, "submit", 15, 0)), exit.Unknown,
			"remove jobs from the system file"},
		{"a write is accepted less often", inOwnRequests(full, withRequests(t, "submit", 1, 20)),
			exit.Valid, ""},
		{"a write has another name", inOwnRequests(full, withRequests(t, "add", 15, 20)), exit.Valid, ""},
		{"only NEW has evidence", inOwnRequests(withRequests(t, "submit", 0, 0), full), exit.Valid, ""},
		{"a checker that needs faults is blind", underFaults(kept, unseen), exit.Unknown,
			"the checker logs decided 0 of 10 times on NEW, but 10 of 10 on OLD"},
		{"a checker is absent", inOwnRequests(kept, showing()), exit.Unknown, "pass --waive logs"},
		{"a checker is blind in one workload", func(side int, q run.Request) runtest.Run {
			if side == newSide && q.Config.Workload == api.Workload {
				return unseen
			}
			return kept
		}, exit.Unknown, "with the workload whole-api, the checker logs"},
	} {
		s := simulationOf(c.builds)
		s.hasAPI = true
		for _, r := range []*comparison{s.plain(t), s.gate(t)} {
			if text := textOf(r); r.exitCode() != c.want || !strings.Contains(text, c.says) {
				t.Errorf("%s: exit code %d, want %d and %q in\n%s", c.why, r.exitCode(), c.want, c.says, text)
			}
		}
	}
}

func TestEvidenceFromTheSearchIsNotLost(t *testing.T) {
	// Only OLD has needless elections, so only OLD lets a checker decide without faults.
	r := simulationOf(func(side int, q run.Request) runtest.Run {
		if side == newSide && q.Schedule == nil {
			return withLogs(check.NotObservable)
		}
		return withLogs(check.Valid)
	}).gate(t)
	if r.Verdict != noWorse {
		t.Errorf("got\n%s", textOf(r))
	}
}

// A checker decides in a share of the runs. If NEW has the same share, it must be cleared. If NEW
// has none, it must not be, unless OLD rarely has evidence either.
func TestChanceIsToldFromALossOfEvidence(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for i := range 40 {
		shares := [2]float64{0.7 + 0.3*rng.Float64(), 0}
		isEqual := i%4 > 0
		if share := rng.Float64(); isEqual {
			shares = [2]float64{share, share}
		}
		r := simulationOf(func(side int, _ run.Request) runtest.Run {
			if rng.Float64() < shares[side] {
				return withLogs(check.Valid)
			}
			return withLogs(check.NotObservable)
		}).plain(t)
		if (r.Verdict == noWorse) != isEqual {
			t.Errorf("shares %.2f:\n%s", shares, textOf(r))
		}
	}
}
