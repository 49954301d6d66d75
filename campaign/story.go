package campaign

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/story"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Follow makes the plan follow another failure of the saved run, which has another story.
func (p *Plan) Follow(f Followed) {
	p.Followed, p.Story = f, nemesis.Schedule{}
	p.findStory()
}

// findStory sets p.Story to the story of the saved run: its writes, faults and checkpoints as a
// list of steps without times; see package [story]. It sets none for a control, for a system that
// does not describe its own requests, or for a failure that only other checkers than those below
// can find. A story has too few writes to show an outage, and no operations of other workloads.
func (p *Plan) findStory() {
	checkers := []string{api.SameResponses, api.StateSurvives, api.RequestsWork,
		api.SameAsReference, api.StatedPromises, check.NodeHealth{}.Name()}
	canShow := func(checker string) bool { return slices.Contains(checkers, checker) }
	cannotShowFailure := p.Failed() && !slices.ContainsFunc(p.Target.Checkers, canShow)
	description := capability.Of(p.System).API
	if description == nil || p.Config.Control != "" || cannotShowFailure {
		return
	}
	// The story ends at the first checkpoint from until on; 0 keeps the whole history. A problem that
	// operations prove (Evidence > 0) does not set until: its time is only that of the first of these
	// operations, and it may need all later writes.
	var until time.Duration
	for _, problem := range p.Evidence.Problems {
		if problem.Failure() == p.Target.Name && problem.Evidence == 0 {
			until = max(until, problem.Time)
		}
	}
	p.Story = story.Merged(story.FromHistory(p.History, p.Schedule, description, until))
	if p.ReplaysStory() {
		p.Target.RestrictFaults(KindsOf(p.Story.Steps))
	}
}

// ReplaysStory reports whether the runs of the plan send the recorded requests. They do not if the
// saved run had several clients, since a story would lose the races between them.
func (p *Plan) ReplaysStory() bool {
	clients, _ := p.Saved.Clients() // the saved run has checked its settings
	return len(p.Story.Steps) > 0 && clients == 1 && p.History.Header.Workload == api.Workload
}

// NeedsAPI reports whether only the store's own requests can show a failure. Earlier releases sent
// them in the workload "mixed", so a plan with that workload may be saved for such a failure.
func NeedsAPI(t failure.Target) bool { return cause.NamesRequest(t.Name.Kind) }
