package sysfile

import (
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// Client says what the clients of a system can do. It is compiled from the requests, the
// client program or the SQL settings, so that other code need not know which of them a file has.
type Client struct {
	Operations          map[string]Operation // by name, including get, put and cas
	Abilities           []sut.Ability        // without those of native workloads
	Workloads           []string             // the native workloads
	Maintenance         []string             // the names of the tasks
	HasCAS, HasTransfer bool

	// Processes says that each client is a process, and Program has its image and its executable as
	// the file names them.
	Processes bool
	Program   sut.Source
	// BuiltIn says that raftcheck supplies the operations, as for SQL, so the file cannot add any.
	BuiltIn bool
	// ReadsAreTxns says that a read promises only as much as a transaction.
	ReadsAreTxns bool
	// ReportsAccess says that a client can tell whether its node accepts writes.
	ReportsAccess bool
	// SplitsRanges says that the keys of a range may lie in different Raft groups.
	SplitsRanges bool

	declared []string // the features, and the operations beyond get, put and cas
	// keyValue is false for a store that has only native workloads, such as a queue.
	keyValue    bool
	voterStatus *StatusSpec // for the voters whose kind has no status request
	// ownStatus says that a client reports a status without a request in the file, and ownLeader that
	// this status shows the leader.
	ownStatus, ownLeader bool
	terseFollowers       bool // followers may report nothing but their role
	password             tmpl.Text
	keys                 keyNames
}

// compile fills s.Client. It runs before validation, which needs s.Client, so s may be invalid.
func (s *Spec) compile() {
	s.compileRequests()
	if s.Program != nil {
		s.compileProgram(s.Program)
	}
	c := &s.Client
	c.Abilities = s.declaredAbilities()
	c.SplitsRanges = s.splitsRanges()
	if db := s.SQL(); db != nil {
		c.Abilities = sqlclient.Capabilities()
		c.password = db.Password
		c.HasCAS, c.BuiltIn, c.ReadsAreTxns = true, true, true
		c.ReportsAccess, c.terseFollowers = true, true
	}
}

func (s *Spec) compileRequests() {
	workloads := slices.Sorted(maps.Keys(s.Workloads))
	if s.API != nil {
		workloads = append(workloads, api.Workload)
	}
	hasKeys := s.Get != nil || s.Put != nil || s.CAS != nil
	hasOtherRequests := len(s.Workloads) > 0 || s.API != nil && s.SQL() == nil
	s.Client = Client{
		Operations:  map[string]Operation{},
		Workloads:   workloads,
		Maintenance: slices.Sorted(maps.Keys(s.Maintenance)),
		HasCAS:      s.CAS != nil,
		HasTransfer: s.Transfer != nil,
		declared:    slices.AppendSeq(slices.Clone(s.Features), maps.Keys(s.Operations)),
		keyValue:    hasKeys || !hasOtherRequests,
		voterStatus: s.Status,
		keys:        s.requestKeyNames(),
	}
	basic := map[string]*OpSpec{"get": s.Get, "put": s.Put, "cas": s.CAS}
	for _, op := range slices.Concat(BasicOperations(), ExtraOperations()) {
		request, given := s.Operations[op.Name]
		if r := basic[op.Name]; r != nil {
			request, given = OperationSpec{OpSpec: *r, Version: s.Versions[op.Name]}, true
		}
		if given {
			op.Request, op.Source = &request, request.From
			s.Client.Operations[op.Name] = op
		}
	}
}

func (s *Spec) compileProgram(p *ProgramSpec) {
	s.Client = Client{
		Operations:     map[string]Operation{},
		Workloads:      p.Workloads,
		Maintenance:    p.Maintenance,
		HasCAS:         !slices.Contains(p.Lacks, "cas"),
		HasTransfer:    p.Transfer,
		declared:       slices.Concat(s.Client.declared, p.Operations),
		keyValue:       p.serves(registerWorkload),
		ownStatus:      !slices.Contains(p.Lacks, "status"),
		ownLeader:      !slices.Contains(p.Lacks, "leader"),
		terseFollowers: true,
		Processes:      true,
		Program:        sut.Source{Image: p.Image, Binary: p.Binary},
		keys:           programKeyNames(),
	}
	// The readiness probe sends get and put even to a program whose workloads have no keys.
	basic := map[string]bool{"get": true, "put": true, "cas": s.Client.HasCAS}
	for _, op := range slices.Concat(BasicOperations(), ExtraOperations()) {
		if basic[op.Name] || s.Supports(op.Name) {
			op.Source = p.From
			s.Client.Operations[op.Name] = op
		}
	}
}

func (s *Spec) declaredAbilities() (all []sut.Ability) {
	if s.Client.keyValue {
		all = append(all, sut.AbleKV)
		if s.Values == anyText {
			all = append(all, sut.AbleText)
		}
	}
	for _, decl := range Capabilities() {
		if decl.name != "" && s.Supports(decl.parts()[0]) { // a valid file has all parts or none
			all = append(all, decl.name)
		}
	}
	return all
}
