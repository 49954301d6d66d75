package reference

import (
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// variation has what differs between reference runs, which no fault can have caused.
type variation struct {
	// counts has, by request, the places that have varied. For a write it has all other places too.
	counts  map[string]map[api.Place]count
	isWrite map[string]bool
	// choices has, by write, the origins of the texts in which its responses have varied.
	choices map[string][]origin
}

// origin is the place at which a write has first returned a text.
type origin struct {
	write string
	at    api.Place
}

// count says in how many pairs of responses a place was the same, and in how many it varied.
type count struct{ same, varied int }

func newVariation() variation {
	return variation{counts: map[string]map[api.Place]count{}, isWrite: map[string]bool{},
		choices: map[string][]origin{}}
}

// add compares two runs, as far as they have sent the same writes.
func (v *variation) add(steps []Step, first, second *Run) {
	l, origins := api.NewLikeness(), map[string]origin{} // in the second run
	for i := range steps {
		s := &steps[i]
		x, y := first.Replies[s.Op], second.Replies[s.Op]
		if first.End == s.Op || second.End == s.Op || s.Kind == Open && (x == nil) != (y == nil) {
			break
		}
		if x == nil || y == nil || x.Error != "" || y.Error != "" {
			continue
		}
		a, b := x.result(s), y.result(s)
		isConsistent := pair(l, s, a, b)
		if s.Kind == Lookup || x.IsForeign || y.IsForeign {
			continue
		}
		varied := l.Vary(a, b)
		if !isConsistent {
			varied[outcome] = nil
		}
		if s.isWrite() {
			v.addWrite(s.Name, l.Values(b.Response), varied, origins)
		}
		for at := range varied {
			v.count(s.Name, at, count{varied: 1})
		}
	}
}

var outcome = api.Place{Part: api.Outcome}

func (v *variation) count(request string, at api.Place, more count) {
	if v.counts[request] == nil {
		v.counts[request] = map[api.Place]count{}
	}
	c := v.counts[request][at]
	v.counts[request][at] = count{c.same + more.same, c.varied + more.varied}
}

// addWrite counts the values of a response that have not varied, and notes the origins of the rest.
func (v *variation) addWrite(
	name string, values, varied map[api.Place][]string, origins map[string]origin,
) {
	v.isWrite[name] = true
	for _, texts := range varied {
		for _, text := range texts {
			if from, isKnown := origins[text]; isKnown {
				v.choices[name] = collect.AppendUnique(v.choices[name], from)
			}
		}
	}
	for _, at := range slices.SortedFunc(maps.Keys(values), api.ComparePlaces) {
		if _, hasVaried := varied[at]; !hasVaried {
			v.count(name, at, count{same: 1})
		}
		for _, text := range values[at] {
			if _, isKnown := origins[text]; !isKnown && strings.ContainsFunc(text, unicode.IsLetter) {
				origins[text] = origin{name, at}
			}
		}
	}
}

// byChance names the writes that may leave different states: their outcome has varied, or they have
// chosen different objects. A text is that of an object, and no noise, if its origin never varies.
func (v *variation) byChance() (writes []string) {
	isObject := func(from origin) bool { return v.counts[from.write][from.at].varied == 0 }
	for _, name := range collect.SortedKeys(v.isWrite) {
		if v.counts[name][outcome].varied > 0 || slices.ContainsFunc(v.choices[name], isObject) {
			writes = append(writes, name)
		}
	}
	return writes
}

// masks returns, by request, the places that are not compared.
func (v *variation) masks() map[string]api.Masks {
	all := map[string]api.Masks{}
	for request, counts := range v.counts {
		masks := api.Masks{}
		for at, c := range counts {
			if c.varied > 0 {
				masks[at] = api.Varies
			} else if v.mayAgreeByChance(at, c.same) {
				masks[at] = api.VariesElsewhere
			}
		}
		if len(masks) > 0 {
			all[request] = masks
		}
	}
	return all
}

// mayAgreeByChance reports whether a place varies in some write, but so seldom that n equal pairs
// say little about another write. A duration in milliseconds is such a place, and a nonce is not.
func (v *variation) mayAgreeByChance(at api.Place, n int) bool {
	const unlikely = 0.01
	for write := range v.isWrite {
		c := v.counts[write][at]
		if c.varied > 0 && math.Pow(float64(c.same)/float64(c.same+c.varied), float64(n)) > unlikely {
			return true
		}
	}
	return false
}

// pair pairs the IDs of two results of a step; see [api.Likeness.Pair].
func pair(l *api.Likeness, s *Step, a, b api.Result) (isConsistent bool) {
	if s.Kind != Lookup {
		return s.Kind == Read || l.Pair(a, b)
	}
	for pool, ids := range a.Captured { // a list may have any order, so only equal IDs belong together
		common := slices.DeleteFunc(slices.Clone(ids), func(id json.RawMessage) bool {
			return !slices.ContainsFunc(b.Captured[pool], func(o json.RawMessage) bool {
				return slices.Equal(o, id)
			})
		})
		both := api.Result{Captured: map[string][]json.RawMessage{pool: common}}
		l.Pair(both, both)
	}
	return true
}
