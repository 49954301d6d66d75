package importer

import (
	"bytes"
	"fmt"
	"strings"
)

// valueFormat describes how the values of a history are encoded.
type valueFormat struct {
	keyed        bool // [key value]
	hasRegisters bool // transactions write registers, so not every read returns a list
	versioned    bool // [version value], after the key if there is one
	// readsLists is set if reads return lists of the added elements.
	readsLists bool
	// emptyIsNull is set if an empty string means null, as when strings are appended to keys.
	emptyIsNull bool
	// valueOnlyAtEnd is set if some written value was known only when the write ended.
	valueOnlyAtEnd bool
}

// evidence holds the first operation that supports a format, the first operation that contradicts
// the format, and the first operation that fits either way.
type evidence struct{ supporting, contradicting, ambiguous *call }

// keyEvidence is the evidence for and against values of the form [key value]. If a function that
// takes no argument, such as a read, has a scalar value, that value may be a bare key. firstBareKey
// is the first such call, and otherBareKey is the first with a different value.
type keyEvidence struct {
	evidence
	firstBareKey, otherBareKey *call
}

func setIfNil(at **call, c *call) {
	if *at == nil {
		*at = c
	}
}

// formatDetector infers the format of the values.
type formatDetector struct {
	*reader
	layout
	valueFormat
	evidence *outcomeEvidence
}

// detectFormat infers the format of the values from all operations.
func (r *reader) detectFormat(all []*call, l layout, e *outcomeEvidence) (valueFormat, error) {
	d := &formatDetector{reader: r, layout: l, evidence: e}
	readsLists := l.hasPrintedLists
	var keys keyEvidence
	// It is not known yet whether values have keys, so collect evidence of versions for both cases.
	var versionsIfPlain, versionsIfKeyed versionEvidence
	hasAdds, readNull, readEmptyString := false, false, false
	for _, c := range all {
		hasAdds = hasAdds || c.f == "add" || c.f == "append"
		d.hasRegisters = d.hasRegisters || c.f == "txn" && bytes.Contains(c.arg, []byte(`["w",`))
		d.emptyIsNull = d.emptyIsNull || c.f == "append" && isText(c.arg)
		if answer, isList := splitList(c.answer); c.f == "read" && isList && !isTransaction(c.answer) {
			// A list of two scalars proves nothing, since it may be [key value].
			_, inner := splitList(answer.items[1])
			readsLists = readsLists || answer.n != 2 || inner
		}
		if isRead(c.f) && (c.outcome == happened || c.outcome == absent) {
			readNull = readNull || isNull(c.answer)
			readEmptyString = readEmptyString || string(c.answer) == `""`
		}
		value := c.arg
		if isNull(value) && !isNull(c.answer) && roleOf(c.f) != roleNoArg && !isCounterStep(c.f) {
			value, d.valueOnlyAtEnd = c.answer, true
		}
		keys.add(c, value)
		if !IsRegister(c.f) {
			continue
		}
		versionsIfPlain.add(c, value, c.answer)
		if list, _ := splitList(value); list.n == 2 {
			answer := c.answer
			if e, _ := splitList(answer); e.n == 2 && string(e.items[0]) == string(list.items[0]) {
				answer = e.items[1]
			}
			versionsIfKeyed.add(c, list.items[1], answer)
		}
	}
	if err := d.decideKeys(keys, all); err != nil {
		return valueFormat{}, err
	}
	// Go programs write an empty string for a value that is not set.
	readsEmptyForNull := readEmptyString && !readNull && !d.isJepsen()
	d.emptyIsNull = d.emptyIsNull || d.opts.Model == "kv" || readsEmptyForNull
	model := strings.TrimPrefix(d.opts.Model, "eventual-")
	isSetModel := model == "set" || model == "set-full"
	d.readsLists = isSetModel || hasAdds && readsLists && model != "counter"
	versions := versionsIfPlain
	if d.keyed {
		versions = versionsIfKeyed
	}
	d.versioned = versions.hasVersions(r)
	return d.valueFormat, nil
}

// add examines the argument of an operation.
func (e *keyEvidence) add(c *call, value []byte) {
	list, isList := splitList(value)
	role := roleOf(c.f)
	switch {
	case isNull(value):
		if role == roleNoArg {
			setIfNil(&e.contradicting, c)
		}
	case role == roleNoArg && isScalar(value) && (!isRead(c.f) || string(value) != string(c.answer)):
		setIfNil(&e.firstBareKey, c)
		if string(e.firstBareKey.arg) != string(value) {
			setIfNil(&e.otherBareKey, c)
		}
	case isTransaction(value):
		setIfNil(&e.contradicting, c)
	case !isList || list.n == 0 || !isScalar(list.items[0]):
		if role != roleOther {
			setIfNil(&e.contradicting, c)
		}
	case list.n == 3 && role == roleSwap:
		setIfNil(&e.supporting, c)
	case list.n != 2:
		if role != roleOther {
			setIfNil(&e.contradicting, c)
		}
	case role == roleNoArg && (isNull(list.items[1]) || string(list.items[1]) == "[null,null]"):
		setIfNil(&e.supporting, c)
	case role == roleSwap && (isScalar(list.items[1]) || isNull(list.items[1])):
		setIfNil(&e.contradicting, c)
	case role == roleSwap, isTransaction(list.items[1]):
		setIfNil(&e.supporting, c)
	case role != roleOther:
		setIfNil(&e.ambiguous, c)
	}
}

// isText reports whether value is a string or [key string].
func isText(value []byte) bool {
	if list, _ := splitList(value); list.n == 2 {
		value = list.items[1]
	}
	return len(value) > 0 && value[0] == '"'
}

// decideKeys decides whether values are [key value].
func (d *formatDetector) decideKeys(e keyEvidence, all []*call) error {
	switch {
	case d.hasKeyField || d.opts.Keyed == No:
	case d.opts.Keyed == Yes:
		d.keyed = true
	case e.supporting != nil && e.contradicting != nil:
		return &Error{Line: min(e.supporting.line, e.contradicting.line),
			Text: fmt.Sprintf("it is not clear whether "+
				"values are [key value]: %s has a key, %s has none", d.out.where(e.supporting.line),
				d.out.where(e.contradicting.line)),
			hint: "pass --keyed yes or --keyed no"}
	case e.supporting != nil, e.ambiguous != nil && e.contradicting == nil && e.firstBareKey != nil:
		d.keyed = true
	case e.otherBareKey != nil:
		return &Error{Line: e.firstBareKey.line,
			Text: fmt.Sprintf("it is not clear whether %.40s is a key: "+
				"%s has another value in its place", e.firstBareKey.arg, d.out.where(e.otherBareKey.line)),
			hint: "pass --keyed yes, or --keyed no if all operations use one object"}
	case e.ambiguous != nil && e.contradicting == nil:
		d.keyed = true
		other := d.opts
		other.Keyed = No
		d.out.addQuestion(Question{Hint: "pass --keyed yes or --keyed no", Else: other, Text: fmt.Sprintf(
			"%s: every value is a pair, which can be either [key value] or a plain value",
			d.out.where(e.ambiguous.line))})
	}
	if !d.keyed {
		d.askKey(all)
	}
	return nil
}

// versionEvidence is the evidence for and against [version value].
type versionEvidence struct {
	evidence
	// These fields hold the first call of each kind. pairRead returned [number value], and plainRead
	// returned something else. listWrite wrote a list, and plainWrite wrote anything else.
	pairRead, plainRead, plainWrite, listWrite *call
}

// add examines the argument and the answer of a register operation, both without the key.
func (e *versionEvidence) add(c *call, value, answer []byte) {
	list, isList := splitList(value)
	versioned := list.n == 2 && isNull(list.items[0])
	returned, _ := splitList(answer)
	numbered := returned.n == 2 && isInteger(returned.items[0])
	switch role := roleOf(c.f); {
	case role == roleSwap:
		if _, pair := splitList(list.items[1]); versioned && pair {
			setIfNil(&e.supporting, c)
		}
	case versioned && (role == roleWrite || isNull(list.items[1])):
		setIfNil(&e.supporting, c)
	case role == roleNoArg && (c.f == "delete" || isNull(answer)):
	case role == roleNoArg && numbered && !isList:
		setIfNil(&e.pairRead, c)
	case role == roleNoArg:
		setIfNil(&e.plainRead, c)
	case isList:
		setIfNil(&e.listWrite, c)
	case numbered && string(returned.items[1]) == string(value):
		setIfNil(&e.supporting, c)
	default:
		setIfNil(&e.plainWrite, c)
	}
}

// hasVersions reports whether values have versions.
func (e *versionEvidence) hasVersions(r *reader) bool {
	if e.supporting == nil && e.pairRead != nil && e.plainRead == nil && e.plainWrite != nil &&
		e.listWrite == nil {
		r.addNote("reads return pairs, but no written value is a pair, so the pairs are read as "+
			"[version value] (%s)", r.out.where(e.pairRead.line))
		return true
	}
	return e.supporting != nil
}

// withoutVersion splits [version value].
func withoutVersion(value []byte, role role) (rest []byte, version uint64) {
	list, _ := splitList(value)
	if list.n != 2 || !isNull(list.items[0]) && !isInteger(list.items[0]) {
		return value, 0
	}
	if _, inner := splitList(list.items[1]); role == roleSwap && !inner {
		return value, 0 // [old new]
	}
	n, _ := parseInteger(list.items[0])
	return list.items[1], uint64(max(n, 0))
}
