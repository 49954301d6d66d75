package campaign

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

func TestCommandsInASequenceAreAnnounced(t *testing.T) {
	for _, key := range []string{"exec", "command"} {
		file, err := yamldoc.Parse("", "faults: {f: {inject: [{stop: TERM}, {"+key+": [repair]}]}}")
		got := keysIn(file, "")
		if err != nil || !hasCommand(file) || len(got) != 1 || got[0].onlyInPrompt ||
			!strings.Contains(got[0].text, "repair") {
			t.Errorf("%s: got %+v, %v, want a line with the command", key, got, err)
		}
	}
}

func TestTheNamesOfASuiteNeedNoTrust(t *testing.T) {
	if got := unlistedFields(config.Config{SuiteSystem: "a", SuiteWorkload: "b"}); got != nil {
		t.Errorf("the question before a replay shows %+v", got)
	}
}
