package importer

import (
	"encoding/json"
	"slices"
)

// finalMark returns the extra field "final", which tells a model of stale reads whether c is one of
// the reads at the end of the test. It returns nil if the file does not say. The model, not the
// importer, decides what the other reads may return.
func (c *call) finalMark() map[string]json.RawMessage {
	if !isBool(c.facts.inEither(partFinal)) {
		return nil
	}
	return map[string]json.RawMessage{"final": c.facts.inEither(partFinal)}
}

// checkClientsKnown records a doubt if sequential reads or sessions cannot be checked, since the
// client of an operation is not known.
func (r *reader) checkClientsKnown(all []*call) {
	i := slices.IndexFunc(all, func(c *call) bool { return isNull(c.facts.client()) })
	if r.opts.Reads == "sequential" && i >= 0 {
		r.out.addDoubt(Doubt{Line: all[i].line, Valid: true, Invalid: true,
			Text: "the operation names no client, and sequential reads are a promise to each client",
			Hint: "--map 'process=.NAME' names its field; --reads eventual needs no clients"})
	} else if r.opts.Sessions && i >= 0 {
		r.out.addDoubt(Doubt{Line: all[i].line, Valid: true, Invalid: true,
			Text: "the operation names no client, and a strong-session level is a promise to each client",
			Hint: "--map 'process=.NAME' names its field"})
	}
}
