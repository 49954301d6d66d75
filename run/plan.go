package run

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/story"
)

// Plan is everything that decides what a run does. The same plan repeats the run. The keys "steps"
// and "story" of a regression file, and the files of a saved run, are spellings of it.
type Plan struct {
	Config config.Config
	// Schedule has the steps. If it is nil, they are read from the file that Config names, or else
	// generated from the seed.
	Schedule *nemesis.Schedule
	// Rounds repeats the steps. The zero value runs them once, with the IDs that they have.
	Rounds nemesis.Rounds
	FaultPolicy
}

// FaultPolicy says which kinds of fault must take effect for a run to be valid. Without it, all
// must, unless the steps come from a search.
type FaultPolicy struct {
	// RequiredFaults must take effect even in a run of a search.
	RequiredFaults []string
	// OptionalFaults need not take effect. A caller that reproduces a failure knows which faults that
	// failure needs.
	OptionalFaults []string
}

// Steps returns the steps of one round, or nil if the settings give them.
func (p Plan) Steps() []nemesis.Step { return cmp.Or(p.Schedule, &nemesis.Schedule{}).Steps }

// IsStory reports whether the plan says which writes to send; see package [story].
func (p Plan) IsStory() bool { return p.Schedule != nil && p.Schedule.HasClientSteps() }

// Unrolled returns the same plan with a step for each round. The seed varies focused rounds.
func (p Plan) Unrolled(seed uint64) Plan {
	if p.Schedule != nil && p.Rounds.Repeat > 0 {
		p.Schedule, p.Rounds = new(p.Rounds.Unroll(p.Steps(), seed)), nemesis.Rounds{}
	}
	return p
}

// Outline returns a text such as "pause + kill, 20 times" or "3 requests and 1 fault".
func (p Plan) Outline() string {
	if p.IsStory() {
		return story.Outline(*p.Schedule)
	}
	const maxNamed = 4
	var names []string
	for _, step := range p.Steps() {
		names = append(names, step.Fault)
	}
	text := strings.Join(names, " + ")
	if len(names) == 0 || len(names) > maxNamed {
		text = phrase.Count(len(names), "fault")
	}
	if p.Rounds.Repeat > 1 {
		text += fmt.Sprintf(", %d times", p.Rounds.Repeat)
	}
	return text
}

// Requester returns the request for a run of a plan.
type Requester func(Plan) (Request, error)

// Plan returns a plan with the settings and the steps of the run.
func (s *Spec) Plan() Plan { return Plan{Config: s.Config, Schedule: s.Schedule} }
