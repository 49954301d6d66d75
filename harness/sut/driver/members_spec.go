package driver

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// memberKeys holds the keys of a file for membership changes.
type memberKeys struct {
	Members *membersSpec `json:"members"`
}

// membersSpec describes how the members are listed and changed.
type membersSpec struct {
	From yamldoc.Value

	AddFirst bool `json:"add_first"` // see [sut.Joining]
	Wipe     bool `json:"wipe"`      // see [sut.Joining]
	Learners bool `json:"learners"`  // the request "set" also accepts learners

	Join joinSpec `json:"join"`

	// A file either has the requests below, or lists in Functions the changes that its client program
	// supports.
	List       *listSpec `json:"list"`
	Add        *opSpec   `json:"add"`
	AddLearner *opSpec   `json:"add_learner"`
	Promote    *opSpec   `json:"promote"`
	Demote     *opSpec   `json:"demote"`
	Remove     *opSpec   `json:"remove"`
	Set        *opSpec   `json:"set"`
	Functions  []string  `json:"functions"`
}

// listSpec is the request that lists the members. Its templates print one entry for each member,
// separated by spaces; see [System.parseMember].
type listSpec struct {
	opSpec
	Voters   fileTemplate `json:"voters"`
	Learners fileTemplate `json:"learners"`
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

// joinData is the part of [nodeData] that tells a node's command whether the node joins a cluster.
type joinData struct {
	// Joining says that the node joins a running cluster.
	Joining bool
	// Members are the members that the node joins; all nodes if the node does not join.
	Members []node
}

// memberChange is the template data for a membership change.
type memberChange struct {
	// Member is the node that is added, promoted, demoted or removed, or that becomes the leader.
	Member node
	// MemberID is the store's own ID for Member, taken from the member list.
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

// supports reports whether the file supports the named change, by a request or through its client
// program. m may be nil.
func (m *membersSpec) supports(change string) bool {
	return m != nil && (m.requests()[change] != nil || slices.Contains(m.Functions, change))
}

// validateMembers checks the key members.
func (s *spec) validateMembers(errs *validationErrors) {
	m := s.Members
	if m == nil {
		return
	}
	at := m.From.At
	hasSingleChanges := m.supports(addVoter) || m.supports(removeMember) || m.supports(addLearner)
	errs.addIf(!m.supports(setMembers) && (!m.supports(addVoter) || !m.supports(removeMember)), m.From,
		"want either the keys \"add\" and \"remove\", or the key \"set\"")
	errs.addIf(m.supports(setMembers) && hasSingleChanges, m.From,
		"\"set\" handles all membership changes: delete the keys \"add\", \"add_learner\", "+
			"\"promote\" and \"remove\"")
	errs.addIf(m.supports(addLearner) != m.supports(promoteLearner), m.From,
		"want both \"add_learner\" and \"promote\", or neither")
	errs.addIf(m.supports(demoteVoter) && !m.supports(addLearner), m.From,
		"\"demote\" requires \"add_learner\" and \"promote\"")
	errs.addIf(m.Learners && !m.supports(setMembers), at("learners"),
		`this key requires the key "set"; without that key, use "add_learner" and "promote"`)
	errs.addIf(s.leaderless(), m.From, "membership changes go to the leader: \"status\" needs the "+
		"key \"role\" or \"leader\"")
	s.validateNode(errs, m.Join.node(), at("join"))
	s.validateTemplates(errs, nodeData{}, m.Join.MoreArgs...)
	errs.addIf(s.Sharded, m.From, "raftcheck cannot change the members of several Raft groups yet; "+
		"leave out members")
	functions := []string{
		addVoter, addLearner, promoteLearner, demoteVoter, removeMember, setMembers,
	}
	for i, f := range m.Functions {
		errs.addIf(!slices.Contains(functions, f), at("functions").List()[i], "%q: want %s", f,
			strings.Join(functions, ", "))
	}
	const noRequests = "requests cannot be combined with a client program: list the program's " +
		"membership changes under \"functions\""
	for name, op := range m.requests() {
		errs.addIf(op != nil && s.Program != nil, at(name), noRequests)
		s.validateChange(errs, op)
	}
	if s.Program != nil {
		errs.addIf(m.List != nil, at("list"), noRequests)
		return
	}
	errs.addIf(m.Functions != nil, at("functions"), "this key requires a client program")
	errs.addIf(m.List == nil, m.From, "want the key \"list\" with a request that lists the members")
	if l := m.List; l != nil {
		s.validateRequest(errs, &l.opSpec)
		errs.addIf(l.Voters.Template == nil, l.From, "want the key \"voters\" with a template for the "+
			"voting members")
		errs.addIf(m.supports(addLearner) && l.Learners.Template == nil, l.From,
			"want the key \"learners\" with a template for the members that do not vote")
		s.validateTemplates(errs, responseData{}, l.Voters, l.Learners)
	}
}
