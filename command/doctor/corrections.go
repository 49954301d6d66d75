package doctor

import (
	"strings"

	"github.com/raftcheck/raftcheck/run/cli/output"
)

// withEdits returns a text with the edits, and those edits that cannot be made in it.
func withEdits(text string, edits []edit) (_ string, byHand []edit) {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	for _, e := range edits {
		var ok bool
		if text, ok = e.apply(text); !ok {
			byHand = append(byHand, e)
		}
	}
	return text, byHand
}

// correct makes the edits, and notes each as a change or a question. It returns the corrected
// system file, or "" if nothing changes. With save, it also writes that file.
func (sc *SystemCheck) correct(save bool) (corrected string, err error) {
	corrected, byHand := withEdits(sc.draft, sc.edits)
	for _, e := range sc.edits {
		isByHand := len(byHand) > 0 && byHand[0].String() == e.String()
		if isByHand {
			byHand = byHand[1:]
		}
		switch ofRead := len(e.keys) == 4 && e.keys[0] == "api"; {
		case e.isQuestion:
			sc.addQuestion("%s; this weakens a promise, so doctor adds it only as a comment", e)
		case isByHand:
			sc.addQuestion("doctor cannot edit this key, so set it by hand: %s", e)
		case ofRead: // many reads need the same rule
			name := e.keys[2]
			e.keys = e.keys[3:]
			sc.changes.add(e.String(), name)
		default:
			sc.changes.add(e.String())
		}
	}
	if corrected == strings.ReplaceAll(sc.original, "\r\n", "\n") {
		return "", nil
	}
	if save {
		err = output.ReplaceText(sc.spec.Config.System, sc.original, corrected)
	}
	return corrected, err
}
