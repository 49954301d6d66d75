package apicheck

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

func TestAFindingNamesTheNodesThatInstalledASnapshot(t *testing.T) {
	installs := raftevent.NewInstalls("")
	installs.Feed("n1", []byte("[INFO]  raft: snapshot complete up to: index=40"))
	installs.Feed("n2", []byte("[INFO]  raft: copied to local snapshot: bytes=412"))
	c := checkpoint{Checkpoint: api.Checkpoint{Installed: installs.Nodes()}}
	got := c.describeMilestones(&timeline.Timeline{}, []string{"n1", "n2", "n3"})
	if want := "\nn2 had installed a snapshot; n1 and n3 had not."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
