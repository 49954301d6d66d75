package run

import (
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
)

// The default faults of a run must never be rejected.
func TestUsualFaultsIncludeOnlySupportedOnes(t *testing.T) {
	changes := []string{"membership-add", "membership-remove", "membership-transfer"}
	for name, c := range map[string]struct {
		system, runtime string
		nodes           int
		keep            bool
		want            []string
	}{
		"our node in containers": {"raftkv", "docker", 5, false, append(changes, "disk-power")},
		"our node in namespaces": {"raftkv", "local", 5, false, append(changes, "disk-power")},
		"keeping a majority":     {"raftkv", "docker", 5, true, append(changes, "disk-power")},
		"a single node":          {"raftkv", "docker", 1, false, []string{"disk-power", changes[0]}},
		"static membership": {"etcd", "docker", 5, false,
			[]string{"disk-power", changes[2]}},
		"the fake store": {"raftkv", "fake", 5, false, changes},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := config.Default()
			cfg.System, cfg.Runtime, cfg.Nodes, cfg.KeepMajority = c.system, c.runtime, c.nodes, c.keep
			extra := map[string]bool{}
			for _, group := range []string{"usual", "standard"} {
				cfg.Faults, cfg.TimeLimit = []string{group}, time.Minute
				p, err := resolveAndPlan(cfg)
				if err != nil {
					t.Fatal(err)
				}
				for _, f := range p.Faults {
					extra[f.Name()] = group == "usual"
				}
			}
			for _, name := range append(changes, "disk-power", "pause", "disk-torn") {
				if want := slices.Contains(c.want, name); extra[name] != want {
					t.Errorf("%s in addition to the standard faults: %v, want %v", name, extra[name], want)
				}
			}
		})
	}
}

func TestShortRunsHaveFewerOfTheUsualFaults(t *testing.T) {
	cfg := config.Default()
	cfg.Runtime, cfg.Faults = "docker", []string{"usual"}
	for limit := 3 * time.Second; limit < 30*time.Second; limit += time.Second {
		cfg.TimeLimit = limit
		if _, err := resolveAndPlan(cfg); err != nil {
			t.Errorf("a run of %v: %v", limit, err)
		}
	}
}
