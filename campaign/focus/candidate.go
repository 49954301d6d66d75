package focus

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/story"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Candidate is a plan that may reproduce a failure.
type Candidate struct {
	Config config.Config
	// Steps are the faults of one round, and the background faults.
	Steps []nemesis.Step
	// RepeatFor is the time that the rounds fill, and Pause the time between two rounds. If either is
	// 0, there is a single round.
	RepeatFor, Pause time.Duration
	// AsSaved keeps the times of the steps and the time limit.
	AsSaved bool
	// Story is the list of writes and faults that the candidate replays, or nil; see [OfStory].
	Story story.Story
}

// OfStory returns the candidate that carries out a story.
func OfStory(cfg config.Config, s story.Story) Candidate {
	return Candidate{Config: s.Settings(cfg), Steps: s.Plan().FaultSteps(), Story: s}
}

// WithSteps returns the candidate with other steps.
func (c Candidate) WithSteps(steps []nemesis.Step) Candidate {
	c.Steps = steps
	return c
}

// RepeatedFor returns a copy of the candidate that repeats its steps for the given time.
func (c Candidate) RepeatedFor(d time.Duration) Candidate {
	c.RepeatFor = d
	return c
}

// maxRounds bounds how often a plan repeats its steps.
const maxRounds = 50

// Loop returns the rounds of the candidate. It moves them to the beginning of the run, except with
// AsSaved or a story, or if the clients must write a volume of data first: a cluster under faults
// would accept too little of it.
func (c Candidate) Loop() Loop {
	if c.Story != nil {
		return Loop{Steps: c.Steps, Repeat: 1, Story: c.Story}
	}
	start := firstStart(c.Steps)
	hasVolume := c.Config.Load.Volume > 0 && c.Config.Load.ValueBytes > 0
	if !hasVolume && !c.AsSaved {
		start = min(start, c.Config.Quiet)
	}
	background, round := splitBackground(c.Steps)
	if c.Pause == 0 || len(round) == 0 {
		return Loop{Steps: startingAt(c.Steps, start), Repeat: 1}
	}
	l := Loop{Repeat: 1, Period: (lastHeal(startingAt(round, 0)) + c.Pause).Round(time.Millisecond)}
	if !(nemesis.Schedule{Steps: round}).Uses(nemesis.UpgradeFault) { // nodes are upgraded only once
		l.Repeat = min(max(int(c.RepeatFor/(l.Period+c.waitPerRound())), 1), maxRounds)
		if l.Period < c.RepeatFor {
			l.Repeat = max(l.Repeat, 2)
		}
	}
	l.Focused = l.Repeat > 1
	for i := range background {
		background[i].At, background[i].For = 0, time.Duration(l.Repeat)*l.Period-c.Pause
	}
	l.Steps = slices.Concat(startingAt(background, start), startingAt(round, start))
	return l
}

// waitPerRound estimates how long a round waits for the cluster, beyond its planned times. Only the
// steps of scenarios delay later steps.
func (c Candidate) waitPerRound() (wait time.Duration) {
	for _, step := range c.Steps {
		if step.Policy().KeepsOrder {
			wait += c.Pause
		}
	}
	return wait
}

func lastHeal(steps []nemesis.Step) (last time.Duration) {
	for _, step := range steps {
		last = max(last, step.At+step.For)
	}
	return last
}

// Settings returns the settings for a run that ends soon after the last round.
func (c Candidate) Settings() config.Config {
	cfg, l := c.Config, c.Loop()
	end := l.End()
	limit := max(end+campaign.AfterFaults, 3*campaign.AfterFaults).Round(time.Second)
	if c.AsSaved || c.Story != nil {
		limit = max(cfg.TimeLimit, end)
	} else if l.Repeat == 1 {
		// Stay within the saved time limit. But the saved run may have been cut during a long fault, and
		// the limit must cover all steps.
		limit = min(limit, max(cfg.TimeLimit.Round(time.Millisecond), end))
	}
	cfg.TimeLimit, cfg.LongFault = limit, 0
	if !(nemesis.Schedule{Steps: c.Steps}).Uses(nemesis.UpgradeFault) {
		cfg.UpgradeTo = "" // the plan has no upgrade any more
	}
	return cfg
}

// Input returns the input of a run. The seed chooses the timing of a focused plan.
func (c Candidate) Input(seed uint64) run.Plan {
	return run.Plan{Config: c.Settings(), Schedule: new(c.Loop().Plan(seed))}
}

// Target returns the target for runs of the candidate, given the target of the saved run. Unless
// the plan is AsSaved, it assumes that the failure needs every kind of fault in the plan.
func (c Candidate) Target(t failure.Target) failure.Target {
	t.RestrictFaults(campaign.KindsOf(c.Steps))
	if !c.AsSaved {
		t.Faults = campaign.KindsOf(c.Steps)
	}
	return t
}

// Resembles reports whether two candidates have the same load and the same faults, at about the
// same pace.
func (c Candidate) Resembles(o Candidate) bool {
	a, b := c.Loop().Repeat, o.Loop().Repeat
	similarPace := 2*max(a, b) < 3*min(a, b)
	sameFaults := slices.EqualFunc(c.Steps, o.Steps, func(a, b nemesis.Step) bool {
		return a.Fault == b.Fault && a.Target == b.Target && a.On == b.On && a.During == b.During
	})
	return c.Config.Load == o.Config.Load && sameFaults && similarPace
}

// String describes the plan, as in "pause + kill, 20 times".
func (c Candidate) String() string {
	if c.Story != nil {
		return c.Story.String()
	}
	const maxNamed = 4
	var names []string
	for _, step := range c.Steps {
		names = append(names, step.Fault)
	}
	text := strings.Join(names, " + ")
	if len(names) == 0 || len(names) > maxNamed {
		text = phrase.Count(len(names), "fault")
	}
	if n := c.Loop().Repeat; n > 1 {
		text += fmt.Sprintf(", %d times", n)
	}
	return text
}

// Runnable removes the candidates that request refuses, for example because the system excludes a
// fault.
func Runnable(all []Candidate, request run.Requester) []Candidate {
	return slices.DeleteFunc(all, func(c Candidate) bool {
		_, err := request(c.Input(0))
		return err != nil
	})
}
