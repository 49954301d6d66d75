// Package secret keeps the values of secrets out of what raftcheck prints and saves. It works in
// two layers.
//
// All output passes through [Output] or [Stream]. At that point text from the store is mixed with
// raftcheck's own words, numbers and syntax, so this layer hides only values that cannot be
// confused with raftcheck's text.
//
// A run also applies a [Filter] to the store's text on arrival, before the text is truncated or
// rewritten. This layer can hide a password that is an ordinary word, such as "postgres".
package secret

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
)

// placeholder replaces a secret.
const placeholder = "[secret]"

// shortestSecret is the length of the shortest value that is looked for. A shorter one would be
// found in words and numbers that have nothing to do with it.
const shortestSecret = 4

// Filter takes secrets out of text. The zero value changes nothing.
type Filter []*Pattern

// NewFilter returns a filter for values, which may be binary.
func NewFilter(values ...string) (f Filter) {
	var forms, exact []string
	for _, value := range values {
		switch {
		case len(value) < shortestSecret:
		case IsBinary(value):
			exact = append(exact, binaryForms(value)...)
			if len(value) <= maxPatternBytes {
				forms = append(forms, Base64Forms(value)...)
			}
		default:
			forms = append(forms, formsOf(value)...)
		}
	}
	slices.Sort(forms)
	slices.Sort(exact)
	chars := map[rune]charPattern{}
	for _, form := range slices.Compact(forms) {
		f = append(f, newPattern(form, chars))
	}
	for _, form := range slices.Compact(exact) {
		f = append(f, &Pattern{form: form})
	}
	return f
}

// Bytes hides the complete secrets in b, which must not have been truncated. Checkers read the
// result, so Bytes leaves fragments of secrets alone, as well as numbers that contain a short
// secret by chance.
func (f Filter) Bytes(b []byte) []byte {
	var all []match
	for _, p := range f {
		all = append(all, p.find(b)...)
	}
	return hide(b, slices.DeleteFunc(all, func(m match) bool {
		return shortNumber.MatchString(m.text) &&
			inNumber.Match(b[max(0, m.start-longestSpelling):m.start])
	}))
}

var (
	shortNumber = regexp.MustCompile(`^\d{1,7}$`)
	// inNumber matches the text before a digit of a JSON number, or of a fraction of a second.
	inNumber = regexp.MustCompile(`(": ?(\[[\d, \[\]]*)?-?[\d.]*|:\d\d\.\d*)$`)
)

// InPlace is like [Filter.Bytes], but overwrites a line, and reports whether it had a secret. It
// pads the end with spaces, so that the line reads as if it had been filtered on arrival.
func (f Filter) InPlace(line []byte) bool {
	line = bytes.TrimSuffix(line, []byte("\n"))
	hidden := f.Bytes(line)
	if bytes.Equal(hidden, line) {
		return false
	}
	if len(hidden) > len(line) {
		hidden = bytes.ReplaceAll(hidden, []byte(placeholder), []byte("***"))
	}
	copy(line, append(hidden, bytes.Repeat([]byte(" "), len(line))...))
	return true
}

// Text hides the secrets in a message, including their prefixes and suffixes. A message may quote
// text that was truncated in the middle of a secret by code that does not know the secrets: an
// adapter, an agent or the store.
func (f Filter) Text(s string) string {
	if len(f) == 0 {
		return s
	}
	b := []byte(s)
	return string(hide(b, f.findWithFragments(b)))
}

// Error returns an error that wraps err, and whose text has passed through hide. err may be nil.
func Error(err error, hide func(string) string) error {
	if err == nil || hide(err.Error()) == err.Error() {
		return err
	}
	return &filteredError{err, hide(err.Error())}
}

type filteredError struct {
	err  error
	text string
}

func (e *filteredError) Error() string { return e.text }
func (e *filteredError) Unwrap() error { return e.err }

// Record is like [Filter.Text] for a record of a log. In JSON it changes only string values.
func (f Filter) Record(b []byte) []byte {
	found := f.findWithFragments(b)
	if len(found) == 0 || !json.Valid(b) {
		return hide(b, found)
	}
	return mapStrings(b, false, f.Text)
}

// Values applies [Filter.Bytes] to the string values of a JSON document.
func (f Filter) Values(document []byte) []byte {
	return mapStrings(document, false, func(s string) string { return string(f.Bytes([]byte(s))) })
}

// findWithFragments returns the matches of whole secrets in b, and of their prefixes and suffixes.
// It omits matches within raftcheck's own name. Readers would guess the hidden word and so learn
// the secret, and the names of commands and of a run's data would be lost.
func (f Filter) findWithFragments(b []byte) (all []match) {
	for _, p := range f {
		all = append(all, p.find(b)...)
		if !p.isExact() {
			all = append(append(all, p.findPrefixes(b)...), p.findSuffixes(b)...)
		}
	}
	const name = "raftcheck"
	return slices.DeleteFunc(all, func(m match) bool {
		from, to := max(0, m.end-len(name)), min(len(b), m.start+len(name))
		return from < to && bytes.Contains(b[from:to], []byte(name))
	})
}

// hide returns b with [placeholder] in place of the matches, which may overlap.
func hide(b []byte, matches []match) (out []byte) {
	if len(matches) == 0 {
		return b
	}
	slices.SortFunc(matches, func(a, b match) int { return a.start - b.start })
	consumed := 0
	for _, m := range matches {
		if m.start >= consumed {
			out = append(append(out, b[consumed:m.start]...), placeholder...)
		}
		consumed = max(consumed, m.end)
	}
	return append(out, b[consumed:]...)
}

// jsonString finds the strings in JSON, and the colon after those that are keys.
var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"\s*:?`)

// mapStrings applies change to the decoded strings of a JSON document. All other bytes stay.
func mapStrings(document []byte, withKeys bool, change func(string) string) []byte {
	return jsonString.ReplaceAllFunc(document, func(found []byte) []byte {
		end, old := bytes.LastIndexByte(found, '"')+1, ""
		if found[len(found)-1] == ':' && !withKeys || json.Unmarshal(found[:end], &old) != nil {
			return found
		}
		changed := change(old)
		if changed == old {
			return found
		}
		quoted, _ := json.Marshal(changed) // every string can be encoded
		return append(quoted, found[end:]...)
	})
}
