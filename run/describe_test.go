package run

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
)

// TestJobTestNameIsStable compares the test names that CI servers see for two runs.
func TestJobTestNameIsStable(t *testing.T) {
	with := func(change func(*config.Config)) string {
		cfg := config.Default()
		cfg.Seed, cfg.SeedDrawn = 7, true
		change(&cfg)
		return ciTestIDOf(cfg, time.Time{}).Test
	}
	usual := with(func(*config.Config) {})
	for _, c := range []struct {
		why    string
		change func(*config.Config)
		same   bool
	}{
		{"another seed was drawn", func(c *config.Config) { c.Seed = 8 }, true},
		{"another build", func(c *config.Config) { c.Binary = "bin/store-2" }, true},
		{"an explicit seed", func(c *config.Config) { c.SeedDrawn = false }, false},
		{"other faults", func(c *config.Config) { c.Faults = []string{"kill"} }, false},
	} {
		if got := with(c.change) == usual; got != c.same {
			t.Errorf("%s: the same test: got %v, want %v", c.why, got, c.same)
		}
	}
}
