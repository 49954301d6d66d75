package survey

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/observe/api"
)

// learn adds to rules whatever the known rules lack to cover the differences between responses. It
// reports whether all responses are then equal. If a list differs only in its order, learn marks it
// as unordered rather than ignored, so that its elements are still compared.
func (s *surveyor) learn(rules *api.Rules, responses []api.Response, known ...api.Rules) bool {
	normalize := func(r api.Response) api.Response {
		all := api.Rules{}
		for _, more := range append(slices.Clip(known), *rules) {
			all.Ignore = append(all.Ignore, more.Ignore...)
			all.Unordered = append(all.Unordered, more.Unordered...)
		}
		r.Body = all.Normalize(r.Body)
		return r
	}
	isCovered := true
	for i := 1; i < len(responses); i++ {
		first, other := responses[0], responses[i]
		diff := func() (api.Field, bool) { return api.Diff(normalize(first), normalize(other), false) }
		haveBodies := first.Digest == "" && other.Digest == ""
		if first.Status == other.Status && haveBodies {
			changed := slices.DeleteFunc(s.changedFields(normalize(first), normalize(other)),
				func(path api.Path) bool { return isWholeResponse(path, first) })
			rules.Ignore = append(rules.Ignore, changed...)
			s.addUnordered(rules, diff)
			s.addMovedField(rules, diff, first)
		}
		_, differ := diff()
		isCovered = isCovered && !differ
	}
	return isCovered
}

// changedFields returns the paths at which two responses have the same number of values, but not
// the same values.
func (s *surveyor) changedFields(a, b api.Response) (changed []api.Path) {
	valuesA, valuesB := s.valuesByPath(a.Body), s.valuesByPath(b.Body)
	for _, path := range slices.Sorted(maps.Keys(valuesA)) {
		if len(valuesA[path]) == len(valuesB[path]) && !slices.Equal(valuesA[path], valuesB[path]) {
			changed = append(changed, path)
		}
	}
	return changed
}

// isWholeResponse reports whether nothing would be left to compare without the field at a path.
func isWholeResponse(path api.Path, r api.Response) bool {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(r.Body, &fields) // only an object has fields
	return path == "." || len(fields) == 1 && fields[string(path)] != nil
}

// valuesByPath returns the scalar values of a JSON body, sorted, by their path.
func (s *surveyor) valuesByPath(body []byte) map[api.Path][]string {
	all := map[api.Path][]string{}
	var add func(at api.Field, v any)
	add = func(at api.Field, v any) {
		switch v := v.(type) {
		case map[string]any:
			for name, value := range v {
				add(append(slices.Clip(at), name), value)
			}
		case []any:
			for _, element := range v {
				add(at, element)
			}
		default:
			all[s.pathOf(at)] = append(all[s.pathOf(at)], fmt.Sprintf("%T %[1]v", v))
		}
	}
	var doc any
	dec := json.NewDecoder(bytes.NewReader(body))
	dec.UseNumber()
	_ = dec.Decode(&doc) // a normalized body is JSON
	add(nil, doc)
	for _, values := range all {
		slices.Sort(values)
	}
	return all
}

// pathOf returns the path of a field. It writes * for a key that is an ID, is empty or has a dot.
func (s *surveyor) pathOf(f api.Field) api.Path {
	var names []string
	for _, step := range f {
		if name, ok := step.(string); ok {
			isID := s.arguments[name] && len(names) > 0
			if isID || name == "" || strings.Contains(name, ".") {
				name = "*"
			}
			names = append(names, name)
		}
	}
	return api.Path(cmp.Or(strings.Join(names, "."), "."))
}

// addUnordered adds the lists whose order makes diff find a difference. It adds nothing unless that
// removes all differences.
func (s *surveyor) addUnordered(rules *api.Rules, diff func() (api.Field, bool)) {
	known := len(rules.Unordered)
	field, differ := diff()
	for isNew := true; differ && isNew; field, differ = diff() {
		isNew = false
		for i, step := range field {
			_, isIndex := step.(int)
			if isIndex && !slices.Contains(rules.Unordered, s.pathOf(field[:i])) {
				rules.Unordered = append(rules.Unordered, s.pathOf(field[:i]))
				isNew = true
			}
		}
	}
	if differ {
		rules.Unordered = rules.Unordered[:known]
	}
	for i := len(rules.Unordered) - 1; i >= known; i-- { // keep only the lists that are needed
		all := rules.Unordered
		rules.Unordered = slices.Delete(slices.Clone(all), i, i+1)
		if _, differ := diff(); differ {
			rules.Unordered = all
		}
	}
}

// addMovedField ignores a field whose value has moved to another element of a list, such as the
// flag that marks the leader among the nodes. It adds nothing unless that removes all differences.
func (s *surveyor) addMovedField(rules *api.Rules, diff func() (api.Field, bool), r api.Response) {
	field, differ := diff()
	if !differ || len(field) == 0 {
		return
	}
	path, known := s.pathOf(field), len(rules.Ignore)
	_, endsWithName := field[len(field)-1].(string)
	if !endsWithName || len(s.valuesByPath(r.Body)[path]) < 2 {
		return
	}
	rules.Ignore = append(rules.Ignore, path)
	if _, differ := diff(); differ {
		rules.Ignore = rules.Ignore[:known]
	}
}
