package controls

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/night"
)

// crash is the control in which a node dies.
func crash() control {
	return control{name: plant.Crash, maxRuns: 2, prepare: prepareWithoutFaults, examine: examineCrash}
}

// outage is the control in which all nodes stop responding for some time.
func outage() control {
	return control{name: plant.Outage, maxRuns: 2, prepare: prepareWithoutFaults,
		examine: examineOutage}
}

// prepareWithoutFaults prepares a run without faults. Under a fault, the checkers might accept the
// injected crash or outage as an effect of that fault.
func prepareWithoutFaults(_ context.Context, a *attempt) (outcome, error) {
	a.setPlan(plant.WorkFor(a.cfg.Control, a.userSpec.System), "none")
	return outcome{}, nil
}

// setPlan replaces the user's time limit and faults. The new times are not scaled for a store that
// starts slowly.
func (a *attempt) setPlan(limit time.Duration, fault string, steps ...nemesis.Step) {
	a.cfg.TimeLimit, a.cfg.Faults, a.cfg.Plan, a.cfg.LongFault = limit, []string{fault}, "", 0
	a.plan, a.cfg.Paced = new(nemesis.Schedule{Steps: steps}.Number()), false
}

func examineCrash(_ context.Context, a *attempt) (controlCriteria, error) {
	var incident plant.Incident
	if err := a.readJSON(plant.IncidentFile, &incident); err != nil || len(incident.Nodes) == 0 {
		return noIncident(), err
	}
	return controlCriteria{
		concerns: func(_ check.Result, f check.Finding) bool {
			return f.Class == string(class.NodeDied) && f.Time >= incident.From &&
				slices.Contains(incident.Nodes, sut.NodeID(f.Node))
		},
		// No setting exempts an exit, so only the runtime can have missed it.
		ifUnnoticed: tryAgain(undecided("%s was killed, but its exit was not reported",
			incident.Nodes[0])),
	}, nil
}

func examineOutage(_ context.Context, a *attempt) (controlCriteria, error) {
	var incident plant.Incident
	if err := a.readJSON(plant.IncidentFile, &incident); err != nil || len(incident.Nodes) == 0 {
		return noIncident(), err
	}
	var times timing.Saved
	if err := a.readJSON(timing.File, &times); err != nil {
		return controlCriteria{}, err
	}
	return controlCriteria{
		concerns: func(_ check.Result, f check.Finding) bool {
			return f.Class == string(class.Unavailable) && f.Time < incident.To && f.Until > incident.From
		},
		ifUnnoticed: a.whyOutagePassed((incident.To - incident.From).Round(time.Second),
			times.AvailabilityLimit),
	}, nil
}

// whyOutagePassed returns the outcome of an outage that led to no finding.
func (a *attempt) whyOutagePassed(length, limit time.Duration) outcome {
	description := fmt.Sprintf("no node responded for %v", length)
	o := outcome{result: night.ControlMissed,
		advice: a.placeOf("availability-limit") + ": remove the setting, or set it to auto"}
	var row check.Result
	for _, r := range a.res.Report.Properties {
		if r.Checker == (check.Availability{}).Name() {
			row = r
		}
	}
	switch {
	case limit == 0:
		o.text = description + ", and the availability limit is off"
	case limit >= length:
		o.text = fmt.Sprintf("%s, and the availability limit allows %v", description,
			limit.Round(time.Second))
		if _, availability := settings.Limits(&a.cfg); availability.Auto {
			o.advice = a.placeInSystem("election_timeout") +
				": lower election_timeout, which determines the limit"
		}
	case row.Validity == check.Valid:
		o.text, o.retry = description+", but "+row.Summary, true
		o.advice = a.placeInSystem("errors") + ": a request without a response must not count as served"
	default:
		return tryAgain(undecided("%s, but the outage was not proved: %s", description, row.Reason))
	}
	return o
}

// noIncident describes a run that ended before anything was injected.
func noIncident() controlCriteria {
	return withFixedOutcome(
		tryAgain(undecided("the nodes exited or the run ended before the injection")))
}

// withFixedOutcome describes a run whose outcome is o, whatever the checkers have found.
func withFixedOutcome(o outcome) controlCriteria {
	return controlCriteria{concerns: concernsNothing, ifUnnoticed: o}
}

func tryAgain(o outcome) outcome {
	o.retry = true
	return o
}

// readJSON decodes a file of the run.
func (a *attempt) readJSON(name string, v any) error {
	data, err := os.ReadFile(filepath.Join(a.res.Dir, name))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, v); err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	return nil
}
