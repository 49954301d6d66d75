package cause

import (
	"fmt"
	"regexp"
	"strings"
)

// errorSeparator stands between the message of a structured line and its error.
const errorSeparator = "; error: "

// WithoutError returns the name of a failure without the error field of its line. Releases up to
// 84ca2f6 knew only these names.
func WithoutError(failure string) string {
	name, _, _ := strings.Cut(failure, errorSeparator)
	return name
}

// quoted matches a whole string of JSON or logfmt.
const quoted = `"(?:[^"\\]|\\.)*"`

var (
	// field matches a key and its value. It also matches other strings, so that no key is found inside
	// a string. A value that was cut does not match, since its length depends on chance.
	field = regexp.MustCompile(`"([\w.]+)": ?(?:\{(?:"(?:type|name|code)": ?` + quoted +
		`, ?)*"message": ?)?(` + quoted + `)|([\w.]+)=(` + quoted + `|[^\s"]+)|` + quoted)
	errorKey = regexp.MustCompile(`^(?i:err|error|exception)(\.message)?$`)
	// operand matches what an error says about its occasion: a quoted name, a path, a URL, or a host
	// with its port. "i/o" is no path.
	operand = regexp.MustCompile(`\\".*?\\"|\B'[^' ]*'|\w+://[^\s,]*[\w/]|\B[.~]*/[^\s:,)]+|` +
		`[\w.-]+/[\w-]*[/.\d][^\s:,)]*|(\[[\w:%]+\]|[\w.-]+):\d+`)
)

// errorField returns the first line of the error in a structured line, or "".
func errorField(line string) string {
	if m := cutError.FindStringSubmatch(line); m != nil {
		return m[1]
	}
	for _, m := range field.FindAllStringSubmatch(line, -1) {
		text := strings.TrimSuffix(strings.TrimPrefix(m[2]+m[4], `"`), `"`)
		text, _, _ = strings.Cut(text, `\n`)
		if errorKey.MatchString(m[1]+m[3]) && text != "" && text != "<nil>" && text != "null" {
			return fmt.Sprintf("%.1000s", text)
		}
	}
	return ""
}

// stableError returns what the error of a structured line adds to its message, or "".
func stableError(text, message string, nodes []string) string {
	if text == "" || text == message {
		return ""
	}
	text = mask(operand.ReplaceAllString(text, "#"), nodes)
	const half = 60 // the cause of a wrapped error is at its end
	if runes := []rune(text); len(runes) > 2*half {
		text = string(runes[:half]) + "..." + string(runes[len(runes)-half:])
	}
	return strings.TrimSpace(errorSeparator + text)
}

// excerptLength is the number of characters of a line that a finding quotes.
const excerptLength = 200

// Excerpt returns the beginning of a line of a log, as a finding quotes it.
func Excerpt(line string) string {
	head := fmt.Sprintf("%.*s", excerptLength, line)
	return head + CutError(line, head)
}

// CutError returns the text to add to head, the beginning of a line, so that [Stable] is the same
// for both. It is empty unless head has the message of a structured line but not its error.
func CutError(line, head string) string {
	if at := structured.FindStringIndex(head); head != line && at != nil && at[1] < len(head)-1 {
		if text := errorField(line); text != errorField(head) {
			return " [...] error: " + text
		}
	}
	return ""
}

// cutError matches what [CutError] adds to a line.
var cutError = regexp.MustCompile(` \[\.\.\.\] error: (.*)`)

// WithoutCutErrors returns a text without what [CutError] has added to its lines.
func WithoutCutErrors(text string) string { return cutError.ReplaceAllString(text, "") }
