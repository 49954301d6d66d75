package run

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// lacksEverything is a system without compare-and-set and without a transfer of the leadership.
type lacksEverything struct{ sut.System }

func (lacksEverything) Lacks(string) bool { return true }

func TestBankNeedsNoTransferOfLeadership(t *testing.T) {
	s := &Spec{Capabilities: capability.Of(lacksEverything{})}
	if cas, transfer := s.lacksFunction("cas"), s.lacksFunction("transfer"); !cas || transfer {
		t.Errorf("lacks cas: %v, transfer: %v; want only cas", cas, transfer)
	}
}
