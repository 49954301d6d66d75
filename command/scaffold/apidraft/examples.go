package apidraft

import (
	"encoding/base64"
	"regexp"
	"strings"
	"unicode/utf8"
)

var (
	// hostText matches a text that may name a host. Nothing tells a host from other names of its form,
	// so it also matches "notes.txt" and "user:1".
	hostText = regexp.MustCompile(`(?i)` + strings.Join([]string{
		`:/|//|\\\\`, // a URL, or a path on another machine
		`[\pL\pN_-][.。．｡]\pL|localhost|@[\pL\pN]`, // a name
		`\d\.\d+\.\d+\.\d|::|(:[\da-f]+){7}`,      // an IP address
		`:\d`,                                     // a port
		`%(2e|2f|3a|40|25)`,                       // any of them, encoded for a URL
	}, "|"))
	timeText = regexp.MustCompile(
		`^(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)?$`)
	urlText = regexp.MustCompile(`^[A-Za-z][\w+.-]*://`)
)

// namesHost reports whether a text may name a host, also in base64.
func namesHost(text string) bool {
	decoded, err := base64.StdEncoding.DecodeString(text)
	return hostText.MatchString(text) && !timeText.MatchString(text) ||
		err == nil && utf8.Valid(decoded) && hostText.Match(decoded)
}

// isSafe reports whether no key and no text in v names a host, or has the form of a template.
func isSafe(v any) bool {
	if text, ok := v.(string); ok {
		return !namesHost(text) && !strings.Contains(text, "{{")
	}
	for key, part := range partsOf(v) {
		if !isSafe(key) || !isSafe(part) {
			return false
		}
	}
	return true
}

// admit returns those of a description's values for s that a request may send. Every example and
// enum passes through it, since a node might call a host that a request names. A URL among the
// values shows that s takes URLs.
func (s *shape) admit(values ...any) (safe []any) {
	for _, v := range values {
		if text, ok := v.(string); ok && urlText.MatchString(text) {
			s.takesHost = true
		}
		if len(safe) < maxPoolValues && isSafe(v) {
			safe = append(safe, v)
		}
	}
	return safe
}
