package focus

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
)

const ms = time.Millisecond

// summary returns the fault, the time, the event and the parameter "when" of each step.
func summary(steps []nemesis.Step) (lines []string) {
	for _, s := range steps {
		lines = append(lines, fmt.Sprint(s.Fault, " ", s.At, " ", s.On, s.Params["when"]))
	}
	return lines
}

func TestASmallerPlanNeedsNoBuildThatItDoesNotUse(t *testing.T) {
	for fault, want := range map[string]string{"kill": "", "upgrade": "next"} {
		c := Candidate{Config: config.Config{UpgradeTo: "next"}, Steps: []nemesis.Step{{Fault: fault}}}
		if got := c.Settings().UpgradeTo; got != want {
			t.Errorf("a plan of %s is driven with an upgrade to %q, want %q", fault, got, want)
		}
	}
}

func TestAShrunkPlanEndsWithinItsTimeLimit(t *testing.T) {
	cut := config.Config{TimeLimit: 3 * time.Second} // soon after the failure
	got := Candidate{Config: cut, Steps: []nemesis.Step{{For: 4 * time.Second}}}.Settings()
	if got.TimeLimit < 4*time.Second {
		t.Errorf("the time limit for a fault of 4 s is %v", got.TimeLimit)
	}
}

func threeFaults() Candidate {
	return Candidate{Config: config.Default(), RepeatFor: 10 * time.Second, Pause: 2 * time.Second,
		Steps: []nemesis.Step{
			{Fault: "disk-slow", At: 2000 * ms, For: time.Minute,
				Params: nemesis.Params{"when": "throughout"}},
			{Fault: "pause", At: 20000 * ms, For: 1500 * ms},
			{Fault: "kill-all", At: 21000 * ms, For: 1000 * ms, Params: nemesis.Params{"when": "last"}},
		}}
}

func TestRoundsBeginEarlyAndFillTheirTime(t *testing.T) {
	c := threeFaults()
	l := c.Loop()
	want := []string{"disk-slow 1.5s throughout", "pause 1.5s ", "kill-all 2.5s last"}
	if d := cmp.Diff(want, summary(l.Steps)); d != "" || c.Settings().TimeLimit != 10*time.Second {
		t.Errorf("the time limit is %v; steps (-want +got)\n%s", c.Settings().TimeLimit, d)
	}
	if got, want := c.String(), "disk-slow + pause + kill-all, 2 times"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if n := c.WithSteps([]nemesis.Step{{Fault: "upgrade", For: ms}}).Loop().Repeat; n != 1 {
		t.Errorf("nodes are upgraded %d times", n)
	}
}

// Earlier releases wrote such loops.
func TestALoopThatIsNotFocusedKeepsItsTimes(t *testing.T) {
	l := threeFaults().Loop()
	l.Focused = false
	want := []string{"disk-slow 1.5s ", "pause 1.5s ", "kill-all 2.5s ",
		"disk-slow 5.5s throughout", "pause 5.5s ", "kill-all 6.5s last"}
	if d := cmp.Diff(want, summary(l.Plan(1).Steps)); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}

func TestVariedTimingKeepsTheOrderAndTheEnd(t *testing.T) {
	l, durations := threeFaults().Loop(), map[time.Duration]bool{}
	for seed := range uint64(100) {
		s := l.Plan(seed).Steps
		heal := func(i int) time.Duration { return s[i].At + s[i].For }
		times := []time.Duration{s[0].At, s[1].At, s[2].At, heal(1), heal(2),
			s[3].At, s[4].At, heal(3), heal(4), heal(0), l.End()}
		if len(s) != 5 || !slices.IsSorted(times) {
			t.Fatalf("seed %d: %d steps at the times %v", seed, len(s), times)
		}
		durations[s[1].For], durations[s[3].For] = true, true
	}
	if len(durations) < 150 {
		t.Errorf("200 pauses have only %d durations", len(durations))
	}
}

func TestRoundsLeaveTheTimeToWriteAVolume(t *testing.T) {
	c := Candidate{Config: config.Default(), Steps: []nemesis.Step{{At: 6000 * ms, For: 1000 * ms}}}
	for valueBytes, want := range map[int]time.Duration{64 << 10: 6000 * ms, 0: c.Config.Quiet} {
		c.Config.Load.ValueBytes, c.Config.Load.Volume = valueBytes, 128<<20
		if got := c.Loop().Steps[0].At; got != want {
			t.Errorf("values of %d bytes: the first step is at %v, want %v", valueBytes, got, want)
		}
	}
}
