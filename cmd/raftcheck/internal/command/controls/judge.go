package controls

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/files/document"
	"github.com/raftcheck/raftcheck/internal/finding/cause"
)

// outcomeOfRun returns the outcome of a run. The control is noticed if a finding concerns the
// injected bug, and neither a waiver nor a known issue excuses that finding.
func (c control) outcomeOfRun(ctx context.Context, t *trial) (outcome, error) {
	if t.res.Report == nil {
		return outcome{}, cmp.Or(t.res.Failure, errors.New("the run was not checked"))
	}
	planted, err := c.examine(ctx, t)
	if err != nil {
		return outcome{}, cmp.Or(t.res.Failure, err)
	}
	var excused outcome
	for _, row := range t.res.Report.Properties {
		for _, f := range row.Findings {
			if !isBroken(row) || !planted.concerns(row, f) {
				continue
			}
			o := t.outcomeOf(row, f)
			if o.result == report.ControlNoticed {
				return o, nil
			}
			if excused = cmp.Or(excused, o); !strings.Contains(excused.advice, o.advice) {
				excused.advice += "; " + o.advice
			}
		}
	}
	if t.res.Cut {
		return outOfTime(), t.res.Failure
	}
	return cmp.Or(excused, planted.otherwise), t.res.Failure
}

func isBroken(row check.Result) bool {
	return row.Validity == check.Invalid || row.Waived == "broken"
}

// outcomeOf returns what follows from f, a finding of row that concerns the injected bug.
func (t *trial) outcomeOf(row check.Result, f check.Finding) outcome {
	found := cause.KindDisplayName(f.Class)
	if f.Node != "" {
		found += " on " + f.Node
	}
	found += " [" + row.Checker + "]"
	if row.Waived != "" {
		name := row.Checker
		if !slices.Contains(t.user.Promises.Waive, name) {
			name = string(check.KindOf(name))
		}
		place := t.placeOf("waive")
		if !slices.Contains(t.setup.Config.Waive, name) {
			place = t.placeInSystem("waive")
		}
		return outcome{result: report.ControlMissed,
			text:   fmt.Sprintf("%s is waived, which hides the finding: %s", name, found),
			advice: fmt.Sprintf("%s: do not waive %s", place, name)}
	}
	if name, place := t.setup.Known.Exempting(t.setup.System, t.res.Report, row, f); name != "" {
		return outcome{result: report.ControlMissed,
			text:   fmt.Sprintf("the known issue %q hides the finding: %s", name, found),
			advice: fmt.Sprintf("%s: narrow the entry %q, or remove it", place, name)}
	}
	if len(t.earlier) > 0 {
		found += fmt.Sprintf(", in run %d", len(t.earlier)+1)
	}
	if t.cfg.Workload != t.setup.Config.Workload {
		found += ", with the workload " + t.cfg.Workload
	}
	return outcome{result: report.ControlNoticed, text: found}
}

// placeOf returns the "file:line" at which the user has set a flag, or else the flag itself.
func (t *trial) placeOf(flag string) string {
	return cmp.Or(t.setup.Places[flag].Position(), "--"+flag)
}

// placeInSystem returns the "file:line" of a key of the system file, or else the system's name.
func (t *trial) placeInSystem(key string) string {
	return cmp.Or(t.systemDocument().At(key).Position(), "the options of "+t.user.System.Name())
}

// systemDocument returns the file of the system, which is empty for a system with an adapter.
func (t *trial) systemDocument() (file document.Value) {
	if cfg := t.user.Config; cfg.SystemSpec != "" {
		file, _ = document.Parse(t.setup.Config.System, cfg.SystemSpec) // Resolve has parsed it
	}
	return file
}
