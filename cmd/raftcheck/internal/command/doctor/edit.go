package doctor

import (
	"encoding/json"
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
}

// plainText matches the strings that need no quotes in YAML.
var plainText = regexp.MustCompile(`^[\w/][\w./-]*$`)

func yamlText(text string) string {
	if plainText.MatchString(text) {
		return text
	}
	quoted, _ := json.Marshal(text) // encoding a string never fails
	return string(quoted)
}

func yamlList(texts []string) string {
	var all []string
	for _, text := range texts {
		all = append(all, yamlText(text))
	}
	return "[" + strings.Join(all, ", ") + "]"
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

// replacement has the new text for the lines from first to last, inclusive. Lines count from 1.
type replacement struct {
	first, last int
	lines       []string
}

// replacements returns the edits that turn old into corrected. They are in reverse order, so that
// no replacement moves the lines of a later replacement.
func replacements(old, corrected string) (all []replacement) {
	a, b := strings.Split(old, "\n"), strings.Split(corrected, "\n")
	for i, j := 0, 0; i < len(a) && j < len(b); {
		if a[i] == b[j] && (i+1 < len(a)) == (j+1 < len(b)) {
			i, j = i+1, j+1
			continue
		}
		removed, added := nextCommonLine(a[i:], b[j:])
		all = append(all, replacement{i + 1, i + removed, b[j : j+added]})
		i, j = i+removed, j+added
	}
	slices.Reverse(all)
	return all
}

// nextCommonLine returns the nearest indexes i, j > 0 with a[i] == b[j], or the lengths of a and b
// if there are none.
func nextCommonLine(a, b []string) (i, j int) {
	for sum := 2; sum < len(a)+len(b); sum++ {
		for i := max(1, sum-len(b)+1); i < min(sum, len(a)); i++ {
			if a[i] == b[sum-i] {
				return i, sum - i
			}
		}
	}
	return len(a), len(b)
}
