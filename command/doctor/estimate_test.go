package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run/catalog"
)

func TestAnEstimateFollowsTheMeasurements(t *testing.T) {
	cfg := explore.Defaults(config.Default())
	space, err := explore.SpaceOf(catalog.Catalog{}, cfg, func(f string) bool { return f == "nodes" })
	if err != nil {
		t.Fatal(err)
	}
	check := &SystemCheck{}
	check.spec.Config = cfg
	check.Report = &runreport.Report{Usage: []runreport.NodeUsage{{MostMemory: 1<<20 + 100}}}
	busy := func(name string, d time.Duration) timing.Phase {
		return timing.Phase{Name: name, Took: d, CPU: cputime.Times{cputime.Nodes: 10000 * d}}
	}
	check.Phases = []timing.Phase{busy("boot", 10*time.Minute), busy("work", time.Second),
		busy("prepare", 29*time.Second)}
	var out strings.Builder
	check.WriteEstimate(&out, space)
	for _, want := range []string{"about 3 runs per hour", "600.0 s to start", "29 s to prepare",
		"10000.0 CPUs and 1 MiB, so the machine runs 1 at once", "one-time setup", "more CPUs"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("got %s, want %q", &out, want)
		}
	}
}

func TestAdviceForMoreRunsFitsTheFile(t *testing.T) {
	quick := map[string]string{"ttl": "2"}
	for _, c := range []struct {
		file     string
		election time.Duration
		quick    map[string]string
		want     string // the first advice
	}{
		{"election_timeout: 5s", 5 * time.Second, nil, `"quick"`},
		{"election_timeout: 5s", 5 * time.Second, quick, "more memory"},
		{"election_timeout: 100ms", time.Second / 10, nil, "more memory"},
	} {
		check := &SystemCheck{hasSystemFile: true}
		check.spec.Config.SystemSpec = c.file
		check.spec.Capabilities.ElectionTimeout, check.spec.Capabilities.QuickOptions =
			c.election, c.quick
		e := estimate{boot: 5 * time.Second, plan: time.Minute, bottleneck: "memory"}
		if got := check.adviceForMoreRuns(e); !strings.Contains(got[0], c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
