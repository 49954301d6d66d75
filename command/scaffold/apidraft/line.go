package apidraft

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

const (
	// minValidShare is the least share of a line's requests that have only accepted values. The store
	// refuses some of those too, since objects are missing or exist already.
	minValidShare = 0.7
	// maxWholeValues bounds the pool of an object or a list.
	maxWholeValues = 6
)

// pools assigns pools to the parameters of requests. A pool is a named set of values from which
// requests take their arguments: listed values, or IDs that are captured from responses.
type pools struct {
	names    []string          // of the pools with listed values, in the order of their first use
	values   map[string]string // by name, as YAML; "" for a pool of IDs
	byValues map[string]string // the reverse of values
	captured map[Source]string // the pool for the IDs from a source
	isUsed   map[string]bool
}

func newPools() *pools {
	return &pools{values: map[string]string{}, byValues: map[string]string{},
		captured: map[Source]string{}, isUsed: map[string]bool{}}
}

// free reserves a name. If it is taken, the name gets a prefix, or else a number.
func (p *pools) free(name, prefix string) string {
	free := name
	if _, isTaken := p.values[free]; isTaken {
		free = poolName(prefix + " " + name)
	}
	for n := 2; ; n++ {
		if _, isTaken := p.values[free]; !isTaken {
			p.values[free] = ""
			return free
		}
		free = fmt.Sprintf("%s_%d_values", name, n)
	}
}

// with returns the pool with some values, given as JSON. A new one is named by [pools.free].
func (p *pools) with(name, prefix string, values []string) string {
	listed := yamldoc.FromJSON([]byte("[" + strings.Join(values, ",") + "]"))
	if p.byValues[listed] == "" {
		name = p.free(name, prefix)
		p.names = append(p.names, name)
		p.values[name], p.byValues[listed] = listed, name
	}
	return p.byValues[listed]
}

// line is the YAML for a request, which sums up some fillings.
type line struct {
	keys   []string
	params map[string]*Part
	// needsID says that a required argument has to be captured first.
	needsID bool
}

// lineWriter writes a [line].
type lineWriter struct {
	line
	*Section
	request      *Request
	uses         map[string]int // by pool, the number of its parameters
	optionalLeft int
	validShare   float64
}

// lineOf returns the line of a request, without its captures.
func (s *Section) lineOf(r *Request) line {
	w := &lineWriter{line: line{params: map[string]*Part{}}, Section: s, request: r,
		uses: map[string]int{}, optionalLeft: MaxOptional, validShare: 1}
	fillings := r.Accepted
	if fillings == nil {
		fillings = r.Guess(r.Start())
	}
	w.keys = r.keys(func(p *Part) string { return w.value(p, fillings) })
	return w.line
}

// value returns the YAML for a part, or "" to leave it out. ofParent has the fillings with its
// parent. Only a placeholder such as $name? can be optional, so an optional object or list is taken
// from a pool as a whole.
func (w *lineWriter) value(p *Part, ofParent []Filling) string {
	fillings := slices.DeleteFunc(slices.Clone(ofParent), func(f Filling) bool { return !f.Has(p) })
	isOptional, isExtra := len(fillings) < len(ofParent), !ofParent[0].Has(p)
	isExcluded := slices.ContainsFunc(ofParent[0].in(p.parent), p.excludes)
	for _, other := range w.params {
		isExcluded = isExcluded || other.excludes(p)
	}
	if len(fillings) == 0 || isExcluded || isExtra && w.optionalLeft == 0 {
		return ""
	}
	var pool string
	if p.IsLeaf() {
		pool = w.poolOfLeaf(p, fillings, isOptional)
	} else if isOptional {
		pool = w.poolOfWhole(p, fillings)
	}
	switch {
	case pool == "" && isExtra:
		return ""
	case pool == "":
		return w.fields(p, fillings)
	case isExtra:
		w.optionalLeft--
	}
	name := pool
	if w.uses[pool]++; w.uses[pool] > 1 {
		name += strconv.Itoa(w.uses[pool])
	}
	w.params[name], w.pools.isUsed[pool] = p, true
	w.needsID = w.needsID || w.pools.values[pool] == "" && !isOptional
	return "$" + name + map[bool]string{true: "?"}[isOptional]
}

// fields returns the YAML for an object or a list that all requests have.
func (w *lineWriter) fields(p *Part, fillings []Filling) string {
	var values []string
	for _, child := range p.parts {
		value := w.value(child, fillings)
		if value != "" && p.kind != list && len(p.alternatives) == 0 {
			value = yamldoc.Scalar(strings.ReplaceAll(child.name, "$", "$$")) + ": " + value
		}
		if value != "" {
			values = append(values, value)
		}
	}
	return p.join(values, ", ")
}

// poolOfLeaf returns the pool for the IDs that most fillings have, or else for all their values.
func (w *lineWriter) poolOfLeaf(p *Part, fillings []Filling, isOptional bool) string {
	if p.IsFixed {
		return p.pool
	}
	var id Source
	counts, choices := map[Source]int{}, []Choice{}
	for _, f := range fillings {
		if source := f[p].ID; w.captures(source) {
			if counts[source]++; counts[source] > counts[id] {
				id = source
			}
		}
		choices = collect.AppendUnique(choices, f.literal(p))
	}
	if id != (Source{}) {
		if w.pools.captured[id] == "" {
			name := poolName(cmp.Or(p.noun, p.name))
			w.pools.captured[id] = w.pools.free(name, w.byName[id.Request].subject())
		}
		return w.pools.captured[id]
	}
	if name := (Choice{Name: SharedName}); slices.Contains(choices, name) {
		choices = []Choice{name}
	}
	slices.SortStableFunc(choices,
		func(a, b Choice) int { return slices.Index(p.guesses, a) - slices.Index(p.guesses, b) })
	choices = w.withRefused(p, choices, isOptional)
	name := poolName(p.name)
	if collect.ContainsAll(choices, p.guesses) && len(choices) == len(p.guesses) {
		name, choices = p.pool, p.guesses
	}
	count := len(names)
	if p == w.request.FreeName && w.isSupplier[w.request.Name] { // others use the ID, not the name
		name, count = "new_"+name, len(moreNames)
	}
	var values []string
	for _, c := range choices[:min(len(choices), maxPoolValues)] {
		for n := range count {
			values = collect.AppendUnique(values, string(p.Value(c, n)))
		}
	}
	return w.pools.with(name, w.request.subject(), values)
}

// withRefused adds a value that the store refuses to the choices of a leaf, if enough requests stay
// valid. The next build may accept it by mistake, or apply a part of such a request.
func (w *lineWriter) withRefused(p *Part, choices []Choice, isOptional bool) []Choice {
	i := slices.IndexFunc(w.request.Refused,
		func(c Change) bool { return c.Part == p && !slices.Contains(choices, c.Choice) })
	invalid := 1 / float64(len(choices)+1)
	if isOptional {
		invalid /= 2
	}
	if i < 0 || w.validShare*(1-invalid) < minValidShare {
		return choices
	}
	w.validShare *= 1 - invalid
	return append(choices, w.request.Refused[i].Choice)
}

// poolOfWhole returns the pool for the values of an object or a list, or "" if all have IDs.
func (w *lineWriter) poolOfWhole(p *Part, fillings []Filling) string {
	var values []string
	for n := range 2 { // a second name gives further values
		for _, f := range fillings {
			hasID := false
			value := f.json(p, func(leaf *Part) json.RawMessage {
				hasID = hasID || f[leaf].ID != Source{}
				return leaf.Value(f.literal(leaf), n)
			})
			if w.request.budget.spend(len(value)/valueBytes) && !hasID && len(values) < maxWholeValues {
				values = collect.AppendUnique(values, string(value))
			}
		}
	}
	if values == nil {
		return ""
	}
	return w.pools.with(poolName(p.name), w.request.subject(), values)
}
