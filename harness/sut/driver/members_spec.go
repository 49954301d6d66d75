package driver

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/document"
)

// memberKeys holds the keys of a file for membership changes.
type memberKeys struct {
	Members *membersSpec `json:"members"`
}

// membersSpec describes how the members are listed and changed.
type membersSpec struct {
	From document.Value

	AddFirst bool `json:"add_first"` // see [sut.Joining]
	Wipe     bool `json:"wipe"`      // see [sut.Joining]
	Learners bool `json:"learners"`  // set can also set the learners

	Join joinSpec `json:"join"`

	// A file has either the requests, or the functions of its client program.
	List       *listSpec `json:"list"`
	Add        *opSpec   `json:"add"`
	AddLearner *opSpec   `json:"add_learner"`
	Promote    *opSpec   `json:"promote"`
	Demote     *opSpec   `json:"demote"`
	Remove     *opSpec   `json:"remove"`
	Set        *opSpec   `json:"set"`
	Functions  []string  `json:"functions"`
}

// listSpec is the request for the members. Its templates print a word for each member, see
// [System.parseMember].
type listSpec struct {
	opSpec
	Voters   text `json:"voters"`
	Learners text `json:"learners"`
}

// The changes, by their names in a file and in the requests to a client program.
const (
	addVoter       = "add"
	addLearner     = "add_learner"
	promoteLearner = "promote"
	demoteVoter    = "demote"
	removeMember   = "remove"
	setMembers     = "set"
	transferLeader = "transfer"
)

// joining is the template data for the command of a node.
type joining struct {
	// Joining says that the node joins a running cluster.
	Joining bool
	// Members are the members that the node joins; all nodes if the node does not join.
	Members []node
}

// memberChange is the template data for a membership change.
type memberChange struct {
	// Member is the node that is added, promoted, demoted or removed, or that becomes the leader.
	Member node
	// MemberID is the ID that the list of the members gives to Member.
	MemberID string
	// Voters and Learners are the members after the change.
	Voters, Learners []node
}

// requests returns the requests that change the members, by name. A missing request is nil.
func (m *membersSpec) requests() map[string]*opSpec {
	return map[string]*opSpec{
		addVoter: m.Add, addLearner: m.AddLearner, promoteLearner: m.Promote, removeMember: m.Remove,
		demoteVoter: m.Demote, setMembers: m.Set,
	}
}

// has reports whether a request or the client program makes a change. m may be nil.
func (m *membersSpec) has(change string) bool {
	return m != nil && (m.requests()[change] != nil || slices.Contains(m.Functions, change))
}

// validateMembers checks the key members.
func (s *spec) validateMembers(wrong *mistakes) {
	m := s.Members
	if m == nil {
		return
	}
	at, single := m.From.At, m.has(addVoter) || m.has(removeMember) || m.has(addLearner)
	wrong.add(!m.has(setMembers) && (!m.has(addVoter) || !m.has(removeMember)), m.From,
		"want either the keys \"add\" and \"remove\", or the key \"set\"")
	wrong.add(m.has(setMembers) && single, m.From,
		"\"set\" handles all membership changes: delete the keys \"add\", \"add_learner\", "+
			"\"promote\" and \"remove\"")
	wrong.add(m.has(addLearner) != m.has(promoteLearner), m.From, "want both \"add_learner\" and "+
		"\"promote\", or neither")
	wrong.add(m.has(demoteVoter) && !m.has(addLearner), m.From,
		"\"demote\" requires \"add_learner\" and \"promote\"")
	wrong.add(m.Learners && !m.has(setMembers), at("learners"),
		`this key requires the key "set"; without that key, use "add_learner" and "promote"`)
	wrong.add(s.leaderless(), m.From, "membership changes go to the leader: \"status\" needs the "+
		"key \"role\" or \"leader\"")
	s.validateNode(wrong, m.Join.node(), at("join"))
	s.validateTemplates(wrong, place{}, m.Join.MoreArgs...)
	wrong.add(s.Sharded, m.From, "raftcheck cannot change the members of several Raft groups yet; "+
		"leave out members")
	functions := []string{
		addVoter, addLearner, promoteLearner, demoteVoter, removeMember, setMembers,
	}
	for i, f := range m.Functions {
		wrong.add(!slices.Contains(functions, f), at("functions").List()[i], "%q: want %s", f,
			strings.Join(functions, ", "))
	}
	const noRequests = "requests cannot be combined with a client program: list the program's " +
		"membership changes under \"functions\""
	for name, op := range m.requests() {
		wrong.add(op != nil && s.Program != nil, at(name), noRequests)
		s.validateChange(wrong, op)
	}
	if s.Program != nil {
		wrong.add(m.List != nil, at("list"), noRequests)
		return
	}
	wrong.add(m.Functions != nil, at("functions"), "this key requires a client program")
	wrong.add(m.List == nil, m.From, "want the key \"list\" with a request that lists the members")
	if l := m.List; l != nil {
		s.validateRequest(wrong, &l.opSpec)
		wrong.add(l.Voters.Template == nil, l.From, "want the key \"voters\" with a template for the "+
			"voting members")
		wrong.add(m.has(addLearner) && l.Learners.Template == nil, l.From,
			"want the key \"learners\" with a template for the members that do not vote")
		s.validateTemplates(wrong, answer{}, l.Voters, l.Learners)
	}
}
