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

// build builds the history from the start and end events of all operations.
func (r *reader) build(events []event) error {
	r.out.History = &history.History{Complete: r.out.complete,
		Header: history.Header{Imported: true, Times: r.timesOf(events)}}
	var all []*call
	for _, ev := range events {
		if !ev.isEnd && ev.isClient() {
			all = append(all, ev.call)
		}
	}
	if err := r.interpret(all); err != nil {
		return err
	}
	if r.opts.Paced && r.out.Conflict == "" {
		r.spreadTimes(events)
	}
	r.emitHistory(all, events)
	r.reportRecords()
	return nil
}

// interpret determines the function, key, values and outcome of each operation.
func (r *reader) interpret(all []*call) error {
	if r.isJepsen() && slices.ContainsFunc(all, hasLogSteps) {
		return r.interpretLogs(all)
	}
	if r.opts.Model == "log" && len(all) > 0 {
		r.out.addDoubt(Doubt{Line: all[0].line, Valid: true, Invalid: true,
			Text: "the model log needs the sends and polls of Jepsen's Kafka workload"})
	}
	l, err := r.parseCalls(all)
	if err != nil || r.hasEtcdRequests || r.watches > 0 {
		return err
	}
	evidence := r.decideOutcomes(all, l)
	r.checkClientsKnown(all)
	format, err := r.detectFormat(all, l, evidence)
	if err != nil {
		return err
	}
	raw := rawValuesOf(all)
	if err := r.normalizeCalls(all, format); err != nil {
		return err
	}
	r.checkUnreadAnswers(all)
	versions := newVersionedValues(all)
	leftovers := r.auditFields(all, raw, format, versions)
	r.askEmptyDeletes(all)
	appends := func(c *call) bool { return c.f == "append" }
	if format.readsLists && r.opts.Model == "" && slices.ContainsFunc(all, appends) {
		r.out.History.Header.Model = "list-append"
		r.addNote("checked as list-append, since reads return lists; use --model to choose another model")
	}
	if versions != nil {
		for _, c := range all {
			versions.apply(c)
		}
		r.addNote("a write that names a version is checked as a cas of that version")
	}
	r.reportFields(len(all), leftovers)
	return nil
}

// addNote records something that the user needs to know along with the verdict.
func (r *reader) addNote(format string, args ...any) {
	r.out.Notes = append(r.out.Notes, fmt.Sprintf(format, args...))
}
