package api

import (
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Variation has the paths of the fields in which responses to one read have differed. The value is
// true for a list that has differed only in its order.
type Variation map[string]bool

// Add adds a difference at a path.
func (v Variation) Add(path string, onlyOrder bool) {
	before, isKnown := v[path]
	v[path] = onlyOrder && (before || !isKnown)
}

// AddVariation adds the differences among replies to v.
func (c *Comparer) AddVariation(v Variation, replies []Reply) {
	for i := 1; i < len(replies); i++ {
		a, b := replies[i-1], replies[i]
		if a.Upgraded != b.Upgraded { // an upgrade may add fields
			continue
		}
		paths := c.words.fields(a.Response, b.Response)
		for _, path := range paths[:min(len(paths), maxVaried)] {
			sorted := func(r Response) Response {
				r.Body = Rules{Unordered: []Path{Path(path)}}.Normalize(r.Body)
				return r
			}
			v.Add(path, !slices.Contains(c.words.fields(sorted(a.Response), sorted(b.Response)), path))
		}
	}
}

// maxVaried bounds the fields that are examined in two responses, and those that a text names.
const maxVaried = 5

// plainPath matches the paths that need no quotes in a list of YAML.
var plainPath = regexp.MustCompile(`^[\w.][\w.*-]*$`)

// String names the fields, and the rules that would cover them.
func (v Variation) String() string {
	var fields, rules []string
	paths := map[string][]string{} // by the key of their rule
	for _, path := range collect.SortedKeys(v)[:min(len(v), maxVaried)] {
		key, field := "ignore", path
		if path == "." {
			field = "the body"
		}
		if v[path] {
			key, field = "unordered", "the order of "+field
		}
		fields = append(fields, field)
		switch {
		case path == StatusField, path == "." && !v[path]: // no rule covers these
		case plainPath.MatchString(path):
			paths[key] = append(paths[key], path)
		default:
			paths[key] = append(paths[key], string(Quote(path)))
		}
	}
	for _, key := range collect.SortedKeys(paths) {
		rules = append(rules, key+": ["+strings.Join(paths[key], ", ")+"]")
	}
	text := phrase.List(fields) + " varied"
	if rules != nil {
		text += "; if that is no bug, add " + phrase.List(rules) + " to the read"
	}
	return text
}
