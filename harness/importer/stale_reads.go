package importer

import (
	"encoding/json"
	"slices"
)

// finalMark returns the extra field that tells a model of stale reads whether c is a final read. It
// returns nil if the file does not say. Only the model decides what other reads may return.
func (c *call) finalMark() map[string]json.RawMessage {
	if !isBool(c.facts.inEither(partFinal)) {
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
