package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Field is the position of a value in a [Response]: the names and the indexes that lead to it.
type Field []any

// The fields that are not part of a body.
type (
	statusField struct{}
	digestField struct{}
)

// Missing is the value of a field that a response does not have.
const Missing = "(missing)"

// String returns a text such as "jobs[2].state".
func (f Field) String() string {
	var text strings.Builder
	for _, step := range f {
		switch step := step.(type) {
		case statusField:
			return "the status"
		case digestField:
			return "the digest of the body"
		case int:
			fmt.Fprintf(&text, "[%d]", step)
		default:
			fmt.Fprintf(&text, ".%s", step)
		}
	}
	if len(f) == 0 {
		return "the body"
	}
	return strings.TrimPrefix(text.String(), ".")
}

// ValueIn returns the value of f in a response as JSON, or [Missing].
func (f Field) ValueIn(r Response) string {
	doc := Decode(r.Body)
	for _, step := range f {
		found := false
		switch step := step.(type) {
		case statusField:
			return strings.TrimSpace(strconv.Itoa(r.Status) + " " + string(r.Body))
		case digestField:
			return r.Limit(0).Digest
		case int:
			if list, _ := doc.([]any); step < len(list) {
				doc, found = list[step], true
			}
		case string:
			object, _ := doc.(map[string]any)
			doc, found = object[step]
		}
		if !found {
			return Missing
		}
	}
	return string(encode(doc))
}

// Diff returns the first field in which two responses differ. Unread pages may have anything.
func Diff(a, b Response) (_ Field, differ bool) {
	switch {
	case a.Status != b.Status:
		return Field{statusField{}}, true
	case a.Digest != "" || b.Digest != "":
		return Field{digestField{}}, a.Digest != b.Digest && a.Unread == "" && b.Unread == ""
	case slices.Equal(a.Body, b.Body):
		return nil, false
	}
	x, y := documents(a, b)
	return diffValues(nil, x, y)
}

func diffValues(at Field, a, b any) (_ Field, differ bool) {
	child := func(step any) Field { return append(slices.Clip(at), step) }
	objectA, isObjectA := a.(map[string]any)
	objectB, isObjectB := b.(map[string]any)
	listA, isListA := a.([]any)
	listB, isListB := b.([]any)
	switch {
	case isObjectA && isObjectB:
		for _, name := range namesOf(objectA, objectB) {
			valueA, inA := objectA[name]
			valueB, inB := objectB[name]
			if inA != inB {
				return child(name), true
			}
			if f, differ := diffValues(child(name), valueA, valueB); differ {
				return f, true
			}
		}
		return nil, false
	case isListA && isListB:
		common := min(len(listA), len(listB))
		for i := range common {
			if f, differ := diffValues(child(i), listA[i], listB[i]); differ {
				return f, true
			}
		}
		return child(common), len(listA) != len(listB)
	}
	return at, !reflect.DeepEqual(a, b)
}

// namesOf returns the sorted names that any of the objects has.
func namesOf(objects ...map[string]any) (names []string) {
	for _, object := range objects {
		names = slices.AppendSeq(names, maps.Keys(object))
	}
	return collect.Distinct(names)
}

// Text returns an argument as it appears in a path or a command: a string without its quotes, and
// any other value as JSON.
func Text(arg json.RawMessage) (text string) {
	if json.Unmarshal(arg, &text) != nil {
		return string(arg)
	}
	return text
}

// Quote returns a text as a JSON string.
func Quote(text string) json.RawMessage { return encode(text) }
