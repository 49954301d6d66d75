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

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/document"
	"github.com/raftcheck/raftcheck/internal/observe/footprint"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// comparison compares the nodes of one kind with the system file.
type comparison struct {
	kind  topology.Kind[sut.NodeID] // without a name if the file has no kinds
	nodes []node
	// keys is the path of the kind in the file, and section is the value at that path.
	keys          []string
	section, file document.Value

	remarks []string
	edits   []edit
}

// bootResult is how the boot of a cluster ended.
type bootResult int

const (
	neverServed bootResult = iota
	nodesExited
	served
)

// compare returns a comparison for each kind.
func compare(
	file document.Value, kinds topology.Kinds[sut.NodeID], nodes []node, boot bootResult,
) (all []*comparison) {
	if len(kinds) == 0 {
		kinds = topology.Kinds[sut.NodeID]{{Votes: true}}
	}
	for i, k := range kinds {
		c := &comparison{kind: k, file: file, section: file}
		c.nodes = slices.DeleteFunc(slices.Clone(nodes), func(n node) bool {
			return k.Name != "" && !slices.Contains(k.Nodes, n.ID)
		})
		if sections := file.At("kinds").List(); i < len(sections) {
			c.keys, c.section = []string{"kinds", strconv.Itoa(i)}, sections[i]
		}
		order := c.compareIDs()
		if boot != nodesExited { // or else the store may have written only its configuration
			c.correct(order, c.compareData, "node", "data")
		}
		c.correct(order, func(i int) (string, string) { return c.comparePort(i, boot) }, "port")
		all = append(all, c)
	}
	return all
}

func (c *comparison) remark(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(c.remarks, text) {
		c.remarks = append(c.remarks, text)
	}
}

// correct adds an edit of a key that has a value for each node, if a value is wrong or must move
// with its node. order has the indexes of the nodes in their right order.
func (c *comparison) correct(order []int, values func(i int) (has, want string), keys ...string) {
	has, want := make([]string, len(order)), make([]string, len(order))
	for to, from := range order {
		has[from], want[to] = values(from)
	}
	if slices.Equal(has, want) || slices.Contains(want, "") {
		return
	}
	value := yamlList(want)
	if len(slices.Compact(slices.Clone(want))) == 1 {
		value = yamlText(want[0])
	}
	c.edits = append(c.edits, edit{slices.Concat(c.keys, keys), value})
}

// compareIDs returns the indexes of the nodes in the order of the store's IDs. It keeps the order
// unless the store uses raftcheck's IDs, and another order of services would make both agree.
func (c *comparison) compareIDs() []int {
	var same, order []int
	var services []string
	for i, n := range c.nodes {
		same = append(same, i)
		j := slices.IndexFunc(c.nodes, func(m node) bool { return m.storeID == string(n.ID) })
		if j >= 0 {
			order = append(order, j)
			if s := c.nodes[j].service; s != "" && !slices.Contains(services, s) {
				services = append(services, s)
			}
			if j != i {
				c.remark("The store numbers its nodes in a different order than raftcheck does.")
			}
		}
	}
	if len(services) < len(same) || slices.Equal(order, same) {
		return same
	}
	keys := []string{"compose", "nodes"}
	if c.keys != nil {
		keys = slices.Concat(c.keys, []string{"services"})
	}
	c.edits = append(c.edits, edit{keys, yamlList(services)})
	return order
}

// noData matches the directories that by convention have no data.
var noData = regexp.MustCompile(
	`^/(etc|run|var/(run|log|cache))(/|$)|/(logs|conf|config|\.\w+|__pycache__|hsperfdata_\w*)(/|$)`)

// compareData returns the data directory of a node, and the directory that it should have.
func (c *comparison) compareData(i int) (has, want string) {
	n := c.nodes[i]
	var inside, outside footprint.Directory
	for _, d := range n.Written {
		switch {
		case d.Path == path.Clean(n.data):
			inside = d
		case noData.MatchString(d.Path):
		case outside.Files == 0, outside.Shared && !d.Shared,
			outside.Shared == d.Shared && d.Bytes > outside.Bytes:
			outside = d
		}
	}
	neverSynced := n.syncs != nil && *n.syncs == 0
	switch {
	case inside.Files > 0 && (!neverSynced || outside.Files == 0 || !noData.MatchString(n.data)):
		if neverSynced {
			c.remark("No file in %s was synced, so a power failure may lose them all.", n.data)
		}
		if outside.Files > 0 {
			c.remark("Disk faults do not affect %s. If it holds data, make the store keep that data "+
				"under %s.",
				outside.Path, n.data)
		}
	case n.Unseen != "", n.data == "" && !c.kind.Votes && (outside.Files == 0 || outside.Shared):
	case outside.Files == 0:
		c.remark("No data was written. Unless the store writes later, disk faults test nothing.")
	case outside.Shared:
		c.remark("The store writes to %s, which disk faults do not affect. If the store can start with "+
			"that directory empty, set node.data to the directory; otherwise make the store write to %s.",
			outside.Path,
			cmp.Or(n.data, "a directory of its own"))
	default:
		c.remark("The store writes its data outside of node.data, where disk faults do not affect it.")
		return n.data, outside.Path
	}
	return n.data, n.data
}

// comparePort returns the port of a node in the file, and the port that it should have.
func (c *comparison) comparePort(i int, boot bootResult) (has, want string) {
	n, given := c.nodes[i], c.section.At("port").List()
	if len(given) == 0 {
		given = c.file.At("port").List()
	}
	if len(given) == 0 {
		return "", ""
	}
	var port uint16
	_ = given[i%len(given)].Decode(&port) // the system was opened from this file
	has = fmt.Sprint(port)
	if boot == served {
		return has, has
	}
	ports := n.ports()
	if free := slices.DeleteFunc(n.ports(), c.peersUse); len(free) > 0 {
		ports = free
	}
	switch {
	case boot == nodesExited && slices.Contains(n.ports(), port):
	case slices.Contains(ports, port):
		c.remark("The port is open. If the nodes did not respond as expected, correct the requests.")
	case slices.Contains(n.ports(), port):
		c.remark("The nodes use port %d to talk to each other. If clients use a different "+
			"port, try %s.", port,
			joinPorts(ports))
	case slices.ContainsFunc(n.Listens, func(l netip.AddrPort) bool { return l.Port() == port }):
		c.remark("Port %d is open only on the loopback address; make the store listen on 0.0.0.0.", port)
	case len(ports) == 0:
	case boot == nodesExited: // the open ports may be those of a supervisor
		c.remark("Port %d is not open. Find out why nodes exited before you change it.", port)
	case len(given) == 1 && slices.ContainsFunc(c.nodes, func(m node) bool {
		return slices.Contains(m.ports(), port) && len(m.ports()) > len(n.ports())
	}):
		c.remark("%s has not opened port %d, unlike other nodes; see its log.", n.ID, port)
	case slices.Contains(n.exposed, int(port)):
		c.remark("Nothing listens on port %d, although the Compose file names it. Unless clients use "+
			"another port, the store has not finished starting; see its log.", port)
	default:
		c.remark("Nothing listens on port %d. If that port is right, keep it and read the log.", port)
		if len(ports) > 1 {
			c.remark("The client port could be any of %s; the suggested correction uses the first.",
				joinPorts(ports))
		}
		return has, fmt.Sprint(ports[0])
	}
	return has, has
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
