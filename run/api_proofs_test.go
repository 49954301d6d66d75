package run

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/workloads"
)

// runWithProofs makes a run of the usual plan that shares proofs with other runs.
func runWithProofs(t *testing.T, s *listStore, seed uint64, proofs *api.Proofs) (res Result) {
	t.Helper()
	spec := listSpec(t, s, api.Workload, seed)
	if err := spec.PlanPasts(func(string) bool { return false }); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		res = Do(t.Context(), Request{Spec: spec, Proofs: proofs, Watch: s.watch,
			Options: Options{NoReference: keepsList}})
	})
	return res
}

func differingOnN3(read string) *listStore {
	return wrongIf(read, func(_ *listStore, c listCall) bool { return c.node == "n3" }, "lost", nil)
}

func TestOnlyTheFirstRunWaitsForADifferenceToLast(t *testing.T) {
	proofs := &api.Proofs{}
	for i, c := range []struct {
		read     string
		isRepeat bool
	}{{"version", false}, {"version", true}, {"last", false}} {
		res := runWithProofs(t, differingOnN3(c.read), 1, proofs)
		found := resultNamed(res, api.SameResponses).Findings
		if len(found) == 0 || strings.Contains(found[0].Text, "waited less") != c.isRepeat ||
			strings.Contains(found[0].Text, "still did after 2") == c.isRepeat ||
			strings.Contains(found[0].Text, "still did after 0") {
			t.Fatalf("run %d: got %+v", i+1, found)
		}
		if got := checkFile(t, filepath.Join(res.Dir, store.HistoryFile)); got.Validity != check.Invalid {
			t.Errorf("run %d: its history alone is %v", i+1, got.Validity)
		}
	}
}

func TestALagThatWasSeenIsNoRepeatOfADifference(t *testing.T) {
	for seed := range uint64(4) {
		proofs, lag := &api.Proofs{}, time.Duration(2+3*seed)*time.Second
		runWithProofs(t, lagging(lag), seed, proofs)
		if _, isProved := proofs.Wait("last", []string{"."}, nil, 0); isProved {
			t.Errorf("a lag of %v has proved a difference", lag)
		}
		proofs.Add(api.Proof{Read: "last"})
		if res := runWithProofs(t, lagging(lag), seed+10, proofs); res.Checked.Verdict != check.Valid {
			t.Errorf("a lag of %v: got %v: %s", lag, res.Checked.Verdict, res.Report.Why)
		}
	}
}

func TestAKnownIssueProvesOnlyWhatItCovers(t *testing.T) {
	proofs := &api.Proofs{}
	for _, writes := range []string{"claim finish", "claim submit"} {
		proofs.Add(api.Proof{Read: "jobs", KnownAs: "stuck", Fields: []string{"state"},
			Writes: strings.Fields(writes)})
	}
	for _, c := range []struct {
		fields, sent string
		want         bool
	}{{"state", "claim", true}, {"state owner", "claim", false}, {"state", "finish submit", false}} {
		_, got := proofs.Wait("jobs", strings.Fields(c.fields), strings.Fields(c.sent), 0)
		if got != c.want {
			t.Errorf("%s after %s: got %v", c.fields, c.sent, got)
		}
	}
}

func TestARunLeavesOutWritesByItsSeed(t *testing.T) {
	s := &listStore{weight: 1}
	for seed := range uint64(20) {
		spec := listSpec(t, s, api.Workload, seed)
		if got := spec.LeaveOut([]string{"touch", "forbidden"}); len(got) != 2 {
			t.Fatalf("seed %d: only %q are left out", seed, got)
		}
		ops := spec.Workload.Operations(newRand(spec.Config.Seed, operationsStream), workloads.Load{})
		g := ops.(interface{ APIGenerator() *api.Generator }).APIGenerator()
		if got := slices.DeleteFunc(capability.Of(s).API.WriteNames(), g.Chooses); len(got) != 2 {
			t.Errorf("seed %d: its generator leaves out %q", seed, got)
		}
	}
}

func TestASingleRunLeavesOutNoWrite(t *testing.T) {
	s := &listStore{weight: 1}
	for seed := range uint64(20) {
		spec := listSpec(t, s, api.Workload, seed)
		spec.SendAllWrites()
		load := (&activeRun{Order: Order{Spec: spec}}).load()
		ops := spec.Workload.Operations(newRand(seed, operationsStream), load)
		g := ops.(interface{ APIGenerator() *api.Generator }).APIGenerator()
		if got := slices.DeleteFunc(capability.Of(s).API.WriteNames(), g.Chooses); len(got) > 0 {
			t.Errorf("seed %d: the generator leaves out %q", seed, got)
		}
	}
}

func TestAFindingSaysWhatTheNodesWentThrough(t *testing.T) {
	res := runFixedPlan(t, differingOnN3("version"))
	const want = "\nn3 had restarted; n1 and n2 had not.\n"
	text := resultNamed(res, api.SameResponses).Findings[0].Text
	if !strings.Contains(text, want) || !strings.Contains(text, " had led; ") {
		t.Errorf("got:\n%s", text)
	}
}
