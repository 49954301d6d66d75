package run

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/findingtest"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/workloads"
)

// listSpec returns a run of a workload on s.
func listSpec(t *testing.T, s *listStore, workload string, seed uint64) Spec {
	t.Helper()
	spec := fakeSpec(t, func(cfg *config.Config) { cfg.Nodes, cfg.Seed, cfg.Paced = 3, seed, true })
	s.Store = spec.System.(*fake.Store)
	w, err := workloads.Named(workload)
	if err != nil {
		t.Fatal(err)
	}
	spec.System, spec.Workload, spec.Config.Workload = s, w.(workloads.Fitted).For(s), workload
	return spec
}

// keepsList is why a [listStore] gets no reference runs.
const keepsList = "the list outlives its cluster"

func runList(t *testing.T, s *listStore, spec Spec) (res Result) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		res = Do(t.Context(), Request{Spec: spec, Options: Options{NoReference: keepsList},
			Watch: s.watch})
	})
	if res.Failure != nil {
		t.Fatal(res.Failure)
	}
	return res
}

// runFixedPlan kills n3, cuts off the leader, and restarts all nodes.
func runFixedPlan(t *testing.T, s *listStore) Result {
	t.Helper()
	spec := listSpec(t, s, api.Workload, 1)
	plan, err := nemesis.Catalog{}.ReadPlan(strings.NewReader(`steps:
  - {at: 2s, for: 1s, fault: kill, target: n3, checkpoint: after}
  - {at: 5s, for: 2s, fault: partition-leader, checkpoint: around}
  - {at: 9s, for: 1s, fault: kill-all, checkpoint: around}`), time.Minute, 3, s)
	if err != nil {
		t.Fatal(err)
	}
	spec.Config.TimeLimit, spec.Config.Concurrency = 12*time.Second, "1"
	spec.Config.Load = config.Load{Clients: "rotating"}
	if err := spec.usePlan(plan); err != nil {
		t.Fatal(err)
	}
	return runList(t, s, spec)
}

func resultNamed(res Result, checker string) check.Result {
	all := res.Report.Properties
	return all[slices.IndexFunc(all, func(r check.Result) bool { return r.Checker == checker })]
}

func failuresOf(res Result) (names []string) {
	for _, f := range res.Report.Failures {
		names = append(names, f.Name.String())
	}
	return names
}

// numbers matches the numbers that are words.
var numbers = regexp.MustCompile(` [\d.]*\d`)

var errInternal = errors.New(`status 500: "internal error"`)

// wrongIf returns a store whose requests with a name get another response if a condition holds.
func wrongIf(name string, holds func(*listStore, listCall) bool, body any, err error) *listStore {
	return &listStore{respond: func(s *listStore, c listCall) (any, error) {
		if c.Name == name && holds(s, c) {
			return body, err
		}
		return c.correct, nil
	}}
}

func TestFindingExamplesOfTheStoresOwnRequests(t *testing.T) {
	empty := map[string]any{"items": []int{}}
	restarted := func(s *listStore, c listCall) bool { return c.node == "n3" && s.had("kill n3") }
	after := func(fault string) func(*listStore, listCall) bool {
		return func(s *listStore, _ listCall) bool { return s.had(fault) }
	}
	urgentOnFollower := func(_ *listStore, c listCall) bool {
		return !c.isLeader && c.Args["urgent"] != nil
	}
	var examples []findingtest.Example
	for _, c := range []struct {
		want  string
		store *listStore
	}{
		{"responses differ: last", wrongIf("last", restarted, empty, nil)},
		{"responses differ: last", wrongIf("last", after("kill-all all"), empty, nil)},
		{"responses differ: size", wrongIf("size", after("partition-leader leader"), 0, nil)},
		{"request stopped working: version", wrongIf("version", restarted, nil, errInternal)},
		{"request stopped working: size", wrongIf("size", after("kill n3"), nil, errInternal)},
		{"request stopped working: touch", wrongIf("touch", after("kill n3"), nil, errInternal)},
		{"refused by followers: add", wrongIf("add", urgentOnFollower, nil, errRefused)},
	} {
		t.Run(c.want, func(t *testing.T) {
			res := runFixedPlan(t, c.store)
			if diff := cmp.Diff(failuresOf(res), []string{c.want}); diff != "" {
				t.Fatalf("(-got +want):\n%s", diff)
			}
			if got := checkAlone(t, res); got.Validity != check.Invalid {
				t.Errorf("the history alone is %v", got.Validity)
			}
			for _, row := range res.Report.Properties {
				for _, f := range row.Findings {
					if f.Request != "" {
						examples = append(examples, findingtest.Example{Class: f.Class, Node: f.Node,
							Text: withoutChance(f.Text)})
					}
				}
			}
		})
	}
	findingtest.Check(t, "The store's own requests", examples)
}

// withoutChance returns the summary of a finding without its numbers.
func withoutChance(text string) string {
	summary, _, _ := strings.Cut(text, "\n")
	return numbers.ReplaceAllString(summary, " N")
}

// checkAlone checks a copy of the history of a run in an empty directory.
func checkAlone(t *testing.T, res Result) *check.Verdict {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(res.Dir, store.HistoryFile))
	path := filepath.Join(t.TempDir(), store.HistoryFile)
	if err := errors.Join(err, os.WriteFile(path, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	return checkFile(t, path)
}

func checkFile(t *testing.T, path string) *check.Verdict {
	t.Helper()
	opts := CheckOptions{Timeout: time.Minute}
	reading, err := ReadHistory(path, opts)
	if err != nil {
		t.Fatal(err)
	}
	v, err := checkHistory(t.Context(), reading.History, "", nil, &opts)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestThePageShowsResponsesSideBySide(t *testing.T) {
	onN3 := func(_ *listStore, c listCall) bool { return c.node == "n3" }
	res := runFixedPlan(t, wrongIf("version", onN3, "<script>", nil))
	page, err := os.ReadFile(filepath.Join(res.Dir, "report.html"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"<h4>n1, n2</h4><pre>status 200\n<mark>null</mark>",
		"<h4>n3</h4><pre>status 200\n<mark>&#34;&lt;script&gt;&#34;</mark>"} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

// lagging returns a store whose node n3 shows a write only after a delay.
func lagging(delay time.Duration) *listStore {
	return &listStore{respond: func(s *listStore, c listCall) (any, error) {
		isRecent := len(s.items) > 0 && time.Since(s.items[len(s.items)-1].added) < delay
		if c.Name == "last" && c.node == "n3" && isRecent {
			return nil, nil
		}
		return c.correct, nil
	}}
}

func TestCorrectStoresAreValidUnderAnyPlan(t *testing.T) {
	for seed := range uint64(12) {
		s := lagging(time.Duration(seed) * time.Second)
		spec := listSpec(t, s, api.Workload, seed)
		hasRandomFaults := seed%3 == 2 // and several clients
		if err := spec.PlanPasts(func(string) bool { return hasRandomFaults }); err != nil {
			t.Fatal(err)
		}
		res := runList(t, s, spec)
		if res.Checked.Verdict != check.Valid ||
			resultNamed(res, api.SameResponses).Validity != check.Valid {
			t.Errorf("seed %d: got %v: %s", seed, res.Checked.Verdict, res.Report.Why)
		}
		if hasRandomFaults {
			continue
		}
		summary := resultNamed(res, api.RequestsWork).Summary +
			resultNamed(res, api.SameResponses).Summary
		if !strings.Contains(summary, "; never accepted: forbidden") ||
			!strings.HasSuffix(summary, "not compared: version (no write changed its response)") {
			t.Errorf("seed %d: the summary is %q", seed, summary)
		}
		if got := resultNamed(res, api.StateSurvives).Summary; !strings.Contains(got, "kill-all") {
			t.Errorf("seed %d: the state survived only this: %q", seed, got)
		}
	}
}

func TestAStoreThatNeverSettlesIsUnknown(t *testing.T) {
	res := runFixedPlan(t, &listStore{respond: func(_ *listStore, c listCall) (any, error) {
		if c.Name == "version" {
			return map[string]any{"stats": map[string]any{"now": time.Now()}}, nil
		}
		return c.correct, nil
	}})
	got := resultNamed(res, api.SameResponses).Reason
	if res.Checked.Verdict != check.Unknown ||
		!strings.Contains(got, "version never settled: stats.now") {
		t.Errorf("got %v: %s", res.Checked.Verdict, got)
	}
}

func TestARunThatWaitsNamesTheReadAndTheRule(t *testing.T) {
	const varied = "the order of tags varied, and n3 differed from the other nodes"
	const advice = ". If that is no bug, add unordered: [tags] to the read"
	turns := 0
	s := &listStore{respond: func(s *listStore, c listCall) (any, error) {
		if c.Name != "version" {
			return c.correct, nil
		}
		tags := []int{1, 2, 3}
		isRecent := len(s.items) > 0 && time.Since(s.items[len(s.items)-1].added) < 10*time.Second
		if c.node == "n3" && isRecent {
			turns++
			tags = [][]int{{2, 1, 3}, {3, 2, 1}}[turns%2]
		}
		return map[string]any{"tags": tags}, nil
	}}
	var res Result
	var wasShown atomic.Bool
	spec := listSpec(t, s, api.Workload, 1)
	synctest.Test(t, func(t *testing.T) {
		watch := func(e Event) {
			wasShown.CompareAndSwap(false, strings.Contains(e.Activity, "version to settle: "+varied))
		}
		res = Do(t.Context(), Request{Spec: spec, Options: Options{NoReference: keepsList}, Watch: watch})
	})
	var summary strings.Builder
	if err := res.Report.WriteText(&summary, runreport.Options{Brief: true}); err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(summary.String()), " ")
	if res.Checked.Verdict != check.Valid || !wasShown.Load() ||
		!strings.Contains(text, "for the read version, since "+varied+advice) {
		t.Errorf("shown as progress: %v; the summary is:\n%s", wasShown.Load(), &summary)
	}
}

func TestAFindingOffersIgnoreOnlyIfNoNodeIsSingledOut(t *testing.T) {
	for want, valueOn := range map[bool]func(node string) any{
		true:  func(node string) any { return node },
		false: func(node string) any { return node == "n3" },
	} {
		res := runFixedPlan(t, &listStore{respond: func(s *listStore, c listCall) (any, error) {
			if c.Name == "version" {
				return map[string]any{"by": valueOn(string(c.node)), "items": len(s.items)}, nil
			}
			return c.correct, nil
		}})
		text := resultNamed(res, api.SameResponses).Findings[0].Text
		if strings.Contains(text, "add ignore: [by]") != want {
			t.Errorf("want the rule: %t; got:\n%s", want, text)
		}
	}
}

func TestDeclaredExpiryIsAwaited(t *testing.T) {
	s := &listStore{settle: lifetime, respond: expires}
	got := resultNamed(runFixedPlan(t, s), api.StateSurvives)
	if got.Validity != check.Valid || len(got.Notes) > 0 {
		t.Errorf("got %+v", got)
	}
}

// Only the youngest item counts here, so nothing changes until it expires during a fault.
func TestExpiryDuringAFaultIsNotBlamedOnIt(t *testing.T) {
	res := runFixedPlan(t, &listStore{respond: func(s *listStore, c listCall) (any, error) {
		if c.Name == "version" && len(s.items) > 0 {
			return time.Since(s.items[len(s.items)-1].added) < lifetime, nil
		}
		return c.correct, nil
	}})
	got := resultNamed(res, api.StateSurvives)
	if got.Validity != check.Unknown || !strings.Contains(got.Reason, "also changes by itself") ||
		!strings.HasSuffix(got.Summary, "before and after kill-all") { // by then the run waits
		t.Errorf("got %+v", got)
	}
}

func TestAWriteMayLandLateOnlyIfItIsTheLastOrShows(t *testing.T) {
	const timesOut, accepted = "{send: add, with: {urgent: true}}, ", "{send: add}, "
	const showsAsSize = "{send: add, with: {urgent: true, unique: 2}}, "
	for _, c := range []struct {
		writes, fault string
		want          check.Validity
	}{
		{accepted + timesOut, "partition-leader", check.Unknown},
		{timesOut + accepted, "partition-leader", check.Invalid},
		{showsAsSize + accepted, "partition-leader", check.Unknown},
		{accepted, "partition-leader", check.Invalid},
		{accepted + timesOut, "kill-all", check.Invalid},
	} {
		landed := false
		s := &listStore{respond: func(s *listStore, call listCall) (any, error) {
			if call.Args["urgent"] != nil {
				return nil, errTimeout
			}
			if len(s.faults) > 0 && !landed {
				landed = true
				s.add()
			}
			return call.correct, nil
		}}
		res := runList(t, s, storySpec(t, s,
			"["+c.writes+"compare, {fault: "+c.fault+", for: 2s}, {heal: "+c.fault+"}, compare]"))
		got := resultNamed(res, api.StateSurvives)
		isNamed := strings.Contains(got.Reason, "may have taken effect late")
		if got.Validity != c.want || isNamed != (c.want == check.Unknown) {
			t.Errorf("%+v: got %v: %s", c, got.Validity, got.Reason)
		}
	}
}

func TestErrorsThatAreRefusalsAreNoFailure(t *testing.T) {
	touches := 0
	res := runFixedPlan(t, wrongIf("touch", func(s *listStore, _ listCall) bool {
		touches++
		return touches%4 == 0 || s.had("kill n3")
	}, nil, errInternal))
	if got := resultNamed(res, api.RequestsWork); got.Validity != check.Valid {
		t.Errorf("got %v: %s", got.Validity, got.Reason)
	}
}

func TestARunThatComparesTheLeaderWithItselfIsUnknown(t *testing.T) {
	s := &listStore{}
	spec := listSpec(t, s, api.Workload, 1)
	if err := spec.usePlan(nemesis.Schedule{}); err != nil {
		t.Fatal(err)
	}
	res := runList(t, s, spec)
	got := resultNamed(res, api.SameResponses)
	if res.Checked.Verdict != check.Unknown || !strings.Contains(got.Reason, "such as a partition") ||
		!strings.Contains(got.Summary, "last (followers may forward it)") ||
		!strings.Contains(got.Summary, "size (only one node answers it)") {
		t.Errorf("got %v: %s", got.Validity, got.Summary)
	}
	if got := resultNamed(res, api.StateSurvives); got.Validity != check.NotObservable {
		t.Errorf("without faults, the state survives: %v", got.Validity)
	}
}

func TestFollowersThatDoNotServeAreComparedOnlyIfTheyAnswerTheRead(t *testing.T) {
	isCompared := map[api.Responders]bool{api.ServingNodes: false, api.AllNodes: true}
	for answeredBy, want := range isCompared {
		s := wrongIf("last", func(_ *listStore, c listCall) bool { return !c.isLeader }, nil, nil)
		s.serves, s.answersLast = "leader", answeredBy
		got := resultNamed(runFixedPlan(t, s), api.SameResponses)
		if differs := got.Validity == check.Invalid; differs != want {
			t.Errorf("answered by %d: got %v", answeredBy, got.Validity)
		}
	}
}
