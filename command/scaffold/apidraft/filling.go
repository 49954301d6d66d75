package apidraft

import (
	"cmp"
	"encoding/json"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// Filling has the parts that one request sends, with the values of its leaves. Its methods do not
// change it.
type Filling map[*Part]Choice

// Change is a change of a [Filling].
type Change struct {
	Part *Part
	// Choice is the new value of a leaf, unless Removes is set.
	Choice  Choice
	Removes bool
}

// With returns f after a change. A part brings the parts that it needs, and removes those that it
// excludes. ok is false if the result would be unsafe to send.
func (f Filling) With(c Change) (changed Filling, ok bool) {
	changed = maps.Clone(f)
	maps.DeleteFunc(changed, func(p *Part, _ Choice) bool {
		return c.Removes && p.isIn(c.Part) || !c.Removes && c.Part.excludes(p)
	})
	if !c.Removes {
		changed[c.Part] = c.Choice
		for p := c.Part; p != nil && (p == c.Part || !f.Has(p)); p = p.parent {
			changed.add(p)
		}
	}
	return changed, changed.whyNot() == ""
}

// Has reports whether f sends a part.
func (f Filling) Has(p *Part) bool {
	_, has := f[p]
	return has
}

// Includes reports whether a change would leave f as it is.
func (f Filling) Includes(c Change) bool {
	return f.Has(c.Part) != c.Removes && f[c.Part] == c.Choice
}

// add adds p with its required parts, and with its likely parts if those are safe.
func (f Filling) add(p *Part) {
	if !f.Has(p) {
		f[p] = p.First()
	}
	hasGroup := map[string]bool{}
	for _, child := range p.children() {
		hasGroup[child.group] = hasGroup[child.group] || f.Has(child)
	}
	for _, child := range p.children() {
		isNeeded := child.IsRequired() || child.isLikely
		if isNeeded && !f.Has(child) && (child.group == "" || !hasGroup[child.group]) {
			hasGroup[child.group] = true
			if f.add(child); !child.IsRequired() && f.whyNot() != "" {
				maps.DeleteFunc(f, func(inner *Part, _ Choice) bool { return inner.isIn(child) })
			}
		}
	}
}

// whyNot returns the reason why f must not be sent, or "".
func (f Filling) whyNot() (reason string) {
	for p := range f {
		if p.IsRequired() { // other parts exist only if they are safe
			reason = max(reason, p.danger())
		}
	}
	return reason
}

// in returns the parts of f that are directly below p.
func (f Filling) in(p *Part) []*Part {
	return slices.DeleteFunc(slices.Clone(p.parts), func(child *Part) bool { return !f.Has(child) })
}

// json returns the value of a part. leaf returns the value of a leaf.
func (f Filling) json(p *Part, leaf func(*Part) json.RawMessage) json.RawMessage {
	var values []string
	for _, child := range f.in(p) {
		values = append(values, string(f.json(child, leaf)))
		if p.kind != list && len(p.alternatives) == 0 {
			values[len(values)-1] = string(api.Quote(child.name)) + ":" + values[len(values)-1]
		}
	}
	if p.IsLeaf() {
		return leaf(p)
	}
	return json.RawMessage(p.join(values, ","))
}

// join returns the JSON or the YAML of p, given that of its fields, its element or its alternative.
func (p *Part) join(values []string, separator string) string {
	switch {
	case len(p.alternatives) > 0 && len(values) > 0:
		return values[0]
	case p.kind == list:
		return "[" + strings.Join(slices.Repeat(values, max(p.minItems, 1)), separator) + "]"
	}
	return "{" + strings.Join(values, separator) + "}"
}

// Value returns the JSON of a choice other than an ID. n is the number of the current name.
func (p *Part) Value(c Choice, n int) json.RawMessage {
	switch c.Name {
	case SharedName:
		return api.Quote(p.nameAt(n))
	case OwnName:
		return api.Quote(p.nameAt(n + 1000*int(1+crc32.ChecksumIEEE([]byte(p.request.Name))%1000)))
	}
	return json.RawMessage(c.JSON)
}

// leavesPerOption bounds the parts of an optional object that get a change of their own.
const leavesPerOption = 6

// Variations returns changes that lead from a filling to others that the store may accept too. They
// add up to limit optional parts, in the order of the description, and keep the alternatives.
func (r *Request) Variations(f Filling, limit int) (all []Change) {
	vary := func(p *Part, guesses []Choice) {
		for _, c := range guesses {
			all = append(all, Change{Part: p, Choice: c})
		}
	}
	for next := slices.Clone(r.root.parts); len(next) > 0; next = next[1:] {
		switch p := next[0]; {
		case f.Has(p) && f[p].ID == (Source{}) && f[p].Name == 0:
			vary(p, p.guesses)
			next = append(next, p.children()...)
		case f.Has(p), limit == 0, slices.ContainsFunc(f.in(p.parent), p.excludes):
		case p.IsLeaf() && p.First().ID == (Source{}):
			limit--
			vary(p, p.guesses)
		default:
			limit--
			vary(p, []Choice{p.First()})
			for _, inner := range p.below(leavesPerOption) {
				vary(inner, []Choice{cmp.Or(inner.guesses...)})
			}
		}
	}
	return all
}
