package resultfiles

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// PublishControls prints the results of controls, writes them to dir, and returns the outcome:
// valid, or unknown if a control was missed or undecided.
func PublishControls(
	out io.Writer, dir string, all []night.Control, asJSON bool,
) (_ failure.Outcome, err error) {
	whole := struct {
		Schema   int             `json:"schema"`
		Controls []night.Control `json:"controls"`
		Verdict  failure.Outcome `json:"verdict"`
	}{1, all, failure.Valid}
	var cases []render.Case
	for _, c := range all {
		if outcomeOf(c) == failure.Unknown {
			whole.Verdict = failure.Unknown
		}
		cases = append(cases, render.Case{Name: c.System + ": " + c.Name, Outcome: outcomeOf(c),
			Text: strings.TrimSpace(fmt.Sprintf("%s: %s\n%s", c.Result, c.Text, c.Advice))})
	}
	if len(all) == 0 {
		return failure.Unknown, nil
	}
	if asJSON {
		err = output.WriteJSON(out, whole)
	} else {
		printControls(out, all)
	}
	return whole.Verdict, errors.Join(err, output.SaveState(filepath.Join(dir, ControlsFile), whole),
		output.Write(filepath.Join(dir, JUnitFile), func(w io.Writer) error {
			return render.WriteCases(w, "raftcheck controls", cases)
		}))
}

// outcomeOf returns the outcome of a control as a test case.
func outcomeOf(c night.Control) failure.Outcome {
	switch {
	case c.Result == night.ControlNoticed:
		return failure.Valid
	case c.Result == night.ControlUndecided, c.Result == night.ControlMissed && !c.Accepted:
		return failure.Unknown
	}
	return failure.Known // skipped
}

// printControls prints a row for each control, and their counts.
func printControls(out io.Writer, all []night.Control) {
	line := func(name, result, text string) {
		fmt.Fprintf(out, "  %-17s %-13s %s\n", name, result, render.Printable(text))
	}
	counts := map[night.ControlResult]int{}
	for i, c := range all {
		if i == 0 || c.System != all[i-1].System {
			fmt.Fprintf(out, "\ncontrols of %s; raftcheck injected all of this misbehaviour\n",
				render.Printable(c.System))
		}
		counts[c.Result]++
		result, needsAttention := string(c.Result), outcomeOf(c) == failure.Unknown
		if needsAttention {
			result = strings.ToUpper(result)
		} else if c.Result == night.ControlMissed {
			c.Text = "(accepted) " + c.Text
		}
		line(c.Name, result, c.Text)
		if c.Advice != "" {
			line("", "", c.Advice)
		}
		if needsAttention && c.Link != "" {
			line("", "", "raftcheck show "+shell.Quote(c.Dir))
		}
	}
	var totals []string
	for _, r := range []night.ControlResult{night.ControlNoticed, night.ControlAllowed,
		night.ControlNotPossible, night.ControlUndecided, night.ControlMissed} {
		if counts[r] > 0 || r == night.ControlMissed {
			totals = append(totals, fmt.Sprintf("%d %s", counts[r], r))
		}
	}
	fmt.Fprintf(out, "\n%s\n", strings.Join(totals, ", "))
}
