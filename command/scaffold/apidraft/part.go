package apidraft

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const (
	// maxDepth bounds the nesting of a value, and maxParts the parts of a request.
	maxDepth, maxParts = 8, 1500
	// maxRequired bounds the required fields of an object. Recursive schemas multiply them.
	maxRequired     = 24
	maxAlternatives = 12
)

// The keys of a request under which inputs go.
const (
	inPath, inQuery, inHeaders, inForm = "path", "query", "headers", "form"
	inJSON, inBody                     = "json", "body"
)

func (f field) isBody() bool { return f.in == inJSON || f.in == inBody }

var headerName = regexp.MustCompile(`^[\w-]+$`)

// Part is a parameter of a request, its body, or a value in that body. A leaf has no further parts.
type Part struct {
	field
	// ID is the source of the IDs that a leaf probably takes, or the zero value.
	ID Source
	// IsFixed says that the user has chosen the pool of a leaf.
	IsFixed bool

	request  *Request
	parent   *Part
	depth    int
	parts    []*Part // see [Part.children]
	isLikely bool    // it is optional, but a request probably needs it
	guesses  []Choice
	pool     string // a name for the pool of its values
	// noun is the kind of object that a leaf may refer to. route is, for a parameter in a path, the
	// path before it.
	noun, route string
}

// Key returns the name of the parameter or the field.
func (p *Part) Key() string { return p.name }

// IsRequired reports whether the description demands p wherever its parent is.
func (p *Part) IsRequired() bool { return p.field.required }

// IsLeaf reports whether p takes a [Choice].
func (p *Part) IsLeaf() bool { return p.guesses != nil || p.IsFixed }

// IsInPath reports whether p is a parameter in the path.
func (p *Part) IsInPath() bool { return p.in == inPath }

// Fits reports whether a leaf can have a value from a response. Only a body keeps its type.
func (p *Part) Fits(value []byte) bool {
	if p.format == "uuid" {
		return len(value) == len(p.Value(Choice{Name: SharedName}, 0))
	}
	return p.in != "" && !p.isBody() || p.kind == unknown || (p.kind == number) == (value[0] != '"')
}

// TakesID reports whether p is a leaf that any value from a response may fit.
func (p *Part) TakesID() bool { return p.kind.mayBeID() && p.enum == nil && !p.IsFixed }

// Place returns a text that is equal for the leaves of all requests that take the same IDs, or "".
func (p *Part) Place() string {
	if _, isID := idOwner(p.name); isID && p.route == "" {
		return p.noun
	}
	return p.route
}

// Title returns the names that say what p is about.
func (p *Part) Title() string { return p.noun + " " + p.name + " " + p.parent.name }

// add adds a part for a field. example is the field's value in an example of p, or nil.
func (p *Part) add(f field, example any) *Part {
	r := p.request
	r.parts++
	f.shape = f.flat(r.budget)
	if f.kind == list && f.in != "" && !f.isBody() { // one element is valid in every style of list
		f.shape = f.element.flat(r.budget)
	}
	if example != nil {
		f.shape = (&shape{examples: []any{example}}).with(f.shape, r.budget)
	}
	child := &Part{field: f, request: r, parent: p, depth: p.depth + 1}
	r.budget.spend(len(f.pattern) + len(fmt.Sprint(f.enum, f.examples))/valueBytes)
	if len(f.alternatives) == 0 && (f.kind <= boolean || len(f.enum) > 0) {
		child.guessValues()
		child.guessID(r.subject())
	}
	p.parts = append(p.parts, child)
	return child
}

// guessID guesses from its name which IDs a leaf takes.
func (p *Part) guessID(subject string) {
	nouns := nounsOf(p.name, subject)
	p.noun, p.ID = nouns[0], Source{}
	for _, noun := range slices.Backward(nouns) {
		if source, isCreated := p.request.created[noun]; isCreated && p.TakesID() {
			p.noun, p.ID = noun, source
		}
	}
}

// children returns the fields of an object, the element of a list, or the alternatives of a value.
// They are made when they are first needed, since a schema may be recursive.
func (p *Part) children() []*Part {
	b := p.request.budget
	if p.parts != nil || p.IsLeaf() || p.depth >= maxDepth || p.request.parts >= maxParts {
		return p.parts
	}
	p.parts = []*Part{}
	example := append(slices.Clip(p.examples), nil)[0]
	switch {
	case len(p.alternatives) > 0:
		common := *p.shape
		common.alternatives = nil
		for _, s := range p.alternatives {
			p.add(field{name: p.name, shape: s.flat(b).with(&common, b), group: "any", required: true},
				nil)
		}
	case p.kind == list:
		elements, _ := example.([]any)
		p.add(field{name: singular(p.name), shape: p.element, required: true},
			append(slices.Clip(elements), nil)[0])
	default:
		members, _ := example.(map[string]any)
		p.addFields(members)
	}
	return p.parts
}

// addFields adds the fields of an object, of which example is a value. Those of the example are
// likely. If nothing is required, as in protobuf, so are names, values and the object of a wrapper.
func (p *Part) addFields(example map[string]any) {
	fields, required := p.request.budget.fieldsOf(p.shape), 0
	if p.kind == dictionary && len(example) > 0 {
		element := fields
		fields = nil
		for _, key := range slices.Sorted(maps.Keys(example)) {
			for _, f := range element {
				fields = append(fields, field{name: key, shape: f.shape})
			}
		}
	}
	for _, f := range fields {
		if f.required = slices.Contains(p.shape.required, f.name); f.required {
			required++
		}
		f.required = f.required && required <= maxRequired
		if !p.wants(f) {
			continue
		}
		child := p.add(f, example[f.name])
		isName := child.kind.mayBeID() && slices.Contains(
			[]string{"", p.request.subject(), singular(p.name)}, nameOwner(f.name))
		isWrapped := child.kind == object && len(fields) <= 2
		child.isLikely = example[f.name] != nil || p.kind == dictionary || child.IsLifetime() ||
			len(p.shape.required) == 0 && (isName || f.name == "value" || isWrapped)
	}
}

// nameOwner returns "queue" for a field such as "queue_name", and "" for "name". For a field that
// has no name, it returns "-".
func nameOwner(name string) string {
	if words := wordsOf(name); endsWithWord(name, nameWords) {
		return nounOf(words[:len(words)-1])
	}
	return "-"
}

// wants reports whether requests may have a field of p. If a required field is unsafe, the whole
// filling is; see [Filling.whyNot].
func (p *Part) wants(f field) bool {
	isOptional, r := !f.required && f.in != inPath, p.request
	if isOptional && slices.Contains(r.pages.tokenFields, f.name) {
		return false
	}
	return !f.flat(r.budget).readOnly && !strings.Contains(f.name, "{{") && // a key is no template
		(f.in != inHeaders || headerName.MatchString(f.name)) &&
		(!isOptional || f.danger() == "" && !hasWord(f.name, waitWords))
}

// danger returns the reason why no request may have a field, or "".
func (f field) danger() string {
	if f.takesCommand() {
		return reasonCommand
	}
	return f.whyNot
}

// below returns up to limit parts below p, the nearest first.
func (p *Part) below(limit int) []*Part {
	all := slices.Clone(p.children())
	for i := 0; i < len(all) && len(all) < limit; i++ {
		all = append(all, all[i].children()...)
	}
	return all[:min(len(all), limit)]
}

// isIn reports whether p is outer, or a part of it.
func (p *Part) isIn(outer *Part) bool { return p != nil && (p == outer || p.parent.isIn(outer)) }

// Meets reports whether changes of two parts may undo each other.
func (p *Part) Meets(other *Part) bool {
	return p.isIn(other) || other.isIn(p) || p.excludes(other)
}

// excludes reports whether p is in another alternative than other.
func (p *Part) excludes(other *Part) bool {
	for ; p.parent != nil; p = p.parent {
		for o := other; p.group != "" && o != nil; o = o.parent {
			if o != p && o.parent == p.parent && o.group == p.group {
				return true
			}
		}
	}
	return false
}

// First returns the value that a leaf gets unless there is a reason for another. For other parts it
// returns the zero value.
func (p *Part) First() Choice {
	isOwnID := p.ID.Request == p.request.Name && (p.IsRequired() || p.isLikely)
	if p.ID != (Source{}) && !isOwnID { // the first object of its kind cannot refer to another
		return Choice{ID: p.ID}
	}
	return cmp.Or(p.guesses...)
}
