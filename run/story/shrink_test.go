package story

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// shrink runs up to four trials at once, which end in random order.
func shrink(t *testing.T, rng *rand.Rand, s Story, fails func(Story) bool) *Shrinker {
	t.Helper()
	sh := NewShrinker(s, jobs())
	var running []*Trial
	for range 2000 {
		for len(running) < 4 {
			trial := sh.Next()
			if trial == nil {
				break
			}
			if _, err := parse(trial.Text()); err != nil {
				t.Fatalf("%v in\n%s", err, trial.Text())
			}
			running = append(running, trial)
		}
		if len(running) == 0 {
			return sh
		}
		i := rng.IntN(len(running))
		sh.Record(running[i], fails(running[i].Story), api.ScriptOutcome{Steps: len(running[i].Story)})
		running = slices.Delete(running, i, i+1)
	}
	t.Fatal("the search does not end")
	return nil
}

func TestShrinkingKeepsOnlyWhatTheFailureNeeds(t *testing.T) {
	for seed := range uint64(10) {
		rng := rand.New(rand.NewPCG(seed, 1))
		s := randomStory(rng, 60)
		needed := s[slices.IndexFunc(s, func(e Entry) bool { return e.Send == "end" })]
		got := shrink(t, rng, s, func(s Story) bool {
			return slices.ContainsFunc(s,
				func(e Entry) bool { return slices.Equal(e.With["note"], needed.With["note"]) })
		})
		want := Story{{Step: api.Step{Send: "add", As: needed.references()}}, needed}.repaired()
		if got.Best().Text() != want.Text() {
			t.Errorf("seed %d: got\n%swant\n%s", seed, got.Best().Text(), want.Text())
		}
		if !slices.Equal(got.Needs(), []string{"end"}) {
			t.Errorf("seed %d: the story needs %q", seed, got.Needs())
		}
	}
}

// losesEnd reports whether a job ends, and at least 20 writes follow before a fault is healed.
func losesEnd(s Story) bool {
	hasEnded, later := false, 0
	for _, e := range s {
		if e.Heals && later >= 20 {
			return true
		}
		if hasEnded && e.IsWrite() {
			later += max(e.Times, 1)
		}
		hasEnded = hasEnded || e.Send == "end"
	}
	return false
}

func TestShrinkingPadsAFailureThatNeedsASnapshot(t *testing.T) {
	for seed := range uint64(10) {
		rng := rand.New(rand.NewPCG(seed, 2))
		got := shrink(t, rng, randomStory(rng, 100), losesEnd).Best()
		if got.String() != "3 requests and 1 fault" || !losesEnd(got) {
			t.Errorf("seed %d: got\n%s", seed, got.Text())
		}
	}
}

func TestShrinkingToleratesTrialsThatPassByChance(t *testing.T) {
	for seed := range uint64(10) {
		rng := rand.New(rand.NewPCG(seed, 4))
		got := shrink(t, rng, randomStory(rng, 100),
			func(s Story) bool { return losesEnd(s) && rng.IntN(3) > 0 }).Best()
		if got.Writes() > 6 || !losesEnd(got) {
			t.Errorf("seed %d: got\n%s", seed, got.Text())
		}
	}
}

func TestShrinkingUndoesATrialThatFailedByChance(t *testing.T) {
	for seed := range uint64(5) {
		rng, passes := rand.New(rand.NewPCG(seed, 5)), 0
		got := shrink(t, rng, randomStory(rng, 100), func(s Story) bool {
			if losesEnd(s) {
				return true
			}
			passes++
			return passes == 4
		}).Best()
		if !losesEnd(got) {
			t.Errorf("seed %d: got\n%s", seed, got.Text())
		}
	}
}

func TestShrinkingGivesUpOnAStoryThatNeverFails(t *testing.T) {
	rng, trials := rand.New(rand.NewPCG(1, 3)), 0
	got := shrink(t, rng, randomStory(rng, 20), func(Story) bool { trials++; return false }).Best()
	if got != nil || trials != maxMisses {
		t.Errorf("got %v after %d trials", got, trials)
	}
}

func TestAShrunkStoryRecordsWhatItsTrialAccepted(t *testing.T) {
	s, err := parse("[{send: add, times: 4, accepted: 4}, {send: add, accepted: 0}, {send: add}]")
	if want := "  - {send: add, times: 6, accepted: 5}\n  - compare\n"; s.Merged().Text() != want {
		t.Fatalf("got the error %v, and:\n%s", err, s.Merged().Text())
	}
	sh := NewShrinker(s, jobs())
	sh.Record(sh.Next(), true, api.ScriptOutcome{Steps: 2, Writes: []api.WriteOutcome{{Accepted: 3}}})
	if got := sh.Best().Text(); got != "  - {send: add, times: 6, accepted: 3}\n  - compare\n" {
		t.Errorf("got:\n%s", got)
	}
}
