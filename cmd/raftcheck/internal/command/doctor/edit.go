package doctor

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"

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
	if at := regexp.MustCompile(`(?m)^# ` + e.keys[0] + `: \S+ # TODO: .*\n`).
		FindStringIndex(text); at != nil {
		return text[:at[0]] + line + text[at[1]:]
	}
	end := regexp.MustCompile(`(?m)^` + e.keys[0] + `: \w.*\n|\z`).FindStringIndex(text)[1]
	return text[:end] + line + text[end:]
}

// keyAndValue matches a key with its value: a block list, a flow list or a scalar. It includes a
// TODO comment after the value, which the edit makes obsolete.
var keyAndValue = regexp.MustCompile(`^["']?\w+["']?:(?:` +
	`(?:(?:\s*#.*)*\s*\n *- +[^\s:]+(?m: *(?:#.*)?$))+|` +
	`\s*(?:\[[^\]]*\]|"[^"]*"|'[^']*'|(?:\{\{.*?\}\}|[^\s,}])+))(?: *# TODO.*)?`)

// apply returns text with the edit, and leaves the rest of text as it is. It returns false if that
// cannot be done in one place, as with anchors.
func (e edit) apply(text string) (string, bool) {
	file, err := parser.ParseBytes([]byte(text), 0)
	if err != nil || len(file.Docs) == 0 {
		return text, false
	}
	m, keys := innermostMap(file.Docs[0].Body, e.keys)
	if m == nil || len(m.Values) == 0 {
		return text, false
	}
	entry := strings.Join(keys, ": {") + ": " + e.value + strings.Repeat("}", len(keys)-1)
	i := indexOfKey(m, keys[0])
	if e.isQuestion || i < 0 && len(e.keys) == 1 {
		added := e.addLine(text)
		if doc, err := yamldoc.Parse("", added); err == nil && (e.isQuestion || doc.Has(keys[0])) {
			return added, true
		}
		if e.isQuestion {
			return text, false
		}
	}
	keyIndex := i
	if i < 0 {
		keyIndex = len(m.Values) - 1
	}
	key := m.Values[keyIndex].Key.GetToken()
	lines := strings.SplitAfter(text, "\n")
	line := []rune(lines[key.Position.Line-1])
	indent := min(key.Position.Column-1, len(line))
	before := strings.Join(lines[:key.Position.Line-1], "") + string(line[:indent])
	after := text[len(before):]
	switch {
	case i >= 0:
		after = after[len(keyAndValue.FindString(after)):]
	case m.IsFlowStyle:
		entry += ", "
	default:
		entry += "\n" + strings.Repeat(" ", indent)
	}
	if _, err := yamldoc.Parse("", before+entry+after); err != nil {
		return text, false
	}
	return before + entry + after, true
}

// innermostMap follows the path keys as far as the file has it. It returns the map in which a key
// must be replaced or added, and the rest of the path from that key on. It returns nil if an
// anchor, an alias or a merge is in the way.
func innermostMap(parent ast.Node, keys []string) (*ast.MappingNode, []string) {
	switch n := parent.(type) {
	case *ast.SequenceNode:
		if i, err := strconv.Atoi(keys[0]); err == nil && i < len(n.Values) {
			return innermostMap(n.Values[i], keys[1:])
		}
	case *ast.MappingNode:
		switch i := indexOfKey(n, keys[0]); {
		case i >= 0 && len(keys) > 1:
			return innermostMap(n.Values[i].Value, keys[1:])
		case i >= 0 && n.Values[i].Value.Type() != ast.AnchorType &&
			n.Values[i].Value.Type() != ast.NullType, i < 0 && indexOfKey(n, "<<") < 0:
			return n, keys
		}
	}
	return nil, nil
}

func indexOfKey(m *ast.MappingNode, key string) int {
	return slices.IndexFunc(m.Values, func(v *ast.MappingValueNode) bool {
		return v.Key.GetToken().Value == key
	})
}
