package suite

import (
	"testing"

	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
)

func TestSearchSetupIgnoresTheBuildButNotTheSettings(t *testing.T) {
	s := &suite{searches: make([]*search, 1)}
	usual, err := explore.SpaceOf(s.env.Catalog, explore.Defaults(config.Default()),
		func(string) bool { return false })
	if err != nil {
		t.Fatal(err)
	}
	rebuilt := usual
	rebuilt.Base.Seed, rebuilt.Base.Binary, rebuilt.Base.Store = 7, "bin/new", "elsewhere"
	if s.searchSetup(rebuilt) != s.searchSetup(usual) {
		t.Error("the setup depends on the seed or a path")
	}
	for name, change := range map[string]func(*explore.Space){
		"faults":      func(s *explore.Space) { s.Faults = s.Faults[1:] },
		"workloads":   func(s *explore.Space) { s.Workloads = s.Workloads[1:] },
		"promises":    func(s *explore.Space) { s.Base.Reads = "eventual" },
		"options":     func(s *explore.Space) { s.Base.SystemOptions = map[string]string{"a": "b"} },
		"system file": func(s *explore.Space) { s.Base.SystemSpec = "name: store" },
		"runtime":     func(s *explore.Space) { s.Base.Runtime = "local" },
		"fixed size":  func(s *explore.Space) { s.Fixed = func(f string) bool { return f == "nodes" } },
	} {
		other := usual
		if change(&other); s.searchSetup(other) == s.searchSetup(usual) {
			t.Errorf("the setup ignores the %s", name)
		}
	}
}
