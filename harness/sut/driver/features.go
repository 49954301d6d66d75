package driver

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
)

var _ sut.Described = (*System)(nil)

// KeysFor implements [sut.Described].
func (s *System) KeysFor(f sut.Feature) string {
	m := s.spec.Members
	// need describes a feature: whether the file has it, and the keys that add it to a file with
	// requests and to a file with a client program.
	type need struct {
		has               bool
		requests, program string
	}
	n := map[sut.Feature]need{
		sut.FeatureMembership: {m != nil,
			"members with list, add and remove", "members with functions: [add, remove]"},
		sut.FeatureLearners: {m.has(addLearner) || m.has(setMembers) && m.Learners,
			"members.add_learner and members.promote, or members.set and members.learners: true",
			"add_learner and promote in members.functions, or set and members.learners: true"},
		sut.FeatureDemotion: {m.has(demoteVoter) || m.has(setMembers) && m.Learners && !m.AddFirst,
			"members.demote, or members.set without members.add_first",
			"demote in members.functions, or set without members.add_first"},
		sut.FeatureJointChange: {m.has(setMembers) && !m.AddFirst,
			"members.set, without members.add_first",
			"set in members.functions, without members.add_first"},
		sut.FeatureTransfer: {!s.Lacks(transferLeader), "transfer", "program.transfer: true"},
		sut.FeatureMaintenance: {len(s.Maintenance()) > 0,
			"maintenance", "program.maintenance"},
		sut.FeatureFraming: {s.spec.Framing.allowsDuplicates(), framingKeysToAdd, framingKeysToAdd},
		sut.FeatureTrace:   {s.spec.Trace, traceKeys, traceKeys},
		sut.FeatureLeader: {!s.Leaderless(),
			"status with role or leader", "program.lacks without status and leader"},
	}[f]
	switch {
	case n.has:
		return ""
	case s.spec.Program != nil:
		return n.program
	}
	return n.requests
}

const framingKeysToAdd = "framing with repeatable, lines or a header"

const traceKeys = "trace: true, and nodes that print the events of docs/TRACE.md"

// KeysForWorkload implements [sut.Described].
func (s *System) KeysForWorkload(name string, missing []sut.Ability) string {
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
		keys = append(keys, more...)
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
	a := abilities()[at]
	for _, op := range a.operations {
		switch {
		case isProgram:
			keys = append(keys, op.name+" in program.operations")
		case op.streams:
			return []string{"a client program for " + string(needed)}
		default:
			keys = append(keys, "operations."+op.name)
		}
	}
	if a.feature != "" {
		keys = append(keys, a.feature+" in features")
	}
	return keys
}
