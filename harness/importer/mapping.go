package importer

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/itchyny/gojq"

	"github.com/raftcheck/raftcheck/harness/importer/internal/forms"
)

// A map says what the fields of a file mean, with expressions of jq:
//
//	f=.op key=.k value=.val start=.t0 end=.t1 ok=.status=="done" unknown=.status=="timeout"
//
// What it does not say is read as without it. Names are those of fields, of outcomes and of
// functions; the last two have conditions.

// mapFields are the names of fields that a map can give.
//
// The rule "fields" is not among them: it gives objects with fields, as a pattern finds them in a
// text, or as they stand somewhere within.
var mapFields = []string{"f", "key", "value", "answer", "old", "new", "process", "type", "time",
	"start", "end", "duration", "index", "id", "error", "version", "node"}

// mapOutcomes are the conditions for how an operation ended, with the word that the tables have for
// it. The first that holds counts: a call that went well may have been refused.
var mapOutcomes = [][2]string{{"invoke", "invoke"}, {"fail", "fail"}, {"refused", "refused"},
	{"absent", "notfound"}, {"unknown", "info"}, {"ok", "ok"}}

// mapping is a map that was compiled.
type mapping struct {
	rules map[string]*gojq.Code
	// functions are those that have a condition, in the order in which they are tried.
	functions []string
	// unseen has the fields that rules name, as long as no record has them.
	unseen map[string][]string
	ended  bool // the map says of an operation how it ended
	// phases: the conditions "invoke" and "ok" are about the same field, so that they only tell the
	// begin of an operation from its end.
	phases bool
}

// fromMap marks the name of a field that a map gives, since the file can have one of that name too.
const fromMap = "="

// step is the first of the names in .request.key or ."Start (s)".
var step = regexp.MustCompile(`^\.(?:(\w+)|"([^"\\]+)")`)

// foreignName is a name that jq takes in quotes alone.
var foreignName = regexp.MustCompile(`\.([\pL\w]*[^\x00-\x7f][\pL\w]*)`)

// pathOf gives the names in an expression that names a field, and does nothing else; nil for
// others.
func pathOf(expression string) (names []string) {
	for rest := plainPaths(expression); rest != ""; {
		m := step.FindStringSubmatch(rest)
		if m == nil {
			return nil
		}
		names, rest = append(names, m[1]+m[2]), rest[len(m[0]):]
	}
	return names
}

// needed are the rules without which operations are mistaken for others.
var needed = []string{"f", "key", "value", "answer", "process", "time", "start", "end", "duration"}

// look notes which fields that rules name a record has.
func (m *mapping) look(object map[string]any) {
	for name, path := range m.unseen {
		at, found := any(object), true
		for _, field := range path {
			inner, _ := at.(map[string]any)
			if at, found = inner[field]; !found {
				break
			}
		}
		if found {
			delete(m.unseen, name)
		}
	}
}

// misspelled is an error if no record has a field that a rule names.
func (m *mapping) misspelled() error {
	for _, name := range slices.Sorted(maps.Keys(m.unseen)) {
		return &Error{Text: fmt.Sprintf("--map: nothing in the file has the field .%s, which is to "+
			"be the %s", strings.Join(m.unseen[name], "."), name)}
	}
	if m.rules["ok"] != nil && !m.ended {
		return &Error{Text: "--map: nothing in the file is ok",
			hint: "texts of digits are numbers, as in ok=.status==200"}
	}
	return nil
}

// newMapping compiles a map.
func newMapping(text string) (*mapping, error) {
	m := &mapping{rules: map[string]*gojq.Code{}, unseen: map[string][]string{}}
	all, names := rules(text)
	for _, name := range names {
		expression := all[name]
		outcome := slices.ContainsFunc(mapOutcomes, func(o [2]string) bool { return o[0] == name })
		function := functions[name] == name
		other := slices.Contains([]string{"ignore", "fields", "unused"}, name)
		if expression == "" || !other && !outcome && !function && !slices.Contains(mapFields, name) {
			return nil, &Error{Text: fmt.Sprintf("--map: %.60q is no rule",
				strings.TrimSuffix(name+"="+expression, "=")), hint: "a map is like " +
				`'f=.op key=.k value=.val ok=.status=="done"'; there are ` + strings.Join(mapFields, ", ") +
				", ok, fail, unknown, absent, refused, invoke, ignore, unused, fields, and functions such " +
				"as write"}
		}
		query, err := gojq.Parse(expression)
		if err != nil {
			e := &Error{Text: fmt.Sprintf("--map: %s=%s: %v", name, expression, err),
				hint: "it must be an expression of jq, such as .op or .status==\"done\""}
			if bare := foreignName.FindStringSubmatch(expression); bare != nil {
				e.hint = fmt.Sprintf("put names with such letters in quotes: .%q", bare[1])
			}
			return nil, e
		}
		if m.rules[name], err = gojq.Compile(query); err != nil {
			return nil, &Error{Text: fmt.Sprintf("--map: %s=%s: %v", name, expression, err)}
		}
		if function {
			m.functions = append(m.functions, name)
		}
		if path := pathOf(expression); slices.Contains(needed, name) && path != nil {
			m.unseen[name] = path
		}
	}
	for _, path := range pathsIn(all["invoke"]) {
		m.phases = m.phases || mentions(all["ok"], path)
	}
	return m, nil
}

// rules are the expressions of a map, by name, and the names in their order. Of several conditions
// with one name any can hold, and of several fields the first counts that is there.
func rules(text string) (all map[string]string, names []string) {
	all = map[string]string{}
	for _, r := range splitRules(text) {
		name, expression, _ := strings.Cut(r, "=")
		name, expression = strings.TrimSpace(name), strings.TrimSpace(expression)
		switch before, again := all[name]; {
		case !again:
			names = append(names, name)
		case name == "unused":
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

// splitRules takes a map apart: a rule begins with a name and = where no text and no bracket is
// open. Lines that begin with # are comments.
func splitRules(text string) (rules []string) {
	depth, inText, from := 0, false, 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case inText && c == '\\':
			i++
		case c == '"':
			inText = !inText
		case inText:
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

// beginsRule says whether text begins with a name and one equals sign.
func beginsRule(text string) bool {
	name, rest, found := strings.Cut(text, "=")
	return found && name != "" && !strings.HasPrefix(rest, "=") &&
		strings.Trim(name, "abcdefghijklmnopqrstuvwxyz-") == ""
}

// mapped are records whose fields a map names.
type mapped struct {
	records
	*mapping
	// rest are the other operations of the last record, and again says that one of them was given.
	rest  []any
	again bool
	line  int
	// ignored are the fields of the last record, if it is to be left out.
	ignored []forms.Entry
}

// Next implements records. It gives no entries for what is to be ignored.
func (m *mapped) Next() ([]forms.Entry, int, error) {
	if m.again = len(m.rest) > 0; !m.again {
		entries, line, err := m.records.Next()
		if m.line = line; err != nil {
			return nil, line, err
		}
		object := map[string]any{}
		for _, e := range entries {
			if object[string(e.Key)], err = decoded(e.Value); err != nil {
				return nil, line, inLine(line, err)
			}
		}
		if m.rules["fields"] == nil {
			return m.named(object, entries)
		}
		results := m.rules["fields"].Run(object)
		for fields, more := results.Next(); more; fields, more = results.Next() {
			if err, failed := fields.(error); failed {
				return nil, line, &Error{Line: line, Text: "--map: fields: " + err.Error()}
			}
			m.rest = append(m.rest, fields)
		}
		if len(m.rest) == 0 {
			return nil, line, nil
		}
	}
	fields := m.rest[0]
	m.rest = m.rest[1:]
	return m.given(fields)
}

// given is an operation that the rule "fields" gives. Texts can be numbers, as in the cells of a
// table.
func (m *mapped) given(fields any) ([]forms.Entry, int, error) {
	object, isObject := fields.(map[string]any)
	if !isObject {
		return nil, m.line, nil
	}
	var entries []forms.Entry
	for _, name := range slices.Sorted(maps.Keys(object)) {
		value, err := gojq.Marshal(object[name])
		if text, isText := object[name].(string); isText {
			value = cellValue(text)
		}
		if err == nil {
			object[name], err = decoded(value)
		}
		if err != nil {
			return nil, m.line, inLine(m.line, err)
		}
		entries = append(entries, forms.Entry{Key: []byte(name), Value: value})
	}
	return m.named(object, entries)
}

// named gives the fields of an operation the names that the map has for them.
func (m *mapped) named(object map[string]any, entries []forms.Entry) ([]forms.Entry, int, error) {
	m.look(object)
	m.ignored = entries
	out, err := m.apply(object, entries)
	if err != nil {
		return nil, m.line, &Error{Line: m.line, Text: "--map: " + err.Error(),
			hint: "an expression in brackets with ? behind it gives nothing where it fails: " +
				"(.a | fromjson)?"}
	}
	return out, m.line, nil
}

// apply gives the fields that the map names, and after them those of which it says nothing.
func (m *mapping) apply(
	object map[string]any, entries []forms.Entry,
) (out []forms.Entry, err error) {
	if ignore, err := m.holds("ignore", object); err != nil || ignore {
		return nil, err
	}
	give := func(name string, value []byte) {
		out = append(out, forms.Entry{Key: []byte(fromMap + name), Value: value})
	}
	function := false
	for _, name := range m.functions {
		if does, err := m.holds(name, object); err != nil {
			return nil, err
		} else if does {
			give("f", quoted([]byte(name)))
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
		give(name, value)
	}
	word, err := m.outcome(object)
	if err != nil {
		return nil, err
	}
	if word != "" {
		give("outcome", quoted([]byte(word)))
	}
	return append(out, entries...), nil
}

// outcome is the word for how an operation ended; empty if the map does not say, so that other
// fields tell it. Where it says what is ok, all else is not known.
func (m *mapping) outcome(object map[string]any) (string, error) {
	for _, o := range mapOutcomes {
		if m.rules[o[0]] == nil {
			continue
		}
		if holds, err := m.holds(o[0], object); err != nil || holds {
			m.ended = m.ended || o[0] != "invoke"
			if o[0] == "ok" && m.phases {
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

// holds says whether a condition holds. One that is not there does not.
func (m *mapping) holds(name string, object map[string]any) (bool, error) {
	if m.rules[name] == nil {
		return false, nil
	}
	value, err := m.run(name, object)
	return err == nil && string(value) != "false" && string(value) != "null", err
}

// run gives the first result of an expression, as JSON.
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

// decoded is a JSON value as expressions take it. A name of Clojure is a text without its colon.
func decoded(value []byte) (v any, err error) {
	if len(value) > 1 && value[1] == ':' {
		return nameOf(value), nil
	}
	dec := json.NewDecoder(strings.NewReader(string(value)))
	dec.UseNumber()
	err = dec.Decode(&v)
	return v, err
}
