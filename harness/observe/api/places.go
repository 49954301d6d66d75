package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// Place is one thing that the responses to a request show. A list stands for all its elements.
type Place struct {
	// Path is as in the fields of a finding, but "" for the whole body.
	Path string
	Part Part
}

// Part says what a [Place] is of the values at its path.
type Part int

const (
	// Values are texts, numbers and booleans.
	Values Part = iota
	// Shape is whether the path exists, whether it is null, and how many members it has.
	Shape
	// Keys are the keys of a map.
	Keys
	// Status is the status. It has no path.
	Status
	// Outcome is whether the response is a refusal. It has no path.
	Outcome
)

// Field returns the path of p as a finding has it.
func (p Place) Field() string {
	switch p.Part {
	case Status, Outcome:
		return StatusField
	case Keys:
		return childPath(p.Path, "", true)
	case Values, Shape:
	}
	return cmp.Or(p.Path, ".")
}

// ComparePlaces orders places by their paths.
func ComparePlaces(a, b Place) int {
	return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Part, b.Part))
}

// spot is a place, and says whether its values are the elements of a list.
type spot struct {
	Place
	isElement bool
}

// name returns the last name of the path.
func (s spot) name() string {
	if names := Path(s.Path).names(); len(names) > 0 {
		return names[len(names)-1]
	}
	return ""
}

// walk returns a decoded JSON value in which visit has replaced each text, number and key of a map.
// It changes the lists of value.
func (l *Likeness) walk(
	path string, value any, isElement bool, visit func(spot, string) string,
) any {
	switch v := value.(type) {
	case map[string]any:
		isMap, walked := l.isMap(v), make(map[string]any, len(v))
		for _, key := range slices.Sorted(maps.Keys(v)) {
			member := l.walk(childPath(path, key, isMap), v[key], false, visit)
			if isMap {
				key = visit(spot{Place: Place{path, Keys}}, key)
			}
			for _, isTaken := walked[key]; isTaken; _, isTaken = walked[key] { // lose no member
				key += "'"
			}
			walked[key] = member
		}
		return walked
	case []any:
		for i := range v {
			v[i] = l.walk(path, v[i], true, visit)
		}
	case string:
		return visit(spot{Place{path, Values}, isElement}, v)
	case json.Number:
		if text := visit(spot{Place{path, Values}, isElement}, string(v)); text != string(v) {
			return Decode([]byte(text))
		}
	case bool:
		visit(spot{Place{path, Values}, isElement}, strconv.FormatBool(v))
	}
	return value
}

// isMap reports whether the keys of an object are data.
func (l *Likeness) isMap(object map[string]any) bool {
	return l.words.areKeys(slices.Collect(maps.Keys(object)))
}

// textsBySpot returns all that [Likeness.walk] visits.
func (l *Likeness) textsBySpot(value any) map[spot][]string {
	all := map[spot][]string{}
	l.walk("", value, false, func(at spot, text string) string {
		all[at] = append(all[at], text)
		return text
	})
	return all
}

// contents returns what a decoded JSON value has at each place.
func (l *Likeness) contents(value any) map[Place][]string {
	all := map[Place][]string{}
	for at, texts := range l.textsBySpot(value) {
		all[at.Place] = append(all[at.Place], texts...)
	}
	l.addShapes(all, "", value)
	return all
}

// These shapes say no more than that there are values.
const scalarShape, objectShape = "scalar", "object"

func (l *Likeness) addShapes(all map[Place][]string, path string, value any) {
	shape := scalarShape
	switch v := value.(type) {
	case nil:
		shape = "null"
	case []any:
		shape = fmt.Sprint("list of ", len(v))
		for _, element := range v {
			l.addShapes(all, path, element)
		}
	case map[string]any:
		isMap := l.isMap(v)
		if shape = objectShape; isMap {
			shape = fmt.Sprint("map of ", len(v))
		}
		for key, member := range v {
			l.addShapes(all, childPath(path, key, isMap), member)
		}
	}
	all[Place{path, Shape}] = append(all[Place{path, Shape}], shape)
}

const (
	// masked replaces a value that is not compared.
	masked = "…"
	// anyKey replaces all masked keys of a map. With its digit, paths take it for data.
	anyKey = "(keys 1 to n)"
)

// strip returns a decoded JSON value without what is masked. It changes the maps and the lists.
func (l *Likeness) strip(path string, value any, masks Masks) any {
	if masks[Place{path, Shape}] != "" {
		return removed{}
	}
	switch v := value.(type) {
	case nil:
	case map[string]any:
		isMap := l.isMap(v)
		for key, member := range v {
			if v[key] = l.strip(childPath(path, key, isMap), member, masks); v[key] == (removed{}) {
				delete(v, key)
			}
		}
		if len(v) > 0 && masks[Place{path, Keys}] != "" {
			return map[string]any{anyKey: slices.Collect(maps.Values(v))}
		}
	case []any:
		for i := range v {
			v[i] = l.strip(path, v[i], masks)
		}
	default:
		if masks[Place{path, Values}] != "" {
			return masked
		}
	}
	return value
}

// CommonFields returns the fields at which all replies show something.
func (c *Comparer) CommonFields(replies []Reply) (fields []string) {
	l := &Likeness{words: c.words}
	for i, reply := range replies {
		var own []string
		for _, at := range l.Places(reply.Response, nil) {
			if i == 0 || slices.Contains(fields, at.Field()) {
				own = append(own, at.Field())
			}
		}
		fields = own
	}
	return fields
}
