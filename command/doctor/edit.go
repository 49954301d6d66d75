package doctor

import (
	"regexp"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// edit gives a key of the system file another value.
type edit struct {
	keys  []string // from the top of the file; an index stands for an element of a list
	value string   // as YAML
	// reason may be empty. If the edit adds a top-level key, it becomes a comment.
	reason string
	// isQuestion says that the new value would weaken a promise, so the edit only adds a comment.
	isQuestion bool
}

func (e edit) String() string {
	line, reason := strings.Join(e.keys, ".")+": "+e.value, e.reason
	if e.isQuestion {
		reason = "TODO: " + reason
	}
	return strings.TrimSuffix(line+" # "+reason, " # ")
}

// addLine returns text with a new top-level line for e. The line replaces a comment that offers the
// same key. Otherwise it follows the line with that key, or the end of the file.
func (e edit) addLine(text string) string {
	line := e.String() + "\n"
	if e.isQuestion {
		line = "# " + line
	}
	text = strings.TrimSuffix(text, "\n") + "\n"
	key := regexp.QuoteMeta(strings.Join(e.keys, "."))
	if at := regexp.MustCompile(`(?m)^# ` + key + `: (\S+|\[.*\]) # TODO: .*\n`).
		FindStringIndex(text); at != nil {
		return text[:at[0]] + line + text[at[1]:]
	}
	end := regexp.MustCompile(`(?m)^` + key + `: \w.*\n|\z`).FindStringIndex(text)[1]
	return text[:end] + line + text[end:]
}

// apply returns text with the edit, and leaves the rest of text as it is. It returns false if that
// cannot be done in one place, as with anchors.
func (e edit) apply(text string) (string, bool) {
	doc, _ := yamldoc.Parse("", text) // the edit of a text with errors has errors too
	if e.isQuestion || len(e.keys) == 1 && !doc.Has(e.keys[0]) {
		added := e.addLine(text)
		if doc, err := yamldoc.Parse("", added); err == nil && (e.isQuestion || doc.Has(e.keys[0])) {
			return added, true
		}
		if e.isQuestion {
			return text, false
		}
	}
	return yamldoc.Set(text, e.keys, e.value)
}
