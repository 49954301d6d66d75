package controls

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/triage/night"
)

func TestIncidents(t *testing.T) {
	defaults := func(*Setup) {}
	for _, c := range []struct {
		name, control string
		change        func(*Setup)
		result        night.ControlResult
		text          string
	}{
		{"a crash is noticed", plant.Crash, defaults, night.ControlNoticed, "node crashed"},
		{"an outage is noticed", plant.Outage, defaults, night.ControlNoticed, "unavailable"},
		{"fake nodes have no disks", plant.MissingFsync, defaults, night.ControlNotPossible, "disks"},
		{"a waiver hides the crash", plant.Crash,
			func(s *Setup) { s.Config.Waive = []string{"liveness"} },
			night.ControlMissed, "do not waive liveness"},
		{"the store's own crash of n1 does not count", plant.Crash,
			func(s *Setup) { s.Config.Fake = "crash" }, night.ControlNoticed, "node crashed on n4"},
		{"a long limit allows the outage", plant.Outage,
			func(s *Setup) { s.Config.AvailabilityLimit = time.Minute },
			night.ControlMissed, "allows 1m0s; --availability-limit"},
		{"no limit allows every outage", plant.Outage,
			func(s *Setup) { s.Config.AvailabilityLimit = 0 }, night.ControlMissed, "limit is off"},
	} {
		t.Run(c.name, func(t *testing.T) {
			row := rowOnFake(t, c.control, c.change)
			if row.Result != c.result || !strings.Contains(row.Text+"; "+row.Advice, c.text) {
				t.Errorf("got %+v, want %s with %q", row, c.result, c.text)
			}
		})
	}
}

func TestWhyNoPowerFailure(t *testing.T) {
	example, err := os.ReadFile("../../examples/raftnode.yaml")
	if err != nil {
		t.Fatal(err)
	}
	edit := func(from, to string) func(*Setup) {
		path := filepath.Join(t.TempDir(), "store.yaml")
		text := strings.Replace(string(example), from, to, 1)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return func(s *Setup) { s.Config.System = path }
	}
	for want, change := range map[string]func(*Setup){
		"":                       func(*Setup) {},
		"the night has no power": func(s *Setup) { s.Faults = []string{"kill"} },
		"the test has no power":  func(s *Setup) { s.Config.Faults = []string{"standard"} },
		"keeps a healthy quorum": func(s *Setup) { s.Config.KeepMajority = true },
		"never fails on a majority": func(s *Setup) {
			s.Config.Faults = []string{"disk-power:target=leader"}
		},
		"no data directory": edit("  data: /data\n", ""),
		"does not promise":  edit("without:", "without:\n  - disk-power"),
	} {
		tr := attempt{setup: Setup{Config: config.Default()}}
		tr.setup.Config.Faults = []string{run.DefaultFaults}
		change(&tr.setup)
		if tr.userSpec, err = run.Resolve(catalog.Catalog{}, tr.setup.Config); err != nil {
			t.Fatal(err)
		}
		got := tr.whyNoPowerFailure().text
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOnlyALossAcrossThePowerFailureCounts(t *testing.T) {
	power := history.Fault{Index: 100, From: time.Second}
	for ops, want := range map[[2]int64]bool{{90, 110}: true, {80, 90}: false, {110, 120}: false} {
		if got := showsLoss(check.Finding{Class: "lost write", Ops: ops[:]}, power); got != want {
			t.Errorf("operations %v: got %v, want %v", ops, got, want)
		}
	}
}
