package apidraft

import (
	"encoding/base64"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

var (
	// hostText matches a text that may name a host. Nothing tells a host from other names of its form,
	// so it also matches "notes.txt" and "user:1".
	hostText = regexp.MustCompile(`(?i)` + strings.Join([]string{
		`:/|//|\\\\`, // a URL, or a path on another machine
		`[\pL\pN_-][.。．｡]\pL|localhost|\S@[\pL\pN]`, // a name
		`\d\.\d+\.\d+\.\d|::|(:[\da-f]+){7}`,        // an IP address
		`:\d`,                                       // a port
		`%(2e|2f|3a|40|25)`,                         // any of them, encoded for a URL
	}, "|"))
	timeText = regexp.MustCompile(
		`^(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)?$`)
	// constantText matches a text that is no URL, address or template.
	constantText = regexp.MustCompile(`^[A-Za-z][\w.+-]{0,100}(/[\w.+-]{1,100})?$`)
	urlText      = regexp.MustCompile(`^[A-Za-z][\w+.-]*://`)
)

// namesHost reports whether a text may name a host, also in base64.
func namesHost(text string) bool {
	decoded, err := base64.StdEncoding.DecodeString(text)
	return hostText.MatchString(text) && !timeText.MatchString(text) ||
		err == nil && utf8.Valid(decoded) && hostText.Match(decoded)
}

// isSafe reports whether a text names no host, and does not have the form of a template.
func isSafe(text string) bool { return !namesHost(text) && !strings.Contains(text, "{{") }

// maxExampleBytes bounds a text from a description.
const maxExampleBytes = 1000

// safePart returns v without the keys and the texts that are not safe or too long, or nil.
func safePart(v any) any {
	switch v := v.(type) {
	case string:
		if len(v) > maxExampleBytes || !isSafe(v) {
			return nil
		}
	case []any:
		for i := range v {
			v[i] = safePart(v[i])
		}
		return slices.DeleteFunc(v, func(element any) bool { return element == nil })
	case map[string]any:
		for key := range v {
			if v[key] = safePart(v[key]); v[key] == nil || !isSafe(key) {
				delete(v, key)
			}
		}
	}
	return v
}

// admitEnum is [shape.admit] for all valid values. If there is only one, such as the version
// "apps.example/v1", a request has no choice, and so cannot name a host of its own.
func (s *shape) admitEnum(values []any) []any {
	values = slices.DeleteFunc(values, func(v any) bool { return v == nil })
	if len(values) == 1 {
		if text, ok := values[0].(string); ok && constantText.MatchString(text) {
			return values
		}
	}
	return s.admit(values...)
}

// admit returns what a request may send of a description's values for s. Every example and enum
// passes through it, since a node might call a host that a request names. A URL among the values
// shows that s takes URLs.
func (s *shape) admit(values ...any) (safe []any) {
	for _, v := range values {
		if text, ok := v.(string); ok && urlText.MatchString(text) {
			s.whyNot = reasonCommand
		}
		if v = safePart(v); v != nil && len(safe) < maxPoolValues {
			safe = append(safe, v)
		}
	}
	return safe
}
