package driver

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
)

var _ sut.Described = (*System)(nil)

// KeysFor implements [sut.Described].
func (s *System) KeysFor(f sut.Feature) string {
	if keys, ok := s.keysForMembers(f); ok {
		return keys
	}
	// need describes a feature: whether the file has it, and the keys that add it to a file with
	// requests and to a file with a client program.
	type need struct {
		has               bool
		requests, program string
	}
	n := map[sut.Feature]need{
		sut.FeatureTransfer: {!s.Lacks(transferLeader), "transfer", "program.transfer: true"},
		sut.FeatureMaintenance: {len(s.Maintenance()) > 0,
			"maintenance", "program.maintenance"},
		sut.FeatureFraming: {s.spec.Framing.allowsDuplicates(), framingKeysToAdd, framingKeysToAdd},
		sut.FeatureTrace:   {s.spec.Trace, traceKeys, traceKeys},
		sut.FeatureLeader: {!s.Leaderless(),
			"\"status\" with \"role\" or \"leader\"", "a \"program.lacks\" that lists neither " +
				"\"status\" nor \"leader\""},
	}[f]
	switch {
	case n.has:
		return ""
	case s.spec.Program != nil:
		return n.program
	}
	return n.requests
}

// keysForMembers is [System.KeysFor] for the features of the key members, and reports whether f is
// such a feature. It names every missing key, since a file with only some of them would be
// rejected.
func (s *System) keysForMembers(f sut.Feature) (keys string, ok bool) {
	m := s.spec.Members
	changes := []string{addVoter, removeMember}
	switch f {
	case sut.FeatureMembership:
	case sut.FeatureLearners:
		changes = append(changes, addLearner, promoteLearner)
	case sut.FeatureDemotion:
		changes = append(changes, addLearner, promoteLearner, demoteVoter)
	case sut.FeatureJointChange:
		changes = []string{setMembers}
	default:
		return "", false
	}
	var parts []string
	add := func(lacking bool, part string) {
		if lacking {
			parts = append(parts, part)
		}
	}
	needsLearners, hasSet := slices.Contains(changes, addLearner), m.has(setMembers)
	if changes = slices.DeleteFunc(changes, m.has); len(changes) > 0 && !hasSet {
		add(true, s.spec.keysForChanges(changes))
	}
	add(hasSet && needsLearners && !m.Learners, "members.learners: true")
	add(m != nil && m.AddFirst && (f == sut.FeatureJointChange || hasSet && f == sut.FeatureDemotion),
		"members.add_first: false")
	add(s.Leaderless(), s.KeysFor(sut.FeatureLeader))
	if s.spec.Sharded {
		return "to describe a single Raft group", true
	}
	return strings.Join(parts, ", and "), true
}

// keysForChanges returns the keys that add membership changes to the file.
func (s *spec) keysForChanges(changes []string) string {
	instead := ""
	if changes[0] == setMembers && s.Members != nil {
		instead = " instead of the other changes"
	}
	if s.Program != nil {
		return strings.Join(changes, " and ") + " in members.functions" + instead
	}
	if slices.Contains(changes, addLearner) {
		changes = append(changes, "list.learners")
	}
	if s.Members == nil {
		changes = slices.Insert(changes, 0, "list")
		if s.Compose != nil {
			instead = ", and members.join if a new node needs other settings"
		}
	}
	last := len(changes) - 1
	if last > 0 {
		changes = []string{strings.Join(changes[:last], ", "), changes[last]}
	}
	return "members with " + strings.Join(changes, " and ") + instead
}

const framingKeysToAdd = "\"framing\" with \"repeatable\", \"lines\" or \"header_size\""

const programKeys = "a client program in place of the requests"

const traceKeys = "trace: true, and nodes that print the events of docs/TRACE.md"

// KeysForWorkload implements [sut.Described].
func (s *System) KeysForWorkload(name string, missing []sut.Ability) string {
	if s.spec.sql() != nil {
		return ""
	}
	if keys := s.spec.keysToConfine(name); keys != "" {
		return keys
	}
	whole := ""
	if wholeOperations()[name] != nil {
		whole = "workloads." + name
		if s.spec.Program != nil {
			whole = name + " in program.workloads"
		}
	}
	var keys []string
	for _, needed := range missing {
		more := s.keysForAbility(needed)
		if more == nil {
			return whole
		}
		for _, key := range more {
			if !slices.Contains(keys, key) {
				keys = append(keys, key)
			}
		}
	}
	if slices.Contains(keys, programKeys) { // a program has other keys than requests
		keys = []string{programKeys}
	}
	if whole != "" {
		return strings.Join(keys, " and ") + ", or " + whole
	}
	return strings.Join(keys, " and ")
}

// keysForAbility returns the keys that add an ability to the file, or nil if no keys do.
func (s *System) keysForAbility(needed sut.Ability) (keys []string) {
	isProgram := s.spec.Program != nil
	switch {
	case needed == sut.AbleText:
		return []string{"values: " + anyText}
	case needed == sut.AbleKV && isProgram:
		return []string{registerWorkload + " in program.workloads"}
	case needed == sut.AbleKV:
		return []string{"get", "put"}
	}
	at := slices.IndexFunc(abilities(), func(a ability) bool { return a.name == needed })
	if at < 0 {
		return nil
	}
	if !s.spec.hasKeys() {
		keys = s.keysForAbility(sut.AbleKV)
	}
	return append(keys, s.spec.keysForParts(abilities()[at])...)
}

// keysForParts returns the keys of an ability, and of what it requires, that the file lacks.
func (s *spec) keysForParts(a ability) (keys []string) {
	for _, op := range a.operations {
		switch {
		case s.has(op.name):
		case s.Program != nil:
			keys = append(keys, op.name+" in program.operations")
		case op.streams:
			keys = append(keys, programKeys)
		default:
			keys = append(keys, "operations."+op.name)
		}
	}
	if a.feature != "" && !s.has(a.feature) {
		keys = append(keys, a.feature+" in features")
		if a.feature == featureVersions && s.Program == nil {
			keys = append(keys, "templates under versions")
		}
	}
	for _, other := range abilities() {
		if slices.ContainsFunc(other.parts(), func(p string) bool {
			return slices.Contains(a.requires, p)
		}) {
			keys = append(keys, s.keysForParts(other)...)
		}
	}
	return keys
}
