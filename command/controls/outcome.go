package controls

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/triage/night"
)

// outcomeOfRun returns the outcome of a run. The control is noticed if a finding concerns the
// injected bug, and neither a waiver nor a known issue exempts that finding.
func (c control) outcomeOfRun(ctx context.Context, a *attempt) (outcome, error) {
	if a.res.Report == nil {
		return outcome{}, cmp.Or(a.res.Failure, errors.New("the run was not checked"))
	}
	criteria, err := c.examine(ctx, a)
	if err != nil {
		return outcome{}, cmp.Or(a.res.Failure, err)
	}
	var exempted outcome
	for _, row := range a.res.Report.Properties {
		for _, f := range row.Findings {
			if !isBroken(row) || !criteria.concerns(row, f) {
				continue
			}
			o := a.outcomeOfFinding(row, f)
			if o.result == night.ControlNoticed {
				return o, nil
			}
			if exempted = cmp.Or(exempted, o); !strings.Contains(exempted.advice, o.advice) {
				exempted.advice += "; " + o.advice
			}
		}
	}
	if a.res.Cut {
		return outOfTime(), a.res.Failure
	}
	return cmp.Or(exempted, a.requireVerdict(criteria.ifUnnoticed)), a.res.Failure
}

// requireVerdict turns a miss into an undecided outcome if a checker did not decide. Such a run
// would not have passed, and may have lacked the time to prove the bug.
func (a *attempt) requireVerdict(o outcome) outcome {
	if o.result != night.ControlMissed {
		return o
	}
	for _, row := range a.res.Report.Properties {
		switch {
		case row.Validity != check.Unknown:
		case row.Checker == (check.Coverage{}).Name(): // it finds no bugs, so the advice still holds
			o.result, o.retry = night.ControlUndecided, true
			o.text += "; the run had no verdict"
		default:
			return tryAgain(notDecidedBy(row))
		}
	}
	return o
}

func notDecidedBy(row check.Result) outcome {
	return undecided("the checker %s did not decide: %s", row.Checker, phrase.FirstLine(row.Reason))
}

// isBroken reports whether a checker found a violation, even if the promise is waived.
func isBroken(row check.Result) bool {
	return row.Validity == check.Invalid || row.Waived == "broken"
}

// outcomeOfFinding returns the outcome for f, a finding of row that concerns the injected bug:
// missed if a waiver or a known issue hides f, and otherwise noticed.
func (a *attempt) outcomeOfFinding(row check.Result, f check.Finding) outcome {
	found := cause.KindDisplayName(f.Class)
	if f.Node != "" {
		found += " on " + f.Node
	}
	found += " [" + row.Checker + "]"
	if row.Waived != "" {
		name := row.Checker
		if !slices.Contains(a.userSpec.Promises.Waive, name) {
			name = string(check.KindOf(name))
		}
		place := a.placeOf("waive")
		if !slices.Contains(a.setup.Config.Waive, name) {
			place = a.placeInSystem("waive")
		}
		return outcome{result: night.ControlMissed,
			text:   fmt.Sprintf("%s is waived, which hides the finding: %s", name, found),
			advice: fmt.Sprintf("%s: do not waive %s", place, name)}
	}
	if name, place := a.setup.Known.Exempting(a.res.Checked, row, f); name != "" {
		return outcome{result: night.ControlMissed, known: name,
			text:   fmt.Sprintf("the known issue %q hides the finding: %s", name, found),
			advice: fmt.Sprintf("%s: narrow the entry %q, or remove it", place, name)}
	}
	if len(a.earlierAttempts) > 0 {
		found += fmt.Sprintf(", in run %d", len(a.earlierAttempts)+1)
	}
	if a.cfg.Workload != a.setup.Config.Workload {
		found += ", with the workload " + a.cfg.Workload
	}
	return outcome{result: night.ControlNoticed, text: found}
}

// placeOf returns the "file:line" at which the user has set a flag, or else the flag itself.
func (a *attempt) placeOf(flag string) string {
	return cmp.Or(a.setup.FlagPositions[flag].Position(), "--"+flag)
}

// placeInSystem returns the "file:line" of a key of the system file, or else the system's name.
func (a *attempt) placeInSystem(key string) string {
	return cmp.Or(a.systemDocument().At(key).Position(), "the options of "+a.userSpec.System.Name())
}

// systemDocument returns the file of the system, which is empty for a system with an adapter.
func (a *attempt) systemDocument() (file yamldoc.Value) {
	if cfg := a.userSpec.Config; cfg.SystemSpec != "" {
		file, _ = yamldoc.Parse(a.setup.Config.System, cfg.SystemSpec) // Resolve has parsed it
	}
	return file
}
