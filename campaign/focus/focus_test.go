package focus

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/run"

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
		c := Repeat(config.Config{UpgradeTo: "next"}, []nemesis.Step{{Fault: fault}}, 0, 0)
		if got := c.Config.UpgradeTo; got != want {
			t.Errorf("a plan of %s is driven with an upgrade to %q, want %q", fault, got, want)
		}
	}
}

func TestAShrunkPlanEndsWithinItsTimeLimit(t *testing.T) {
	cut := config.Config{TimeLimit: 3 * time.Second} // soon after the failure
	got := Repeat(cut, []nemesis.Step{{For: 4 * time.Second}}, 0, 0).Config
	if got.TimeLimit < 4*time.Second {
		t.Errorf("the time limit for a fault of 4 s is %v", got.TimeLimit)
	}
}

func threeFaults() run.Plan {
	return Repeat(config.Default(), []nemesis.Step{
		{Fault: "disk-slow", At: 2000 * ms, For: time.Minute,
			Params: nemesis.Params{"when": "throughout"}},
		{Fault: "pause", At: 20000 * ms, For: 1500 * ms},
		{Fault: "kill-all", At: 21000 * ms, For: 1000 * ms, Params: nemesis.Params{"when": "last"}},
	}, 10*time.Second, 2*time.Second)
}

func TestRoundsBeginEarlyAndFillTheirTime(t *testing.T) {
	c := threeFaults()
	want := []string{"disk-slow 1.5s throughout", "pause 1.5s ", "kill-all 2.5s last"}
	if d := cmp.Diff(want, summary(c.Steps())); d != "" || c.Config.TimeLimit != 10*time.Second {
		t.Errorf("the time limit is %v; steps (-want +got)\n%s", c.Config.TimeLimit, d)
	}
	if got, want := c.Outline(), "disk-slow + pause + kill-all, 2 times"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if pause := PauseOf(c); pause != 2*time.Second {
		t.Errorf("the pause is %v", pause)
	}
	upgrade := []nemesis.Step{{Fault: "upgrade", For: ms}}
	if n := Repeat(c.Config, upgrade, 10*time.Second, 2*time.Second).Rounds.Repeat; n != 1 {
		t.Errorf("nodes are upgraded %d times", n)
	}
}

// Earlier releases wrote such loops.
func TestALoopThatIsNotFocusedKeepsItsTimes(t *testing.T) {
	l := threeFaults()
	l.Rounds.Focused = false
	want := []string{"disk-slow 1.5s ", "pause 1.5s ", "kill-all 2.5s ",
		"disk-slow 5.5s throughout", "pause 5.5s ", "kill-all 6.5s last"}
	if d := cmp.Diff(want, summary(l.Unrolled(1).Steps())); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}

func TestVariedTimingKeepsTheOrderAndTheEnd(t *testing.T) {
	l, durations := threeFaults(), map[time.Duration]bool{}
	for seed := range uint64(100) {
		s := l.Unrolled(seed).Steps()
		heal := func(i int) time.Duration { return s[i].At + s[i].For }
		times := []time.Duration{s[0].At, s[1].At, s[2].At, heal(1), heal(2),
			s[3].At, s[4].At, heal(3), heal(4), heal(0), l.Rounds.End(l.Steps())}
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
	cfg, steps := config.Default(), []nemesis.Step{{At: 6000 * ms, For: 1000 * ms}}
	for valueBytes, want := range map[int]time.Duration{64 << 10: 6000 * ms, 0: cfg.Quiet} {
		cfg.Load.ValueBytes, cfg.Load.Volume = valueBytes, 128<<20
		if got := Repeat(cfg, steps, 0, 0).Steps()[0].At; got != want {
			t.Errorf("values of %d bytes: the first step is at %v, want %v", valueBytes, got, want)
		}
	}
}
