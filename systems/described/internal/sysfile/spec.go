// Package sysfile parses and validates system files, and compiles what their clients can do into a
// [Client]. It sends no request and starts no process.
package sysfile

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// Spec is a decoded system file; docs/reference/SYSTEM_FILES.md describes each key. Here and in the
// nested types, the field From holds the source of the value, which gives errors their position.
// The names of the nested types appear in schemas/system.json.
type Spec struct {
	From        yamldoc.Value
	Client      Client `json:"-"`
	credentials credentials

	Name string `json:"name"`
	// At most one of these fields names the program of the nodes.
	Image      string `json:"image"`
	Binary     string `json:"binary"`
	Dockerfile string `json:"dockerfile"`

	Compose *ComposeSpec `json:"compose"`
	Attach  *attachSpec  `json:"attach"`

	optionSpec
	Secret          []string          `json:"secret"` // options whose values are not shown
	Quick           map[string]string `json:"quick"`  // values of options, for short runs
	Node            NodeSpec          `json:"node"`
	Network         string            `json:"network"` // "closed" or "open"
	ElectionTimeout time.Duration     `json:"election_timeout"`
	MaxNodes        int               `json:"max_nodes"` // 0 for any number
	Trace           bool              `json:"trace"`     // nodes write a trace
	Serves          string            `json:"serves"`    // "leader" or "all"
	Values          string            `json:"values"`    // "text" or "numbers", see [sut.AbleText]

	transportKeys

	// Clients use requests, a program, or SQL.
	Ports   []uint16    `json:"port"`    // one for all nodes, or one for each
	Headers Headers     `json:"headers"` // the headers of all requests
	Init    []*InitSpec `json:"init"`    // the steps that form the cluster
	Get     *OpSpec     `json:"get"`
	Put     *OpSpec     `json:"put"`
	CAS     *OpSpec     `json:"cas"`
	Status  *StatusSpec `json:"status"`
	// Maintenance holds the requests for maintenance tasks, by name.
	Maintenance map[string]*OpSpec `json:"maintenance"`
	Transfer    *OpSpec            `json:"transfer"` // hands leadership over to the node .To
	Errors      []Rule             `json:"errors"`   // applied after the rules of each operation
	Program     *ProgramSpec       `json:"program"`
	API         *APISpec           `json:"api"`

	sqlKeys
	kindKeys
	memberKeys
	framingKeys
	faultKeys
	capabilityKeys
	variantSpec
	logSpec
	promiseSpec
}

// NodeSpec says how a node is started; see [sut.Command].
type NodeSpec struct {
	Entrypoint []tmpl.Text          `json:"entrypoint"`
	Args       []tmpl.Text          `json:"args"`
	FirstArgs  []tmpl.Text          `json:"first_args"`
	Env        map[string]tmpl.Text `json:"env"`
	Data       []tmpl.Text          `json:"data"` // one for all nodes, or one for each
	WorkDir    string               `json:"workdir"`
	User       string               `json:"user"`
	Files      map[string]tmpl.Text `json:"files"`
	Writable   []string             `json:"writable"`
	Unconfined *bool                `json:"unconfined"`
}

// OpSpec describes a request, and in Answers the rules that classify its responses. Exactly one of
// Path, GRPC, RESP and SQL is set, and selects the protocol.
type OpSpec struct {
	From    yamldoc.Value
	Method  string    `json:"method"`
	Path    tmpl.Text `json:"path"`
	Type    string    `json:"type"`
	Headers Headers   `json:"headers"` // override the headers of all requests
	Body    tmpl.Text `json:"body"`
	Answers []Rule    `json:"answers"`
	Value   tmpl.Text `json:"value"` // the result of a get, or the value that a cas found

	GRPC      string      `json:"grpc"`      // the name of a method; Body is its message in JSON
	RESP      []tmpl.Text `json:"resp"`      // a command and its arguments
	SQL       tmpl.Text   `json:"sql"`       // a statement
	Ports     []uint16    `json:"port"`      // overrides the ports of the file
	Plaintext bool        `json:"plaintext"` // the request does not use the file's TLS

	// Before lists the requests that are sent first.
	Before []*OpSpec `json:"before"`
	// Keep names values of an ok response, which later requests find in .Kept.
	Keep map[string]tmpl.Text `json:"keep"`
	// Prepares says that this request in Before has no effect by itself, like a read.
	Prepares bool `json:"prepares"`

	// HasUsualAnswers says that [UsualAnswer] applies if no rule of the file matches.
	HasUsualAnswers bool `json:"-"`
	// Polling is the key "poll" of a write in the section "api", or nil.
	Polling *PollSpec `json:"-"`
}

// Headers are the headers of requests. A header whose template gives "" is not sent.
type Headers map[string]tmpl.Text

// StatusSpec is the status request, with templates that extract the fields of [sut.Status].
type StatusSpec struct {
	OpSpec
	Leader  tmpl.Text `json:"leader"`
	Term    tmpl.Text `json:"term"`
	Role    tmpl.Text `json:"role"`
	Commit  tmpl.Text `json:"commit"`
	Applied tmpl.Text `json:"applied"`
	Digest  tmpl.Text `json:"digest"`
	Members tmpl.Text `json:"members"`
	Version tmpl.Text `json:"version"`
}

// ProgramSpec describes a client program: a process that carries out operations, and talks to
// raftcheck in JSON lines.
type ProgramSpec struct {
	From    yamldoc.Value
	Image   string      `json:"image"`
	Binary  string      `json:"binary"`
	Command []tmpl.Text `json:"command"`
	// Workloads lists the workloads whose operations the program carries out. If it is empty, the
	// program serves only the register workload.
	Workloads []string `json:"workloads"`
	// Lacks lists functions that the program does not have: "cas", "status", or "leader" if its status
	// does not name the leader.
	Lacks []string `json:"lacks"`
	// Operations lists the operations that the program has besides get, put and cas.
	Operations []string `json:"operations"`
	// Maintenance lists the tasks that the program can run on its node, and Transfer says that the
	// program can transfer leadership.
	Maintenance []string `json:"maintenance"`
	Transfer    bool     `json:"transfer"`
	// LeaderHint says that an error of the program may name the leader.
	LeaderHint bool `json:"leader_hint"`
}

// registerWorkload is the workload that a program serves with get, put and cas.
const registerWorkload = "register"

// serves reports whether the program carries out the operations of a workload.
func (p *ProgramSpec) serves(workload string) bool {
	return slices.Contains(p.Workloads, workload) ||
		len(p.Workloads) == 0 && workload == registerWorkload
}

// Rule gives the meaning of some responses. A rule matches a response if the response has one of
// the statuses and When holds; an unset field matches every response. The first rule that matches
// applies.
type Rule struct {
	From   yamldoc.Value
	Status []int          `json:"status"`
	When   tmpl.Predicate `json:"when"`
	Is     Meaning        `json:"is"`
	// Redirect gives the node at which a failed operation is tried again.
	Redirect tmpl.Text `json:"redirect"`
}

// Meaning classifies a response by what it says about the operation.
type Meaning string

// The meanings that rules can give to responses.
const (
	MeansOK       Meaning = "ok"
	MeansAbsent   Meaning = "absent"   // the key of a get does not exist
	MeansMismatch Meaning = "other"    // a cas found another value
	MeansFollower Meaning = "follower" // the node is not the leader, as a response to status
	MeansFail     Meaning = "fail"     // the operation certainly did not happen
	MeansUnknown  Meaning = "unknown"  // it may have happened; also if no rule matches
)

// Parse parses the file of a system. The error lists everything that is wrong with it.
func Parse(name, raw string) (*Spec, error) {
	doc, err := yamldoc.Parse(name, raw)
	if err != nil {
		return nil, err
	}
	if doc.At("services").IsMap() {
		return nil, fmt.Errorf("%s is a Compose file, not a system file; run `raftcheck init` with "+
			"this file to print a system file that refers to it", name)
	}
	var s Spec
	if err := doc.Decode(&s); err != nil {
		return nil, err
	}
	if s.Name == "" { // saved runs and regression files keep the base name of the file
		s.Name = strings.TrimSuffix(filepath.Base(name), filepath.Ext(name))
	}
	s.setDefaults()
	s.setSQLDefaults()
	s.ElectionTimeout = cmp.Or(s.ElectionTimeout, defaultElectionTimeout)
	s.compile()
	if err := s.validate(); err != nil {
		return &s, err
	}
	s.addBalancerKinds()
	return &s, nil
}

// OnlyLeader is the value of the key "serves" if only the leader serves clients.
const OnlyLeader = "leader"

// anyText is the value of the key "values" if the system keeps any text as written.
const anyText = "text"

// MeaningOfError returns the meaning of a request that ended with err.
func MeaningOfError(err error) Meaning {
	switch {
	case err == nil:
		return MeansOK
	case sut.Definite(err):
		return MeansFail
	}
	return MeansUnknown
}

// defaultElectionTimeout is an upper bound for the election timeout in the Raft paper and in most
// systems.
const defaultElectionTimeout = time.Second
