package api

import "strconv"

// oldRead is what the build before an upgrade has responded to one kind of read.
type oldRead struct {
	accepted bool
	// shown has the paths of all members of its responses, each after the status, and also each path
	// with its value. Few runs have an upgrade, so the bodies wait in unread, with their status, until
	// shown is needed.
	shown  map[string]bool
	unread map[string]int
}

// add adds a response of the old build.
func (o *oldRead) add(r Response) {
	if o.shown == nil {
		o.shown, o.unread = map[string]bool{}, map[string]int{}
	}
	o.accepted = o.accepted || !r.Refused
	o.unread[string(r.Body)] = r.Status
}

// withoutNewFields returns a response of the new build without the fields that it has added. A name
// that the old build has ever shown at that place is no new field, and nor is the key of a map.
// With byValue, that holds only if the old build has also shown its value.
func (o *oldRead) withoutNewFields(r Response, rules Rules, d dataWords, byValue bool) Response {
	if r.Body == nil {
		return r
	}
	for body, status := range o.unread {
		d.keepMembers(strconv.Itoa(status), Decode([]byte(body)), func(path string, value any) bool {
			o.shown[path], o.shown[withValue(path, value)] = true, true
			return true
		})
	}
	clear(o.unread)
	doc := Decode(r.Body)
	d.keepMembers(strconv.Itoa(r.Status), doc, func(path string, value any) bool {
		return o.shown[path] && (!byValue || o.shown[withValue(path, value)])
	})
	// The new fields had a part in the order of the unordered lists.
	r.Body = Rules{Unordered: rules.For(r.Status).Unordered}.Normalize(encode(doc))
	return r
}

// withValue returns a path with the value of its member. All lists and objects count as one value.
func withValue(path string, value any) string {
	switch value.(type) {
	case []any, map[string]any:
		return path + "="
	}
	return path + "=" + string(encode(value))
}

// keepMembers deletes the fields in doc, at any depth, for whose path keep returns false. The keys
// of maps stay.
func (d dataWords) keepMembers(path string, doc any, keep func(path string, value any) bool) {
	switch v := doc.(type) {
	case []any:
		for _, element := range v {
			d.keepMembers(path, element, keep)
		}
	case map[string]any:
		areKeys := d.areKeys(namesOf(v))
		for name, member := range v {
			if child := childPath(path, name, areKeys); areKeys || keep(child, member) {
				d.keepMembers(child, member, keep)
			} else {
				delete(v, name)
			}
		}
	}
}
