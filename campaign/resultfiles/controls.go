package resultfiles

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

// PublishControls prints the results of controls, writes them to dir, and returns the outcome:
// valid, or unknown if a control was missed or undecided.
func PublishControls(
	out io.Writer, dir string, all []report.Control, asJSON bool,
) (_ report.Outcome, err error) {
	whole := struct {
		Schema   int              `json:"schema"`
		Controls []report.Control `json:"controls"`
		Verdict  report.Outcome   `json:"verdict"`
	}{1, all, report.RunValid}
	var cases []report.Case
	for _, c := range all {
		if outcomeOf(c) == report.RunUnknown {
			whole.Verdict = report.RunUnknown
		}
		cases = append(cases, report.Case{Name: c.System + ": " + c.Name, Outcome: outcomeOf(c),
			Text: strings.TrimSpace(fmt.Sprintf("%s: %s\n%s", c.Result, c.Text, c.Advice))})
	}
	if len(all) == 0 {
		return report.RunUnknown, nil
	}
	if asJSON {
		err = output.WriteJSON(out, whole)
	} else {
		printControls(out, all)
	}
	return whole.Verdict, errors.Join(err, output.SaveState(filepath.Join(dir, ControlsFile), whole),
		output.Write(filepath.Join(dir, JUnitFile), func(w io.Writer) error {
			return report.WriteCases(w, "raftcheck controls", cases)
		}))
}

// outcomeOf returns the outcome of a control as a test case.
func outcomeOf(c report.Control) report.Outcome {
	switch {
	case c.Result == report.ControlNoticed:
		return report.RunValid
	case c.Result == report.ControlUndecided, c.Result == report.ControlMissed && !c.Accepted:
		return report.RunUnknown
	}
	return report.RunKnown // skipped
}

// printControls prints a row for each control, and their counts.
func printControls(out io.Writer, all []report.Control) {
	line := func(name, result, text string) {
		fmt.Fprintf(out, "  %-17s %-13s %s\n", name, result, report.Printable(text))
	}
	counts := map[report.ControlResult]int{}
	for i, c := range all {
		if i == 0 || c.System != all[i-1].System {
			fmt.Fprintf(out, "\ncontrols of %s; raftcheck injected all of this misbehaviour\n",
				report.Printable(c.System))
		}
		counts[c.Result]++
		result, needsAttention := string(c.Result), outcomeOf(c) == report.RunUnknown
		if needsAttention {
			result = strings.ToUpper(result)
		} else if c.Result == report.ControlMissed {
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
	for _, r := range []report.ControlResult{report.ControlNoticed, report.ControlAllowed,
		report.ControlNotPossible, report.ControlUndecided, report.ControlMissed} {
		if counts[r] > 0 || r == report.ControlMissed {
			totals = append(totals, fmt.Sprintf("%d %s", counts[r], r))
		}
	}
	fmt.Fprintf(out, "\n%s\n", strings.Join(totals, ", "))
}
