package yamldoc

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
)

// keyAndValue matches a key with its value: a block list, a flow list or a scalar. It includes a
// TODO comment after the value, which the edit makes obsolete.
var keyAndValue = regexp.MustCompile(`^["']?\w+["']?:(?:` +
	`(?:(?:\s*#.*)*\s*\n *- +[^\s:]+(?m: *(?:#.*)?$))+|` +
	`\s*(?:\[[^\]]*\]|"[^"]*"|'[^']*'|(?:\{\{.*?\}\}|[^\s,}])+))(?: *# TODO.*)?`)

// Set returns text with a key set to value, which is a scalar or a list in YAML. It leaves the rest
// of text as it is. keys lead from the top of the file; an index stands for an element of a list.
// Set returns false if the change cannot be made in one place, as with anchors.
func Set(text string, keys []string, value string) (string, bool) {
	file, err := parser.ParseBytes([]byte(text), 0)
	if err != nil || len(file.Docs) == 0 {
		return text, false
	}
	m, keys := innermostMap(file.Docs[0].Body, keys)
	if m == nil || len(m.Values) == 0 {
		return text, false
	}
	entry := strings.Join(keys, ": {") + ": " + value + strings.Repeat("}", len(keys)-1)
	i := indexOfKey(m, keys[0])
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
	if _, err := Parse("", before+entry+after); err != nil {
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
