package campaign

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run/story"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/observe/api"
	"github.com/raftcheck/raftcheck/internal/system/capability"
)

// findStory sets p.Story. A story has few writes, so it cannot show an outage, and it has none of
// the operations of other workloads.
func (p *Plan) findStory() {
	checkers := []string{api.SameResponses, api.StateSurvives, api.RequestsWork,
		check.NodeHealth{}.Name()}
	canShow := func(checker string) bool { return slices.Contains(checkers, checker) }
	cannotShowFailure := p.Failed() && !slices.ContainsFunc(p.Target.Checkers, canShow)
	description := capability.APIOf(p.System)
	if description == nil || p.Config.Control != "" || cannotShowFailure {
		return
	}
	// A finding with operations has the time of the first, and may need all later writes.
	var until time.Duration
	for _, problem := range p.Evidence.Problems {
		if problem.Failure() == p.Target.Name && problem.Evidence == 0 {
			until = max(until, problem.Time)
		}
	}
	p.Story = story.FromHistory(p.History, p.Schedule, description, until).Merged()
	if p.ReplaysStory() {
		p.Target.RestrictFaults(KindsOf(p.Story.Plan().Steps))
	}
}

// ReplaysStory reports whether the runs of the plan send the recorded requests. They do not if the
// saved run had several clients, since a story would lose the races between them.
func (p *Plan) ReplaysStory() bool {
	clients, _ := p.Saved.Clients() // the saved run has checked its settings
	return p.Story != nil && clients == 1 && p.History.Header.Workload == api.Workload
}
