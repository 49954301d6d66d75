// Package driver is the adapter for systems that are described by a file: how to start them, and
// how to talk to them with HTTP, gRPC or RESP requests from templates, with SQL, or through a
// program that speaks JSON lines. docs/SYSTEM_FILES.md describes the format.
//
// This package is a part of raftcheck itself. Its exported names are kept for compatibility, and
// new programs should not use them.
package driver

import (
	"context"
	"crypto/x509"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sqlclient"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sysfile"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/tmpl"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/transport"
	"github.com/raftcheck/raftcheck/harness/sut/internal/traceenv"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
)

// System is a system described by a file. Use [New] to make one.
type System struct {
	spec    *sysfile.Spec
	dir     string // the directory of the file
	options map[string]string
	// initialNodes is the number of nodes with which the cluster starts; 0 for all nodes.
	initialNodes int
	files        map[string]string // see [System.Files]
	schema       *transport.Schema
	ca           *x509.CertPool  // nil without tls.ca
	deployment   *deploy.Cluster // nil without a Compose file, and in the process of the clients
	aliases      [][]string      // see [sut.Ref.Aliases]
	hosts        []string        // see [sut.Ref.Hosts]
	counts       []int           // the number of nodes of each kind; 0 if the file leaves it open
	db           sqlState        // used only by SQL clients

	attached *attachspec.Cluster // nil if raftcheck starts the nodes
	ref      sut.Ref             // the argument of New
	prefix   string              // the key prefix with "attach"; see [System.choosePrefix]
	abort    func(error)         // ends the run; nil before [System.forRun]
	created  sync.Map            // the set of items for [System.removeData] to remove

	programReplied atomic.Bool // set by the first reply of any client program
	lastRequestID  atomic.Int64

	mu            sync.Mutex                  // guards the fields below
	nodes         []sut.Node                  // all nodes, after a call of Acquaint
	passedProbe   map[sut.NodeID]bool         // nodes that returned the value of the probe
	everReady     map[sut.NodeID]bool         // nodes whose status has been returned
	statusClients map[sut.NodeID]*programConn // programs that report the status
	// spares holds, by node, the programs that wait for their next client.
	spares          map[string][]*clientProcess
	lastServed      map[string]time.Time // when each node last served a client program
	programStartup  time.Duration        // how long a client program takes to start
	nextReplacement time.Time            // when the next program may be replaced
	initialised     bool                 // the cluster was initialised
	setup           setupState           // how far the initialisation has come
	lastLeader      sut.Status           // the status of the last node that reported being the leader
}

// New returns the system that ref describes. ref.Spec is the text of the system file, and ref.Name
// is its path; relative paths in the file start at its directory. Errors say what is wrong with the
// file or the options.
func New(ref sut.Ref) (*System, error) {
	spec, err := sysfile.Parse(ref.Name, ref.Spec)
	if err != nil {
		return nil, err
	}
	s := &System{
		ref: ref, initialNodes: ref.Nodes, aliases: ref.Aliases,
		spec: spec, dir: filepath.Dir(ref.Name), options: maps.Clone(spec.Options),
		passedProbe: map[sut.NodeID]bool{}, statusClients: map[sut.NodeID]*programConn{},
		everReady: map[sut.NodeID]bool{},
		spares:    map[string][]*clientProcess{}, lastServed: map[string]time.Time{},
	}
	s.lastRequestID.Store(time.Now().UnixMicro()) // above the IDs of earlier runs
	if err := spec.CheckOptions(ref.Options); err != nil {
		return nil, err
	}
	maps.Copy(s.options, ref.Options)
	if _, err := spec.ValueLimit(s.options); err != nil {
		return nil, spec.From.At("max_value_bytes").Wrong(err)
	}
	if s.db.config, err = spec.SQL().Config(s.options); err != nil {
		return nil, err
	}
	if err := s.loadFiles(ref.Files); err != nil {
		return nil, err
	}
	if spec.Attach != nil {
		s.choosePrefix()
	}
	s.countNodes(ref)
	if spec.Compose == nil { // otherwise ReadCompose checks them
		if err := s.checkNodes(); err != nil {
			return nil, err
		}
	}
	if spec.Attach != nil {
		s.Acquaint(s.placeholderNodes(0)) // a node's position selects its endpoint
		s.attached = s.newAttachedCluster()
		if err := errors.Join(s.checkUsesPrefix(), s.checkAttachCommands()); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// ClientsAreProcesses reports whether each client is a process of the file's program.
func (s *System) ClientsAreProcesses() bool { return s.spec.Program != nil }

// Program returns the image and the executable that the client driver needs for its clients;
// the result is empty if the clients send requests.
func (s *System) Program() sut.Source {
	if s.spec.Program == nil {
		return sut.Source{}
	}
	return sut.Source{Image: s.spec.Program.Image, Binary: s.resolvePath(s.spec.Program.Binary)}
}

// resolvePath interprets a relative path as relative to the system file.
func (s *System) resolvePath(path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(s.dir, path)
}

// Acquaint implements [sut.Acquainted].
func (s *System) Acquaint(nodes []sut.Node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nodes = slices.Clone(nodes)
}

// nodeDataOf returns the template data for a client of n.
func (s *System) nodeDataOf(n sut.Node) tmpl.NodeData {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.nodes, n) {
		return s.nodeDataIn(n, s.nodes)
	}
	return s.nodeDataIn(n, []sut.Node{n}) // Acquaint was not called
}

// Maintain implements [sut.Maintained]. It also carries out the tasks of a [Fault].
func (s *System) Maintain(ctx context.Context, n sut.Node, task string) error {
	if a := s.spec.Actions()[task]; a != nil {
		return s.runAction(ctx, n, a)
	}
	if s.spec.Program != nil {
		return s.callProgramOnce(ctx, n, request{Function: "maintain", Task: task})
	}
	c := s.requestConn(n)
	defer c.Close()
	_, _, err := c.do(ctx, s.spec.Maintenance[task], tmpl.RequestData{})
	return err
}

// Transfer implements [sut.Transferring].
func (s *System) Transfer(ctx context.Context, n, to sut.Node) error {
	if s.Lacks(sysfile.TransferLeader) {
		return s.unsupported("has no transfer")
	}
	if s.spec.Program == nil && s.spec.Members != nil {
		return s.transferToMember(ctx, n, to)
	}
	if s.spec.Program != nil {
		return s.callProgramOnce(ctx, n, request{Function: "transfer", To: to})
	}
	c := s.requestConn(n)
	defer c.Close()
	_, _, err := c.do(ctx, s.spec.Transfer, tmpl.RequestData{To: s.nodeDataOf(to).Node})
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
	at := s.nodeDataIn(self, all)
	return s.commandAt(at, s.spec.KindOf(at.Node).Node)
}

func (s *System) commandAt(data tmpl.NodeData, node sysfile.NodeSpec) (c sut.Command, err error) {
	c = sut.Command{WorkDir: node.WorkDir, User: node.User, Writable: node.Writable,
		Unconfined: sysfile.IsTrue(node.Unconfined)}
	var errs [5]error
	c.DataDir, errs[4] = s.dataDirOf(data)
	c.Entrypoint, errs[0] = tmpl.RenderArgs(node.Entrypoint, data)
	c.Args, errs[1] = tmpl.RenderArgs(node.Args, data)
	c.Env, errs[2] = tmpl.RenderMap(node.Env, data)
	if s.Traced() {
		c.Env = traceenv.With(c.Env)
	}
	if len(node.Files) > 0 {
		c.Files, errs[3] = tmpl.RenderMap(node.Files, data)
	}
	return c, errors.Join(errs[:]...)
}

// dataDirOf returns the data directory of a node, or "" if it has none.
func (s *System) dataDirOf(at tmpl.NodeData) (string, error) {
	if service, ok := s.serviceOf(at.Node); ok {
		return service.Data, nil
	}
	data := sysfile.ValueFor(at.Node, s.spec.KindOf(at.Node).Node.Data)
	dir, err := data.Render(at)
	if err != nil {
		return "", data.From.Wrong(err)
	}
	return dir, nil
}

// nodeDataIn returns the template data for self. all lists the nodes of its cluster.
func (s *System) nodeDataIn(self sut.Node, all []sut.Node) tmpl.NodeData {
	data := tmpl.NodeData{Node: s.nodeOf(self, all), Options: s.options,
		Kinds: map[string][]tmpl.Node{},
		All:   s.nodesOf(all, all)}
	for _, n := range data.All {
		data.Kinds[n.Kind] = append(data.Kinds[n.Kind], n)
		if s.spec.Votes(n) {
			data.Nodes = append(data.Nodes, n)
		}
	}
	data.Members = data.Nodes
	return data
}

// Dial implements [sut.System]. The first operation connects, or starts the program.
func (s *System) Dial(_ context.Context, n sut.Node) (sut.Conn, error) {
	if s.spec.Program != nil {
		return s.programClient(s.newProgramConn(n)), nil
	}
	if s.spec.SQL() != nil {
		config, err := s.sqlConfig(n)
		if err != nil {
			return nil, err
		}
		return sqlclient.New(config), nil
	}
	return s.requestClient(n), nil
}
