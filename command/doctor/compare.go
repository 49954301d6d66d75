package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/footprint"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// comparison compares what the nodes of one kind did with what the system file says about them:
// their IDs, data directories and ports.
type comparison struct {
	kind  topology.Kind[sut.NodeID] // without a name if the file has no kinds
	nodes []node
	// keys is the path of the kind in the file, and section is the value at that path.
	keys    []string
	section yamldoc.Value
	file    yamldoc.Value // the whole system file

	remarks []string // sentences for the user
	edits   []edit   // suggested corrections of the file
}

// bootResult is how the boot of a cluster ended.
type bootResult int

const (
	neverServed bootResult = iota
	nodesExited
	served
)

// kindsOf returns a comparison for each kind, which has no results yet.
func kindsOf(
	file yamldoc.Value, kinds topology.Kinds[sut.NodeID], nodes []node,
) (all []*comparison) {
	if len(kinds) == 0 {
		kinds = topology.Kinds[sut.NodeID]{{Votes: true, Serves: true}}
	}
	for i, k := range kinds {
		c := &comparison{kind: k, file: file, section: file}
		c.nodes = slices.DeleteFunc(slices.Clone(nodes), func(n node) bool { return !c.has(n) })
		if sections := file.At("kinds").List(); i < len(sections) {
			c.keys, c.section = []string{"kinds", strconv.Itoa(i)}, sections[i]
		}
		all = append(all, c)
	}
	return all
}

// has reports whether n is of the kind.
func (c *comparison) has(n node) bool {
	return c.kind.Name == "" || slices.Contains(c.kind.Nodes, n.ID)
}

// compare returns a comparison for each kind.
func compare(
	file yamldoc.Value, kinds topology.Kinds[sut.NodeID], nodes []node, boot bootResult,
) []*comparison {
	all := kindsOf(file, kinds, nodes)
	for _, c := range all {
		order := c.compareIDs()
		if boot != nodesExited { // nodes that exited may have written only their configuration
			c.suggestEdit(order, c.compareData, "node", "data")
		}
		c.suggestEdit(order, func(i int) (string, string) { return c.comparePort(i, boot) }, "port")
	}
	return all
}

func (c *comparison) addRemark(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(c.remarks, text) {
		c.remarks = append(c.remarks, text)
	}
}

// suggestEdit handles a key that has a value for each node. It adds an edit if a value is wrong or
// the values must be reordered. order has the indexes of the nodes in their right order. values
// returns the current and the right value for node i. keys is the path of the key within the kind.
func (c *comparison) suggestEdit(
	order []int, values func(i int) (current, want string), keys ...string,
) {
	current, want := make([]string, len(order)), make([]string, len(order))
	for to, from := range order {
		current[from], want[to] = values(from)
	}
	if slices.Equal(current, want) || slices.Contains(want, "") {
		return
	}
	for i := range want {
		want[i] = yamldoc.FlagValue(want[i]) // unlike Scalar, this does not quote a port
	}
	value := "[" + strings.Join(want, ", ") + "]"
	if len(slices.Compact(slices.Clone(want))) == 1 {
		value = want[0]
	}
	c.edits = append(c.edits, edit{keys: slices.Concat(c.keys, keys), value: value})
}

// compareIDs returns the indexes of the nodes in the order that the file should have. This is
// usually the current order. But a store may also call its nodes n1, n2 and so on, in another order
// than raftcheck. If reordering the Compose services would make the IDs agree, compareIDs returns
// that order, and adds an edit for it.
func (c *comparison) compareIDs() []int {
	var unchanged, order []int
	var services []string
	for i, n := range c.nodes {
		unchanged = append(unchanged, i)
		j := slices.IndexFunc(c.nodes, func(m node) bool { return m.storeID == string(n.ID) })
		if j >= 0 {
			order = append(order, j)
			if s := c.nodes[j].service; s != "" && !slices.Contains(services, s) {
				services = append(services, s)
			}
			if j != i {
				c.addRemark("The store numbers its nodes in a different order than raftcheck does.")
			}
		}
	}
	if len(services) < len(unchanged) || slices.Equal(order, unchanged) {
		return unchanged
	}
	keys := []string{"compose", "nodes"}
	if c.keys != nil {
		keys = slices.Concat(c.keys, []string{"services"})
	}
	c.edits = append(c.edits, edit{keys: keys, value: yamldoc.List(services)})
	return order
}

// nonDataDir matches the directories that by convention have no data.
var nonDataDir = regexp.MustCompile(
	`^/(etc|run|var/(run|log|cache))(/|$)|/(logs|conf|config|\.\w+|__pycache__|hsperfdata_\w*)(/|$)`)

// compareData returns the data directory of a node, and the directory that it should have.
func (c *comparison) compareData(i int) (current, want string) {
	n := c.nodes[i]
	// inside is the configured data directory. outside is the most likely other place for data: the
	// largest directory, preferably one that is not shared.
	var inside, outside footprint.Directory
	for _, d := range n.Written {
		isMoreLikely := outside.Files == 0 || outside.Shared && !d.Shared ||
			outside.Shared == d.Shared && d.Bytes > outside.Bytes
		if d.Path == path.Clean(n.dataDir) {
			inside = d
		} else if isMoreLikely && !nonDataDir.MatchString(d.Path) {
			outside = d
		}
	}
	neverSynced := n.syncs != nil && *n.syncs == 0
	dataIsElsewhere := neverSynced && outside.Files > 0 && nonDataDir.MatchString(n.dataDir)
	hasOwnFiles := outside.Files > 0 && !outside.Shared
	isStateless := n.dataDir == "" && !c.kind.Votes && !hasOwnFiles
	switch {
	case inside.Files > 0 && !dataIsElsewhere:
		if neverSynced {
			c.addRemark("No file in %s was synced, so a power failure may lose them all.", n.dataDir)
		}
		if outside.Files > 0 {
			c.addRemark("Disk faults do not affect %s. If it holds data, make the store keep that data "+
				"under %s; for its working directory, set node.workdir.", outside.Path, n.dataDir)
		}
	case n.Unseen != "", isStateless: // nothing to compare
	case outside.Files == 0:
		c.addRemark("No data was written. Unless the store writes later, disk faults test nothing.")
	case outside.Shared:
		c.addRemark("The store writes to %s, which disk faults do not affect. If the store can "+
			"start with that directory empty, set node.data to the directory; otherwise make the store "+
			"write to %s.", outside.Path, cmp.Or(n.dataDir, "a directory of its own"))
	default:
		c.addRemark("The store writes its data outside of node.data, where disk faults do not affect it.")
		return n.dataDir, outside.Path
	}
	return n.dataDir, n.dataDir
}

// filePort returns the port of a node in the file, or 0.
func (c *comparison) filePort(i int) (port uint16) {
	if ports := c.filePorts(); len(ports) > 0 {
		_ = ports[i%len(ports)].Decode(&port) // the system was opened from this file
	}
	return port
}

func (c *comparison) filePorts() []yamldoc.Value {
	if ports := c.section.At("port").List(); len(ports) > 0 {
		return ports
	}
	return c.file.At("port").List()
}

// comparePort returns the port of a node in the file, and the port that it should have.
func (c *comparison) comparePort(i int, boot bootResult) (current, want string) {
	n, port := c.nodes[i], c.filePort(i)
	current = fmt.Sprint(port)
	switch {
	case n.trial > noResponse: // [SystemCheck.tryPorts] has found a port that responds
		c.addRemark("doctor tried the open ports, and port %d served the requests.", n.trialPort)
		return current, fmt.Sprint(n.trialPort)
	case port == 0 || boot == served:
		return current, current
	}
	// The client port is probably not one that the nodes use among themselves.
	ports := n.ports()
	if nonPeerPorts := slices.DeleteFunc(n.ports(), c.peersUse); len(nonPeerPorts) > 0 {
		ports = nonPeerPorts
	}
	isFurtherAlong := func(m node) bool {
		return slices.Contains(m.ports(), port) && len(m.ports()) > len(n.ports())
	}
	switch {
	case boot == nodesExited && slices.Contains(n.ports(), port): // the port is not the problem
	case slices.Contains(ports, port):
		c.addRemark("The port is open. If the nodes did not respond as expected, correct the requests.")
		if len(n.ports()) > 1 {
			c.addRemark("Their protocol may also be served on another of the ports %s.",
				joinPorts(n.ports()))
		}
	case slices.Contains(n.ports(), port):
		c.addRemark("The nodes use port %d to talk to each other. If clients use a different "+
			"port, try %s.", port, joinPorts(ports))
	case slices.ContainsFunc(n.Listens, func(l netip.AddrPort) bool { return l.Port() == port }):
		c.addRemark("Port %d is open only on the loopback address; make the store listen on 0.0.0.0.",
			port)
	case len(ports) == 0: // there is no port to suggest
	case boot == nodesExited: // the open ports may be those of a supervisor
		c.addRemark("Port %d is not open. Find out why nodes exited before you change it.", port)
	case len(c.filePorts()) == 1 && slices.ContainsFunc(c.nodes, isFurtherAlong):
		c.addRemark("%s has not opened port %d, unlike other nodes; see its log.", n.ID, port)
	case slices.Contains(n.exposedPorts, int(port)):
		c.addRemark("Nothing listens on port %d, although the Compose file names it. Unless clients use "+
			"another port, the store has not finished starting; see its log.", port)
	default:
		c.addRemark("Nothing listens on port %d. If that port is right, keep it and read the log.", port)
		if len(ports) > 1 {
			c.addRemark("The client port could be any of %s; the suggested correction uses the first.",
				joinPorts(ports))
		}
		return current, fmt.Sprint(ports[0])
	}
	return current, current
}

// peersUse reports whether a node of the kind is connected to this port of another such node.
func (c *comparison) peersUse(port uint16) bool {
	for _, from := range c.nodes {
		for _, to := range c.nodes {
			if from.ID != to.ID && slices.Contains(from.Remotes, netip.AddrPortFrom(to.Addr, port)) {
				return true
			}
		}
	}
	return false
}

func joinPorts(ports []uint16) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(ports), "[]"), " ", ", ")
}
