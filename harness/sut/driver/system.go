// Package driver is the adapter for systems that are described by a file: how to start them, and
// how to talk to them with HTTP, gRPC or RESP requests from templates, or through a program that
// speaks JSON lines. docs/SYSTEM_FILES.md describes the format.
//
// This package is a part of raftcheck itself. Its exported names are kept for compatibility, and
// new programs should not use them.
package driver

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
	"github.com/raftcheck/raftcheck/internal/deploy"
	"github.com/raftcheck/raftcheck/internal/suggest"
	"github.com/raftcheck/raftcheck/internal/topology"
)

// System is a system described by a file. Use [New] to make one.
type System struct {
	spec    *spec
	dir     string // the directory of the file
	options map[string]string
	// founders is the number of nodes with which the cluster starts; 0 for all nodes.
	founders   int
	files      map[string]string // see [System.Files]
	schema     *transport.Schema
	ca         *x509.CertPool  // nil without TLS
	deployment *deploy.Cluster // nil without a Compose file, and in the process of the clients
	aliases    [][]string      // see [sut.Ref.Aliases]

	answered atomic.Bool // a client program has answered once

	mu            sync.Mutex                  // guards the fields below
	nodes         []sut.Node                  // all nodes, after a call of Acquaint
	ready         map[sut.NodeID]bool         // nodes that returned the value of the probe
	reported      map[sut.NodeID]bool         // nodes whose status has been returned
	statusClients map[sut.NodeID]*programConn // programs that report the status
	// busy holds, by node, the programs whose client has closed while they were working on a request.
	busy         map[string][]*process
	lastAnswer   map[string]time.Time // when each node last answered a client program
	startTime    time.Duration        // how long a client program takes to start
	nextReplaced time.Time            // when the next program may be replaced
	begun        bool                 // the cluster was initialised
	setup        setupState           // how far the initialisation has come
	leads        sut.Status           // the status of the last node that reported being the leader
}

// New returns the system of ref, whose Spec is the text of the file and whose Name is its path:
// relative paths in the file start there. Errors say what is wrong with the file or the options.
func New(ref sut.Ref) (*System, error) {
	spec, err := parse(ref.Name, ref.Spec)
	if err != nil {
		return nil, err
	}
	s := &System{
		founders: ref.Nodes, aliases: ref.Aliases,
		spec: spec, dir: filepath.Dir(ref.Name), options: maps.Clone(spec.Options),
		ready: map[sut.NodeID]bool{}, statusClients: map[sut.NodeID]*programConn{},
		reported: map[sut.NodeID]bool{},
		busy:     map[string][]*process{}, lastAnswer: map[string]time.Time{},
	}
	if err := spec.checkOptions(ref.Options); err != nil {
		return nil, err
	}
	maps.Copy(s.options, ref.Options)
	if _, err := spec.maxValueBytes(s.options); err != nil {
		return nil, spec.From.At("max_value_bytes").Wrong(err)
	}
	if err := s.loadFiles(ref.Files); err != nil {
		return nil, err
	}
	example := sut.Node{ID: "n1"}
	if _, err := s.command(example, []sut.Node{example}); err != nil {
		return nil, err
	}
	if err := s.checkJoining(); err != nil {
		return nil, err
	}
	return s, nil
}

// checkOptions returns an error if the system does not have one of the options.
func (s *spec) checkOptions(options map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if _, known := s.Options[name]; !known {
			return fmt.Errorf("the system %s has no option %q%s", s.Name, name,
				suggest.Name(name, slices.Sorted(maps.Keys(s.Options))))
		}
	}
	return nil
}

// ClientsAreProcesses reports whether each client is a process of the file's program.
func (s *System) ClientsAreProcesses() bool { return s.spec.Program != nil }

// Quick implements [sut.Quick].
func (s *System) Quick() map[string]string { return s.spec.Quick }

// MaxNodes implements [sut.Bounded].
func (s *System) MaxNodes() int { return s.spec.MaxNodes }

// Name implements [sut.System].
func (s *System) Name() string { return s.spec.Name }

// Source implements [sut.Sourced].
func (s *System) Source() sut.Source {
	return sut.Source{
		Image: s.spec.Image, Binary: s.resolve(s.spec.Binary), Dockerfile: s.resolve(s.spec.Dockerfile),
	}
}

// Program returns the image or the static executable that the client driver needs for its clients;
// the result is empty if the clients send requests.
func (s *System) Program() sut.Source {
	if s.spec.Program == nil {
		return sut.Source{}
	}
	return sut.Source{Image: s.spec.Program.Image, Binary: s.resolve(s.spec.Program.Binary)}
}

func (s *System) resolve(path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(s.dir, path)
}

// ElectionTimeout implements [sut.Timing].
func (s *System) ElectionTimeout() time.Duration {
	return cmp.Or(s.spec.ElectionTimeout, defaultElection)
}

// defaultElection is an upper bound for the election timeout in the Raft paper and in most systems.
const defaultElection = time.Second

// Leaderless implements [sut.Leaderless].
func (s *System) Leaderless() bool { return s.spec.leaderless() }

func (s *spec) leaderless() bool {
	if p := s.Program; p != nil {
		return slices.Contains(p.Lacks, "status") || slices.Contains(p.Lacks, "leader")
	}
	return s.Status == nil || s.Status.Leader.Template == nil && s.Status.Role.Template == nil
}

func (s *System) lacksStatus() bool { return slices.Contains(s.spec.Program.Lacks, "status") }

// Traced implements [sut.Traced].
func (s *System) Traced() bool { return s.spec.Trace }

// Lacks implements [sut.Limited].
func (s *System) Lacks(function string) bool {
	switch function {
	case "transfer":
		return s.spec.Transfer == nil && (s.spec.Program == nil || !s.spec.Program.Transfer)
	case "cas":
	default:
		return false
	}
	if s.spec.Program != nil {
		return slices.Contains(s.spec.Program.Lacks, "cas")
	}
	return s.spec.CAS == nil
}

// Serves implements [sut.Serving].
func (s *System) Serves() string { return s.spec.Serves }

// Acquaint implements [sut.Acquainted].
func (s *System) Acquaint(nodes []sut.Node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nodes = slices.Clone(nodes)
}

// placeOf returns the template data for a client of n.
func (s *System) placeOf(n sut.Node) place {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.nodes, n) {
		return s.place(n, s.nodes)
	}
	return s.place(n, []sut.Node{n}) // Acquaint was not called
}

// Maintenance implements [sut.Maintained].
func (s *System) Maintenance() []string {
	if s.spec.Program != nil {
		return s.spec.Program.Maintenance
	}
	return slices.Sorted(maps.Keys(s.spec.Maintenance))
}

// Maintain implements [sut.Maintained]. It also carries out the tasks of a [Fault].
func (s *System) Maintain(ctx context.Context, n sut.Node, work string) error {
	if a := s.spec.actions()[work]; a != nil {
		return s.act(ctx, n, a)
	}
	if s.spec.Program != nil {
		return s.askProgram(ctx, n, request{Function: "maintain", Task: work})
	}
	c := s.requestConn(n)
	defer c.Close()
	_, _, err := c.do(ctx, s.spec.Maintenance[work], question{})
	return err
}

// Transfer implements [sut.Transferring].
func (s *System) Transfer(ctx context.Context, n, to sut.Node) error {
	if s.Lacks(transferLeader) {
		return s.unsupported("has no transfer")
	}
	if s.spec.Program == nil && s.spec.Members != nil {
		return s.transferToMember(ctx, n, to)
	}
	if s.spec.Program != nil {
		return s.askProgram(ctx, n, request{Function: "transfer", To: to})
	}
	c := s.requestConn(n)
	defer c.Close()
	_, _, err := c.do(ctx, s.spec.Transfer, question{To: s.placeOf(to).Node})
	return err
}

// Command implements [sut.System].
func (s *System) Command(self sut.Node, all []sut.Node) sut.Command {
	c, err := s.command(self, all)
	if err != nil { // New checks the templates, so this cannot happen
		c.Args = []string{"the template of the command: " + err.Error()}
	}
	return c
}

func (s *System) command(self sut.Node, all []sut.Node) (sut.Command, error) {
	return s.commandAt(s.place(self, all))
}

func (s *System) commandAt(at place) (c sut.Command, err error) {
	node := s.spec.Node
	c = sut.Command{DataDir: node.Data, WorkDir: node.WorkDir, User: node.User,
		Writable: node.Writable, Unconfined: node.Unconfined}
	var bad [4]error
	c.Entrypoint, bad[0] = fillAll(node.Entrypoint, at)
	c.Args, bad[1] = fillAll(node.Args, at)
	c.Env, bad[2] = fillMap(node.Env, at)
	if len(node.Files) > 0 {
		c.Files, bad[3] = fillMap(node.Files, at)
	}
	return c, errors.Join(bad[:]...)
}

func (s *System) place(self sut.Node, all []sut.Node) place {
	at := place{Node: s.spec.nodeOf(self, all), Options: s.options}
	for _, n := range all {
		at.Nodes = append(at.Nodes, s.spec.nodeOf(n, all))
	}
	at.Members = at.Nodes
	return at
}

// Dial implements [sut.System]. The first operation connects, or starts the program.
func (s *System) Dial(_ context.Context, n sut.Node) (sut.Conn, error) {
	if s.spec.Program != nil {
		return s.programClient(s.program(n)), nil
	}
	return s.requestClient(n), nil
}

// Status implements [sut.System]. A node without a status is ready once it returns a probe value
// that was written before.
func (s *System) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	var st sut.Status
	var request string
	ctx = withLastRequest(ctx, &request)
	err := s.initialise(ctx, n)
	switch {
	case err != nil:
	case s.spec.Program != nil && !s.lacksStatus():
		st, err = s.statusClient(n).status(ctx)
	case s.spec.Program == nil && s.spec.Status != nil:
		c := s.requestConn(n)
		defer c.Close()
		st, err = c.status(ctx)
	default:
		err = s.probe(ctx, n)
	}
	if err != nil {
		return sut.Status{}, s.statusError(n, request, err)
	}
	st.ID = n.ID
	return s.complete(st), nil
}

// complete fills in fields of a status that follow from other fields. A node that only reports that
// it does not lead follows the node that last reported being the leader.
func (s *System) complete(st sut.Status) sut.Status {
	if s.spec.reportsOnlyRole() {
		st.Role = cmp.Or(strings.ToLower(st.Role), topology.Follower)
	}
	st.Role = cmp.Or(st.Role, topology.RoleOf(st.ID, st.Leader))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reported[st.ID] = true
	switch {
	case topology.Leads(st.Role):
		st.Leader = cmp.Or(st.Leader, st.ID)
		s.leads = st
	case st.ID == s.leads.ID:
		s.leads = sut.Status{} // the leader has stepped down
	case st.Term != 0 && s.leads.Term != 0 && st.Term != s.leads.Term:
		// The leader of one term says nothing about the leader of another term.
	case st.Role == topology.Follower && st.Leader == "" && s.spec.followersReportOnlyRole(),
		st.Role != topology.Candidate && s.spec.reportsOnlyRole():
		st.Leader, st.Term = s.leads.Leader, cmp.Or(st.Term, s.leads.Term)
	}
	return st
}

// reportsOnlyRole reports whether the status request gives the role of a node, but not the leader.
func (s *spec) reportsOnlyRole() bool {
	return s.Status != nil && s.Status.Leader.Template == nil && s.Status.Role.Template != nil
}

// probeKey is written once, before the clients start, if nodes do not report their status.
const probeKey = "raftcheck_ready"

// probe reads the probe key, and writes it if the node has never returned it.
func (s *System) probe(ctx context.Context, n sut.Node) error {
	var kv sut.KV
	if s.spec.Program != nil {
		kv = s.programClient(s.statusClient(n))
	} else {
		kv = s.requestClient(n)
		defer kv.Close()
	}
	v, err := kv.Get(ctx, probeKey)
	if err != nil {
		return s.allowRefusal(err)
	}
	s.mu.Lock()
	if v.Present {
		s.ready[n.ID] = true
	}
	ready := s.ready[n.ID]
	s.mu.Unlock()
	if ready {
		return nil
	}
	if err := kv.Put(ctx, probeKey, "1"); err != nil {
		return err
	}
	return errors.New("it does not return the probe value yet")
}

// allowRefusal ignores a refused read if only the leader serves clients and another node is ready.
func (s *System) allowRefusal(err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, unanswered := errors.AsType[unprepared](err)
	if _, unreachable := errors.AsType[*net.OpError](err); unreachable || unanswered ||
		s.spec.Serves != onlyLeader || !sut.Definite(err) || sut.IsOwn(err) || len(s.ready) == 0 {
		return err
	}
	return nil
}

// statusClient returns the program that reports the status of n. The program keeps running between
// calls.
func (s *System) statusClient(n sut.Node) *programConn {
	fresh := s.program(n)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.statusClients[n.ID] == nil {
		s.statusClients[n.ID] = fresh
	}
	return s.statusClients[n.ID]
}
