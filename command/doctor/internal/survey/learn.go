package survey

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// learn returns what the known rules lack to cover the differences between responses that have the
// same status. Each new rule has that status. If a list differs only in its order, learn marks it
// as unordered rather than ignored, so that its elements are still compared.
func (s *surveyor) learn(known api.Rules, responses []api.Response) (more api.Rules) {
	for _, other := range responses {
		first := responses[slices.IndexFunc(responses,
			func(r api.Response) bool { return r.Status == other.Status })]
		if first.Digest != "" || other.Digest != "" || bytes.Equal(first.Body, other.Body) {
			continue
		}
		var found api.Rules
		both := func() (a, b api.Response) {
			all := known.With(more).With(found)
			return normalize(all, first), normalize(all, other)
		}
		diff := func() (api.Field, bool) {
			a, b := both()
			return api.Diff(a, b)
		}
		found.Ignore = slices.DeleteFunc(s.changedFields(both()),
			func(path api.Path) bool { return isWholeResponse(path, first) })
		s.addUnordered(&found, diff)
		s.addMovedField(&found, diff, first)
		for _, path := range found.Ignore {
			more.Ignore = append(more.Ignore, path.WithStatus(first.Status))
		}
		for _, path := range found.Unordered {
			more.Unordered = append(more.Unordered, path.WithStatus(first.Status))
		}
	}
	return more
}

func normalize(rules api.Rules, r api.Response) api.Response {
	r.Body = rules.For(r.Status).Normalize(r.Body)
	return r
}

// agree reports whether the rules cover all differences between responses.
func agree(rules api.Rules, responses []api.Response) bool {
	return !slices.ContainsFunc(responses, func(r api.Response) bool {
		_, differ := api.Diff(normalize(rules, responses[0]), normalize(rules, r))
		return differ
	})
}

// changedFields returns the paths at which two responses have the same number of values, but not
// the same values.
func (s *surveyor) changedFields(a, b api.Response) (changed []api.Path) {
	valuesA, valuesB := s.valuesByPath(a.Body), s.valuesByPath(b.Body)
	for _, path := range slices.Sorted(maps.Keys(valuesA)) {
		inA, inB := valuesA[path], valuesB[path]
		if path != empties && len(inA) == len(inB) && !slices.Equal(inA, inB) {
			changed = append(changed, path)
		}
	}
	return changed
}

// isWholeResponse reports whether nothing would be left to compare without the field at a path. Of
// a refusal, the status is enough.
func isWholeResponse(path api.Path, r api.Response) bool {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(r.Body, &fields) // only an object has fields
	return path == "." || !r.Refused && len(fields) == 1 && fields[string(path)] != nil
}

// empties is the key under which [surveyor.valuesByPath] lists where a body has empty containers.
const empties api.Path = ""

// valuesByPath returns the scalar values of a JSON body, sorted, by their path.
func (s *surveyor) valuesByPath(body []byte) map[api.Path][]string {
	all := map[api.Path][]string{}
	var add func(at api.Field, v any)
	add = func(at api.Field, v any) {
		switch v := v.(type) {
		case map[string]any:
			if len(v) == 0 {
				all[empties] = append(all[empties], at.String())
			}
			for name, value := range v {
				add(append(slices.Clip(at), name), value)
			}
		case []any:
			if len(v) == 0 {
				all[empties] = append(all[empties], at.String())
			}
			for _, element := range v {
				add(at, element)
			}
		default:
			text, _ := json.Marshal(v) // it was decoded from JSON
			all[s.pathOf(at)] = append(all[s.pathOf(at)], string(text))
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

// looksGenerated matches keys such as 17, job-17, a UUID or an address, but not p99.
var looksGenerated = regexp.MustCompile(`^\d|\W.*\d|^[[:xdigit:]]{16,}$`)

// pathOf returns the path of a field. It writes * for a key that may be another in the next run.
// The last key must be a known ID for that, since * would also cover the fields beside it.
func (s *surveyor) pathOf(f api.Field) api.Path {
	var names []string
	for _, step := range f {
		if name, ok := step.(string); ok {
			names = append(names, name)
		}
	}
	for i, name := range names {
		names[i] = api.Escape(name)
		if s.ids[name] || i < len(names)-1 && (s.arguments[name] || looksGenerated.MatchString(name)) {
			names[i] = "*"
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
