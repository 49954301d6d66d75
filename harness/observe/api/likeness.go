package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Likeness compares the responses of two clusters that get the same requests. Their IDs and times
// may differ, and so may the order of lists that are sorted by them. So it ignores the order of all
// lists, and each field in which either response has a time or an ID that differs.
type Likeness struct {
	// Volatile has the paths of the fields that were ignored for that reason.
	Volatile map[string]bool

	now      time.Time
	dates    []string                     // of the days around now
	partners map[pooledID]json.RawMessage // by an ID of the first cluster, that of the second
	isTaken  map[pooledID]bool            // the IDs of the second cluster that have a partner
	differs  map[string]bool              // the pools in which some partners differ
	idWords  map[string]bool              // the words in which they differ
	words    dataWords
}

type pooledID struct{ pool, id string }

// NewLikeness returns a Likeness for clusters that ran within a day of now.
func NewLikeness(now time.Time) *Likeness {
	l := &Likeness{Volatile: map[string]bool{}, now: now, partners: map[pooledID]json.RawMessage{},
		isTaken: map[pooledID]bool{}, differs: map[string]bool{}, idWords: map[string]bool{},
		words: dataWords{}}
	for days := -1; days <= 1; days++ {
		l.dates = append(l.dates, now.AddDate(0, 0, days).Format(time.DateOnly))
	}
	return l
}

var idWord = regexp.MustCompile(`[\w-]+`)

// Pair makes partners of the IDs that the clusters have returned for the same request. It returns
// false if one has returned a new ID, and the other an ID that it had returned before.
func (l *Likeness) Pair(a, b Result) (isConsistent bool) {
	for _, arg := range a.Args {
		l.words.add(Decode(arg))
	}
	isConsistent = true
	for pool, ids := range b.Captured {
		for i, id := range ids {
			var own json.RawMessage // nil if the first cluster's response got lost
			if i < len(a.Captured[pool]) {
				own = a.Captured[pool][i]
			}
			first, second := pooledID{pool, string(own)}, pooledID{pool, string(id)}
			if partner := l.partners[first]; partner != nil || l.isTaken[second] {
				isConsistent = isConsistent && (own == nil || bytes.Equal(partner, id))
				continue
			}
			if own != nil {
				l.partners[first], l.isTaken[second] = id, true
				l.differs[pool] = l.differs[pool] || first != second
			}
			l.words.add(Decode(id))
			x, y := idWord.FindAllString(Text(own), -1), idWord.FindAllString(Text(id), -1)
			for _, word := range slices.Concat(x, y) {
				l.idWords[word] = l.idWords[word] || slices.Contains(x, word) != slices.Contains(y, word)
			}
		}
	}
	maps.DeleteFunc(l.idWords, func(_ string, differs bool) bool { return !differs })
	return isConsistent
}

// Partner returns the ID of the second cluster for one of the first, or nil. Without a partner,
// isSafe says that the same text should mean the same to both.
func (l *Likeness) Partner(pool string, id json.RawMessage) (_ json.RawMessage, isSafe bool) {
	return l.partners[pooledID{pool, string(id)}], !l.differs[pool]
}

// IsTaken reports whether an ID of the second cluster has a partner.
func (l *Likeness) IsTaken(pool string, id json.RawMessage) bool {
	return l.isTaken[pooledID{pool, string(id)}]
}

// Unlike is how two responses differ. A and B are the parts of each that the other lacks.
type Unlike struct {
	Fields []string
	A, B   string
}

// Compare compares two responses, except for the masked fields. If aMayAdd is set, a may have
// fields that b lacks. Of a body that is only a digest, nothing is known.
func (l *Likeness) Compare(a, b Response, masks []Path, aMayAdd bool) Unlike {
	switch {
	case slices.Contains(masks, StatusField):
		return Unlike{}
	case a.Status != b.Status:
		status := Field{statusField{}}
		return Unlike{[]string{StatusField}, status.ValueIn(a), status.ValueIn(b)}
	case a.Digest != "", b.Digest != "", bytes.Equal(a.Body, b.Body):
		return Unlike{}
	}
	x, y := Decode(a.Body), Decode(b.Body)
	if aMayAdd {
		dropExtraFields(x, y)
	}
	v := volatile{map[string]bool{}, map[string]bool{}}
	l.findVolatile(v, "", y)
	l.findVolatile(v, "", x)
	for path := range v.leaves {
		l.Volatile[cmp.Or(path, ".")] = true
	}
	x, y = v.strip("", x), v.strip("", y)
	for _, mask := range masks {
		remove := func(any) any { return removed{} }
		x, y = replace(x, mask.names(), remove), replace(y, mask.names(), remove)
	}
	if x, y = withoutCommon(sortLists(x), sortLists(y)); x == nil && y == nil {
		return Unlike{}
	}
	fields := l.words.differences("", x, y)
	slices.Sort(fields)
	return Unlike{slices.Compact(fields), string(encode(x)), string(encode(y))}
}

// dropExtraFields removes from the object a the fields that b lacks.
func dropExtraFields(a, b any) {
	objectA, _ := a.(map[string]any)
	objectB, isObject := b.(map[string]any)
	for name, value := range objectA {
		if other, found := objectB[name]; found {
			dropExtraFields(value, other)
		} else if isObject {
			delete(objectA, name)
		}
	}
}

// volatile has the paths of the leaves, and of the objects whose keys, have times or IDs.
type volatile struct{ leaves, keyed map[string]bool }

func (l *Likeness) findVolatile(found volatile, path string, value any) {
	switch v := value.(type) {
	case map[string]any:
		for key := range v {
			found.keyed[path] = found.keyed[path] || l.isVolatile(key)
		}
		for key, member := range v {
			l.findVolatile(found, childPath(path, key, found.keyed[path]), member)
		}
	case []any:
		for _, element := range v {
			l.findVolatile(found, path, element)
		}
	case string, json.Number:
		if !found.leaves[path] && l.isVolatile(textOf(v)) {
			found.leaves[path] = true
		}
	}
}

func textOf(leaf any) string {
	if number, isNumber := leaf.(json.Number); isNumber {
		return string(number)
	}
	text, _ := leaf.(string)
	return text
}

// isVolatile reports whether a text has an ID that differs or the present date, or is the present
// time since 1970, in any unit. A history may also hide a secret in only one of the responses.
func (l *Likeness) isVolatile(text string) bool {
	const day, unixDigits = 24 * 60 * 60, 10
	if len(text) >= unixDigits {
		if n, err := strconv.ParseFloat(text, 64); err == nil {
			for _, unit := range []float64{1, 1e3, 1e6, 1e9} {
				if math.Abs(n/unit-float64(l.now.Unix())) < day {
					return true
				}
			}
		}
	}
	hasDate := slices.ContainsFunc(l.dates, func(d string) bool { return strings.Contains(text, d) })
	return hasDate || strings.Contains(text, "[secret") || len(l.idWords) > 0 &&
		slices.ContainsFunc(idWord.FindAllString(text, -1), func(w string) bool { return l.idWords[w] })
}

// anyKey replaces all volatile keys of an object. With its digit, paths take it for data.
const anyKey = "(keys 1 to n)"

// strip returns a value without its volatile leaves and keys.
func (found volatile) strip(path string, value any) any {
	switch v := value.(type) {
	case map[string]any:
		for key, member := range v {
			v[key] = found.strip(childPath(path, key, found.keyed[path]), member)
		}
		if found.keyed[path] {
			return map[string]any{anyKey: slices.Collect(maps.Values(v))}
		}
	case []any:
		for i := range v {
			v[i] = found.strip(path, v[i])
		}
	case string, json.Number:
		if found.leaves[path] {
			return "…"
		}
	}
	return value
}

// sortLists sorts all lists in a value.
func sortLists(value any) any {
	switch v := value.(type) {
	case map[string]any:
		for _, member := range v {
			sortLists(member)
		}
	case []any:
		type element struct {
			text  []byte
			value any
		}
		sorted := make([]element, len(v))
		for i := range v {
			sorted[i] = element{encode(sortLists(v[i])), v[i]}
		}
		slices.SortFunc(sorted, func(a, b element) int { return bytes.Compare(a.text, b.text) })
		for i := range v {
			v[i] = sorted[i].value
		}
	}
	return value
}

// withoutCommon returns two values without the fields and the elements that both have. Both results
// are nil if the values are equal.
func withoutCommon(a, b any) (_, _ any) {
	objectA, isObjectA := a.(map[string]any)
	objectB, isObjectB := b.(map[string]any)
	listA, isListA := a.([]any)
	listB, isListB := b.([]any)
	switch {
	case reflect.DeepEqual(a, b):
		return nil, nil
	case isListA && isListB:
		return without(listA, listB), without(listB, listA)
	case isObjectA && isObjectB:
		for name, value := range objectA {
			other, found := objectB[name]
			if !found {
				continue
			}
			if objectA[name], objectB[name] = withoutCommon(value, other); objectA[name] == nil &&
				objectB[name] == nil {
				delete(objectA, name)
				delete(objectB, name)
			}
		}
	}
	return a, b
}
