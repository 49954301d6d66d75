package importer

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/itchyny/gojq"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
	"github.com/raftcheck/raftcheck/importer/internal/formats"
)

// A map, the value of --map, defines the meaning of a file's fields with jq expressions:
//
// f=.op key=.k value=.val start=.t0 end=.t1 ok=.status=="done" unknown=.status=="timeout"
//
// Anything that the map omits is read as usual. A rule is named after a field, an outcome or a
// function. The rule of an outcome or a function is a condition.

// mapFields lists the fields that a map can define.
//
// The rule "fields" is not in the list: it produces whole records, for example by matching a
// pattern against text or by selecting nested objects.
var mapFields = []string{"f", "key", "value", "answer", "old", "new", "process", "type", "time",
	"start", "end", "duration", "index", "id", "error", "version", "node", "final"}

// mapOutcomes lists the conditions for outcomes, each as the name of its rule and the equivalent
// word in [outcomes]. The first true condition wins. "ok" comes last, because a call without an
// error may still have been refused.
var mapOutcomes = [][2]string{{"invoke", "invoke"}, {"fail", "fail"}, {"refused", "refused"},
	{"absent", "notfound"}, {"unknown", "info"}, {"ok", "ok"}}

// mapping is a compiled map.
type mapping struct {
	rules map[string]*gojq.Code
	// functions lists the functions that have a condition, in the order in which they are tried.
	functions []string
	// unseenFields holds the fields that rules name but that no record has had so far.
	unseenFields   map[string][]string
	outcomeMatched bool // the map gave the outcome of some operation
	// okOnlyMarksEnd is set if the conditions "invoke" and "ok" test the same field, in which case
	// they only distinguish the start of an operation from its end.
	okOnlyMarksEnd bool
}

// mapFieldPrefix prefixes the names of fields that a map defines, since the file can use the same
// names.
const mapFieldPrefix = "="

// pathStep matches the first name in .request.key or ."Start (s)".
var pathStep = regexp.MustCompile(`^\.(?:(\w+)|"([^"\\]+)")`)

// nonASCIIName matches a name that jq accepts only in quotes.
var nonASCIIName = regexp.MustCompile(`\.([\pL\w]*[^\x00-\x7f][\pL\w]*)`)

// pathOf returns the names in an expression that only selects a field, or nil for any other
// expression.
func pathOf(expression string) (names []string) {
	for rest := normalizePaths(expression); rest != ""; {
		m := pathStep.FindStringSubmatch(rest)
		if m == nil {
			return nil
		}
		names, rest = append(names, m[1]+m[2]), rest[len(m[0]):]
	}
	return names
}

// requiredRules lists the rules whose fields must occur in the file, because operations would be
// confused with each other without these fields.
var requiredRules = []string{"f", "key", "value", "answer", "process", "time", "start", "end",
	"duration"}

// markSeen removes the fields that object has from m.unseenFields.
func (m *mapping) markSeen(object map[string]any) {
	for name, path := range m.unseenFields {
		at, found := any(object), true
		for _, field := range path {
			inner, _ := at.(map[string]any)
			if at, found = inner[field]; !found {
				break
			}
		}
		if found {
			delete(m.unseenFields, name)
		}
	}
}

// checkRulesMatched returns an error if a rule names a field that no record has, or if there is an
// "ok" rule and no record matched any outcome.
func (m *mapping) checkRulesMatched() error {
	for _, name := range slices.Sorted(maps.Keys(m.unseenFields)) {
		return &Error{Text: fmt.Sprintf("--map: nothing in the file has the field .%s, which the rule "+
			"%s uses", strings.Join(m.unseenFields[name], "."), name)}
	}
	if m.rules["ok"] != nil && !m.outcomeMatched {
		return &Error{Text: "--map: no record matches the ok rule",
			hint: "strings of digits are numbers, as in ok=.status==200"}
	}
	return nil
}

// newMapping compiles a map.
func newMapping(text string) (*mapping, error) {
	m := &mapping{rules: map[string]*gojq.Code{}, unseenFields: map[string][]string{}}
	all, names := parseRules(text)
	for _, name := range names {
		expression := all[name]
		isOutcomeRule := slices.ContainsFunc(mapOutcomes, func(o [2]string) bool { return o[0] == name })
		isFunction := functions[name] == name
		isSpecial := slices.Contains([]string{"ignore", "fields", "unused", "unchecked"}, name)
		isKnown := isSpecial || isOutcomeRule || isFunction || slices.Contains(mapFields, name)
		if expression == "" || !isKnown {
			return nil, &Error{Text: fmt.Sprintf("--map: %.60q is not a rule",
				strings.TrimSuffix(name+"="+expression, "=")), hint: "a map looks like " +
				`'f=.op key=.k value=.val ok=.status=="done"'; the rules are ` +
				strings.Join(mapFields, ", ") +
				", ok, fail, unknown, absent, refused, invoke, ignore, unused, unchecked, fields, and " +
				"functions such as write"}
		}
		query, err := gojq.Parse(expression)
		if err != nil {
			e := &Error{Text: fmt.Sprintf("--map: %s=%s: %v", name, expression, err),
				hint: "it must be a jq expression, such as .op or .status==\"done\""}
			if bare := nonASCIIName.FindStringSubmatch(expression); bare != nil {
				e.hint = fmt.Sprintf("put names with non-ASCII letters in quotes: .%q", bare[1])
			}
			return nil, e
		}
		if m.rules[name], err = gojq.Compile(query); err != nil {
			return nil, &Error{Text: fmt.Sprintf("--map: %s=%s: %v", name, expression, err)}
		}
		if isFunction {
			m.functions = append(m.functions, name)
		}
		if path := pathOf(expression); slices.Contains(requiredRules, name) && path != nil {
			m.unseenFields[name] = path
		}
	}
	for _, path := range pathsIn(all["invoke"]) {
		m.okOnlyMarksEnd = m.okOnlyMarksEnd || mentions(all["ok"], path)
	}
	return m, nil
}

// parseRules returns the expressions of a map by name, and the names in order. Repeated conditions
// are joined with "or". For a repeated field, the first expression whose value is present wins.
func parseRules(text string) (all map[string]string, names []string) {
	all = map[string]string{}
	for _, r := range splitRules(text) {
		name, expression, _ := strings.Cut(r, "=")
		name, expression = strings.TrimSpace(name), strings.TrimSpace(expression)
		switch before, repeated := all[name]; {
		case !repeated:
			names = append(names, name)
		case name == "unused", name == "unchecked":
			expression = before + "," + expression
		case slices.Contains(mapFields, name) || name == "fields":
			expression = "(" + before + ") // (" + expression + ")"
		default:
			expression = "(" + before + ") or (" + expression + ")"
		}
		all[name] = expression
	}
	return all, names
}

// splitRules splits a map into rules. A rule begins with a name and = outside of strings and
// brackets. Lines that begin with # are comments.
func splitRules(text string) (rules []string) {
	depth, inString, from := 0, false, 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case inString && c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '(' || c == '[' || c == '{':
			depth++
		case c == ')' || c == ']' || c == '}':
			depth--
		case c == '#' && (i == 0 || text[i-1] == '\n'):
			rules = append(rules, text[from:i])
			for i < len(text) && text[i] != '\n' {
				i++
			}
			from = i
		case depth == 0 && (c == ' ' || c == '\n' || c == '\t' || c == '\r') && beginsRule(text[i+1:]):
			rules = append(rules, text[from:i])
			from = i
		}
	}
	rules = append(rules, text[min(from, len(text)):])
	return slices.DeleteFunc(rules, func(r string) bool { return strings.TrimSpace(r) == "" })
}

// beginsRule reports whether text begins with a name and one equals sign.
func beginsRule(text string) bool {
	name, rest, found := strings.Cut(text, "=")
	return found && name != "" && !strings.HasPrefix(rest, "=") &&
		strings.Trim(name, "abcdefghijklmnopqrstuvwxyz-") == ""
}

// mappedRecords applies a map to records.
type mappedRecords struct {
	formats.Records
	*mapping
	// pending holds the remaining operations of the last record, since the rule "fields" can produce
	// several. sameRecord is set if the operation that was just returned came from pending.
	pending    []any
	sameRecord bool
	line       int
	ignored    bool // the rule "ignore", and not the rule "fields", left out the last record
}

// continuesRecord reports whether the last operation came from the same record of the file as the
// operation before it. m may be nil.
func (m *mappedRecords) continuesRecord() bool {
	if m == nil {
		return false
	}
	inner, _ := m.Records.(*mappedRecords)
	return m.sameRecord || inner.continuesRecord()
}

// Next implements [formats.Records]. It returns no entries for an ignored record.
func (m *mappedRecords) Next() ([]ednjson.Entry, int, error) {
	m.ignored = false
	m.sameRecord = len(m.pending) > 0
	if !m.sameRecord {
		entries, line, err := m.Records.Next()
		m.line = line
		if err != nil {
			return nil, line, err
		}
		object := map[string]any{}
		for _, e := range entries {
			if object[string(e.Key)], err = decodeForJQ(e.Value); err != nil {
				return nil, line, inLine(line, err)
			}
		}
		if m.rules["fields"] == nil {
			return m.applyRules(object, entries)
		}
		results := m.rules["fields"].Run(object)
		for fields, more := results.Next(); more; fields, more = results.Next() {
			if err, failed := fields.(error); failed {
				return nil, line, &Error{Line: line, Text: "--map: fields: " + err.Error()}
			}
			m.pending = append(m.pending, fields)
		}
		if len(m.pending) == 0 {
			// The condition is written for the fields of operations, so it may fail on this record.
			m.ignored, _ = m.holds("ignore", object)
			return nil, line, nil
		}
	}
	fields := m.pending[0]
	m.pending = m.pending[1:]
	return m.fromFields(fields)
}

// fromFields converts an operation produced by the rule "fields". Strings can become numbers, as in
// the cells of a table.
func (m *mappedRecords) fromFields(fields any) ([]ednjson.Entry, int, error) {
	object, isObject := fields.(map[string]any)
	if !isObject {
		return nil, m.line, nil
	}
	var entries []ednjson.Entry
	for _, name := range slices.Sorted(maps.Keys(object)) {
		value, err := gojq.Marshal(object[name])
		if text, isText := object[name].(string); isText {
			value = formats.CellValue(text)
		}
		if err == nil {
			object[name], err = decodeForJQ(value)
		}
		if err != nil {
			return nil, m.line, inLine(m.line, err)
		}
		entries = append(entries, ednjson.Entry{Key: []byte(name), Value: value})
	}
	return m.applyRules(object, entries)
}

// applyRules applies the map to the fields of an operation.
func (m *mappedRecords) applyRules(
	object map[string]any, entries []ednjson.Entry,
) ([]ednjson.Entry, int, error) {
	m.markSeen(object)
	m.ignored = true
	out, err := m.apply(object, entries)
	if err != nil {
		return nil, m.line, &Error{Line: m.line, Text: "--map: " + err.Error(),
			hint: "to ignore errors, add parentheses and a question mark, as in " +
				"(.a | fromjson)?"}
	}
	return out, m.line, nil
}

// apply returns the fields that the map defines, followed by the record's own fields.
func (m *mapping) apply(
	object map[string]any, entries []ednjson.Entry,
) (out []ednjson.Entry, err error) {
	if ignore, err := m.holds("ignore", object); err != nil || ignore {
		return nil, err
	}
	addField := func(name string, value []byte) {
		out = append(out, ednjson.Entry{Key: []byte(mapFieldPrefix + name), Value: value})
	}
	function := false
	for _, name := range m.functions {
		if matches, err := m.holds(name, object); err != nil {
			return nil, err
		} else if matches {
			addField("f", ednjson.Quote([]byte(name)))
			function = true
			break
		}
	}
	for _, name := range mapFields {
		if m.rules[name] == nil || name == "f" && function {
			continue
		}
		value, err := m.run(name, object)
		if err != nil {
			return nil, err
		}
		addField(name, value)
	}
	word, err := m.outcome(object)
	if err != nil {
		return nil, err
	}
	if word != "" {
		addField("outcome", ednjson.Quote([]byte(word)))
	}
	return append(out, entries...), nil
}

// outcome returns the word for the outcome of an operation, or "" if the map leaves the outcome to
// the file's own fields. If the map defines "ok", an operation that matches no condition has an
// unknown outcome.
func (m *mapping) outcome(object map[string]any) (string, error) {
	for _, o := range mapOutcomes {
		if m.rules[o[0]] == nil {
			continue
		}
		if holds, err := m.holds(o[0], object); err != nil || holds {
			m.outcomeMatched = m.outcomeMatched || o[0] != "invoke"
			if o[0] == "ok" && m.okOnlyMarksEnd {
				return "end", err
			}
			return o[1], err
		}
	}
	switch {
	case m.rules["ok"] != nil:
		return "info", nil
	case m.rules["invoke"] != nil:
		return "end", nil
	}
	return "", nil
}

// holds reports whether a condition is true. An undefined condition is false.
func (m *mapping) holds(name string, object map[string]any) (bool, error) {
	if m.rules[name] == nil {
		return false, nil
	}
	value, err := m.run(name, object)
	return err == nil && string(value) != "false" && string(value) != "null", err
}

// run returns the first result of an expression as JSON.
func (m *mapping) run(name string, object map[string]any) ([]byte, error) {
	v, ok := m.rules[name].Run(object).Next()
	if !ok {
		return []byte("null"), nil
	}
	if err, failed := v.(error); failed {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return gojq.Marshal(v)
}

// decodeForJQ decodes a JSON value for jq. A Clojure keyword becomes a string without its colon.
func decodeForJQ(value []byte) (v any, err error) {
	if len(value) > 1 && value[1] == ':' {
		return nameOf(value), nil
	}
	dec := json.NewDecoder(strings.NewReader(string(value)))
	dec.UseNumber()
	err = dec.Decode(&v)
	return v, err
}
