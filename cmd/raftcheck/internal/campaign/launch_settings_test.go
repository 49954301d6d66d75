package campaign

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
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
