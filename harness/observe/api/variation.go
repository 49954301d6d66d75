package api

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Variation has, by path, the fields in which responses to one read have differed without writes.
// It decides which rule may be offered for them; see [Variation.Advice].
type Variation map[string]Difference

// Difference says how one field has differed.
type Difference struct {
	// OnlyOrder is set for a list that has differed only in its order.
	OnlyOrder bool `json:"only_order,omitempty"`
	// Odd has the nodes that differed while others agreed. OffLeader says that one of them did not
	// lead at the time.
	Odd       []string `json:"odd,omitempty"`
	OffLeader bool     `json:"off_leader,omitempty"`
	// Changes is how often the field changed on most nodes from one round to the next.
	Changes int `json:"changes,omitempty"`
}

// restlessChanges is the number of changes from which a field is taken for a clock. The nodes then
// agree or differ by chance.
const restlessChanges = 2

// UnmarshalJSON also accepts a boolean, which older histories have. They do not say which nodes
// differed, so it may have been one follower.
func (d *Difference) UnmarshalJSON(data []byte) error {
	if json.Unmarshal(data, &d.OnlyOrder) == nil {
		d.OffLeader = true
		return nil
	}
	type plain Difference
	return json.Unmarshal(data, (*plain)(d))
}

// SinglesOut reports whether certain nodes differ from the others, as a stale replica does. They do
// not if the difference has moved with the leadership.
func (d Difference) SinglesOut() bool { return d.OffLeader || len(d.Odd) == 1 }

func (v Variation) add(path string, d Difference) {
	before, isKnown := v[path]
	v[path] = Difference{OnlyOrder: d.OnlyOrder && (before.OnlyOrder || !isKnown),
		Odd:       collect.Distinct(slices.Concat(before.Odd, d.Odd)),
		OffLeader: before.OffLeader || d.OffLeader, Changes: before.Changes + d.Changes}
}

// Merge adds the variation of another checkpoint, or of other arguments.
func (v Variation) Merge(other Variation) {
	for path, d := range other {
		v.add(path, d)
	}
}

// maxVaried bounds the fields that a text names. One more is examined in two responses.
const maxVaried = 5

// AddVariation adds to v how the replies of a round differ from each other, and from those of the
// round before, which may be nil. leader is the node that led during the round, or "".
func (c *Comparer) AddVariation(v Variation, before, now *Reading, leader string) {
	if before == nil {
		before = &Reading{}
	}
	found, replies := Variation{}, append(before.Responses(), now.Responses()...)
	for i := 1; i < len(replies); i++ {
		a, b := replies[i-1], replies[i]
		paths := c.variedFields(a, b)
		for _, path := range paths[:min(len(paths), maxVaried+1)] {
			sorted := func(r Reply) Reply {
				r.Body = Rules{Unordered: []Path{Path(path)}}.Normalize(r.Body)
				return r
			}
			found.add(path, Difference{OnlyOrder: !c.differAt(path, sorted(a), sorted(b))})
		}
	}
	for path, d := range found {
		d.Odd = c.oddNodes(path, now.Responses(), leader)
		d.OffLeader = slices.ContainsFunc(d.Odd, func(node string) bool { return node != leader })
		if c.changedOnMost(path, before, now) {
			d.Changes = 1
		}
		if v.add(path, d); v[path].Changes >= restlessChanges {
			v[path] = Difference{OnlyOrder: v[path].OnlyOrder, Changes: v[path].Changes}
		}
	}
}

func (c *Comparer) variedFields(a, b Reply) []string {
	if a.Upgraded != b.Upgraded { // an upgrade may add fields
		return nil
	}
	return c.words.fields(a.Response, b.Response)
}

func (c *Comparer) differAt(path string, a, b Reply) bool {
	return slices.Contains(c.variedFields(a, b), path)
}

// oddNodes returns the nodes outside the largest group that agrees at a path. It returns nil if
// each of three or more nodes has a value of its own. Of two nodes, the follower is the odd one.
func (c *Comparer) oddNodes(path string, replies []Reply, leader string) (odd []string) {
	most := 0
	for _, r := range replies {
		var agreeing, others []string
		for _, other := range replies {
			if c.differAt(path, r, other) {
				others = append(others, other.Nodes...)
			} else {
				agreeing = append(agreeing, other.Nodes...)
			}
		}
		if n := len(agreeing); n > most || n == most && slices.Contains(agreeing, leader) {
			most, odd = n, others
		}
	}
	if most == 1 && len(odd) > 1 {
		return nil
	}
	return odd
}

// changedOnMost reports whether more than half of the nodes have a new value at a path.
func (c *Comparer) changedOnMost(path string, before, now *Reading) bool {
	changed, old, current := 0, before.byNode(), now.byNode()
	for node, r := range current {
		if was, ok := old[node]; ok && slices.Contains(c.words.fields(was, r), path) {
			changed++
		}
	}
	return 2*changed > len(current)
}

// String names the fields, and the nodes that they single out.
func (v Variation) String() string {
	var fields, odd []string
	for _, path := range collect.SortedKeys(v) {
		field := path
		if path == "." {
			field = "the body"
		}
		if v[path].OnlyOrder {
			field = "the order of " + field
		}
		if fields = append(fields, field); v[path].SinglesOut() {
			odd = append(odd, v[path].Odd...)
		}
	}
	text := phrase.List(fields[:min(len(fields), maxVaried)]) + " varied"
	if odd != nil {
		text += ", and " + phrase.List(collect.Distinct(odd)) + " differed from the other nodes"
	}
	return text
}

// Advice returns the rules that would cover v, as in "add ignore: [age] to the read", or "". empty
// has responses to the read from before the first write, and written has later ones.
//
// No output may offer ignore except through Advice. It offers none if a field singles out a node,
// or if the rule would hide all that writes change in the read.
func (v Variation) Advice(empty, written []Response) string {
	var r Rules
	mayIgnore := len(v) <= maxVaried // there may be fields that were not examined
	movesWithLeader := false
	for _, path := range collect.SortedKeys(v) {
		d := v[path]
		if d.OnlyOrder {
			r.Unordered = append(r.Unordered, Path(path))
			continue
		}
		mayIgnore, movesWithLeader = mayIgnore && !d.SinglesOut(), movesWithLeader || d.Odd != nil
		if path != StatusField { // no rule covers it
			r.Ignore = append(r.Ignore, Path(path))
		}
	}
	var rules []string
	switch {
	case mayIgnore && r.Ignore != nil && r.showWrites(empty, written):
		rules = append(rules, "ignore: "+yamlList(r.Ignore))
	case mayIgnore && movesWithLeader:
		rules = append(rules, "leader: true")
	}
	if r.Unordered != nil {
		rules = append(rules, "unordered: "+yamlList(r.Unordered))
	}
	if rules == nil {
		return ""
	}
	return "add " + phrase.List(rules) + " to the read"
}

// showWrites reports whether accepted responses still show that writes have changed them, once r
// has been applied. A digest shows nothing, since r cannot be applied to it.
func (r Rules) showWrites(empty, written []Response) bool {
	bodies := map[string]bool{}
	add := func(responses []Response) {
		for _, response := range responses {
			if !response.Refused && response.Digest == "" {
				bodies[string(r.Normalize(response.Body))] = true
			}
		}
	}
	add(empty)
	known := max(len(bodies), 1)
	add(written)
	return len(bodies) > known
}

// plainPath matches the paths that need no quotes in a list of YAML.
var plainPath = regexp.MustCompile(`^[\w.][\w.*-]*$`)

func yamlList(paths []Path) string {
	var texts []string
	for _, path := range paths {
		text := string(path)
		if !plainPath.MatchString(text) {
			text = string(Quote(text))
		}
		texts = append(texts, text)
	}
	return "[" + strings.Join(texts, ", ") + "]"
}
