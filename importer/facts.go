package importer

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
	"github.com/raftcheck/raftcheck/importer/internal/formats"
)

// In every file format, a record becomes a list of facts. This file is the one place that decides
// what a field means; later stages ask only for the parts of an operation.

// A fact is the value of one field in one record, together with its meaning.
type fact struct {
	field   *field // where the value comes from
	part    part   // what the value means
	isReply bool   // it belongs to the reply
	value   []byte
}

// facts holds everything known about an operation. If several facts give the same part, the first
// fact wins.
type facts []fact

// inRequest returns the value of part p in the request, or nil.
func (all facts) inRequest(p part) []byte { return all.find(p, false) }

// inReply returns the value of part p in the reply, or nil.
func (all facts) inReply(p part) []byte { return all.find(p, true) }

func (all facts) find(p part, isReply bool) []byte {
	for i := range all {
		if all[i].part == p && all[i].isReply == isReply {
			return all[i].value
		}
	}
	return nil
}

// inEither returns the value of part p in the request, or else in the reply.
func (all facts) inEither(p part) []byte {
	if value := all.inRequest(p); !isNull(value) {
		return value
	}
	return all.inReply(p)
}

// has reports whether there is a fact for each of the parts.
func (all facts) has(parts ...part) bool {
	return !slices.ContainsFunc(parts, func(p part) bool {
		return !slices.ContainsFunc(all, func(f fact) bool { return f.part == p })
	})
}

// A field is a name that the records of a file use, with what the importer has learned about its
// values.
type field struct {
	path     string // with the names of the objects around it: Input.Key
	source   string // the expression that selects it: .Input.Key
	part     part
	fromMap  bool              // defined by --map; path is the name of its rule
	use      use               // how the map uses it
	children map[string]*field // the fields nested in its values
	// functionCount counts the values that name a function.
	functionCount int
	// unit is the time unit that the name implies: -1 for none, and 0 until it is first needed.
	unit time.Duration
	// The following fields are statistics about a field whose name is not recognised. firstLine is
	// the line on which it first appears, and occurrences counts its scalar values.
	firstLine, occurrences int
	values                 map[string]int // how often each value occurs, with hosts removed from URLs
	hasIntegers            bool           // some values are integers
	successCount           int            // occurrences in operations that certainly succeeded
	inferred               bool           // its meaning was inferred from the operations
	// isAttributeList is set if the field holds a list of names and values, as in a span.
	isAttributeList bool
	// variation records whether the field's value differs between operations.
	variation variation
	// used is set if an operation contains a value of the field, or depends on it.
	used bool
}

// plainName matches a name that needs no quotes in an expression.
var plainName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// member returns the field with the given name that is nested in f.
func (f *field) member(name []byte) *field {
	m := f.children[string(name)]
	rule, fromMap := strings.CutPrefix(string(name), mapFieldPrefix)
	if m == nil && fromMap && f.path == "" {
		m = &field{path: rule, source: "." + rule, part: partOf(rule), fromMap: true}
		if f.children == nil {
			f.children = map[string]*field{}
		}
		f.children[string(name)] = m
	}
	if m == nil {
		m = &field{path: string(name), source: f.source + "." + string(name), part: partOf(string(name))}
		if string(name) == formats.NamelessColumn(0) { // where pandas and R number the rows
			m.part = partIrrelevant
		}
		if !plainName.Match(name) {
			m.source = f.source + "." + strconv.Quote(string(name))
		}
		if f.path != "" {
			m.path, m.fromMap = f.path+"."+m.path, f.fromMap
		}
		if f.children == nil {
			f.children = map[string]*field{}
		}
		f.children[string(name)] = m
	}
	return m
}

// factsOf appends the facts of a record to all. It descends into objects with unrecognised names,
// because some logging libraries nest all fields in one object and other libraries nest the times.
// If the record is complete without these objects, their times, indexes and log levels are ignored.
func (f *field) factsOf(all facts, entries []ednjson.Entry) facts {
	for _, e := range renamePorcupineFields(entries) {
		all = f.member(e.Key).appendFacts(all, e.Value, false)
	}
	complete, hasValue := all.isComplete(), all.has(partValue)
	if complete && slices.ContainsFunc(all, fact.isJepsen) {
		return all
	}
	for i := 0; i < len(all); i++ {
		outer, n := all[i], len(all)
		descend := outer.part == partUnknown || outer.part == partIrrelevant && !complete
		if outer.part == partContent { // a document that was written, or a request
			descend = hasValue || !complete && hasKnownField(outer.value) || hasKey(outer.value)
		}
		if descend && isObject(outer.value) && string(outer.value) != "{}" {
			all = outer.field.appendMembers(all, outer.value, false)
			all[i].part = partIrrelevant
		}
		for k := n; k < len(all) && complete; k++ {
			if p := all[k].part; isTime(p) || p == partIndex || p == partLevel {
				all[k].part = partIrrelevant
			}
		}
	}
	return all
}

// isJepsen reports whether f is Jepsen's field for the phase of an operation.
func (f fact) isJepsen() bool { return f.field.path == "type" && f.part == partState }

// isComplete reports whether a record has a function, and either a time or a phase.
func (all facts) isComplete() bool {
	return all.has(partFunction) && slices.ContainsFunc(all, func(f fact) bool {
		return isTime(f.part) || f.field.path == "type" || f.marksStart()
	})
}

// appendFacts appends the facts of a field. It descends into requests and replies, whatever their
// names.
func (f *field) appendFacts(all facts, value []byte, isReply bool) facts {
	value, wasList := attributesToObject(withoutTypeWrapper(value))
	if wasList {
		f.isAttributeList = true
		return f.appendMembers(all, value, isReply)
	}
	p, object := f.partFor(value), isObject(value)
	if p == partUnknown && isBool(value) {
		p, value = f.interpretBool(value)
	}
	switch {
	case p == partRequest && isScalar(value) && !isDescription(value) &&
		!strings.EqualFold(lastWord(f.path), "input"):
		p = partUnknown
		if isInteger(value) {
			p = partID // {"req":17} identifies a request; {"req":"a7"} may do so
		}
	case p == partRequest, p == partFunction && object:
		return f.appendMembers(append(all, fact{f, partRequest, false, value}), value, false)
	case p == partReply, (p == partAnswer || p == partState) && object && hasKnownField(value):
		return f.appendMembers(append(all, fact{f, partReply, true, value}), value, true)
	case isTime(p) && object && hasKnownField(value):
		return f.appendMembers(all, value, isReply)
	case p == partFunction:
		if request, reply := parseDescription(textOf(value)); request != nil {
			return f.appendMembers(f.appendMembers(all, request, false), reply, true)
		}
		if functionOf(value) != "" {
			f.functionCount++
		}
	case p == partAnswer:
		p, value = unwrapResult(p, value)
	}
	isReply = isReply || p == partAnswer || p >= partOutcome && p <= partSuccess
	return append(all, fact{f, p, isReply, value})
}

// appendMembers appends the facts of an object's members, or of a value given in place of the
// object.
func (f *field) appendMembers(all facts, value []byte, isReply bool) facts {
	if !isObject(value) {
		if request, reply := parseDescription(textOf(value)); request != nil && !isReply {
			return f.appendMembers(f.appendMembers(all, request, false), reply, true)
		}
		p := partValue
		if isReply {
			p, value = unwrapResult(p, value)
		}
		return append(all, fact{f, p, isReply, value})
	}
	if isReply && !hasKnownField(value) && len(value) > len("{}") {
		return append(all, fact{f, partValue, true, value}) // one value, such as all balances
	}
	for name, inner := range ednjson.Members(value) {
		m := f.member(name)
		isOnlyMember := len(value) == len(`{"":}`)+len(name)+len(inner)
		if isOnlyMember && functions[plainWord(string(name))] != "" { // {"put":{…}}, as Rust writes it
			m.functionCount++
			return m.appendMembers(append(all, fact{m, partFunction, false, ednjson.Quote(name)}), inner,
				isReply)
		}
		all = m.appendFacts(all, inner, isReply)
	}
	return all
}

// partFor returns the part that f supplies when it has this value. A type or a result can be an
// outcome, and any field can name a function.
func (f *field) partFor(value []byte) part {
	switch {
	case (f.part == partFunction || f.part == partAnswer) && isOutcome(value):
		return partState
	case isBool(value) && (f.part == partKey || isTime(f.part)):
		return partUnknown // lock=true names no lock
	case isTransaction(value):
		return partValue // whatever the field is called
	case f.part == partUnknown && kindOf(orNull(value)) == kindString &&
		functions[plainWord(nameOf(value))] != "":
		return partFunction
	}
	return f.part
}

// interpretBool interprets a boolean field. Its name can be an outcome, as in acquired=false or
// timedOut=true. A part of the name is not enough: if_absent=true is a condition.
func (f *field) interpretBool(value []byte) (part, []byte) {
	name := lastWord(f.path)
	switch outcomes[name] {
	case notUnderstood, invoked:
		return partUnknown, value
	case happened:
		return partSuccess, value
	}
	if string(value) == "true" {
		return partState, ednjson.Quote([]byte(name))
	}
	return partIrrelevant, value
}

func isBool(value []byte) bool { return string(value) == "true" || string(value) == "false" }

// hasKnownField reports whether an object has a field that is in the tables of vocabulary.go.
func hasKnownField(object []byte) bool {
	for name := range ednjson.Members(object) {
		if partOf(string(name)) != partUnknown || functions[plainWord(string(name))] != "" {
			return true
		}
	}
	return false
}

// hasKey reports whether an object has a field for the key.
func hasKey(object []byte) bool {
	for name := range ednjson.Members(object) {
		if partOf(string(name)) == partKey {
			return isObject(object)
		}
	}
	return false
}

func isObject(value []byte) bool { return len(value) > 0 && value[0] == '{' }

// attributesToObject converts a list such as [{"key":"a","value":1},{"name":"b","value":2}] to an
// object.
func attributesToObject(value []byte) (object []byte, wasList bool) {
	if !bytes.HasPrefix(value, []byte(`[{"`)) {
		return value, false
	}
	var names []string
	var values [][]byte
	for _, attribute := range ednjson.Members(value) {
		name, inner := member(attribute, "key", "name"), member(attribute, "value")
		if name == nil || name[0] != '"' || inner == nil || stepName(attribute) != "" {
			return value, false
		}
		names, values = append(names, textOf(name)), append(values, inner)
	}
	return objectOf(names, values), true
}

// typeWrapper matches the start of a value that names its type: MongoDB's {"$numberLong":"5"},
// OpenTelemetry's {"intValue":"5"} or Rust's {"Ok":5}. It excludes {"Ok":false}, which can also be
// an outcome.
var typeWrapper = regexp.MustCompile(
	`^\{"(?:(?:\$\w+|(?:string|int|double|bool)Value)":|Ok":[^tf])`)

// withoutTypeWrapper returns value without its type wrapper. It converts the steps of a transaction
// to lists.
func withoutTypeWrapper(value []byte) []byte {
	if !isObject(value) || !typeWrapper.Match(value) {
		return stepsAsLists(value)
	}
	for name, inner := range ednjson.Members(value) {
		if len(value) == len(`{"":}`)+len(name)+len(inner) { // there is nothing else
			return inner
		}
		break
	}
	return value
}

// resultWrapper matches a printed result type, such as Ok(Some(5)).
var resultWrapper = regexp.MustCompile(`^(Ok|Some|Just|Right|Err|Left)[( ](.*?)\)?$`)

// unwrapResult strips result types from an answer. What remains can be an error or a word for null.
func unwrapResult(p part, value []byte) (part, []byte) {
	for len(value) > 0 && value[0] == '"' {
		m := resultWrapper.FindStringSubmatch(textOf(value))
		if m == nil {
			break
		}
		value = formats.CellValue(m[2])
		if m[1] == "Err" || m[1] == "Left" {
			p = partError
		}
	}
	if text := textOf(value); len(text) > 1 && formats.IsNullWord(text) {
		value = []byte("null")
	}
	return p, value
}

// Patterns for textual descriptions of operations.
var (
	description = regexp.MustCompile(`^(\w[\w-]*)(?: |\()(.*?)\)?(?: -> (.*))?$`)
	listedValue = regexp.MustCompile(`'(?:[^'\\]|\\.)*'|[^,\s']+`)
	namedValue  = regexp.MustCompile(
		`(\w+)(?:: ?|=)('(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|[^,\s'"{}()]+)`)
)

// parseDescription parses the description of an operation: get('x') -> 'y', SET x 1, or Put { key:
// "x", value: 1 }. The request is nil if text has none of these forms.
func parseDescription(text string) (request, reply []byte) {
	if !strings.ContainsAny(text, " (") {
		return nil, nil
	}
	parts := description.FindStringSubmatch(text)
	if parts == nil || functions[plainWord(parts[1])] == "" || functions[plainWord(text)] != "" ||
		isOutcome(ednjson.Quote([]byte(parts[2]))) {
		return nil, nil
	}
	names, values := []string{"Op"}, [][]byte{ednjson.Quote([]byte(parts[1]))}
	if named := namedValue.FindAllStringSubmatch(parts[2], -1); named != nil {
		for _, n := range named {
			names = append(names, n[1])
			values = append(values, formats.CellValue(strings.Trim(n[2], `'"`)))
		}
		return objectOf(names, values), []byte("{}")
	}
	arguments, returned := valuesIn(parts[2]), valuesIn(strings.Trim(parts[3], "()"))
	answers := []string{"Value", "Version", "Err"}
	role := roleOf(functions[plainWord(parts[1])])
	if role == roleWrite {
		answers = answers[2:]
	}
	switch {
	case role == roleNoArg:
		names = append(names, "Key")
	case role == roleSwap && len(arguments) == 2:
		names = append(names, "Old", "New")
	case role == roleSwap:
		names = append(names, "Key", "Old", "New")
	case len(arguments) == 1:
		names = append(names, "Value")
	default:
		names = append(names, "Key", "Value", "Version")
	}
	return objectOf(names, append(values, arguments...)), objectOf(answers, returned)
}

// isDescription reports whether a value describes an operation.
func isDescription(value []byte) bool {
	request, _ := parseDescription(textOf(value))
	return request != nil
}

// objectOf builds a JSON object. It omits values that have no name.
func objectOf(names []string, values [][]byte) []byte {
	b := []byte{'{'}
	for i, v := range values[:min(len(values), len(names))] {
		if i > 0 {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, "%s:%s", ednjson.Quote([]byte(names[i])), v)
	}
	return append(b, '}')
}

// valuesIn returns the values of a list in a description, as JSON. Quoted values become strings,
// unless they are numbers.
func valuesIn(list string) (all [][]byte) {
	for _, v := range listedValue.FindAllString(list, -1) {
		all = append(all, formats.CellValue(strings.Trim(v, "'")))
	}
	return all
}
