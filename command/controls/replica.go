package controls

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/triage/night"
)

// divergedReplica is the control in which one node gives other responses to the store's own reads.
func divergedReplica() control {
	return control{name: plant.DivergedReplica, prepare: prepareReplica, examine: examineReplica}
}

// hasNoModel reports whether the user's runs send only the store's own requests, which the section
// "api" of its system file lists. No model predicts their responses.
func (a *attempt) hasNoModel() bool {
	return a.userSpec.Workload != nil && a.userSpec.Workload.Name() == api.Workload
}

func prepareReplica(_ context.Context, a *attempt) (outcome, error) {
	if capability.Of(a.userSpec.System).API == nil {
		return outcome{result: night.ControlNotPossible,
			text: `the system has no section "api" with its own requests`}, nil
	}
	a.cfg.Workload = api.Workload
	a.cfg.Plan, a.cfg.Faults = "", []string{"none"}
	a.cfg.TimeLimit, a.cfg.Paced = firstOpsRunTime, true
	spec, err := run.Resolve(a.env.Catalog, a.cfg)
	if err == nil {
		err = spec.PlanPasts(func(string) bool { return false })
	}
	a.cfg, a.plan = spec.Config, spec.Schedule
	return outcome{}, err
}

func examineReplica(_ context.Context, a *attempt) (controlCriteria, error) {
	var planted []plant.Op
	if err := a.readJSON(plant.OpsFile, &planted); err != nil {
		return controlCriteria{}, err
	}
	criteria := controlCriteria{ifUnnoticed: undecided("no node answered a read at a checkpoint"),
		concerns: func(_ check.Result, f check.Finding) bool {
			// If only the leader answers, the difference shows when another node leads.
			return f.Class == string(class.ResponsesDiffer) || f.Class == string(class.StateChanged)
		}}
	if len(planted) > 0 {
		criteria.ifUnnoticed = outcome{result: night.ControlMissed,
			text:   "one node gave other responses, but they were not compared with those of another node",
			advice: `add a read that each node answers itself, or "transfer", so that nodes lead in turn`}
	}
	return criteria, nil
}
