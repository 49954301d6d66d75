package apicheck

import (
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// advice returns a sentence with the rules that [api.Variation.Advice] offers for a read, after a
// separator, or "". It rests on all checkpoints: one may show that a node is to blame for what
// looks harmless at another.
func (t *table) advice(separator, name string) string {
	varied, _ := t.waitedFor(name)
	var empty, written []api.Response
	for _, r := range t.empty {
		empty = appendResponses(empty, r, name)
	}
	for _, r := range t.rows() {
		written = appendResponses(written, r, name)
		if r.Name == name && r.doubt == "" && len(r.Fields()) > 0 {
			var before *api.Reading
			if r.Across.Differs() {
				before = r.Previous
			}
			lasting := api.Variation{}
			t.comparer.AddVariation(lasting, before, r.Reading, r.at.Leader)
			varied.Merge(lasting)
		}
	}
	for _, r := range named(name, t.reads) {
		if r.end.Type == history.Ok && !r.metFault {
			written = append(written, r.Response)
		}
	}
	if text := varied.Advice(empty, written); text != "" {
		return separator + "If that is no bug, " + text + "."
	}
	return ""
}

// appendResponses appends the responses of a row if it belongs to the named read.
func appendResponses(all []api.Response, r *row, name string) []api.Response {
	if r.Name == name {
		for _, reply := range r.Responses() {
			all = append(all, reply.Response)
		}
	}
	return all
}

// waitedFor returns what has kept checkpoints waiting for a read, and the longest wait. It leaves
// out a difference that has lasted: a finding describes that.
func (t *table) waitedFor(name string) (varied api.Variation, longest time.Duration) {
	varied = api.Variation{}
	for _, r := range t.rows() {
		if r.Name == name && (r.doubt != "" || len(r.Fields()) == 0) {
			varied.Merge(r.Varied)
			longest = max(longest, r.Waited)
		}
	}
	return varied, longest
}

// waits returns a note for each read that has kept a checkpoint waiting.
func (t *table) waits() (notes []string) {
	for _, name := range t.in.Promises.APIReads {
		if varied, longest := t.waitedFor(name); len(varied) > 0 {
			notes = append(notes, fmt.Sprintf("A checkpoint waited %d s for the read %s, since %s.%s",
				longest/time.Second, name, varied, t.advice(" ", name)))
		}
	}
	return notes
}
