package campaign

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// ownRequests is a system with one write of its own.
type ownRequests struct{ sut.System }

func (ownRequests) Fill(c *capability.Set) {
	c.API = &api.Description{Writes: []api.Template{{Name: "add"}}}
}

func TestEachFailureOfARunHasItsOwnStory(t *testing.T) {
	p := Plan{System: ownRequests{}, History: &history.History{}}
	var evidence failure.Run
	for i, read := range []string{"first", "second"} {
		at := time.Duration(i+1) * time.Second
		write := api.Request{Name: "add"}.Op(api.Write)
		write.Type = history.Ok
		checkpoint, _ := json.Marshal(api.Checkpoint{Began: at})
		p.History.Ops.Append(write)
		p.History.Ops.Append(history.Op{Process: history.Observer, Type: history.Info,
			F: api.CheckpointObservation, Value: checkpoint})
		evidence.Problems = append(evidence.Problems, failure.Problem{Checker: api.SameResponses,
			Class: "responses differ", Message: read, Outcome: failure.Invalid, Time: at})
	}
	for i, problem := range evidence.Problems {
		p.Follow(Followed{Evidence: evidence, Target: failure.TargetOf(evidence, problem.Failure())})
		if got := p.Story.Writes(); got != i+1 {
			t.Errorf("the story of %s has %d writes, want %d", problem.Message, got, i+1)
		}
	}
}
