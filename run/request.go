package run

import (
	"context"
	"log/slog"
	"math/rand/v2"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/simulation"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Request describes a run for [Do].
type Request struct {
	Spec
	Options
	// Known is [CheckOptions.Known].
	Known KnownIssues
	// Proofs shortens the waits for differences that earlier runs of the same build have proved, and
	// gets those of this run. It may be nil.
	Proofs *api.Proofs
	// Digests are the prefixes of the digests that the builds must have, in order; nil for any.
	Digests []string
	// Identify asks for [Result.Inputs].
	Identify bool
	// BuildCache holds the builds that the run shares with other runs of its campaign. It may be nil.
	BuildCache *provision.Cache
	// Machine holds the state that all runs of the command share, including a pool of containers. It
	// may be nil.
	Machine *provision.Machine
	// NewContainers makes the run bypass that pool.
	NewContainers bool
	// Coverage receives the coverage of the store's code. If it is nil, the coverage is saved with the
	// run.
	Coverage CoverageFunc
	Watch    Watch
	// Repeats makes the run an exact repetition of a saved one, whatever the rest of the request says.
	// It may be nil; see [Simulation.WhyNotRepeatable].
	Repeats *Simulation

	simulate func(context.Context, Request) Result // see [Env.Simulate]
}

// Options say how [Record] carries out a plan. They are part of an [Order], so they hold only data.
type Options struct {
	// FailFast ends the run at the first anomaly, if the workload [CanFailFast].
	FailFast bool
	// EndsEarlyFor selects the failures for which the rest of the plan is skipped, unless they are
	// known issues. If it is nil, the run does not end early.
	EndsEarlyFor *failure.Selection
	// Skips has the phases that the run leaves out; see [Request.Follow].
	Skips timing.Skips
	// InSearch marks one of the many short runs of a search for bugs. Such a run waits for delayed
	// faults only as long as faults keep taking effect, and uses more clients for the final reads.
	InSearch bool
	// MustServe makes it a failure of the store if the cluster does not start, or never accepts a
	// write. Commands that make many runs set it. A single run leaves it unset, because the likely
	// cause in such a run is an error in a new system file.
	MustServe bool
	// MayMaintain says that the user allows maintenance tasks on a running cluster. Otherwise the
	// first such task aborts the run; see [Request.CheckMaintenance].
	MayMaintain bool
	// IsTrial marks a quick run that only suggests whether a story fails, and is never valid. It has
	// no final phases, and short checkpoints. LastRead is [api.Generator.LastRead].
	IsTrial  bool
	LastRead string
	// NoReference, if it is set, says why no calm cluster gets the store's own requests after the run.
	NoReference api.Reason
	// TriedCrashStates holds the crash states that earlier runs have tested. If SavedCrashStates is
	// not empty, only those states are tested. See [crashstate.Options].
	TriedCrashStates crashstate.Tried
	SavedCrashStates []crashstate.Saved
	// CountSyncs gives the nodes disks that count syncs, where the machine supports them.
	CountSyncs bool
	// Branches make a simulated run choose anew from some moments on.
	Branches []simulation.Branch
	// LogLevel is the lowest level of the messages in [Event.Log].
	LogLevel slog.Level
}

// Follow limits the run to the phases that it needs in order to show a failure or to rule it out.
// Such runs are counted as independent trials, so each simulated one makes its own choices.
func (q *Request) Follow(t failure.Target) {
	if !q.Rights().RealTime {
		q.Branches = []simulation.Branch{{Number: rand.Uint64()}}
	}
	if q.Skips = t.Skips(q.Plan().IsStory()); q.Skips.AfterFailure {
		q.EndsEarlyFor = &failure.Selection{Only: t.Name}
	}
}
