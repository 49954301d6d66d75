package importer

import (
	"encoding/json"
	"slices"
)

// isFinal reports whether the file marks c as a final read.
func (c *call) isFinal() bool { return string(c.facts.inEither(partFinal)) == "true" }

// keepFinalReads discards non-final reads if any read is marked final. Maelstrom checks only the
// final reads of an eventually consistent store. With [Options.Reads], all reads are checked.
func (r *reader) keepFinalReads(all []*call) {
	if r.opts.Reads != "" || !slices.ContainsFunc(all, (*call).isFinal) {
		return
	}
	r.note("only the reads marked as final are checked; the other reads may be stale")
	r.out.History.Header.FinalReads = true
	for _, c := range all {
		if (c.f == "read" || c.f == "get") && !c.isFinal() {
			c.rewrite()
			c.ended, c.answer = unsure, nil
		}
	}
}

// finalMark returns the extra field that tells a model of stale reads whether c is a final read. It
// returns nil if the file does not say.
func (r *reader) finalMark(c *call) map[string]json.RawMessage {
	if r.opts.Reads == "" || !isBool(c.facts.inEither(partFinal)) {
		return nil
	}
	return map[string]json.RawMessage{"final": c.facts.inEither(partFinal)}
}

// doubtSessions records a doubt if sequential reads cannot be checked, since the client of an
// operation is not known.
func (r *reader) doubtSessions(all []*call) {
	i := slices.IndexFunc(all, func(c *call) bool { return isNull(c.facts.client()) })
	if r.opts.Reads == "sequential" && i >= 0 {
		r.out.doubt(Doubt{Line: all[i].line, Valid: true, Invalid: true,
			Text: "the operation names no client, and sequential reads are a promise to each client",
			Hint: "--map 'process=.NAME' names its field; --reads eventual needs no clients"})
	}
}
