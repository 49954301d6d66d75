package pod

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// The addresses in the /24 network of a run: 1 is the bridge or gateway, 2 to 9 are drivers, and
// nodes start at 11.
const (
	Gateway      = 1
	FirstDriver  = 2
	MaxDrivers   = 8
	FirstNode    = 11
	FirstService = 100 // of a Compose file, if it is not a node
	maxNodes     = 200
)

// Address returns the nth address of a /24 network.
func Address(subnet netip.Prefix, n int) netip.Addr {
	a := subnet.Addr().As4()
	a[3] = byte(n)
	return netip.AddrFrom4(a)
}

// runName matches the run names that can be part of the names of directories and containers.
var runName = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]*$`)

// Validate returns an error if a cluster with this spec is impossible.
func Validate(spec cluster.Spec) error {
	if !runName.MatchString(spec.Run) {
		return fmt.Errorf("run %q: want letters, digits, '.', '_' and '-'", spec.Run)
	}
	if spec.Nodes < 1 || spec.Spares < 0 || spec.Nodes+spec.Spares > maxNodes {
		return fmt.Errorf("%d nodes and %d spares: want a total of 1 to %d", spec.Nodes, spec.Spares,
			maxNodes)
	}
	return nil
}

// Set holds the pods of one cluster. A runtime's [cluster.Cluster] embeds it.
type Set struct {
	spec   cluster.Spec
	subnet netip.Prefix
	nodes  []sut.Node // started initially
	spares []sut.Node // not started initially
	pods   map[sut.NodeID]*Pod
	others []*Pod // see [Set.Services]
	exits  *Exits

	mu      sync.Mutex // guards drivers
	drivers []*Pod     // see [Set.AddDriver]
}

// NewSet returns the pods of a cluster, without agents and Runners. subnet is its /24 network.
func NewSet(spec cluster.Spec, subnet netip.Prefix) *Set {
	s := &Set{spec: spec, subnet: subnet, pods: map[sut.NodeID]*Pod{}}
	s.exits = NewExits()
	clients := []netip.Addr{Address(subnet, Gateway)}
	for i := range MaxDrivers { // including drivers that are started later
		clients = append(clients, Address(subnet, FirstDriver+i))
	}
	hosts, services := map[sut.NodeID]*beside.Host{}, deploy.Of(spec.System)
	for i := range spec.Nodes + spec.Spares {
		n := sut.Node{ID: sut.NodeID(fmt.Sprintf("n%d", i+1)), Addr: Address(subnet, FirstNode+i)}
		if i < spec.Nodes {
			s.nodes = append(s.nodes, n)
		} else {
			s.spares = append(s.spares, n)
		}
		p := &Pod{set: s, Host: beside.Host{Node: n, Peers: hosts, Clients: clients}}
		p.hasOwnBuild = spec.Images[n.ID] != "" || services != nil && services.HasOwnBuild(i)
		s.pods[n.ID], hosts[n.ID] = p, &p.Host
	}
	for i, id := range deploy.OtherIDs[sut.NodeID](services) {
		n := sut.Node{ID: id, Addr: Address(subnet, FirstService+i)}
		hosts[id] = &beside.Host{Node: n}
		n.ID = sut.NodeID(fmt.Sprintf("service%d", i+1)) // it becomes a part of names of containers
		s.others = append(s.others, &Pod{set: s, Host: beside.Host{Node: n}})
	}
	return s
}

// command returns the command that starts a node as a member of the cluster.
func (s *Set) command(n sut.Node) sut.Command { return s.spec.System.Command(n, s.Nodes()) }

// Nodes implements [cluster.Cluster].
func (s *Set) Nodes() []sut.Node { return slices.Clone(s.nodes) }

// Spares implements [cluster.Managed].
func (s *Set) Spares() []sut.Node { return slices.Clone(s.spares) }

// Host implements [cluster.Cluster].
func (s *Set) Host(id sut.NodeID) cluster.Host {
	if p := s.pods[id]; p != nil {
		return p
	}
	return nil
}

// Exits implements [cluster.Cluster].
func (s *Set) Exits() <-chan cluster.Exit { return s.exits.Channel() }

// StopExits closes the channel of exits. A runtime calls it before the teardown, whose exits are of
// no interest. It is idempotent.
func (s *Set) StopExits() { s.exits.Stop() }

// Pods returns the pods of the given nodes.
func (s *Set) Pods(nodes ...sut.Node) []*Pod {
	all := make([]*Pod, len(nodes))
	for i, n := range nodes {
		all[i] = s.pods[n.ID]
	}
	return all
}

// All returns all pods, the pods of spares last.
func (s *Set) All() []*Pod { return s.Pods(slices.Concat(s.nodes, s.spares)...) }

// Services returns a pod for each of [deploy.Cluster.Others]. Its agent only closes the network.
func (s *Set) Services() []*Pod { return s.others }

// AddDriver returns a pod for the client driver n. Its agent closes the network, as that of a node
// does.
func (s *Set) AddDriver(n sut.Node) *Pod {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := &Pod{set: s, Host: beside.Host{Node: n}}
	s.drivers = append(s.drivers, p)
	return p
}

// Each calls do for all pods concurrently. The first error cancels the context of the other calls.
func Each(ctx context.Context, pods []*Pod, do func(context.Context, *Pod) error) error {
	g, ctx := errgroup.WithContext(ctx)
	for _, p := range pods {
		g.Go(func() error {
			if err := do(ctx, p); err != nil {
				return fmt.Errorf("node %s: %w", p.ID(), err)
			}
			return nil
		})
	}
	return g.Wait()
}

// SaveAgentLog writes the end of the agent's standard error to <id>.agent.log in dir, unless it is
// empty.
func (p *Pod) SaveAgentLog(dir string) error {
	if p.LastWords == nil || p.LastWords() == "" {
		return nil
	}
	return p.Save(dir, ".agent.log", []byte(p.LastWords()+"\n"))
}

// Save writes text about the node to the file <id><suffix> in dir, without secrets.
func (p *Pod) Save(dir, suffix string, text []byte) error {
	if hide := p.set.spec.Hide; hide != nil {
		text = hide(text)
	}
	return os.WriteFile(filepath.Join(dir, string(p.ID())+suffix), text, 0o644)
}
