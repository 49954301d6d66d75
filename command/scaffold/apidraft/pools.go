package apidraft

import (
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
)

const (
	// maxPoolValues bounds a pool. It fits most enums, each of whose values may be another command.
	maxPoolValues = 32
	// maxDepth bounds the nesting of a drafted value, and maxOptional its optional fields.
	maxDepth, maxOptional = 4, 8
)

// pools assigns pools to the parameters of operations. A pool is a named set of values from which
// requests take their arguments: listed values, or IDs that are captured from responses.
type pools struct {
	*budget
	names    []string          // of the pools with listed values, in the order of their first use
	values   map[string]string // by name, as YAML
	byValues map[string]string // the reverse of values
	captured map[string]bool   // the pools to which responses add IDs
}

// capture returns the pool and the path of the ID that an operation creates, or "" for both.
func (op *operation) capture(b *budget) (pool, path string) {
	creates := hasWord(op.name, createWords) ||
		op.method == http.MethodPost && !strings.HasSuffix(op.path, "}")
	if op.isRead() || !creates || op.response == nil {
		return "", ""
	}
	pool = op.subject()
	if pool == "" {
		return "", ""
	}
	if id := idField(b.fieldsOf(op.response), pool); id != "" {
		return pool, id
	}
	for _, f := range b.fieldsOf(op.response) { // as in {"data": {"id": 7}}
		isWrapper := nounOf(wordsOf(f.name)) == pool || hasWord(f.name, "data result")
		if !isWrapper {
			continue
		}
		if id := idField(b.fieldsOf(f.shape), pool); id != "" {
			return pool, f.name + "." + id
		}
	}
	return "", ""
}

// idField returns the name of the field that has the ID of a kind of object, or "".
func idField(fields []field, noun string) string {
	for _, f := range fields {
		owner, isID := idOwner(f.name)
		namesID := isID && (owner == "" || owner == noun)
		if namesID && f.kind.mayBeID() {
			return f.name
		}
	}
	return ""
}

// idOwner returns "queue" for a name such as "queueId", and "" for "id".
func idOwner(name string) (noun string, isID bool) {
	words := wordsOf(name)
	if !endsWithWord(name, "id uuid uid") {
		return "", false
	}
	return nounOf(words[:len(words)-1]), true
}

// of returns the pool for a value of a field. subject is the object that a plain "id" refers to.
func (p *pools) of(f field, subject string) string {
	owner, isID := idOwner(f.name)
	if isID && owner == "" {
		owner = subject
		for _, noun := range wordsOf(subject) { // as in LeaseRevoke
			if !p.captured[owner] {
				owner = singular(noun)
			}
		}
	} else if !isID {
		owner = nounOf(wordsOf(f.name))
	}
	if p.captured[owner] && f.kind.mayBeID() && f.enum == nil {
		return owner
	}
	name, values := p.valuesOf(f, 0)
	return p.add(name, values)
}

// add returns the pool with some values. A new pool gets the name, or a longer name if it is taken.
func (p *pools) add(name string, values []any) string {
	values = slices.CompactFunc(slices.Clone(values), reflect.DeepEqual)
	listed := flow(values[:min(len(values), maxPoolValues)])
	if known, ok := p.byValues[listed]; ok {
		return known
	}
	free := name
	for n := 2; p.values[free] != "" || p.captured[free]; n++ {
		free = fmt.Sprintf("%s_%d_values", name, n)
	}
	p.names = append(p.names, free)
	p.values[free], p.byValues[listed] = listed, free
	return free
}

// valuesOf returns at least one value for a field, and a name for their pool. Fields for names that
// a client chooses share a pool even if they have examples, so that requests use the same objects.
func (p *pools) valuesOf(f field, depth int) (pool string, values []any) {
	isName := endsWithWord(f.name, nameWords) && !f.hasPattern
	switch {
	case !p.spend(1 + len(fmt.Sprint(f.enum, f.examples))/8): // a draft copies them often
		return "", []any{nil}
	case len(f.enum) > 0:
		return poolName(f.name), f.enum
	case f.kind == boolean:
		return "flag", []any{true, false}
	case len(f.examples) > 0 && !isName && f.kind != number:
		return poolName(f.name), f.examples
	case f.kind == number, f.kind == quotedNumber:
		return numbersOf(f)
	case f.kind != text:
		return poolName(f.name), []any{p.sample(f, 0, depth), p.sample(f, 1, depth)}
	case f.format == "byte":
		return "bytes", []any{"YWxwaGE=", "YmV0YQ==", "Z2FtbWE="}
	case f.format == "uuid":
		const prefix = "00000000-0000-4000-8000-00000000000"
		return "uuid", []any{prefix + "1", prefix + "2", prefix + "3"}
	case f.format == "date-time":
		return "time", []any{"2001-01-01T00:00:00Z", "2099-01-01T00:00:00Z"}
	case f.format == "date":
		return "date", []any{"2001-01-01", "2099-01-01"}
	}
	return "name", []any{"alpha", "beta", "gamma"}
}

// numbersOf is [pools.valuesOf] for a number. A lifetime is long, so that nothing expires during a
// run.
func numbersOf(f field) (pool string, values []any) {
	pool, numbers := "number", []int64{0, 1, 2, 5, -1}
	switch {
	case hasWord(f.name, "ttl lifetime expiry expire"):
		pool, numbers = "lifetime", []int64{3600}
	case f.minimum != nil:
		least := int64(*f.minimum)
		pool, numbers = "count", []int64{least, least + 1, least + 2, least + 5}
	}
	for _, n := range numbers {
		if f.kind == quotedNumber {
			values = append(values, fmt.Sprint(n))
		} else {
			values = append(values, n)
		}
	}
	if f.kind == quotedNumber {
		pool = "quoted_" + pool
	}
	return pool, values
}

// sample returns one of two values for a field; n is 0 or 1. For an object, value 0 has only the
// required fields, and value 1 also has a few optional fields near the top level.
func (p *pools) sample(f field, n, depth int) any {
	if f.kind.isScalar() || len(f.enum) > 0 {
		_, values := p.valuesOf(f, depth)
		return values[n%len(values)]
	}
	members := map[string]any{}
	element := field{name: singular(f.name), shape: f.element}
	switch {
	case f.kind == list && depth >= maxDepth:
		return []any{}
	case f.kind == list:
		return []any{p.sample(element, n, depth+1)}
	case depth >= maxDepth: // the object stays empty
	case f.kind == dictionary:
		members[[]string{"alpha", "beta"}[n]] = p.sample(element, n, depth+1)
	default:
		for _, inner := range chooseFields(withGuesses(p.fieldsOf(f.shape)), n*max(2-depth, 0)) {
			members[inner.name] = p.sample(inner, n, depth+1)
		}
	}
	return members
}

// maxRequired bounds the required fields of an object. Recursive schemas multiply them.
const maxRequired = 12

// withGuesses returns the fields of an object. If none is required, as in protobuf, it marks those
// that a request probably needs: names, values, and the object of a wrapper.
func withGuesses(all []field) []field {
	if slices.ContainsFunc(all, func(f field) bool { return f.required }) {
		return all
	}
	all = slices.Clone(all)
	for i, f := range all {
		isName := f.kind.mayBeID() && len(wordsOf(f.name)) <= 2 && endsWithWord(f.name, nameWords)
		isWrapped := f.kind == object && len(all) <= 2
		all[i].required = isName || f.name == "value" || isWrapped
	}
	return all
}

// chooseFields returns the required fields, and at most limit others.
func chooseFields(all []field, limit int) (chosen []field) {
	required := 0
	for _, f := range all {
		isChosen := slices.ContainsFunc(chosen, func(c field) bool { return c.name == f.name })
		if f.readOnly || isChosen || strings.Contains(f.name, "{{") { // a key cannot be a template
			continue
		}
		switch {
		case f.required && required < maxRequired:
			chosen = append(chosen, f)
			required++
		case !f.required && limit > 0 && !hasWord(f.name, waitWords):
			chosen = append(chosen, f)
			limit--
		}
	}
	return chosen
}
