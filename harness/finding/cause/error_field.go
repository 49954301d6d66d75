package cause

import (
	"fmt"
	"regexp"
	"strings"
)

// errorSeparator separates the message of a structured (JSON or logfmt) log line from its error
// field in the name of a failure.
const errorSeparator = "; error: "

// quotedString matches a whole string of JSON or logfmt.
const quotedString = `"(?:[^"\\]|\\.)*"`

var (
	// field matches a key and its value: groups 1 and 2 in JSON, groups 3 and 4 in logfmt. It also
	// consumes all other quoted strings, so that no key is found inside a string. A truncated value
	// does not match, since its length varies between runs.
	field = regexp.MustCompile(`"([\w.]+)": ?(?:\{(?:"(?:type|name|code)": ?` + quotedString +
		`, ?)*"message": ?)?(` + quotedString + `)|([\w.]+)=(` + quotedString + `|[^\s"]+)|` +
		quotedString)
	errorKey = regexp.MustCompile(`^(?i:err|error|exception)(\.message)?$`)
	// varyingOperand matches the parts of an error that vary between occurrences: a quoted name, a
	// path, a URL, or a host with its port. It does not take "i/o" for a path.
	varyingOperand = regexp.MustCompile(`\\".*?\\"|\B'[^' ]*'|\w+://[^\s,]*[\w/]|\B[.~]*/[^\s:,)]+|` +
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
		isEmpty := text == "" || text == "<nil>" || text == "null"
		if errorKey.MatchString(m[1]+m[3]) && !isEmpty {
			return fmt.Sprintf("%.1000s", text)
		}
	}
	return ""
}

// stableError returns the suffix that text, the error field of a structured line, adds to the name
// of a failure, with the varying words masked. It returns "" if text is empty or only repeats the
// line's message.
func stableError(text, message string, nodes []string) string {
	if text == "" || text == message {
		return ""
	}
	return strings.TrimSpace(errorSeparator + maskError(text, nodes))
}

// maskError returns the text of an error with # for the words that differ from run to run.
func maskError(text string, nodes []string) string {
	text = mask(varyingOperand.ReplaceAllString(text, "#"), nodes)
	const half = 60 // the cause of a wrapped error is at its end
	if runes := []rune(text); len(runes) > 2*half {
		text = string(runes[:half]) + "..." + string(runes[len(runes)-half:])
	}
	return text
}

// excerptLength is the number of characters of a line that a finding quotes.
const excerptLength = 200

// Excerpt returns the beginning of a line of a log, as a finding quotes it.
func Excerpt(line string) string {
	head := fmt.Sprintf("%.*s", excerptLength, line)
	return head + CutError(line, head)
}

// CutError returns a suffix for head, the truncated beginning of a structured line, that restores
// the line's error field. [Stable] then gives the same result as for the whole line. The suffix is
// empty unless head includes the message but not the error.
func CutError(line, head string) string {
	at := structuredMessage.FindStringIndex(head)
	hasWholeMessage := at != nil && at[1] < len(head)-1
	if head != line && hasWholeMessage {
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
