package doctor

import (
	"fmt"
	"io"
	"strings"

	"github.com/raftcheck/raftcheck/run/cli/output"
)

// set adds a correction of a top-level key.
func (d *diagnosis) set(key, value, reason string) {
	d.edits = append(d.edits, edit{keys: []string{key}, value: value, reason: reason})
}

// ask is like set, but leaves the decision to the user.
func (d *diagnosis) ask(key, value, reason string) {
	d.edits = append(d.edits,
		edit{keys: []string{key}, value: value, reason: reason, isQuestion: true})
}

// WriteCorrections prints the corrected system file, or with save writes it, and lists the changes.
// Call it after [SystemCheck.WriteNodes].
func (sc *SystemCheck) WriteCorrections(w io.Writer, save bool) error {
	if !sc.hasSystemFile {
		return nil
	}
	name, original := sc.spec.Config.System, sc.spec.Config.SystemSpec
	before := strings.ReplaceAll(original, "\r\n", "\n")
	text := before
	var changes, questions, byHand []string
	for _, e := range sc.edits {
		var ok bool
		text, ok = e.apply(text)
		switch {
		case e.isQuestion:
			questions = append(questions, e.String())
		case ok:
			changes = append(changes, e.String())
		default:
			byHand = append(byHand, e.String())
		}
	}
	title := "corrections, which --write saves"
	var err error
	if text != before && save {
		if err = output.ReplaceText(name, original, text); err == nil {
			title = "corrections that were saved"
		}
	}
	if isSaved := save && err == nil; text != before && !isSaved {
		fmt.Fprintln(w)
		writeLine(w, "# ---- the corrected %s ----", name)
		for line := range strings.Lines(text) {
			writeLine(w, "%s", strings.TrimSuffix(line, "\n"))
		}
		writeLine(w, "# ---- end of %s ----", name)
	}
	writeList(w, title, changes)
	writeList(w, "corrections to make by hand", byHand)
	writeList(w, "you decide: these lines weaken a promise, so doctor adds them only as comments",
		questions)
	return err
}
