package run

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/settings"
)

// resolveAndPlan resolves a run for a machine that can do everything.
func resolveAndPlan(cfg config.Config) (Spec, error) {
	s, err := Resolve(catalog.Catalog{}.WithNamed(cfg.System, nil), cfg)
	if err == nil {
		_, err = s.GeneratePlan(nil)
	}
	return s, err
}

func TestGroupsOmitFaultsThatConflictWithOptions(t *testing.T) {
	for _, c := range []struct {
		args   string
		faults []string
		want   bool
	}{
		{"", []string{"all"}, true},
		{"--lease-reads=false", []string{"clock"}, true},
		{"--log-level=warn --lease-reads", []string{"clock"}, false},
		{"-lease-reads=true", []string{"all"}, false},
		{"--lease-reads", []string{"pause", "clock-leap"}, true},
	} {
		cfg := config.Default()
		cfg.Runtime, cfg.Faults, cfg.TimeLimit = "docker", c.faults, 20*time.Minute
		cfg.SystemOptions = map[string]string{"args": c.args}
		spec, err := resolveAndPlan(cfg)
		if err != nil {
			t.Fatal(err)
		}
		got := slices.ContainsFunc(spec.Faults, func(f nemesis.Fault) bool {
			return f.Name() == "clock-leap"
		})
		if got != c.want {
			t.Errorf("%v with %q: clock-leap is in it: %t, want %t", c.faults, c.args, got, c.want)
		}
	}
}

func TestWithoutAFramingMessageFaultsMustBeNamed(t *testing.T) {
	for names, want := range map[string][]string{
		"all":               nil,
		"all,messages-loss": {"messages-loss"},
		"messages":          {"messages-reorder", "messages-late", "messages-loss", "messages-storm"},
	} {
		cfg := config.Default()
		cfg.System, cfg.Runtime, cfg.Faults = "etcd", "docker", strings.Split(names, ",")
		cfg.TimeLimit = 20 * time.Minute
		spec, err := resolveAndPlan(cfg)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, f := range spec.Faults {
			if f.Family() == "messages" {
				got = append(got, f.Name())
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", names, got, want)
		}
	}
}

func TestThePrintedCommandGeneratesTheSamePlan(t *testing.T) {
	groups := [][]string{{"standard"}, {"all"}, {"partition", "kill:target=leader"}, {"none"},
		{"disk:for=1s", "pause"}}
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 9))
		cfg := config.Default()
		cfg.Seed, cfg.Runtime = seed, "docker"
		cfg.Nodes, cfg.Faults = 3+rng.IntN(4), groups[rng.IntN(len(groups))]
		cfg.TimeLimit = time.Duration(2+rng.IntN(5)) * time.Minute
		cfg.Quiet = time.Duration(rng.IntN(9)) * time.Second
		cfg.FaultInterval = time.Duration(3+rng.IntN(9)) * time.Second
		cfg.FaultDuration = cfg.FaultInterval / 2
		cfg.Overlap, cfg.KeepMajority = 1+rng.IntN(3), rng.IntN(2) == 0
		cfg.UpgradeTo = []string{"", "store:next"}[rng.IntN(2)]
		want, err := resolveAndPlan(cfg)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		command := settings.Command(want.Config)
		again := config.Default()
		if err := settings.Flags(&again).Parse(strings.Fields(command)[2:]); err != nil {
			t.Fatalf("seed %d: %s: %v", seed, command, err)
		}
		got, err := resolveAndPlan(again)
		if err != nil {
			t.Fatalf("seed %d: %s: %v", seed, command, err)
		}
		if d := cmp.Diff(want.Schedule, got.Schedule); d != "" {
			t.Fatalf("seed %d: %s (-want +got)\n%s", seed, command, d)
		}
	}
}

func TestGroupsAreTrimmedToFitTheTimeLimit(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(60) {
		cfg := config.Default()
		cfg.Seed, cfg.Runtime, cfg.TimeLimit = seed, "docker", 10*time.Second
		cfg.Faults = []string{"kill", "standard"}
		p, err := Resolve(catalog.Catalog{}, cfg)
		if err != nil {
			t.Fatal(err)
		}
		dropped, err := p.GeneratePlan(nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range p.Faults {
			seen[f.Name()] = true
			if !p.Schedule.Uses(f.Name()) {
				t.Errorf("seed %d: %s is chosen, and not in the plan", seed, f.Name())
			}
		}
		if !p.Schedule.Uses("kill") || len(p.Faults) != 5 || dropped.NoTime != 4 {
			t.Errorf("seed %d: %d kinds and %d left out, kill among them: %v", seed, len(p.Faults),
				dropped.NoTime, p.Schedule.Uses("kill"))
		}
		again, err := resolveAndPlan(p.Config) // as the report names them
		if d := cmp.Diff(p.Schedule, again.Schedule); err != nil || d != "" {
			t.Errorf("seed %d: %v (-drawn +named)\n%s", seed, err, d)
		}
	}
	if len(seen) != 9 {
		t.Errorf("only %d kinds were ever chosen", len(seen))
	}
}

func TestLeaderChangeNeedsARemainingMajority(t *testing.T) {
	for nodes, want := range map[int]bool{1: false, 2: false, 3: true, 4: true, 5: true} {
		cfg := config.Default()
		cfg.Runtime, cfg.Nodes, cfg.Faults = "docker", nodes, []string{"kill:target=leader:for=5s"}
		cfg.FaultInterval = 10 * time.Second
		s, err := resolveAndPlan(cfg)
		if err != nil {
			t.Fatal(err)
		}
		h, err := s.header()
		if err != nil || h.LeaderChange != want {
			t.Errorf("%d nodes: LeaderChange: %v, want %v (%v)", nodes,
				h.LeaderChange, want, err)
		}
	}
}
