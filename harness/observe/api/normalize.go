package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Path selects fields of a response. Its names are separated by dots, and * matches any name. A
// list on the way stands for each of its elements. The path "." is the whole response. A suffix
// such as @404 restricts a rule to the responses with that status. See also [Escape].
type Path string

var (
	pathName     = regexp.MustCompile(`(?s)(?:\\.|[^.])+`)
	statusSuffix = regexp.MustCompile(`(?s)^((?:\\.|[^\\])*)@(\d+)$`)
	escaper      = strings.NewReplacer(`\`, `\\`, `.`, `\.`, `*`, `\*`, `@`, `\@`, `"`, `\"`)
	unescaper    = strings.NewReplacer(`\\`, `\`, `\.`, `.`, `\*`, `*`, `\@`, `@`, `\"`, `"`)
)

// emptyName stands for the empty key in a path.
const emptyName = `""`

// Escape returns the name that matches only the given key in a [Path].
func Escape(key string) string { return cmp.Or(escaper.Replace(key), emptyName) }

// matches reports whether a name of a path selects a key.
func matches(name, key string) bool {
	if name == emptyName {
		return key == ""
	}
	return name == "*" || unescaper.Replace(name) == key
}

// WithStatus returns p restricted to a status. p must have no status yet.
func (p Path) WithStatus(status int) Path { return p + Path("@"+strconv.Itoa(status)) }

// CutStatus returns p without its status, and that status, or "" if p applies to any.
func (p Path) CutStatus() (_ Path, status string) {
	if m := statusSuffix.FindStringSubmatch(string(p)); m != nil {
		return Path(m[1]), m[2]
	}
	return p, ""
}

// names returns the names of p, which keep their escapes.
func (p Path) names() []string {
	p, _ = p.CutStatus()
	return pathName.FindAllString(string(p), -1)
}

// IsValid reports whether p has no empty name.
func (p Path) IsValid() bool {
	bare, _ := p.CutStatus()
	return bare == "." || bare != "" && strings.Join(p.names(), ".") == string(bare)
}

// Child returns the path of a field of the object at p. At the top, p is "".
func (p Path) Child(name string) Path { return Path(childPath(string(p), name, false)) }

// replace returns doc with each value at the path replaced by the result of f. It changes the maps
// and the lists of doc.
func replace(doc any, names []string, f func(any) any) any {
	if len(names) == 0 {
		return f(doc)
	}
	switch v := doc.(type) {
	case []any:
		for i := range v {
			v[i] = replace(v[i], names, f)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if !matches(names[0], name) {
				continue
			}
			v[name] = replace(v[name], names[1:], f)
			if v[name] == (removed{}) {
				delete(v, name)
			}
		}
	}
	return doc
}

// removed is the replacement of an ignored value.
type removed struct{}

// Rules say which parts of a response may differ.
type Rules struct {
	// Ignore lists the fields that may differ, and Unordered the lists that have no order.
	Ignore    []Path `json:"ignore"`
	Unordered []Path `json:"unordered"`
}

// With returns the rules of both r and more.
func (r Rules) With(more Rules) Rules {
	return Rules{slices.Concat(r.Ignore, more.Ignore), slices.Concat(r.Unordered, more.Unordered)}
}

// For returns the rules that apply to a response with the given status. Their paths have no status.
func (r Rules) For(status int) Rules {
	applying := func(paths []Path) (some []Path) {
		for _, p := range paths {
			if bare, only := p.CutStatus(); only == "" || only == strconv.Itoa(status) {
				some = append(some, bare)
			}
		}
		return some
	}
	return Rules{applying(r.Ignore), applying(r.Unordered)}
}

// Normalize returns a body as JSON in which only differences of meaning remain: it has no ignored
// fields, and its keys and its unordered lists are sorted. A body that is not JSON becomes a
// string. It applies every rule, so select them with [Rules.For] first.
func (r Rules) Normalize(body []byte) json.RawMessage {
	doc := Decode(body)
	for _, p := range r.Ignore {
		doc = replace(doc, p.names(), func(any) any { return removed{} })
	}
	// The order of a list depends on its elements, so inner lists are sorted first.
	innerFirst := func(a, b Path) int { return len(b.names()) - len(a.names()) }
	for _, p := range slices.SortedFunc(slices.Values(r.Unordered), innerFirst) {
		doc = replace(doc, p.names(), sortList)
	}
	return encode(doc)
}

func sortList(v any) any {
	if list, ok := v.([]any); ok {
		slices.SortFunc(list, func(a, b any) int { return bytes.Compare(encode(a), encode(b)) })
	}
	return v
}

// Decode returns the JSON in body, or else body as a string. Numbers keep all their digits.
func Decode(body []byte) (doc any) {
	if !utf8.Valid(body) { // encoding would replace the invalid bytes, and so hide differences
		return strconv.Quote(string(body))
	}
	dec := json.NewDecoder(bytes.NewReader(body))
	dec.UseNumber()
	if !json.Valid(body) || dec.Decode(&doc) != nil {
		return string(body)
	}
	return doc
}

// maxCaptured bounds the IDs that one path takes from a response.
const maxCaptured = 4

// Capture returns the first strings and numbers at a path of a body.
func Capture(body []byte, p Path) (ids []json.RawMessage) {
	for _, value := range Select(body, p) {
		switch value.(type) {
		case string, json.Number:
			ids = append(ids, encode(value))
		}
	}
	return ids[:min(len(ids), maxCaptured)]
}

// Select returns the values at a path of a body. A list stands for its elements.
func Select(body []byte, p Path) (values []any) {
	replace(Decode(body), p.names(), func(v any) any {
		if list, isList := v.([]any); isList {
			values = append(values, list...)
		} else {
			values = append(values, v)
		}
		return v
	})
	return values
}
