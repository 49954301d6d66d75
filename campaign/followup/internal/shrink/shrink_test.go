package shrink

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign/focus"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/story"

	"math/rand/v2"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

func jobs() *api.Description {
	note := api.Param{Name: "note", Pool: "note", Optional: true}
	return &api.Description{Writes: []api.Template{
		{Name: "add", Params: []api.Param{note}, Captures: []string{"job"}},
		{Name: "end", Params: []api.Param{{Name: "job", Pool: "job"}, note}}}}
}

func parse(t *testing.T, text string) nemesis.Schedule {
	t.Helper()
	doc, err := yamldoc.Parse("a.yaml", text)
	if err != nil {
		t.Fatal(err)
	}
	s, err := story.Read(doc, jobs(), func(v yamldoc.Value) (nemesis.Step, error) {
		plan, err := nemesis.Catalog{}.DecodeSteps(v, false, time.Hour, 3, nil)
		return plan.Steps[0], err
	})
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	return s
}

// randomStory returns a shrinker of about n entries. Each write has a note that no other write has.
func randomStory(t *testing.T, rng *rand.Rand, n int) *Shrinker {
	t.Helper()
	var lines, active, names []string
	for i := 0; i < n || len(active) > 0; i++ {
		var line string
		switch choice := rng.IntN(20); {
		case len(active) > 0 && (choice < 3 || i >= n):
			line, active = "{heal: "+active[len(active)-1]+"}", active[:len(active)-1]
		case choice == 3:
			active = append(active, []string{"kill", "pause"}[rng.IntN(2)])
			line = "{fault: " + active[len(active)-1] + ", target: follower, for: 1s}"
		case choice == 4 && len(active) == 0:
			line = "compare"
		case choice < 12 && len(names) > 0:
			line = fmt.Sprintf("{send: end, with: {note: %d, job: $%s}}", i, names[rng.IntN(len(names))])
		default:
			names = append(names, fmt.Sprint("job", i))
			line = fmt.Sprintf("{send: add, with: {note: %d}, as: job%d%s}", i, i,
				[]string{"", ", to: follower"}[rng.IntN(2)])
		}
		lines = append(lines, line)
	}
	return OfStory(config.Default(), parse(t, "- "+strings.Join(lines, "\n- ")), jobs())
}

func text(p run.Plan) string { return story.Text(*p.Schedule) }

// shrink runs up to four trials at once, which end in random order. It returns the best plan.
func shrink(t *testing.T, rng *rand.Rand, sh *Shrinker, fails func(run.Plan) bool) run.Plan {
	t.Helper()
	var running []*Trial
	for range 2000 {
		for len(running) < 4 {
			trial := sh.Next()
			if trial == nil {
				break
			}
			if trial.IsStory() {
				parse(t, text(trial.Plan))
			}
			running = append(running, trial)
		}
		if len(running) == 0 {
			return sh.Best()
		}
		i := rng.IntN(len(running))
		sh.Record(running[i], fails(running[i].Plan), api.ScriptOutcome{Steps: len(running[i].Steps())})
		running = slices.Delete(running, i, i+1)
	}
	t.Fatal("the search does not end")
	return run.Plan{}
}

func endsJob(step nemesis.Step) bool { return step.IsWrite() && step.Client.Send == "end" }

func TestShrinkingKeepsOnlyWhatTheFailureNeeds(t *testing.T) {
	for seed := range uint64(10) {
		rng := rand.New(rand.NewPCG(seed, 1))
		sh := randomStory(t, rng, 60)
		needed := sh.steps[slices.IndexFunc(sh.steps, endsJob)].Client
		got := shrink(t, rng, sh, func(p run.Plan) bool {
			return slices.ContainsFunc(p.Steps(), func(step nemesis.Step) bool {
				return step.IsWrite() && slices.Equal(step.Client.With["note"], needed.With["note"])
			})
		})
		want := story.Text(story.Of([]nemesis.Step{
			{Client: &api.Step{Send: "add", As: needed.References()}}, {Client: needed}}))
		if text(got) != want {
			t.Errorf("seed %d: got\n%swant\n%s", seed, text(got), want)
		}
		if !slices.Equal(sh.Needs(), []string{"end"}) {
			t.Errorf("seed %d: the story needs %q", seed, sh.Needs())
		}
	}
}

// losesEnd reports whether a job ends, and at least 20 writes follow before a fault is healed.
func losesEnd(p run.Plan) bool {
	end := slices.IndexFunc(p.Steps(), endsJob)
	return end >= 0 && slices.ContainsFunc(p.Schedule.FaultSteps(), func(fault nemesis.Step) bool {
		later := 0
		for _, step := range p.Steps()[end+1:] {
			if step.IsWrite() && step.At < fault.At+fault.For {
				later += max(step.Client.Times, 1)
			}
		}
		return later >= 20
	})
}

func TestShrinkingPadsAFailureThatNeedsASnapshot(t *testing.T) {
	for seed := range uint64(10) {
		rng := rand.New(rand.NewPCG(seed, 2))
		got := shrink(t, rng, randomStory(t, rng, 100), losesEnd)
		if got.Outline() != "3 requests and 1 fault" || !losesEnd(got) {
			t.Errorf("seed %d: got\n%s", seed, text(got))
		}
	}
}

func TestShrinkingToleratesTrialsThatPassByChance(t *testing.T) {
	for seed := range uint64(10) {
		rng := rand.New(rand.NewPCG(seed, 4))
		got := shrink(t, rng, randomStory(t, rng, 100),
			func(p run.Plan) bool { return losesEnd(p) && rng.IntN(3) > 0 })
		if got.Schedule.Writes() > 6 || !losesEnd(got) {
			t.Errorf("seed %d: got\n%s", seed, text(got))
		}
	}
}

func TestShrinkingUndoesATrialThatFailedByChance(t *testing.T) {
	for seed := range uint64(5) {
		rng, passes := rand.New(rand.NewPCG(seed, 5)), 0
		got := shrink(t, rng, randomStory(t, rng, 100), func(p run.Plan) bool {
			if losesEnd(p) {
				return true
			}
			passes++
			return passes == 4
		})
		if !losesEnd(got) {
			t.Errorf("seed %d: got\n%s", seed, text(got))
		}
	}
}

func TestShrinkingGivesUpOnAStoryThatNeverFails(t *testing.T) {
	rng, trials := rand.New(rand.NewPCG(1, 3)), 0
	got := shrink(t, rng, randomStory(t, rng, 20), func(run.Plan) bool { trials++; return false })
	if got.Schedule != nil || trials != maxMisses {
		t.Errorf("got %s after %d trials", got.Outline(), trials)
	}
}

func TestAShrunkStoryRecordsWhatItsTrialAccepted(t *testing.T) {
	s := parse(t, "[{send: add, times: 4, accepted: 4}, {send: add, accepted: 0}, {send: add}]")
	got := story.Text(story.Merged(s))
	if got != "  - {send: add, times: 6, accepted: 5}\n  - compare\n" {
		t.Fatalf("got:\n%s", got)
	}
	sh := OfStory(config.Default(), s, jobs())
	sh.Record(sh.Next(), true, api.ScriptOutcome{Steps: 2, Writes: []api.WriteOutcome{{Accepted: 3}}})
	if got := text(sh.Best()); got != "  - {send: add, times: 6, accepted: 3}\n  - compare\n" {
		t.Errorf("got:\n%s", got)
	}
}

// eightFaults returns a shrinker of two rounds of the faults a to h, each of 4 s, with long values.
func eightFaults(rate float64) *Shrinker {
	var steps []nemesis.Step
	for i, name := range strings.Split("abcdefgh", "") {
		steps = append(steps,
			nemesis.Step{Fault: name, At: time.Duration(i) * time.Second, For: 4 * time.Second})
	}
	cfg := config.Default()
	cfg.Load.ValueBytes = 4096
	return OfFocused(focus.Repeat(cfg, steps, 30*time.Second, time.Second), 30*time.Second,
		cfg.TimeLimit, rate)
}

// hasCause reports whether a plan has the fault c, and the fault f for at least 2 s.
func hasCause(p run.Plan) bool {
	isLongF := func(s nemesis.Step) bool { return s.Fault == "f" && s.For >= 2*time.Second }
	return p.Schedule.Uses("c") && slices.ContainsFunc(p.Steps(), isLongF)
}

func TestShrinkingRemovesFaultsRoundsValuesAndTime(t *testing.T) {
	for seed := range uint64(10) {
		p := shrink(t, rand.New(rand.NewPCG(seed, 6)), eightFaults(1), hasCause)
		got := fmt.Sprintln(p.Outline(), p.Steps()[0].For, p.Steps()[1].For, p.Config.Load.ValueBytes)
		if want := "c + f 500ms 2s 0\n"; got != want {
			t.Errorf("seed %d: got %q, want %q", seed, got, want)
		}
	}
}

func TestShrinkingKeepsTheRoundsOfARareFailure(t *testing.T) {
	const seeds = 40
	minimal, single := 0, 0
	for seed := range uint64(seeds) {
		rng := rand.New(rand.NewPCG(seed, 7))
		p := shrink(t, rng, eightFaults(0.36), func(p run.Plan) bool {
			return hasCause(p) && rng.Float64() > math.Pow(0.8, float64(p.Rounds.Repeat))
		})
		if len(p.Steps()) == 2 {
			minimal++
		}
		if p.Rounds.Repeat == 1 {
			single++
		}
	}
	if minimal < seeds*3/4 || single > seeds/10 {
		t.Errorf("of %d plans, %d have only the cause, and %d a single round", seeds, minimal, single)
	}
}

func TestAPlanWithoutFaultsIsNoLongerThanTheSavedRun(t *testing.T) {
	cfg := config.Default()
	cfg.TimeLimit = 2 * time.Second
	steps := []nemesis.Step{{Fault: "kill", At: time.Second, For: time.Second}}
	sh := OfFocused(focus.Repeat(cfg, steps, time.Minute, time.Second), time.Minute, cfg.TimeLimit, 1)
	for range 50 {
		if trial := sh.Next(); trial != nil {
			sh.Record(trial, true, api.ScriptOutcome{})
		}
	}
	if best := sh.Best(); len(best.Steps()) > 0 || best.Config.TimeLimit != cfg.TimeLimit {
		t.Errorf("got %s for %v, want no faults for %v", best.Outline(), best.Config.TimeLimit,
			cfg.TimeLimit)
	}
}
