package logalarm

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
)

// quotedString matches a string of JSON or logfmt.
var quotedString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// keywords is a prefilter: only lines with one of these words are decoded. It has a word for each
// built-in pattern that can match inside a quoted string.
var keywords = [][]byte{[]byte("panic"), []byte("Exception"), []byte("Sanitizer"),
	[]byte("DATA RACE"), []byte("runtime error")}

// findInStrings returns the alarms in the quoted strings of a line, as in a JSON log record. The
// lines of each string are read like the lines of a log.
func (s *Set) findInStrings(line []byte) (all []Alarm) {
	if !slices.ContainsFunc(keywords, func(word []byte) bool { return bytes.Contains(line, word) }) {
		return nil
	}
	for _, quoted := range quotedString.FindAll(line, -1) {
		lines := bytes.Split(unquote(quoted), []byte("\n"))
		for i, text := range lines {
			a := s.findInText(text)
			// A process that can still write a log record has not crashed. So a quoted panic counts only as
			// a logged panic, and other quoted crashes are ignored.
			if a.Pattern != nil && a.Kind == Crash {
				a.Pattern = nil
				if bytes.HasPrefix(text, []byte(Panic)) {
					a.Pattern = s.Named(loggedPanic)
				}
			}
			if a.Pattern == nil {
				continue
			}
			if bytes.HasSuffix(a.Text, []byte(":")) && i+1 < len(lines) { // the message follows
				a.Text = slices.Concat(a.Text, []byte(" "), lines[i+1])
			}
			all = append(all, a)
		}
	}
	return all
}

// unquote returns the text of a string with the escapes of JSON or Go, or nil if it has others.
func unquote(quoted []byte) []byte {
	var text string
	if json.Unmarshal(quoted, &text) != nil {
		text, _ = strconv.Unquote(string(quoted)) // empty after an error
	}
	return []byte(text)
}
