package sysfile

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// faultsNeedingSet returns the faults that cannot run because the file changes members only one at
// a time: they need the request "set", which replaces all members at once.
func (s *Spec) faultsNeedingSet() []string {
	if m := s.Members; !m.Changes() || m.Supports(SetMembers) {
		return nil
	}
	return []string{faultname.MembershipSwap, faultname.ReactiveConfigKill}
}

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

	Join JoinSpec `json:"join"`

	// A file either has the requests below, or lists in Functions the changes that its client program
	// supports.
	List       *listSpec `json:"list"`
	Add        *OpSpec   `json:"add"`
	AddLearner *OpSpec   `json:"add_learner"`
	Promote    *OpSpec   `json:"promote"`
	Demote     *OpSpec   `json:"demote"`
	Remove     *OpSpec   `json:"remove"`
	Set        *OpSpec   `json:"set"`
	Functions  []string  `json:"functions"`
}

// listSpec is the request that lists the members. Its templates print one entry for each member,
// separated by spaces: NODE, or NODE=ID with the store's own ID.
type listSpec struct {
	OpSpec
	Voters   tmpl.Text `json:"voters"`
	Learners tmpl.Text `json:"learners"`
}

// The changes, by their names in a file and in the requests to a client program.
const (
	AddVoter       = "add"
	AddLearner     = "add_learner"
	PromoteLearner = "promote"
	DemoteVoter    = "demote"
	RemoveMember   = "remove"
	SetMembers     = "set"
)

// Requests returns the requests that change the members, by name. A missing request is nil.
func (m *membersSpec) Requests() map[string]*OpSpec {
	return map[string]*OpSpec{
		AddVoter: m.Add, AddLearner: m.AddLearner, PromoteLearner: m.Promote, RemoveMember: m.Remove,
		DemoteVoter: m.Demote, SetMembers: m.Set,
	}
}

// Supports reports whether the file supports the named change, by a request or through its client
// program. m may be nil.
func (m *membersSpec) Supports(change string) bool {
	return m != nil && (m.Requests()[change] != nil || slices.Contains(m.Functions, change))
}

// Changes reports whether the file can change the members, and not only list them. m may be nil.
func (m *membersSpec) Changes() bool {
	return slices.ContainsFunc([]string{AddVoter, AddLearner, RemoveMember, SetMembers}, m.Supports)
}

// validateMembers checks the key members.
func (s *Spec) validateMembers(errs *Errors) {
	m := s.Members
	if m == nil {
		return
	}
	at := m.From.At
	hasSingleChanges := m.Supports(AddVoter) || m.Supports(RemoveMember) || m.Supports(AddLearner)
	lacksOne := !m.Supports(AddVoter) || !m.Supports(RemoveMember)
	errs.AddIf(hasSingleChanges && lacksOne && !m.Supports(SetMembers), m.From,
		"want either the keys \"add\" and \"remove\", or the key \"set\"")
	errs.AddIf(m.Supports(SetMembers) && hasSingleChanges, m.From,
		"\"set\" handles all membership changes: delete the keys \"add\", \"add_learner\", "+
			"\"promote\" and \"remove\"")
	errs.AddIf(m.Supports(AddLearner) != m.Supports(PromoteLearner), m.From,
		"want both \"add_learner\" and \"promote\", or neither")
	errs.AddIf(m.Supports(DemoteVoter) && !m.Supports(AddLearner), m.From,
		"\"demote\" requires \"add_learner\" and \"promote\"")
	errs.AddIf(m.Learners && !m.Supports(SetMembers), at("learners"),
		`this key requires the key "set"; without that key, use "add_learner" and "promote"`)
	errs.AddIf(s.Leaderless(), m.From, "membership changes go to the leader: \"status\" needs the "+
		"key \"role\" or \"leader\"")
	s.validateNode(errs, m.Join.Node(), at("join"))
	s.validateTemplates(errs, tmpl.NodeData{}, m.Join.MoreArgs...)
	errs.AddIf(s.IsSharded(), m.From,
		"raftcheck cannot change the members of several Raft groups yet; leave out members")
	functions := []string{
		AddVoter, AddLearner, PromoteLearner, DemoteVoter, RemoveMember, SetMembers,
	}
	for i, f := range m.Functions {
		errs.AddIf(!slices.Contains(functions, f), at("functions").List()[i], "%q: want %s", f,
			strings.Join(functions, ", "))
	}
	const noRequests = "requests cannot be combined with a client program: list the program's " +
		"membership changes under \"functions\""
	for name, op := range m.Requests() {
		errs.AddIf(op != nil && s.Program != nil, at(name), noRequests)
		s.validateChange(errs, op)
	}
	if s.Program != nil {
		errs.AddIf(m.List != nil, at("list"), noRequests)
		return
	}
	errs.AddIf(m.Functions != nil, at("functions"), "this key requires a client program")
	errs.AddIf(m.List == nil, m.From, "want the key \"list\" with a request that lists the members")
	if l := m.List; l != nil {
		s.validateRequest(errs, &l.OpSpec)
		errs.AddIf(l.Voters.Template == nil, l.From, "want the key \"voters\" with a template for the "+
			"voting members")
		errs.AddIf(m.Supports(AddLearner) && l.Learners.Template == nil, l.From,
			"want the key \"learners\" with a template for the members that do not vote")
		s.validateTemplates(errs, tmpl.ResponseData{}, l.Voters, l.Learners)
	}
}

// JoinSpec says how the command of a joining node differs from the command of an initial node.
type JoinSpec struct {
	Entrypoint []tmpl.Text          `json:"entrypoint"`
	Args       []tmpl.Text          `json:"args"`
	MoreArgs   []tmpl.Text          `json:"more_args"` // follow the other arguments
	Env        map[string]tmpl.Text `json:"env"`
	Files      map[string]tmpl.Text `json:"files"`
}

// Node returns the settings that override those of the node's kind.
func (j JoinSpec) Node() NodeSpec {
	return NodeSpec{Entrypoint: j.Entrypoint, Args: j.Args, Env: j.Env, Files: j.Files}
}

// TransferUsesMember reports whether the request "transfer" needs the list of the members, because
// it uses .Member or .MemberID.
func (s *Spec) TransferUsesMember() bool {
	return s.Members != nil && (mentions(s.Transfer.From, ".Member") ||
		mentions(s.From.At("headers"), ".Member"))
}
