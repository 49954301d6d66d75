package sysfile

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// GroupsSpec describes the fixed Raft groups of a store.
type GroupsSpec struct {
	From  yamldoc.Value
	Names []string  `json:"names"`
	OfKey tmpl.Text `json:"of_key"`
}

// maxGroups bounds the load of status requests, which go to every node for every group.
const maxGroups = 16

var groupName = regexp.MustCompile(`^[\w.:-]{1,40}$`)

// IsSharded reports whether the nodes form several Raft groups, named or not.
func (s *Spec) IsSharded() bool { return s.Sharded || s.Groups != nil }

// splitsRanges reports whether a range of keys may span Raft groups. It may if the file has
// "of_key", unless a request for a range (.Prefix) is addressed to one group (.Group).
func (s *Spec) splitsRanges() bool {
	if s.Groups == nil || s.Groups.OfKey.Template == nil {
		return false
	}
	for _, op := range s.Operations {
		request, _ := json.Marshal([]yamldoc.Value{op.From, s.From.At("headers")})
		if bytes.Contains(request, []byte(".Prefix")) && bytes.Contains(request, []byte(".Group")) {
			return false
		}
	}
	return true
}

func (s *Spec) validateGroups(errs *Errors) {
	g := s.Groups
	if g == nil {
		for _, st := range s.statuses() {
			errs.AddIf(st.Members.Template != nil, st.Members.From,
				`this key needs "groups"; the members of a single group come from members.list`)
		}
		return
	}
	names := g.From.At("names")
	errs.AddIf(len(g.Names) < 2 || len(g.Names) > maxGroups, names, "want the names of 2 to %d "+
		`groups; for a store with more, set "sharded: true" instead`, maxGroups)
	for i, name := range g.Names[:min(len(g.Names), maxGroups)] {
		errs.AddIf(!groupName.MatchString(name), names,
			"%.50q: want a name of up to 40 letters, digits and the characters _ . : -", name)
		errs.AddIf(slices.Index(g.Names, name) < i, names, "%.50q is listed twice", name)
	}
	errs.AddIf(s.SQL() != nil && g.OfKey.Template == nil, g.From,
		`want "of_key", since a SQL client cannot choose the group of a key`)
	s.validateTemplates(errs, tmpl.KeyData{}, g.OfKey)
}
