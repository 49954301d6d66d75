package provision

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

func TestAnImageWithAnotherIDIsTheSameInput(t *testing.T) {
	input := func(id, content string) runfacts.Input {
		ready := Ready{Builds: []history.Build{{Digest: id, Content: content}}}
		all, err := ready.Inputs(t.Context(), config.Config{Image: "store"}, nil,
			func(text []byte) []byte { return text })
		if err != nil {
			t.Fatal(err)
		}
		return all[0]
	}
	if first := input("1", "a"); !ledger.Same(first, input("2", "a")) ||
		ledger.Same(first, input("2", "b")) {
		t.Errorf("the content does not identify %+v", first)
	}
}
