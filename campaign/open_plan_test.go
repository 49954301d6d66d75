package campaign

import (
	"maps"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
)

func TestReplayWithAnotherSystemFileKeepsDefaultsThatItStillLists(t *testing.T) {
	withOptions := func(options string) config.Config {
		cfg := config.Default()
		cfg.System, cfg.SystemSpec = "s.yaml", "name: s\nprogram: {command: [c]}\noptions: "+options
		return cfg
	}
	p := &Plan{Config: withOptions("{cache: [1000, 2], tool: mine}")}
	spec, err := run.Plan{Config: p.Config, Schedule: &nemesis.Schedule{}}.Resolve(run.Env{}.Catalog)
	if err != nil {
		t.Fatal(err)
	}
	if p.System = spec.System; p.restoreDefaults(p.Config) {
		t.Errorf("the same file got the options %v", p.Config.SystemOptions)
	}
	changed := p.restoreDefaults(withOptions("{cache: [2, 1000], tool: theirs}"))
	want := map[string]string{"cache": "2", "tool": "mine"}
	if got := p.Config.SystemOptions; !changed || !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
