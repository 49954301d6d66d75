package run

import (
	"errors"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
)

// TestsCrashStates reports whether a run with these settings ends by starting its nodes on crash
// states: disk contents that a crash during the run could have left.
func TestsCrashStates(cfg config.Config) bool {
	return cfg.CrashStates != "" && cfg.CrashStates != "none"
}

// checkCrashStates returns an error if the settings ask for crash states that the run cannot have.
func (s *Spec) checkCrashStates() error {
	switch {
	case !TestsCrashStates(s.Config):
		return nil
	case !s.Rights().RealLoad:
		return errors.New("crash states need disks; the " + s.Config.Runtime + " runtime has none")
	case s.Config.Keep:
		return errors.New("--keep cannot be combined with crash states, because testing them " +
			"overwrites the nodes' data")
	}
	return nil
}

// crashStateOptions returns the options with which agents capture crash states, or nil.
func (r *activeRun) crashStateOptions() *crashstate.Options {
	if !TestsCrashStates(r.Config) || r.Skips.CrashStates {
		return nil
	}
	includePowerLoss := r.Config.CrashStates == "all"
	o := &crashstate.Options{Power: includePowerLoss, Seed: r.Config.Seed,
		Tried: r.TriedCrashStates, Saved: r.SavedCrashStates}
	for _, text := range r.Config.CrashPoints {
		point, _ := failpoint.Parse(text) // the settings are valid
		o.Points = append(o.Points, point)
	}
	return o
}

// sparesForSavedStates returns how many spare nodes the cluster needs so that the node of every
// saved crash state exists. A state may come from a node that joined during its run.
func (o *Order) sparesForSavedStates() (spares int) {
	for _, saved := range o.SavedCrashStates {
		n, _ := strconv.Atoi(strings.TrimPrefix(saved.Node, "n")) // an unknown node is not tested
		spares = max(spares, n-o.NodeCount())
	}
	return spares
}

// WithFailedCrashPoints returns cfg with the failpoints at which crash states failed in this run,
// so that another run of the plan tests them first. That run captures its own states, since a fix
// may change what a node writes.
func (r Result) WithFailedCrashPoints(cfg config.Config) config.Config {
	if points := r.CrashStates.Points(); points != nil {
		cfg.CrashPoints = points
	}
	return cfg
}
