package campaign

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
	"github.com/raftcheck/raftcheck/nemesis"
)

func TestMaintenanceOfARunningClusterNeedsTrust(t *testing.T) {
	for _, trust := range []bool{false, true} {
		p := &Plan{Options: Options{TrustPrograms: trust}, Trusted: true, History: &history.History{},
			Config:   config.Config{Runtime: attachspec.Runtime},
			Schedule: nemesis.Schedule{Steps: []nemesis.Step{{Fault: "maintenance"}}}}
		if _, err := p.launchSettings(); (err == nil) != trust {
			t.Errorf("with --trust=%v, got the error %v", trust, err)
		}
	}
}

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
