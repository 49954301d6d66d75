package importer

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// Some files have one record per operation, with its start and its end:
//
//	{"ClientId":0,"Input":{"Op":"put","Key":"x","Value":"1"},"Call":10,"Output":null,"Return":20}
//
// Other files have one record for the start and another for the end. The two records are joined
// once the order of the records is known:
//
//	{:process 3, :type :invoke, :f :read, :value nil, :time 17}
//	{:process 3, :type :ok, :f :read, :value 5, :time 19}

// missing stands for a time or an index that the file does not give.
const missing = math.MinInt64

// A call is an operation while it is being imported. If the file has separate records for starts
// and ends, each record is a call of its own until [reader.matchStart] merges the two.
type call struct {
	location                    // the record of the operation's start
	endRecord          location // the record of the operation's end
	isEndRecord        bool     // the record has only the end
	startTime, endTime int64    // the times of the start and the end, or missing
	index              int64    // the index of the record, or missing
	facts              facts    // the values in the records, each with its meaning
	unread             facts    // the unrecognised facts that only the audit needs
	// nonClient is [history.Nemesis] or [history.Observer] if that process wrote the record, and 0 if
	// a client did.
	nonClient history.Process

	// The fields below are derived from the facts once all operations have been read. f is the
	// function, as in [history.Op]. arg is the argument and answer is the returned value, as JSON.
	f, key        string
	functionField *field // the field that gave f
	arg, answer   []byte
	version       uint64
	outcome       outcome
	process       history.Process
	logOps        []logOp // the operations that stand for its sends and polls

	// recorded is the call before it was rewritten for a model, or nil. To allow for rounded times in
	// the file, startTime was moved back by startMargin, and endTime forward by endMargin.
	recorded               *call
	startMargin, endMargin time.Duration
}

// hasStartAndEnd reports whether a record has both the start and the end of an operation.
func (all facts) hasStartAndEnd() bool {
	if !all.has(partDuration) {
		return all.has(partStart) && (all.has(partEnd) || all.has(partRequest))
	}
	// A duration and any one time are enough, except for the timestamp of a start record.
	return all.has(partStart) || all.has(partEnd) ||
		all.has(partTimestamp) && !slices.ContainsFunc(all, fact.marksStart)
}

// isUnrelated reports whether a record is unrelated to operations, like many log lines. It has no
// function, key or value, and is not recognisable as the start or end of a client's operation.
func (r *reader) isUnrelated(record facts) bool {
	describesOperation := func(f fact) bool {
		return f.part >= partFunction && f.part <= partAnswer && !isNull(f.value)
	}
	if slices.ContainsFunc(record, describesOperation) {
		return false
	}
	phase := slices.IndexFunc(record, func(f fact) bool { return f.field == r.phase })
	isAnonymous := record.client() == nil && !record.has(partID)
	if phase < 0 {
		return isAnonymous || !record.hasStartAndEnd()
	}
	value := record[phase].value
	return isAnonymous && phaseOf(value) == partState && !isOutcome(value)
}

// marksStart reports whether f marks the start of an operation.
func (f fact) marksStart() bool {
	switch f.part {
	case partUnknown, partState, partFunction, partOutcome:
		return phaseOf(f.value) == partStart
	}
	return false
}

// phaseOf returns partStart if value marks the start of an operation, partEnd if it marks the end
// without giving an outcome, and partState otherwise.
func phaseOf(value []byte) part {
	word := phaseWord(value)
	if outcomes[word] == invoked {
		return partStart
	}
	if p := phaseWords[word]; p != partUnknown && outcomes[word] == notUnderstood {
		return p
	}
	return partState
}

// phaseWord returns the word that names the phase of an operation, such as its start or its end:
// "started" for commandStarted.
func phaseWord(value []byte) string {
	name := nameOf(value)
	word := plainWord(name)
	if outcomes[word] == notUnderstood && phaseWords[word] == partUnknown {
		if words := nameWords.FindAllString(name, -1); len(words) == 2 {
			return plainWord(words[1])
		}
	}
	return word
}

// isJepsen reports whether the records are in Jepsen's format, based on the name of the phase
// field.
func (r *reader) isJepsen() bool { return r.phase != nil && r.phase.path == "type" }

// phaseField returns the field that says whether an operation begins or ends, or nil.
func (all facts) phaseField() *field {
	for _, f := range all {
		if f.isJepsen() {
			return f.field
		}
	}
	if i := slices.IndexFunc(all, fact.marksStart); i >= 0 {
		return all[i].field
	}
	return nil
}

// eventKinds maps the kinds of porcupine's events to "call" or "return".
var eventKinds = byWord(map[string]string{
	"call": "false 0 call callevent", "return": "true 1 return returnevent"})

// renamePorcupineFields renames the fields of a porcupine event to the usual names:
//
//	{"ClientId":0,"Kind":false,"Value":{"Op":"get","Key":"x"},"Id":7}
func renamePorcupineFields(entries []ednjson.Entry) []ednjson.Entry {
	indexOf := func(name string) int {
		return slices.IndexFunc(entries, func(e ednjson.Entry) bool {
			return strings.EqualFold(string(e.Key), name)
		})
	}
	kind := indexOf("kind")
	if kind < 0 || indexOf("value") < 0 || indexOf("id") < 0 {
		return entries
	}
	renamed := slices.Clone(entries)
	switch phase := eventKinds[plainWord(string(entries[kind].Value))]; phase {
	case "call":
		renamed[indexOf("value")].Key = []byte("input")
		renamed[kind].Value = ednjson.Quote([]byte(phase))
	case "return":
		renamed[indexOf("value")].Key = []byte("output")
		renamed[kind].Value = ednjson.Quote([]byte(phase))
	}
	return renamed
}

// addRecord converts a record to a call and appends it to r.calls, or counts the record as skipped.
// The first record of an operation determines whether the file has one record for each operation,
// or two.
func (r *reader) addRecord(entries []ednjson.Entry, at location) error {
	if isWatch(entries) {
		return r.addWatch(entries, at)
	}
	record := r.mergeWithMap(r.rootField.factsOf(r.scratch[:0], entries))
	r.scratch = record
	if r.phase == nil && !r.wholeRecords {
		r.wholeRecords = record.hasStartAndEnd()
		if r.wholeRecords {
			r.out.Form += ", with both ends of each"
		} else {
			r.phase = record.phaseField()
			outcome := record.reply(partOutcome)
			if r.phase == nil && r.mapRules["invoke"] != "" && outcome != nil {
				r.phase = outcome.field // the record ends an operation that began before the file
			}
		}
	}
	c := &call{location: at, startTime: missing, endTime: missing, index: missing}
	phase := slices.IndexFunc(record, func(f fact) bool { return f.field == r.phase })
	switch {
	case r.isUnrelated(record):
		r.count.skip(skipNoOperation, at.line)
		if r.firstSkipErr == nil {
			r.firstSkipErr = r.missingFieldsError(record, at)
		}
		return nil
	case r.wholeRecords:
		r.hasBothTimes = r.hasBothTimes || record.has(partStart, partEnd)
	case phase < 0:
		return r.missingFieldsError(record, at)
	default:
		f := &record[phase]
		c.isEndRecord = phaseOf(f.value) != partStart
		switch {
		case phaseOf(f.value) != partState:
			f.part = partIrrelevant
		case r.isJepsen() && slices.Contains([]string{"ok", "fail", "info"}, nameOf(f.value)):
			f.part = partOutcome // Jepsen's words for outcomes are unambiguous
		case f.part != partOutcome:
			f.part, f.value = partState, ednjson.Quote([]byte(phaseWord(f.value)))
		}
		f.isReply = true
	}
	if err := r.storeFacts(c, record); err != nil {
		return err
	}
	if r.wholeRecords && endsBeforeStart(c.startTime, c.endTime) {
		return c.errorf("the operation ends before it begins")
	}
	r.calls = append(r.calls, c)
	return nil
}

// endsBeforeStart reports whether both times are known, and in the wrong order.
func endsBeforeStart(start, end int64) bool {
	return start != missing && end != missing && end < start
}

// missingFieldsError returns an error that lists the parts of an operation for which a record has
// no recognised field.
func (r *reader) missingFieldsError(record facts, at location) error {
	var missing, rules, fields []string
	if !record.has(partFunction) {
		missing = append(missing, "the function of an operation")
		rules = append(rules, "f=.NAME")
	}
	twoRecordRules := strings.Join(append(slices.Clone(rules), "time=.NAME invoke=.NAME==VALUE"), " ")
	if !record.hasStartAndEnd() && r.phase == nil {
		missing = append(missing, "the start and end of an operation")
		rules = append(rules, "start=.NAME end=.NAME")
	}
	for _, f := range record {
		if f.part != partRequest && f.part != partReply && !f.field.fromMap {
			fields = append(fields, f.field.source)
		}
	}
	err := &Error{Line: at.line,
		Text: fmt.Sprintf("cannot tell which field holds %s; the fields are %s",
			strings.Join(missing, ", or "), strings.Join(fields, " ")),
		hint: fmt.Sprintf("name the fields: --map '%s'", strings.Join(rules, " "))}
	if len(missing) == 0 {
		err.hint = "--map 'ignore=.NAME==VALUE' leaves such records out"
		err.Text = "this record is not recognised as an operation; the fields " +
			"are " + strings.Join(fields, " ")
	}
	if !record.hasStartAndEnd() {
		err.hint += "; duration=.NAME can replace start or end; if starts and ends are separate " +
			"records, use --map '" + twoRecordRules +
			"', where the \"invoke\" rule matches the start records"
	}
	return err
}

// storeFacts stores the relevant facts in c and parses its times.
func (r *reader) storeFacts(c *call, record facts) error {
	// A field such as "data" counts as the value only if it is the only candidate.
	contentFields := 0
	for _, f := range record {
		if f.part == partContent && !f.isReply {
			contentFields++
		}
	}
	// The facts that are still needed are moved to the front of record.
	kept := record[:0]
	timestamp := int64(missing)
	var start, end fact
	for _, f := range record {
		if !f.isContainer() {
			f.field.variation.add(f.value)
		}
		if slices.Contains(r.unusedFields, f.field.source) {
			if !f.field.isPath() {
				continue
			}
			f.part = partUnknown // the field may still be the key
		}
		if f.part == partContent && (contentFields > 1 || record.inRequest(partValue) != nil) {
			f.part = partUnknown // the field may be the key
		}
		if isTime(f.part) && !r.wholeRecords {
			f.field.used = f.field.used || f.part != partDuration
		}
		var err error
		switch f.part {
		case partIndex:
			if i, ok := parseInteger(f.value); ok {
				c.index = i
				f.field.used = !r.wholeRecords
			}
			continue
		case partStart:
			r.askSecondTime(c, start, f)
			start = f
			c.startTime, err = r.parseTime(c, f)
		case partEnd:
			if !isNull(f.value) && string(f.value) != "0" { // null and 0 stand for a missing end
				r.askSecondTime(c, end, f)
				end = f
				c.endTime, err = r.parseTime(c, f)
			}
		case partTimestamp:
			if !r.wholeRecords {
				timestamp, err = r.parseTime(c, f)
			}
		case partUnknown:
			r.countValue(f.field, f.value, c.line)
		}
		if err != nil {
			return inLine(c.line, fmt.Errorf("the field %.40q: %w", f.field.path, err))
		}
		if f.isNeeded(r, c) {
			kept = append(kept, f)
		} else if f.part == partUnknown && !isNull(f.value) && !f.isContainer() {
			c.unread = append(c.unread, fact{f.field, f.part, c.isEndRecord, bytes.Clone(f.value)})
		}
	}
	if !r.wholeRecords {
		// A start or end record has a single time, which is kept in startTime until the records are
		// paired. max selects the time that is present, because missing is the smallest int64.
		c.startTime, c.endTime = max(c.startTime, c.endTime), missing
		if c.startTime == missing {
			c.startTime = timestamp
		}
	}
	c.facts = kept.clone() // record is valid only until the next record is read
	return nil
}

// clone returns a copy of the facts and their values. The values share one allocation.
func (all facts) clone() facts {
	size := 0
	for i := range all {
		size += len(all[i].value)
	}
	values := make([]byte, 0, size)
	cloned := slices.Clone(all)
	for i := range cloned {
		from := len(values)
		values = append(values, cloned[i].value...)
		cloned[i].value = values[from:len(values):len(values)]
	}
	return cloned
}

// isNeeded reports whether f is still needed after all records have been read. An outcome in the
// record of an invocation is dropped, since it cannot be known at that point. isNeeded also sets
// r.isLog and r.hasEtcdRequests.
func (f fact) isNeeded(r *reader, c *call) bool {
	switch f.part {
	case partLevel:
		r.isLog = true
		return false
	case partIrrelevant:
		return false
	case partUnknown: // the field may be the key, or give the outcome
		isJepsenEnd := c.isEndRecord && r.isJepsen()
		return !isNull(f.value) && !isObject(f.value) && !isJepsenEnd
	case partRequest, partReply:
		r.hasEtcdRequests = r.hasEtcdRequests || isEtcd(f.value)
		return r.hasEtcdRequests
	case partStart, partEnd, partTimestamp, partDuration:
		return r.wholeRecords
	}
	return r.wholeRecords || c.isEndRecord || !f.isReply
}

// parseTime parses the time in f. If that changes the unit of the file's times, it rescales c and
// all earlier calls.
func (r *reader) parseTime(c *call, f fact) (int64, error) {
	if f.field.unit == 0 {
		f.field.unit = cmp.Or(unitOf(r.source(f.field)), -1) // -1: the name implies no unit
	}
	return r.clock.parse(max(f.field.unit, 0), f.value, func(factor int64) {
		c.scale(factor)
		r.scale(factor)
	})
}

// scale multiplies all times read so far.
func (r *reader) scale(factor int64) {
	for _, c := range r.calls {
		c.scale(factor)
	}
}

func (c *call) scale(factor int64) {
	for _, t := range []*int64{&c.startTime, &c.endTime} {
		if *t != missing {
			*t *= factor
		}
	}
}

// source returns the expression that selects a field: the rule of the map, or the field's name.
func (r *reader) source(f *field) string {
	if f.fromMap {
		return cmp.Or(r.mapRules[f.path], f.source)
	}
	return f.source
}

// identityParts lists the parts that match the end of an operation to its start, the most
// significant first.
var identityParts = []part{partID, partProcess, partWorker, partFunction, partKey, partValue}

// matchScore scores how well an end record matches a start record. The score is negative if they
// belong to different operations. Different values do not rule out a match, since the end may hold
// the answer. Different IDs do so only once r.hasRequestIDs is set, since they may be line numbers.
func (r *reader) matchScore(begin, end *call) (score int) {
	for _, p := range identityParts {
		// A match in one part outweighs matches in all later parts.
		score *= 2
		value, atStart := end.facts.inRequest(p), begin.facts.inRequest(p)
		mustBeEqual := p != partValue && (p != partID || r.hasRequestIDs)
		switch {
		case isNull(value): // the end record does not have this part
		case string(atStart) == string(value):
			score++
		case p == partFunction && (functionOf(value) == "" || functionOf(atStart) == ""):
			// A reply can have a different name than its request.
		case mustBeEqual && !isNull(atStart):
			return -1
		}
	}
	return score
}

// pairRecords pairs the start and end records of each operation, and returns an event for each
// record. times holds the time of each record in r.calls.
func (r *reader) pairRecords(times []int64) (all []event, err error) {
	shiftToZero(times)
	var pending []*call
	for i, c := range r.calls {
		ev := event{call: c, time: times[i]}
		switch {
		case !c.isClient(): // its records are not paired
		case !c.isEndRecord:
			pending = append(pending, c)
		default:
			if ev.call, err = r.matchStart(pending, c); err != nil {
				return nil, err
			}
			ev.isEnd = true
			pending = slices.DeleteFunc(pending, func(o *call) bool { return o == ev.call })
		}
		all = append(all, ev)
	}
	return all, nil
}

// matchStart returns the pending call that the record end completes, and merges end into it.
func (r *reader) matchStart(pending []*call, end *call) (*call, error) {
	var begin *call
	bestScore, ties := -1, 0
	for _, c := range pending {
		switch score := r.matchScore(c, end); {
		case score > bestScore:
			begin, bestScore, ties = c, score, 1
		case score == bestScore && bestScore >= 0:
			ties++
		}
	}
	clientName, rule := "an unknown client", "process=.NAME id=.NAME"
	if client := end.facts.client(); client != nil {
		clientName, rule = "process "+nameOf(client), "id=.NAME"
	}
	switch {
	case ties == 0 && !slices.ContainsFunc(r.calls, func(c *call) bool { return !c.isEndRecord }):
		err := end.errorf("the file has only the ends of operations, and does not say when they began")
		err.hint = "add an invoke record for each operation, or name the times: --map 'start=.NAME " +
			"end=.NAME'; --map 'start=0 end=1' keeps only the order of each client"
		return nil, err
	case ties == 0:
		err := end.errorf("an operation of %s ends here, but no matching operation has begun", clientName)
		if r.sortedByTime {
			err.Text += " by that time (the lines are not in time order)"
		}
		err.hint = "--map 'ignore=.NAME==VALUE' skips records that are not the end of an operation"
		return nil, err
	case ties > 1:
		err := end.errorf("%s has %d operations in progress, and it is not clear which one ends here",
			clientName, ties)
		err.hint = fmt.Sprintf("name a field that has the same value at the start and the end of an "+
			"operation, such as a request ID: --map '%s'", rule)
		return nil, err
	case endsBeforeStart(begin.startTime, end.startTime):
		return nil, end.errorf("the operation's end time is before its start time (%s)",
			r.out.where(begin.line))
	}
	id := end.facts.inRequest(partID)
	if !isNull(id) && string(id) == string(begin.facts.inRequest(partID)) {
		r.hasRequestIDs = true
	}
	for i := range end.facts {
		end.facts[i].isReply = true
	}
	begin.facts = slices.Concat(begin.facts, end.facts)
	begin.endRecord, begin.endTime = end.location, end.startTime
	begin.unread = append(begin.unread, end.unread...)
	end.facts = nil
	return begin, nil
}

// errorf returns an error for the line on which the operation begins.
func (c *call) errorf(format string, args ...any) *Error {
	return &Error{Line: c.line, Text: fmt.Sprintf(format, args...)}
}
