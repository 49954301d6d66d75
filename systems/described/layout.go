package described

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// layout knows the nodes of the cluster: their kinds, names and commands, and how templates see
// them.
type layout struct {
	spec       *sysfile.Spec
	dir        string // the directory of the file
	options    map[string]string
	deployment *deploy.Cluster // nil without a Compose file, and in the process of the clients
	aliases    [][]string      // see [sut.Ref.Aliases]
	hosts      []string        // see [sut.Ref.Hosts]
	counts     []int           // the number of nodes of each kind; 0 if the file leaves it open

	mu    sync.Mutex // guards nodes
	nodes []sut.Node // all nodes, after a call of [System.Acquaint]
}

// newLayout takes the counts and the hosts from ref if it has them. Until the Compose file has been
// read, each service counts as one node.
func newLayout(spec *sysfile.Spec, ref sut.Ref) *layout {
	l := &layout{spec: spec, dir: filepath.Dir(ref.Name), options: maps.Clone(spec.Options),
		aliases: ref.Aliases}
	maps.Copy(l.options, ref.Options)
	for _, k := range spec.AllKinds() {
		l.counts, l.hosts = append(l.counts, k.Count+len(k.Services)), append(l.hosts, k.Services...)
	}
	if len(ref.Counts) == len(l.counts) {
		l.counts, l.hosts = ref.Counts, ref.Hosts
	}
	return l
}

func (l *layout) setNodes(nodes []sut.Node) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.nodes = slices.Clone(nodes)
}

// knownNodes returns the nodes that were passed to [System.Acquaint].
func (l *layout) knownNodes() []sut.Node {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.nodes
}

// servingNodes returns the nodes that serve clients. The caller owns the slice.
func (l *layout) servingNodes() []sut.Node {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.nodes), func(n sut.Node) bool {
		return !l.spec.KindOf(l.nodeOf(n, l.nodes)).ServesClients()
	})
}

// placeholderNodes returns nodes without addresses, for rendering templates before a cluster
// exists: the initial nodes (at least one), followed by the given number of nodes that join later.
func (l *layout) placeholderNodes(spares int) (all []sut.Node) {
	total := 0
	for _, count := range l.counts {
		total += count
	}
	for i := range max(total, 1) + spares {
		all = append(all, sut.Node{ID: sut.NodeID("n" + strconv.Itoa(i+1))})
	}
	return all
}

// nodeOf returns the template data of n. Its position in all determines its number and its kind.
func (l *layout) nodeOf(n sut.Node, all []sut.Node) tmpl.Node {
	number := 1 + slices.IndexFunc(all, func(m sut.Node) bool { return m.ID == n.ID })
	data := tmpl.Node{ID: string(n.ID), Addr: n.Addr.String(), Name: string(n.ID), Number: number,
		NumberInKind: number}
	if number >= 1 && number <= len(l.hosts) {
		data.Name = l.hosts[number-1]
	} else if number >= 1 && len(l.hosts) > 0 {
		data.Name = deploy.SpareName(l.hosts[:l.counts[0]], number)
	}
	l.spec.Attach.SetAddress(&data)
	// Nodes are numbered kind by kind, so skip the kinds that come before this node.
	for data.KindIndex < len(l.counts) && data.NumberInKind > l.counts[data.KindIndex] {
		data.NumberInKind -= l.counts[data.KindIndex]
		data.KindIndex++
	}
	if data.KindIndex == len(l.counts) { // a node that joins later is of the first kind
		data.KindIndex, data.NumberInKind = 0, l.counts[0]+data.NumberInKind
	}
	if len(l.spec.Kinds) > 0 {
		data.Kind = l.spec.Kinds[data.KindIndex].Name
	}
	return data
}

func (l *layout) nodesOf(subset, all []sut.Node) []tmpl.Node {
	nodes := []tmpl.Node{}
	for _, n := range subset {
		nodes = append(nodes, l.nodeOf(n, all))
	}
	return nodes
}

// nodeDataOf returns the template data for a client of n.
func (l *layout) nodeDataOf(n sut.Node) tmpl.NodeData {
	l.mu.Lock()
	defer l.mu.Unlock()
	if slices.Contains(l.nodes, n) {
		return l.nodeDataIn(n, l.nodes)
	}
	return l.nodeDataIn(n, []sut.Node{n}) // Acquaint was not called
}

// nodeDataIn returns the template data for self. all lists the nodes of its cluster.
func (l *layout) nodeDataIn(self sut.Node, all []sut.Node) tmpl.NodeData {
	data := tmpl.NodeData{Node: l.nodeOf(self, all), Options: l.options,
		Kinds: map[string][]tmpl.Node{}, All: l.nodesOf(all, all)}
	for _, n := range data.All {
		data.Kinds[n.Kind] = append(data.Kinds[n.Kind], n)
		if l.spec.Votes(n) {
			data.Nodes = append(data.Nodes, n)
		}
	}
	data.Members = data.Nodes
	return data
}

// resolvePath interprets a relative path as relative to the system file.
func (l *layout) resolvePath(path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(l.dir, path)
}

// commandData returns the template data of a command for n, with the path of the client program.
func (l *layout) commandData(n sut.Node) tmpl.NodeData {
	data := l.nodeDataOf(n)
	if binary := l.spec.Client.Program.Binary; binary != "" {
		data.Program = ProgramPath
		if _, err := os.Stat(ProgramPath); err != nil { // not in the container of the client driver
			data.Program = l.resolvePath(binary)
			if abs, err := filepath.Abs(data.Program); err == nil {
				data.Program = abs
			}
		}
	}
	return data
}
