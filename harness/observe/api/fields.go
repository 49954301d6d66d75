package api

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// The results of [dataWords.fields] that are no path.
const (
	StatusField = "(status)"
	ErrorField  = "(error)" // a node gave an error in place of a response
)

// dataWords has the texts that requests have sent or captured. They tell the keys of a map, which
// vary from run to run, from the names of fields.
type dataWords map[string]bool

// add adds the keys and the scalars of a decoded JSON value.
func (d dataWords) add(value any) {
	switch v := value.(type) {
	case map[string]any:
		for key, member := range v {
			d[key] = true
			d.add(member)
		}
	case []any:
		for _, element := range v {
			d.add(element)
		}
	default:
		d[Text(encode(v))] = true
	}
}

// areKeys reports whether all names of an object are data: each has a digit, or a known word.
func (d dataWords) areKeys(names []string) bool {
	isKnown := func(word string) bool { return d[word] }
	return !slices.ContainsFunc(names, func(name string) bool {
		words := strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) })
		return !d[name] && !strings.ContainsFunc(name, unicode.IsDigit) &&
			!slices.ContainsFunc(words, isKnown)
	})
}

// childPath returns the path of a member of the object at a path, which is "" at the top.
func childPath(path, name string, isKey bool) string {
	name = Escape(name)
	if isKey {
		name = "*"
	}
	if path == "" {
		return name
	}
	return path + "." + name
}

// fields returns the sorted paths of all differences between two responses, as check.Finding.Fields
// describes them.
func (d dataWords) fields(a, b Response) []string {
	switch {
	case a.Status != b.Status:
		return []string{StatusField}
	case a.Digest != b.Digest:
		return []string{"."}
	case slices.Equal(a.Body, b.Body):
		return nil
	}
	x, y := documents(a, b)
	return collect.Distinct(d.differences("", x, y))
}

// differences returns a path for each difference between two values at a path.
func (d dataWords) differences(path string, a, b any) (all []string) {
	objectA, isObjectA := a.(map[string]any)
	objectB, isObjectB := b.(map[string]any)
	listA, isListA := a.([]any)
	listB, isListB := b.([]any)
	switch {
	case reflect.DeepEqual(a, b):
		return nil
	case isListA && isListB:
		return d.listDifferences(path, listA, listB)
	case !isObjectA || !isObjectB:
		return []string{cmp.Or(path, ".")}
	}
	names := namesOf(objectA, objectB)
	areKeys := d.areKeys(names)
	for _, name := range names {
		valueA, inA := objectA[name]
		valueB, inB := objectB[name]
		if child := childPath(path, name, areKeys); inA != inB {
			all = append(all, child)
		} else {
			all = append(all, d.differences(child, valueA, valueB)...)
		}
	}
	return all
}

// maxCandidates bounds the elements among which [dataWords.listDifferences] looks for a partner.
const maxCandidates = 32

// listDifferences is [dataWords.differences] for two lists that differ. It pairs each element with
// the most similar one, so that a missing element does not make all later fields differ.
func (d dataWords) listDifferences(path string, a, b []any) (all []string) {
	a, b = without(a, b), without(b, a)
	if len(a) > len(b) {
		a, b = b, a
	}
	if len(a) < len(b) || len(a) == 0 { // the lists have other members, or another order
		all = []string{cmp.Or(path, ".")}
	}
	for _, element := range a {
		partner, fewest := 0, d.differences(path, element, b[0])
		for i := 1; i < min(len(b), maxCandidates) && len(fewest) > 1; i++ {
			if found := d.differences(path, element, b[i]); len(found) < len(fewest) {
				partner, fewest = i, found
			}
		}
		copy(b[1:], b[:partner])
		all, b = append(all, fewest...), b[1:]
	}
	return all
}

// without returns a new list with the elements of list for which others has no equal left.
func without(list, others []any) []any {
	left := map[string]int{}
	for _, element := range others {
		left[string(encode(element))]++
	}
	return slices.DeleteFunc(slices.Clone(list), func(element any) bool {
		text := string(encode(element))
		left[text]--
		return left[text] >= 0
	})
}
