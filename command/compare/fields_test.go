package compare

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
)

// differing returns a run in which a read differs in these fields, if there are any.
func differing(read string, fields ...string) runtest.Run {
	res := check.Result{Checker: api.SameResponses, Validity: check.Valid}
	if len(fields) > 0 {
		res.Validity, res.Findings = check.Invalid, []check.Finding{
			{Class: string(class.ResponsesDiffer), Request: read, Fields: fields}}
	}
	tally, _ := json.Marshal(api.Tally{Writes: []api.WriteTally{{Name: "submit", Accepted: 1}},
		Reads: []api.ReadTally{{Name: read, Nodes: 3, Accepted: true}}})
	return runtest.Run{Results: []check.Result{res,
		{Checker: api.RequestsWork, Validity: check.Valid, Details: tally}}}
}

func TestANewFieldDoesNotHideBehindAnOldBug(t *testing.T) {
	b := always(differing("jobs", "count"), differing("jobs", "count", "state"))
	known := simulationOf(b)
	known.known = readKnown(t,
		`  - {name: x, failure: "responses differ: jobs", fields: [count], until: 2999-01-01}`)
	for name, r := range map[string]*comparison{"search": simulationOf(b).gate(t),
		"plain": simulationOf(b).plain(t), "known": known.gate(t)} {
		const want = newInBuild + ": responses differ: jobs in the field state ("
		if r.Verdict != worse || !strings.Contains(textOf(r), want) {
			t.Errorf("%s: want a rejection with %q, got\n%s", name, want, textOf(r))
		}
		for _, f := range r.Failures {
			if f.KnownEntry != "" && !strings.Contains(f.KnownEntry, "fields: ['count']") {
				t.Errorf("%s: the gate offers\n%s", name, f.KnownEntry)
			}
		}
	}
}

func TestAFieldThatNewShowedOnceIsNoClearance(t *testing.T) {
	for _, at := range []int{1, 4, 15} {
		runs := 0
		r := simulationOf(func(side int, _ run.Request) runtest.Run {
			if runs += side; side == newSide && runs == at {
				return differing("jobs", "count", "state")
			}
			return differing("jobs", "count")
		}).gate(t)
		if r.Verdict != tooFew {
			t.Errorf("in run %d: want no decision, got\n%s", at, textOf(r))
		}
	}
}

func TestFieldsThatVaryAreOneBugOfBothBuilds(t *testing.T) {
	const seeds = 20
	verdicts := map[string]int{}
	for seed := range uint64(seeds) {
		rng := rand.New(rand.NewPCG(seed, 0))
		r := simulationOf(func(int, run.Request) runtest.Run {
			fields := []string{"a", "b", "c", "d", "e"}
			rng.Shuffle(len(fields), reflect.Swapper(fields))
			return differing("jobs", fields[:1+rng.IntN(4)]...)
		}).gate(t)
		verdicts[r.Verdict]++
	}
	if verdicts[worse] > 0 || verdicts[noWorse] < seeds*9/10 {
		t.Errorf("got %v", verdicts)
	}
}

// Only a partition shows that followers answer by themselves, but a bug may need none.
func TestAReadThatDiffersOnlyInNewIsNewWithoutAPartition(t *testing.T) {
	agreeing := differing("jobs")
	agreeing.Results[0].Validity = check.NotObservable
	if r := simulationOf(always(agreeing, differing("jobs", "a"))).gate(t); r.Verdict != worse {
		t.Errorf("want a rejection, got\n%s", textOf(r))
	}
}
