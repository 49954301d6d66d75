package api

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// The headers that are state are a part of [Response.Body], so that rules and findings name them
// like fields. An object has each as a further field, such as "header:etag". Any other body is a
// list, or is put into one, whose last element has those fields.

const headerPrefix = "header:"

// HeaderPath returns the path of a header.
func HeaderPath(name string) Path { return Path(headerPrefix + Escape(strings.ToLower(name))) }

// Header returns the name of the header, in lower case, if p has the form header:NAME.
func (p Path) Header() (name string, isHeader bool) {
	name, isHeader = strings.CutPrefix(string(p), headerPrefix)
	return strings.ToLower(name), isHeader
}

// mayBeHash matches an ETag that may be a hash of the body, unlike a version.
var mayBeHash = regexp.MustCompile(`[[:xdigit:]]{6}|[\w+/]{16}`)

// StateHeaders returns the headers of a response that are compared: its ETag and those that are
// declared, unless r ignores them. Select the rules with [Rules.For] first. A weak ETag is left
// out, since it is no precondition of a write. So is a hash, if parts of the body may differ.
// hasTokens says that the body had page tokens, which are such parts.
func (r Rules) StateHeaders(
	headers map[string]string, declared []string, hasTokens bool,
) map[string]string {
	state := map[string]string{}
	for _, name := range append([]string{"etag"}, declared...) {
		if value, ok := headers[strings.ToLower(name)]; ok {
			state[strings.ToLower(name)] = value
		}
	}
	bodyMayDiffer := hasTokens || len(r.Unordered) > 0
	for _, p := range r.Ignore {
		name, isHeader := p.Header()
		if isHeader {
			delete(state, name)
		}
		bodyMayDiffer = bodyMayDiffer || !isHeader
	}
	etag := state["etag"]
	if strings.HasPrefix(etag, "W/") || bodyMayDiffer && mayBeHash.MatchString(etag) {
		delete(state, "etag")
	}
	return state
}

// WithHeaders returns a normalized body with headers.
func WithHeaders(body json.RawMessage, headers map[string]string) json.RawMessage {
	if len(headers) == 0 {
		return body
	}
	doc := Decode(body)
	fields, isObject := doc.(map[string]any)
	if !isObject {
		list, isList := doc.([]any)
		if !isList {
			list = []any{doc, nil} // null tells it from a list with one element
		}
		fields = map[string]any{}
		doc = append(list, fields)
	}
	for name, value := range headers {
		fields[headerPrefix+name] = value
	}
	return encode(doc)
}

// withoutNewHeaders returns the bodies of two builds without their headers, unless both have some
// and are otherwise equal. An upgrade may add headers, and a new field changes an ETag.
func withoutNewHeaders(a, b json.RawMessage) (_, _ json.RawMessage) {
	x, y := withoutHeaders(a), withoutHeaders(b)
	if slices.Equal(x, y) && len(x) < min(len(a), len(b)) {
		return a, b
	}
	return x, y
}

// withoutHeaders undoes [WithHeaders].
func withoutHeaders(body json.RawMessage) json.RawMessage {
	if !strings.Contains(string(body), `"`+headerPrefix) {
		return body
	}
	strip := func(value any) (hadHeaders bool) {
		fields, _ := value.(map[string]any)
		for name := range fields {
			if strings.HasPrefix(name, headerPrefix) {
				hadHeaders = true
				delete(fields, name)
			}
		}
		return hadHeaders
	}
	doc := Decode(body)
	strip(doc)
	if list, isList := doc.([]any); isList && len(list) > 0 && strip(list[len(list)-1]) {
		if doc = list[:len(list)-1]; len(list) == 3 && list[1] == nil {
			doc = list[0]
		}
	}
	return encode(doc)
}
