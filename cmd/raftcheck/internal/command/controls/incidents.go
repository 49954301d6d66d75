package controls

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run/plant"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/setup/settings"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/timing"
	"github.com/raftcheck/raftcheck/nemesis"
)

// crash is the control in which a node dies.
func crash() control {
	return control{name: plant.Crash, runs: 2, prepare: faultless, examine: examineCrash}
}

// outage is the control in which all nodes stop responding for some time.
func outage() control {
	return control{name: plant.Outage, runs: 2, prepare: faultless, examine: examineOutage}
}

// faultless prepares a run without faults, which could excuse the incident.
func faultless(_ context.Context, t *trial) (outcome, error) {
	t.setPlan(plant.WorkFor(t.cfg.Control, t.user.System), "none")
	return outcome{}, nil
}

// setPlan replaces the user's time limit and faults. They are the same for a slow store.
func (t *trial) setPlan(limit time.Duration, fault string, steps ...nemesis.Step) {
	t.cfg.TimeLimit, t.cfg.Faults, t.cfg.Plan, t.cfg.LongFault = limit, []string{fault}, "", 0
	t.plan, t.cfg.Paced = new(nemesis.Schedule{Steps: steps}.Number()), false
}

func examineCrash(_ context.Context, t *trial) (evidence, error) {
	var did plant.Incident
	if err := t.readJSON(plant.IncidentFile, &did); err != nil || len(did.Nodes) == 0 {
		return noIncident(), err
	}
	return evidence{
		concerns: func(_ check.Result, f check.Finding) bool {
			return f.Class == string(class.NodeDied) && f.Time >= did.From &&
				slices.Contains(did.Nodes, sut.NodeID(f.Node))
		},
		// No setting excuses an exit, so only the runtime can have missed it.
		otherwise: tryAgain(undecided("%s was killed, but its exit was not reported", did.Nodes[0])),
	}, nil
}

func examineOutage(_ context.Context, t *trial) (evidence, error) {
	var did plant.Incident
	if err := t.readJSON(plant.IncidentFile, &did); err != nil || len(did.Nodes) == 0 {
		return noIncident(), err
	}
	var times timing.Saved
	if err := t.readJSON(timing.File, &times); err != nil {
		return evidence{}, err
	}
	return evidence{
		concerns: func(_ check.Result, f check.Finding) bool {
			return f.Class == string(class.Unavailable) && f.Time < did.To && f.Until > did.From
		},
		otherwise: t.whyOutagePassed((did.To - did.From).Round(time.Second), times.AvailabilityLimit),
	}, nil
}

// whyOutagePassed returns the outcome of an outage that led to no finding.
func (t *trial) whyOutagePassed(length, limit time.Duration) outcome {
	what := fmt.Sprintf("no node responded for %v", length)
	o := outcome{result: report.ControlMissed,
		advice: t.placeOf("availability-limit") + ": remove the setting, or set it to auto"}
	var row check.Result
	for _, r := range t.res.Report.Properties {
		if r.Checker == (check.Availability{}).Name() {
			row = r
		}
	}
	switch {
	case limit == 0:
		o.text = what + ", and the availability limit is off"
	case limit >= length:
		o.text = fmt.Sprintf("%s, and the availability limit allows %v", what, limit.Round(time.Second))
		if _, availability := settings.Limits(&t.cfg); availability.Auto {
			o.advice = t.placeInSystem("election_timeout") +
				": lower election_timeout, which determines the limit"
		}
	case row.Validity == check.Valid:
		o.text, o.again = what+", but "+row.Summary, true
		o.advice = t.placeInSystem("errors") + ": a request without a response must not count as served"
	default:
		return tryAgain(undecided("%s, but the outage was not proved: %s", what, row.Reason))
	}
	return o
}

// noIncident is the evidence of a run in which nothing was done to the nodes.
func noIncident() evidence {
	return noEvidence(tryAgain(undecided("the nodes exited or the run ended before the injection")))
}

// noEvidence is the evidence of a run whose outcome is o, whatever was found.
func noEvidence(o outcome) evidence {
	return evidence{concerns: func(check.Result, check.Finding) bool { return false }, otherwise: o}
}

func tryAgain(o outcome) outcome {
	o.again = true
	return o
}

// readJSON decodes a file of the run.
func (t *trial) readJSON(name string, v any) error {
	data, err := os.ReadFile(filepath.Join(t.res.Dir, name))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, v); err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	return nil
}
