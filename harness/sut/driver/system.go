// Package driver is the adapter for systems that are described by a file: how to start them, and
// how to talk to them with HTTP, gRPC or RESP requests from templates, with SQL, or through a
// program that speaks JSON lines. docs/SYSTEM_FILES.md describes the format.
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
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sqlclient"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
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
	ca         *x509.CertPool  // nil without tls.ca
	deployment *deploy.Cluster // nil without a Compose file, and in the process of the clients
	aliases    [][]string      // see [sut.Ref.Aliases]
	hosts      []string        // see [sut.Ref.Hosts]
	counts     []int           // the nodes of each kind; 0 if the settings choose the number
	db         database        // used only by SQL clients

	running *attachspec.Cluster // nil if raftcheck starts the nodes
	ref     sut.Ref             // the argument of New
	prefix  string              // of all keys in a running cluster; see [System.confine]
	abort   func(error)         // ends the run; nil before [System.forRun]
	created sync.Map            // its keys are what [System.removeData] removes

	answered atomic.Bool // a client program has responded once

	mu            sync.Mutex                  // guards the fields below
	nodes         []sut.Node                  // all nodes, after a call of Acquaint
	ready         map[sut.NodeID]bool         // nodes that returned the value of the probe
	reported      map[sut.NodeID]bool         // nodes whose status has been returned
	statusClients map[sut.NodeID]*programConn // programs that report the status
	// spares holds, by node, the programs that wait for their next client.
	spares       map[string][]*clientProcess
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
		ref: ref, founders: ref.Nodes, aliases: ref.Aliases,
		spec: spec, dir: filepath.Dir(ref.Name), options: maps.Clone(spec.Options),
		ready: map[sut.NodeID]bool{}, statusClients: map[sut.NodeID]*programConn{},
		reported: map[sut.NodeID]bool{},
		spares:   map[string][]*clientProcess{}, lastAnswer: map[string]time.Time{},
	}
	if err := spec.checkOptions(ref.Options); err != nil {
		return nil, err
	}
	maps.Copy(s.options, ref.Options)
	if _, err := spec.maxValueBytes(s.options); err != nil {
		return nil, spec.From.At("max_value_bytes").Wrong(err)
	}
	if s.db.config, err = spec.sql().config(s.options); err != nil {
		return nil, err
	}
	if err := s.loadFiles(ref.Files); err != nil {
		return nil, err
	}
	if spec.Attach != nil {
		if err := spec.checkConfined(); err != nil {
			return nil, err
		}
		s.confine()
	}
	s.countNodes(ref)
	if spec.Compose == nil { // otherwise ReadCompose checks them
		if err := s.checkNodes(); err != nil {
			return nil, err
		}
	}
	if spec.Attach != nil {
		s.Acquaint(s.exampleNodes(0)) // a node's position selects its endpoint
		s.running = s.describeRunning()
		if err := s.checkAttachCommands(); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// checkOptions returns an error if the system does not have one of the options.
func (s *spec) checkOptions(options map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if _, known := s.Options[name]; !known {
			return fmt.Errorf("the system %s has no option %q%s", s.Name, name,
				phrase.Suggest(name, slices.Sorted(maps.Keys(s.Options))))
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

// Program returns the image and the executable that the client driver needs for its clients;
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
	return slices.ContainsFunc(s.allKinds(), func(k kindSpec) bool {
		return k.votes() && !s.reportsLeader(k) && !s.roleIsAccess(k)
	})
}

// reportsLeader reports whether the status in the file, or of its program, says if a node leads.
func (s *spec) reportsLeader(k kindSpec) bool {
	if s.asksProgram(k) {
		return !slices.Contains(s.Program.Lacks, "leader")
	}
	return k.Status != nil && (k.Status.Leader.Template != nil || k.Status.Role.Template != nil)
}

// asksProgram reports whether the client program reports the status of the nodes of a kind. For
// nodes that serve and have no port, nothing else shows that they are ready; nor does a port show
// which node is the primary.
func (s *spec) asksProgram(k kindSpec) bool {
	needed := k.votes() || k.serves() && (len(k.Ports) == 0 || s.Serves == onlyLeader)
	return needed && k.Status == nil && s.Program != nil && !slices.Contains(s.Program.Lacks, "status")
}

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
	return s.spec.CAS == nil && s.spec.sql() == nil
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
	at := s.place(self, all)
	return s.commandAt(at, s.spec.kindOf(at.Node).Node)
}

func (s *System) commandAt(at place, node nodeSpec) (c sut.Command, err error) {
	c = sut.Command{WorkDir: node.WorkDir, User: node.User, Writable: node.Writable,
		Unconfined: isTrue(node.Unconfined)}
	var bad [5]error
	c.DataDir, bad[4] = s.dataOf(at)
	c.Entrypoint, bad[0] = fillAll(node.Entrypoint, at)
	c.Args, bad[1] = fillAll(node.Args, at)
	c.Env, bad[2] = fillMap(node.Env, at)
	if len(node.Files) > 0 {
		c.Files, bad[3] = fillMap(node.Files, at)
	}
	return c, errors.Join(bad[:]...)
}

// dataOf returns the data directory of a node, or "" if it has none.
func (s *System) dataOf(at place) (string, error) {
	if service, ok := s.serviceOf(at.Node); ok {
		return service.Data, nil
	}
	data := valueFor(at.Node, s.spec.kindOf(at.Node).Node.Data)
	dir, err := data.fill(at)
	if err != nil {
		return "", data.from.Wrong(err)
	}
	return dir, nil
}

func (s *System) place(self sut.Node, all []sut.Node) place {
	at := place{Node: s.nodeOf(self, all), Options: s.options, Kinds: map[string][]node{},
		all: s.nodesOf(all, all)}
	for _, n := range at.all {
		at.Kinds[n.Kind] = append(at.Kinds[n.Kind], n)
		if s.spec.votes(n) {
			at.Nodes = append(at.Nodes, n)
		}
	}
	at.Members = at.Nodes
	return at
}

// Dial implements [sut.System]. The first operation connects, or starts the program.
func (s *System) Dial(_ context.Context, n sut.Node) (sut.Conn, error) {
	if s.spec.Program != nil {
		return s.programClient(s.program(n)), nil
	}
	if s.spec.sql() != nil {
		config, err := s.sqlConfig(n)
		if err != nil {
			return nil, err
		}
		return sqlclient.New(config), nil
	}
	return s.requestClient(n), nil
}
