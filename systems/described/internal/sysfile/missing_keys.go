package sysfile

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// keyNames has the phrases that tell users which keys to add to a file for a missing feature. They
// differ between files with requests and files with a client program.
type keyNames struct {
	transfer, maintenance, leader string
	keyValue, versions            []string
	workload                      func(name string) string
	operation                     func(op Operation) string
	changes                       func(names []string) string // names are membership changes
}

func (s *Spec) requestKeyNames() keyNames {
	return keyNames{
		transfer:    "transfer",
		maintenance: "maintenance",
		leader:      `"status" with "role" or "leader"`,
		keyValue:    []string{"get", "put"},
		versions:    []string{"templates under versions"},
		changes:     s.keysForChanges,
		workload:    func(name string) string { return "workloads." + name },
		operation: func(op Operation) string {
			if op.NeedsProgram {
				return programKeys
			}
			return "operations." + op.Name
		},
	}
}

func programKeyNames() keyNames {
	return keyNames{
		transfer:    "program.transfer: true",
		maintenance: "program.maintenance",
		leader:      `a "program.lacks" that lists neither "status" nor "leader"`,
		keyValue:    []string{registerWorkload + " in program.workloads"},
		workload:    func(name string) string { return name + " in program.workloads" },
		operation:   func(op Operation) string { return op.Name + " in program.operations" },
		changes: func(names []string) string {
			return strings.Join(names, " and ") + " in members.functions"
		},
	}
}

// KeysFor returns the keys that add a feature to the file, or "" if it has the feature.
func (s *Spec) KeysFor(f sut.Feature) string {
	switch c := &s.Client; {
	case f == sut.FeatureTransfer && !c.HasTransfer:
		return c.keys.transfer
	case f == sut.FeatureMaintenance && len(c.Maintenance) == 0:
		return c.keys.maintenance
	case f == sut.FeatureLeader && s.Leaderless():
		return c.keys.leader
	case f == sut.FeatureFraming && !s.Framing.allowsDuplicates():
		return framingKeysToAdd
	case f == sut.FeatureTrace && !s.Trace:
		return traceKeys
	}
	return s.keysForMembers(f)
}

// keysForMembers is [Spec.KeysFor] for the features of the key members; it returns "" for other
// features. It names every missing key, since a file with only some of them would be
// rejected.
func (s *Spec) keysForMembers(f sut.Feature) string {
	m := s.Members
	changes := []string{AddVoter, RemoveMember}
	switch f {
	case sut.FeatureMembership: // it needs no further changes
	case sut.FeatureLearners:
		changes = append(changes, AddLearner, PromoteLearner)
	case sut.FeatureDemotion:
		changes = append(changes, AddLearner, PromoteLearner, DemoteVoter)
	case sut.FeatureJointChange:
		changes = []string{SetMembers}
	default:
		return ""
	}
	var parts []string
	add := func(lacking bool, part string) {
		if lacking {
			parts = append(parts, part)
		}
	}
	needsLearners := slices.Contains(changes, AddLearner)
	hasSet := m.Supports(SetMembers)
	changes = slices.DeleteFunc(changes, m.Supports)
	if len(changes) > 0 && !hasSet {
		keys := s.Client.keys.changes(changes)
		if changes[0] == SetMembers && m.Changes() {
			keys += " instead of the other changes"
		}
		parts = append(parts, keys)
	}
	add(hasSet && needsLearners && !m.Learners, "members.learners: true")
	usesSet := f == sut.FeatureJointChange || hasSet && f == sut.FeatureDemotion
	add(m != nil && m.AddFirst && usesSet, "members.add_first: false")
	add(s.Leaderless(), s.KeysFor(sut.FeatureLeader))
	if s.IsSharded() {
		return "to describe a single Raft group"
	}
	return strings.Join(parts, ", and ")
}

// keysForChanges returns a phrase that names the requests which the file needs for the given
// membership changes.
func (s *Spec) keysForChanges(changes []string) string {
	suffix := ""
	if slices.Contains(changes, AddLearner) {
		changes = append(changes, "list.learners")
	}
	if s.Members == nil {
		changes = slices.Insert(changes, 0, "list")
	}
	if !s.Members.Changes() && s.Compose != nil {
		suffix = ", and members.join if a new node needs other settings"
	}
	last := len(changes) - 1
	if last > 0 {
		changes = []string{strings.Join(changes[:last], ", "), changes[last]}
	}
	return "members with " + strings.Join(changes, " and ") + suffix
}

// The phrases below tell users what to add to a system file.
const framingKeysToAdd = "\"framing\" with \"repeatable\", \"lines\" or \"header_size\""

const programKeys = "a client program in place of the requests"

const traceKeys = "trace: true, and nodes that print the events of docs/reference/TRACE.md"

// KeysForWorkload returns the keys to add so that the file can run the named workload. missing
// lists the abilities that the workload needs and the file lacks.
func (s *Spec) KeysForWorkload(name string, missing []sut.Ability) string {
	if name == api.Workload {
		const section = `the section "api"; see docs/reference/WHOLE_API.md`
		if s.Program != nil {
			return s.Client.keys.workload(name) + ", and " + section
		}
		return section
	}
	nativeKeys := ""
	if NativeOperations()[name] != nil {
		nativeKeys = s.Client.keys.workload(name)
	}
	var keys []string
	for _, needed := range missing {
		more := s.keysForCapability(needed)
		if more == nil {
			return nativeKeys
		}
		for _, key := range more {
			keys = collect.AppendUnique(keys, key)
		}
	}
	if slices.Contains(keys, programKeys) { // the other keys do not apply to a program
		keys = []string{programKeys}
	}
	if nativeKeys != "" {
		return strings.Join(keys, " and ") + ", or " + nativeKeys
	}
	return strings.Join(keys, " and ")
}

// keysForCapability returns the keys that add a capability to the file, or nil if no keys do.
func (s *Spec) keysForCapability(needed sut.Ability) (keys []string) {
	switch needed {
	case sut.AbleText:
		return []string{"values: " + anyText}
	case sut.AbleKV:
		return slices.Clone(s.Client.keys.keyValue)
	}
	at := slices.IndexFunc(Capabilities(),
		func(decl CapabilityDecl) bool { return decl.name == needed })
	if at < 0 {
		return nil
	}
	if !s.Client.keyValue {
		keys = s.keysForCapability(sut.AbleKV)
	}
	return append(keys, s.missingKeys(Capabilities()[at])...)
}

// missingKeys returns the keys that the file lacks for the capability decl, including the keys for
// the capabilities that decl requires.
func (s *Spec) missingKeys(decl CapabilityDecl) (keys []string) {
	for _, op := range decl.Operations {
		if !s.Supports(op.Name) {
			keys = append(keys, s.Client.keys.operation(op))
		}
	}
	if decl.Feature != "" && !s.Supports(decl.Feature) {
		keys = append(keys, decl.Feature+" in features")
		if decl.Feature == FeatureVersions {
			keys = append(keys, s.Client.keys.versions...)
		}
	}
	isRequired := func(part string) bool { return slices.Contains(decl.requires, part) }
	for _, other := range Capabilities() {
		if slices.ContainsFunc(other.parts(), isRequired) {
			keys = append(keys, s.missingKeys(other)...)
		}
	}
	return keys
}
