package api

import "strconv"

// oldRead is what the build before an upgrade has responded to one kind of read.
type oldRead struct {
	accepted bool
	// paths has the paths of all members of its responses, each after the status. Few runs have an
	// upgrade, so the bodies wait in unread, with their status, until paths is needed.
	paths  map[string]bool
	unread map[string]int
}

// add adds a response of the old build.
func (o *oldRead) add(r Response) {
	if o.paths == nil {
		o.paths, o.unread = map[string]bool{}, map[string]int{}
	}
	o.accepted = o.accepted || !r.Refused
	o.unread[string(r.Body)] = r.Status
}

// withoutNewFields returns a response of the new build without the fields that it has added. A name
// that the old build has ever shown at that place is no new field, and nor is the key of a map.
func (o *oldRead) withoutNewFields(r Response, rules Rules, d dataWords) Response {
	if r.Body == nil {
		return r
	}
	for body, status := range o.unread {
		d.keepMembers(strconv.Itoa(status), decode([]byte(body)), func(path string) bool {
			o.paths[path] = true
			return true
		})
	}
	clear(o.unread)
	doc := decode(r.Body)
	d.keepMembers(strconv.Itoa(r.Status), doc, func(path string) bool { return o.paths[path] })
	// The new fields had a part in the order of the unordered lists.
	r.Body = Rules{Unordered: rules.For(r.Status).Unordered}.Normalize(encode(doc))
	return r
}

// keepMembers deletes the fields in doc, at any depth, for whose path keep returns false. The keys
// of maps stay.
func (d dataWords) keepMembers(path string, doc any, keep func(path string) bool) {
	switch v := doc.(type) {
	case []any:
		for _, element := range v {
			d.keepMembers(path, element, keep)
		}
	case map[string]any:
		areKeys := d.areKeys(namesOf(v))
		for name, member := range v {
			if child := childPath(path, name, areKeys); areKeys || keep(child) {
				d.keepMembers(child, member, keep)
			} else {
				delete(v, name)
			}
		}
	}
}
