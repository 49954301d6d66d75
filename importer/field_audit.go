package importer

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
	"github.com/raftcheck/raftcheck/importer/internal/formats"
)

// This file ensures that every field that varies either ends up in an operation or is named in a
// note to the user. The earlier stages do not report which fields they use. Instead, the audit
// compares the facts of each call with the finished operation, so that no stage can lose a fact
// unnoticed. unexplained.go and unused_values.go decide which unused facts could change a verdict.

// variation records whether a series of values varies. Null counts as no value.
type variation struct {
	n       int
	first   string
	differs bool
}

func (v *variation) add(value []byte) {
	if isNull(value) {
		return
	}
	v.n++
	if v.n == 1 {
		v.first = string(value)
	}
	v.differs = v.differs || v.first != string(value)
}

// variesAmong reports whether the values differ, or fewer than the given number of operations have
// a value.
func (v *variation) variesAmong(operations int) bool {
	return v.differs || v.n > 0 && v.n < operations
}

// isContainer reports whether f only holds other facts.
func (f fact) isContainer() bool {
	return f.part == partRequest || f.part == partReply || f.field.children != nil && isObject(f.value)
}

// A leftover holds the values of one field that the calls of one function did not use.
type leftover struct {
	field    *field
	function string
	part     part
	isReply  bool
	variation
	samples []sample // the first values
}

// sample is a value that a call did not use.
type sample struct {
	*call
	value []byte
}

// rawValues holds the argument and the answer of a call as they stand in the file.
type rawValues struct{ arg, answer []byte }

func rawValuesOf(all []*call) []rawValues {
	raw := make([]rawValues, len(all))
	for i, c := range all {
		raw[i] = rawValues{c.arg, c.answer}
	}
	return raw
}

// fieldAudit compares the facts of calls with the operations that were built from those facts.
type fieldAudit struct {
	*reader
	valueFormat
	clientCalls   []*call
	versions      versionedValues // nil unless writes name versions
	answeredCalls map[string]int  // how many calls of each function the store answered
	leftovers     []*leftover     // the unused values that vary
	unexplained   map[*field]*unexplained
}

// auditFields marks the fields that the operations use, and records a doubt if an unused fact could
// change a verdict. It returns the unused values that vary.
func (r *reader) auditFields(
	all []*call, raw []rawValues, format valueFormat, versions versionedValues,
) []*leftover {
	a := &fieldAudit{reader: r, valueFormat: format, clientCalls: all, versions: versions,
		answeredCalls: map[string]int{}, unexplained: map[*field]*unexplained{}}
	type place struct {
		field    *field
		function string
		isReply  bool
	}
	byPlace, isPrivate := map[place]*leftover{}, r.isPrivate(all)
	for i, c := range all {
		answered := c.outcome == happened || c.outcome == refused || c.outcome == absent
		if answered {
			a.answeredCalls[c.f]++
		}
		for _, f := range slices.Concat(c.facts, c.unread) {
			if isNull(f.value) {
				continue
			}
			if a.isUsed(c, raw[i], f) || !answered && isData(f.part) && (f.isReply || isRead(c.f)) {
				f.field.used = true
				continue
			}
			if isPrivate && c.needsExplanation(f) {
				a.addUnexplained(c, f)
			}
			if !answered || f.part == partUnknown {
				continue
			}
			at := place{f.field, c.f, f.isReply}
			l := byPlace[at]
			if l == nil {
				l = &leftover{field: f.field, function: c.f, part: f.part, isReply: f.isReply}
				byPlace[at], a.leftovers = l, append(a.leftovers, l)
			}
			l.add(f.value)
			if len(l.samples) < maxValues {
				l.samples = append(l.samples, sample{c, a.plainValue(c, f.value)})
			}
		}
	}
	a.askSecondKey()
	// A constant is a placeholder if it is empty, or if other operations use its field.
	a.leftovers = slices.DeleteFunc(a.leftovers, func(l *leftover) bool {
		return !l.variesAmong(a.answeredCalls[l.function]) &&
			(!isPrivate || l.field.used || l.field.fromMap || isEmpty([]byte(l.first)))
	})
	a.checkLeftovers()
	if isPrivate {
		a.checkUnexplained()
	}
	return a.leftovers
}

// isData reports whether p is an argument or an answer, or a part of either.
func isData(p part) bool { return p >= partValue && p <= partAnswer }

// isUsed reports whether the operation of c contains f, or depends on it.
func (a *fieldAudit) isUsed(c *call, raw rawValues, f fact) bool {
	switch f.part {
	case partUnknown, partIrrelevant:
		// A path is the key without its query, which may hold a condition.
		return f.field.inferred &&
			(isRead(c.f) || !f.field.isPath() || !bytes.Contains(f.value, []byte("?")))
	case partFunction:
		return f.field == c.functionField || functionOf(f.value) == c.f
	case partKey:
		return a.keyTexts.of(f.value) == c.key
	case partProcess, partWorker:
		return bytes.Equal(f.value, c.facts.client())
	case partTimestamp, partDuration:
		return !a.hasBothTimes
	case partID:
		return !a.wholeRecords
	case partVersion:
		return c.version != 0 || a.versions != nil
	}
	return !isData(f.part) || a.isArgument(c, raw, f) || a.isAnswer(c, raw, f)
}

// isArgument reports whether f is the argument of c, is a part of it, or repeats it. The
// argument of a lock may be its owner.
func (a *fieldAudit) isArgument(c *call, raw rawValues, f fact) bool {
	if bytes.Equal(f.value, raw.arg) || isLock(c.f) && sameValue(f.value, c.facts.client()) {
		return true
	}
	if role := roleOf(c.f); !f.isReply && (role == roleSwap || role == roleOther) {
		for _, operand := range ednjson.Members(raw.arg) {
			if bytes.Equal(f.value, operand) {
				return true
			}
		}
	}
	value := a.plainValue(c, f.value)
	return roleOf(c.f) != roleNoArg && (sameValue(value, c.arg) || sameValue(value, c.writtenValue()))
}

// isAnswer reports whether f is a returned value of c that a model checks, or determined the
// outcome of c.
func (a *fieldAudit) isAnswer(c *call, raw rawValues, f fact) bool {
	isWord := f.value[0] == '"' && (c.facts.reply(partOutcome) == nil || isOutcome(f.value))
	switch {
	case isSum(c.answer):
		return f.isReply
	case isRead(c.f) && (c.outcome != happened || formats.IsNullWord(textOf(f.value))):
		return true
	case isRead(c.f), roleOf(c.f) == roleOther && c.f != "transfer",
		isCounterStep(c.f) && c.arg == nil:
		return bytes.Equal(f.value, raw.answer) || sameValue(printedList(f.value), raw.answer) ||
			string(f.value) == "{}"
	}
	return f.isReply && (isWord || isBool(f.value))
}

// plainValue returns a value of c without the key and the version, if the file's values include
// these.
func (a *fieldAudit) plainValue(c *call, value []byte) []byte {
	if a.keyed {
		if p, _ := splitList(value); p.n == 2 && a.keyTexts.of(p.items[0]) == c.key {
			value = p.items[1]
		}
	}
	if a.versioned {
		value, _ = withoutVersion(value, roleOf(c.f))
	}
	return value
}

// reportFields adds a note that names the fields that vary but are unused, either by all operations
// or by the operations of some function.
func (r *reader) reportFields(operations int, leftovers []*leftover) {
	const maxListed = 30
	var names []string
	var visit func(f *field)
	visit = func(f *field) {
		if !f.used && f != r.phase && !f.fromMap && f.variation.variesAmong(operations) && !r.isInMap(f) {
			names = append(names, f.source)
		}
		for _, inner := range f.children {
			visit(inner)
		}
	}
	visit(&r.rootField)
	for _, l := range leftovers {
		if isData(l.part) && (l.field.used || l.field.fromMap) {
			names = append(names, fmt.Sprintf("%s of %s", r.source(l.field), l.function))
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) > maxListed {
		names = append(names[:maxListed], fmt.Sprintf("and %d more", len(names)-maxListed))
	}
	if names != nil {
		r.addNote("fields that vary and were not used: %s", strings.Join(names, ", "))
	}
}

// isInMap reports whether a rule of the map names f, or a member of f.
func (r *reader) isInMap(f *field) bool {
	for name, expression := range r.mapRules {
		if name != "fields" && names(expression, f.source) {
			return true
		}
	}
	return false
}

// isUnchecked reports whether the map accepts that values of f are not checked.
func (r *reader) isUnchecked(f *field) bool {
	return names(r.mapRules["unchecked"], r.source(f))
}
