package run

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/apicheck"
	"github.com/raftcheck/raftcheck/run/story"
)

// storySpec returns a run of a story on s.
func storySpec(t *testing.T, s *listStore, text string) Spec {
	t.Helper()
	spec := listSpec(t, s, api.Workload, 1)
	doc, err := yamldoc.Parse("story.yaml", text)
	if err != nil {
		t.Fatal(err)
	}
	if err := spec.ReadStory(doc); err != nil {
		t.Fatal(err)
	}
	spec.Config = story.Settings(spec.Config, *spec.Schedule)
	return spec
}

func TestAStoryRepeatsItsHistoryWithOtherIDs(t *testing.T) {
	for seed := range uint64(4) {
		s := &listStore{}
		spec := listSpec(t, s, api.Workload, seed)
		if err := spec.PlanPasts(func(string) bool { return false }); err != nil {
			t.Fatal(err)
		}
		recorded := story.FromHistory(historyOf(t, runList(t, s, spec)), *spec.Schedule, s.api(), 0)

		s = &listStore{items: make([]listItem, 1000)} // its IDs begin at 1001
		spec = storySpec(t, s, story.Text(recorded))
		res := runList(t, s, spec)
		if res.Checked.Verdict != check.Valid {
			t.Fatalf("seed %d: got %v: %s", seed, res.Checked.Verdict, res.Report.Why)
		}
		repeated := story.FromHistory(historyOf(t, res), *spec.Schedule, s.api(), 0)
		if diff := cmp.Diff(outline(repeated), outline(recorded)); diff != "" {
			t.Errorf("seed %d (-got +want):\n%s", seed, diff)
		}
	}
}

// details matches the nodes, the durations and the outcomes in the text of a story.
var details = regexp.MustCompile(`, (target|to|accepted): .*`)

// outline returns the entries of a story without their details.
func outline(s nemesis.Schedule) []string {
	return strings.Split(details.ReplaceAllString(story.Text(s), "}"), "\n")
}

const forgetfulStory = `
- {send: add, as: id1}
- {fault: kill, target: n3, for: 1s}
- {send: touch, with: {id: $id1}, times: 3}
- {heal: kill}`

// forgetful returns a store whose node n3 has lost its list after a restart.
func forgetful() *listStore {
	return wrongIf("last",
		func(s *listStore, c listCall) bool { return c.node == "n3" && s.had("kill n3") }, nil, nil)
}

func TestTheReportsOfAStoryHaveItsSteps(t *testing.T) {
	s := forgetful()
	res := runList(t, s, storySpec(t, s, forgetfulStory))
	for _, name := range []string{"report.md", "report.html"} {
		text, err := os.ReadFile(filepath.Join(res.Dir, name))
		if err != nil {
			t.Fatal(err)
		}
		rest := string(text)
		for _, want := range []string{"Steps to reproduce", "GET /add", "Kill $N3 with SIGKILL",
			"for i in $(seq 3); do", "Restart what", "send to $N3:", "GET /last", "Result: Nodes"} {
			var found bool
			if _, rest, found = strings.Cut(rest, want); !found {
				t.Fatalf("%s lacks %q, or has it too early: %q", name, want, res.Report.Steps)
			}
		}
	}
}

func TestAStorySendsItsFirstWritesToTheirRoles(t *testing.T) {
	var atLeader []bool
	s := &listStore{respond: func(_ *listStore, c listCall) (any, error) {
		if c.Name == "add" {
			atLeader = append(atLeader, c.isLeader)
		}
		return c.correct, nil
	}}
	runList(t, s, storySpec(t, s, "[{send: add, times: 2}, {send: add, to: follower}, {send: add}]"))
	if want := []bool{true, true, false, true}; !cmp.Equal(atLeader, want) {
		t.Errorf("got %v, want %v", atLeader, want)
	}
}

func TestATrialOnlySuspects(t *testing.T) {
	s := forgetful()
	q := Request{Spec: storySpec(t, s, forgetfulStory), Watch: s.watch,
		Options: Options{IsTrial: true, LastRead: "last", NoReference: keepsList}}
	var res Result
	synctest.Test(t, func(t *testing.T) { res = Do(t.Context(), q) })
	got := apicheck.Suspected(historyOf(t, res))
	want := []cause.ID{cause.ParseID("responses differ: last")}
	if res.Checked.Verdict != check.Unknown || !slices.Equal(got, want) {
		t.Errorf("got %v, and the suspects %q", res.Checked.Verdict, got)
	}
}

func TestAStoryThatRunsOutOfTimeDoesNotPass(t *testing.T) {
	s := &listStore{latency: 500 * time.Millisecond}
	res := runList(t, s, storySpec(t, s, "- {send: add, times: 5000}"))
	if res.Checked.Verdict != check.Unknown {
		t.Errorf("got %v", res.Checked.Verdict)
	}
}

func TestAStoryPassesOnlyIfItsWritesAreAcceptedAsBefore(t *testing.T) {
	const add, urgent = "- {send: add}\n", "- {send: add, with: {urgent: true}"
	const touch = "- {send: add, as: id2}\n- {send: touch, with: {id: $id2}}\n"
	const skipping = urgent + ", as: id1}\n- {send: touch, with: {id: $id1}}\n"
	long := strings.Repeat(add, 60)
	for _, c := range []struct{ name, story, why string }{
		{"a refusal is new", add + urgent + "}", "write 2 of the story, add, was refused"},
		{"the only write was refused before", urgent + ", accepted: 0}", ""},
		{"a short story skips a write", skipping + touch + strings.Repeat(add, 30), "write 1 of"},
		{"the skipped write is accepted",
			urgent + ", as: id1, accepted: 0}\n- {send: touch, with: {id: $id1}, accepted: 0}", ""},
		{"a long story loses two writes", skipping + touch + long, ""},
		{"a long story loses a kind of write", skipping + long, "touch, was not served"},
		{"a long story loses many writes", strings.Repeat(urgent+"}\n", 9) + long, "write 1 of"},
	} {
		isUrgent := func(_ *listStore, c listCall) bool { return c.Args["urgent"] != nil }
		s := wrongIf("add", isUrgent, nil, errRefused)
		res := runList(t, s, storySpec(t, s, c.story))
		why := resultNamed(res, "coverage").Reason
		if (res.Checked.Verdict == check.Valid) != (c.why == "") || !strings.Contains(why, c.why) {
			t.Errorf("%s: got %v (%s), want the reason %q", c.name, res.Checked.Verdict,
				res.Report.Why, c.why)
		}
	}
}

func TestAStoryThatFailsIsInvalidWhateverWasRefused(t *testing.T) {
	s := forgetful()
	res := runList(t, s, storySpec(t, s, "- {send: forbidden}"+forgetfulStory))
	var accepted []int
	for _, w := range new(res.Evidence()).Story().Writes {
		accepted = append(accepted, w.Accepted)
	}
	if res.Checked.Verdict != check.Invalid || !cmp.Equal(accepted, []int{0, 1, 3}) {
		t.Errorf("got %v, and the accepted writes %v", res.Checked.Verdict, accepted)
	}
}

func TestANameWithNeededWritesCoversOnlyRunsThatSentThem(t *testing.T) {
	s := forgetful()
	res := runList(t, s, storySpec(t, s, forgetfulStory+"\n- compare\n- {send: forbidden}"))
	for name, want := range map[string]bool{
		"last": true, "last after touch": true, "last after touch,add": true,
		"last after add, forbidden": false, "size after touch": false,
	} {
		e := res.Evidence()
		if got := e.IsFailureOrEffect(&e.Problems[0],
			e.Resolve(cause.ParseID("responses differ: "+name))); got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestAPlanFileKeepsItsClientSteps(t *testing.T) {
	want := *storySpec(t, &listStore{}, forgetfulStory).Schedule
	var text strings.Builder
	if err := want.WritePlan(&text); err != nil {
		t.Fatal(err)
	}
	got, err := nemesis.Catalog{}.ReadPlan(strings.NewReader(text.String()), time.Minute, 3, nil)
	if diff := cmp.Diff(got, want); err != nil || diff != "" {
		t.Errorf("got the error %v, and (-got +want):\n%s", err, diff)
	}
}
