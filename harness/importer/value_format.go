package importer

import (
	"fmt"
	"strings"
)

// valueFormat describes how the values of a history are encoded.
type valueFormat struct {
	pairs     bool // [key value]
	versioned bool // [version value], after the key if there is one
	// lists is set if reads return lists of the added elements.
	lists bool
	// empty is set if an empty string means null, as when strings are appended to keys.
	empty bool
	// late is set if some written value was known only when the write ended.
	late bool
}

// evidence holds the first operation that supports a format, the first operation that contradicts
// the format, and the first operation that fits either way.
type evidence struct{ yes, no, maybe *call }

// keyEvidence is the evidence for and against keys. The value of a function without an argument may
// be a bare key. first is the first such call, and second is the first call with a different value.
type keyEvidence struct {
	evidence
	first, second *call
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
	var versions [2]versionEvidence // for values without keys, and for values with keys
	adds, nothing, written := false, false, false
	for _, c := range all {
		adds = adds || c.f == "add" || c.f == "append"
		d.empty = d.empty || c.f == "append" && isText(c.arg)
		if answer, isList := splitList(c.answer); c.f == "read" && isList && !isTransaction(c.answer) {
			_, inner := splitList(answer.all[1])
			readsLists = readsLists || answer.n != 2 || inner
		}
		if reads(c.f) && (c.ended == happened || c.ended == absent) {
			nothing = nothing || isNull(c.answer)
			written = written || string(c.answer) == `""`
		}
		value := c.arg
		if isNull(value) && !isNull(c.answer) && roleOf(c.f) != roleNoArg && !isCounterStep(c.f) {
			value, d.late = c.answer, true
		}
		keys.add(c, value)
		if !IsRegister(c.f) {
			continue
		}
		versions[0].add(c, value, c.answer)
		if p, _ := splitList(value); p.n == 2 {
			answer := c.answer
			if e, _ := splitList(answer); e.n == 2 && string(e.all[0]) == string(p.all[0]) {
				answer = e.all[1]
			}
			versions[1].add(c, p.all[1], answer)
		}
	}
	if err := d.decideKeys(keys, all); err != nil {
		return valueFormat{}, err
	}
	// Go programs write an empty string for a value that is not set.
	d.empty = d.empty || d.opts.Model == "kv" || written && !nothing && !d.isJepsen()
	model := strings.TrimPrefix(d.opts.Model, "eventual-")
	d.lists = adds && readsLists && model != "counter" || model == "set" || model == "set-full"
	which := 0
	if d.pairs {
		which = 1
	}
	d.versioned = versions[which].hasVersions(r)
	return d.valueFormat, nil
}

// add examines the argument of an operation.
func (e *keyEvidence) add(c *call, value []byte) {
	p, isList := splitList(value)
	role := roleOf(c.f)
	switch {
	case isNull(value):
		if role == roleNoArg {
			setIfNil(&e.no, c)
		}
	case role == roleNoArg && isScalar(value) && (!reads(c.f) || string(value) != string(c.answer)):
		if setIfNil(&e.first, c); string(e.first.arg) != string(value) {
			setIfNil(&e.second, c)
		}
	case isTransaction(value):
		setIfNil(&e.no, c)
	case !isList || p.n == 0 || !isScalar(p.all[0]):
		if role != roleOther {
			setIfNil(&e.no, c)
		}
	case p.n == 3 && role == roleSwap:
		setIfNil(&e.yes, c)
	case p.n != 2:
		if role != roleOther {
			setIfNil(&e.no, c)
		}
	case role == roleNoArg && (isNull(p.all[1]) || string(p.all[1]) == "[null,null]"):
		setIfNil(&e.yes, c)
	case role == roleSwap && isScalar(p.all[1]) || role == roleSwap && isNull(p.all[1]):
		setIfNil(&e.no, c)
	case role == roleSwap, isTransaction(p.all[1]):
		setIfNil(&e.yes, c)
	case role != roleOther:
		setIfNil(&e.maybe, c)
	}
}

// isText reports whether value is a string or [key string].
func isText(value []byte) bool {
	if p, _ := splitList(value); p.n == 2 {
		value = p.all[1]
	}
	return len(value) > 0 && value[0] == '"'
}

// decideKeys decides whether values are [key value].
func (d *formatDetector) decideKeys(e keyEvidence, all []*call) error {
	switch {
	case d.hasKeyField || d.opts.Keyed == No:
	case d.opts.Keyed == Yes:
		d.pairs = true
	case e.yes != nil && e.no != nil:
		return &Error{Line: min(e.yes.line, e.no.line), Text: fmt.Sprintf("it is not clear whether "+
			"values are [key value]: %s has a key, %s has none", d.out.where(e.yes.line),
			d.out.where(e.no.line)),
			hint: "pass --keyed yes or --keyed no"}
	case e.yes != nil, e.maybe != nil && e.no == nil && e.first != nil:
		d.pairs = true
	case e.second != nil:
		return &Error{Line: e.first.line, Text: fmt.Sprintf("it is not clear whether %.40s is a key: "+
			"%s has another value in its place", e.first.arg, d.out.where(e.second.line)),
			hint: "pass --keyed yes, or --keyed no if all operations use one object"}
	case e.maybe != nil && e.no == nil:
		d.pairs = true
		other := d.opts
		other.Keyed = No
		d.out.ask(Question{Hint: "pass --keyed yes or --keyed no", Else: other, Text: fmt.Sprintf(
			"%s: every value is a pair, which can be either [key value] or a plain value",
			d.out.where(e.maybe.line))})
	}
	if !d.pairs {
		d.askKey(all)
	}
	return nil
}

// versionEvidence is the evidence for and against [version value].
type versionEvidence struct {
	evidence
	// pairs is a read that returned [number value], and plainReads is a read that returned something
	// else. listWrites is a write of a list, and plainWrites is a write of anything else.
	pairs, plainReads, plainWrites, listWrites *call
}

// add examines the argument and the answer of a register operation, both without the key.
func (e *versionEvidence) add(c *call, value, answer []byte) {
	p, isList := splitList(value)
	versioned := p.n == 2 && isNull(p.all[0])
	returned, _ := splitList(answer)
	numbered := returned.n == 2 && isInteger(returned.all[0])
	switch role := roleOf(c.f); {
	case role == roleSwap:
		if _, pair := splitList(p.all[1]); versioned && pair {
			setIfNil(&e.yes, c)
		}
	case versioned && (role == roleWrite || isNull(p.all[1])):
		setIfNil(&e.yes, c)
	case role == roleNoArg && (c.f == "delete" || isNull(answer)):
	case role == roleNoArg && numbered && !isList:
		setIfNil(&e.pairs, c)
	case role == roleNoArg:
		setIfNil(&e.plainReads, c)
	case isList:
		setIfNil(&e.listWrites, c)
	case numbered && string(returned.all[1]) == string(value):
		setIfNil(&e.yes, c)
	default:
		setIfNil(&e.plainWrites, c)
	}
}

// hasVersions reports whether values have versions.
func (e *versionEvidence) hasVersions(r *reader) bool {
	if e.yes == nil && e.pairs != nil && e.plainReads == nil && e.plainWrites != nil &&
		e.listWrites == nil {
		r.note("reads return pairs, but no written value is a pair, so the pairs are read as [version "+
			"value] (%s)", r.out.where(e.pairs.line))
		return true
	}
	return e.yes != nil
}

// withoutVersion splits [version value].
func withoutVersion(value []byte, role role) (rest []byte, version uint64) {
	p, _ := splitList(value)
	if p.n != 2 || !isNull(p.all[0]) && !isInteger(p.all[0]) {
		return value, 0
	}
	if _, inner := splitList(p.all[1]); role == roleSwap && !inner {
		return value, 0 // [old new]
	}
	n, _ := integer(p.all[0])
	return p.all[1], uint64(max(n, 0))
}
