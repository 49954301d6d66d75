package run

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/run/catalog"
)

// planGroup generates the plan of a group of faults for our own node in containers.
func planGroup(
	t *testing.T, group string, limit time.Duration, seed uint64, missing MissingCapabilities,
) (Spec, DroppedFaults) {
	t.Helper()
	cfg := config.Default()
	cfg.Runtime, cfg.Faults, cfg.TimeLimit, cfg.Seed = "docker", []string{group}, limit, seed
	s, err := Resolve(catalog.Catalog{}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	dropped, err := s.GeneratePlan(missing)
	if err != nil {
		t.Fatal(err)
	}
	return s, dropped
}

func TestDefaultRunsPartitionPauseAndSkew(t *testing.T) {
	for _, seconds := range []time.Duration{7, 10, 20, 30, 60, 300} {
		for seed := range uint64(10) {
			s, _ := planGroup(t, DefaultFaults, seconds*time.Second, seed, nil)
			for _, fault := range []string{"partition-leader", "pause", "clock-jump"} {
				if !s.Schedule.Uses(fault) {
					t.Errorf("a run of %d s with seed %d has no %s", seconds, seed, fault)
				}
			}
		}
	}
}

func TestDefaultRunsHaveLengthyFaultsFromAMinuteOn(t *testing.T) {
	for limit, want := range map[time.Duration]bool{30 * time.Second: false, time.Minute: true} {
		s, dropped := planGroup(t, DefaultFaults, limit, 1, nil)
		for _, fault := range []string{"rolling-restart", "membership-add", "membership-crash"} {
			if got := s.Schedule.Uses(fault); got != want || dropped.NoTime > 0 {
				t.Errorf("a run of %v has %s: %v, want %v; no time for %d faults", limit, fault, got, want,
					dropped.NoTime)
			}
		}
	}
}

func TestADefaultRunSaysInOneLineThatItSkewsNoClock(t *testing.T) {
	s, dropped := planGroup(t, DefaultFaults, 30*time.Second, 1,
		MissingCapabilities{wire.SkewClocks: "ptrace is forbidden"})
	want := []string{
		"skipped faults that this machine does not support: clock-jump " +
			"(skew clocks: ptrace is forbidden)"}
	if d := cmp.Diff(want, dropped.Sentences()); d != "" || s.Schedule.Uses("clock-jump") {
		t.Errorf("the plan skews a clock: %v (-want +got)\n%s", s.Schedule.Uses("clock-jump"), d)
	}
}

// The orders are those that commit 543aed5 drew, when "usual" was the default.
func TestASeedOfTheUsualFaultsKeepsItsPlan(t *testing.T) {
	for limit, want := range map[time.Duration]string{
		30 * time.Second: "kill reactive-leader-kill disk-power partition-halves partition-oneway " +
			"membership-add rolling-restart pause reactive-stale-follower partition-leader " +
			"partition-minority membership-remove membership-crash partition-ring membership-transfer",
		10 * time.Second: "partition-minority membership-transfer pause partition-ring membership-add",
	} {
		s, _ := planGroup(t, "usual", limit, 11, nil)
		var got []string
		for _, step := range s.Schedule.Steps {
			got = append(got, step.Fault)
		}
		if !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%v: got %v, want %v", limit, got, want)
		}
	}
}
