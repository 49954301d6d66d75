package importer

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
)

// The meaning of one operation can depend on all the others, so the records are interpreted after
// the last record has been read. Each stage fills in some fields of every call, and returns what it
// learned about the whole file:
//
//	stage           fills in                        returns
//	parseCalls      function, key, argument, answer layout
//	decideOutcomes  outcome                         outcomeEvidence
//	detectFormat                                    valueFormat
//	normalizeCalls  the values that models expect
//	auditFields                                     the values that no operation uses
//	emitHistory     process                         the history

// build builds the history from the moments at which operations begin and end.
func (r *reader) build(moments []moment) error {
	r.out.History = &history.History{Complete: r.out.complete,
		Header: history.Header{Imported: true, Times: r.timesOf(moments)}}
	var all []*call
	for _, m := range moments {
		if !m.ends && m.isClient() {
			all = append(all, m.call)
		}
	}
	if err := r.interpret(all); err != nil {
		return err
	}
	if r.opts.Paced && r.out.Conflict == "" {
		r.spreadTimes(moments)
	}
	r.emitHistory(all, moments)
	r.reportRecords()
	r.out.unknownFields = r.unknownFields()
	return nil
}

// interpret determines the function, key, values and outcome of each operation.
func (r *reader) interpret(all []*call) error {
	l, err := r.parseCalls(all)
	if err != nil || r.etcd || r.watches > 0 {
		return err
	}
	if !r.isJepsen() {
		r.doubtGroups()
	}
	evidence := r.decideOutcomes(all, l)
	r.doubtSessions(all)
	format, err := r.detectFormat(all, l, evidence)
	if err != nil {
		return err
	}
	raw := rawValuesOf(all)
	if err := r.normalizeCalls(all, format); err != nil {
		return err
	}
	r.doubtUnreadAnswers(all)
	leftovers := r.auditFields(all, raw, format)
	r.askEmptyDeletes(all)
	appends := func(c *call) bool { return c.f == "append" }
	if format.lists && r.opts.Model == "" && slices.ContainsFunc(all, appends) {
		r.out.History.Header.Model = "list-append"
		r.note("checked as list-append, since reads return lists; use --model to choose another model")
	}
	if g := newVersionedValues(all); g != nil {
		for _, c := range all {
			g.apply(c)
		}
		r.note("a write that names a version is checked as a cas of that version")
	}
	r.reportFields(len(all), leftovers)
	return nil
}

// note records something that the user needs to know along with the verdict.
func (r *reader) note(format string, args ...any) {
	r.out.Notes = append(r.out.Notes, fmt.Sprintf(format, args...))
}
