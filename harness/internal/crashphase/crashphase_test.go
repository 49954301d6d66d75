package crashphase

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/sut"
)

type systemWithData struct{ sut.System }

func (systemWithData) Command(sut.Node, []sut.Node) sut.Command {
	return sut.Command{DataDir: "/data"}
}

type singleNode struct{ cluster.Cluster }

func (singleNode) Nodes() []sut.Node { return []sut.Node{{ID: "n1"}} }

func TestAMemberWithAWipedDiskIsNotStarted(t *testing.T) {
	p := Phase{Cluster: singleNode{}, Members: singleNode{}.Nodes(),
		Spec: cluster.Spec{System: systemWithData{}, CrashStates: &crashstate.Options{}}}
	for _, wiped := range []bool{false, true} {
		if got := p.hasStatesToTest("n1", &scriptedHost{wiped: wiped}); got == wiped {
			t.Errorf("wiped is %v, and the node takes part: %v", wiped, got)
		}
	}
}
