package driver

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
)

// attachSpec describes a cluster that is already running. The fields from Kill on are command lines
// that run on this machine, to inject or heal a fault or to fetch a node's log.
type attachSpec struct {
	From      yamldoc.Value
	Endpoints []string `json:"endpoints"`
	Names     []string `json:"names"` // by default the hosts of the endpoints

	LoadBalancer string `json:"load_balancer"`

	Timeout      time.Duration  `json:"timeout"`
	Kill         []fileTemplate `json:"kill"`
	Stop         []fileTemplate `json:"stop"`
	Start        []fileTemplate `json:"start"`
	Pause        []fileTemplate `json:"pause"`
	Resume       []fileTemplate `json:"resume"`
	CutLink      []fileTemplate `json:"cut_link"`
	RestoreLink  []fileTemplate `json:"restore_link"`
	ShiftClock   []fileTemplate `json:"shift_clock"`
	RestoreClock []fileTemplate `json:"restore_clock"`
	Log          []fileTemplate `json:"log"`
}

// defaultCommandTimeout leaves time for ssh or kubectl to connect, and for a node to shut down.
const defaultCommandTimeout = time.Minute

// The template data of the commands that have arguments besides their node.
type (
	linkData struct {
		nodeData
		Peer node
	}
	clockData struct {
		nodeData
		Offset string // in seconds, with a sign
	}
	logData struct {
		nodeData
		Since string // in the format of RFC 3339
	}
)

// commandData returns the template data for a command that acts on data.Node. peer is used only by
// commands that act on a link.
func commandData(call attachspec.Call, data nodeData, peer node) any {
	switch call.Action {
	case attachspec.CutLink, attachspec.RestoreLink:
		return linkData{data, peer}
	case attachspec.ShiftClock, attachspec.RestoreClock:
		return clockData{data, fmt.Sprintf("%+.3f", call.Offset.Seconds())}
	case attachspec.Log:
		return logData{data, call.Since.UTC().Format(time.RFC3339Nano)}
	}
	return data
}

// attachCommands returns the file's commands by action, including the commands of custom faults.
// The second result maps each action that injects a fault to the action that heals it.
func (s *spec) attachCommands() (
	map[attachspec.Action][]fileTemplate, map[attachspec.Action]attachspec.Action,
) {
	a := s.Attach
	commands := map[attachspec.Action][]fileTemplate{
		attachspec.Kill: a.Kill, attachspec.Stop: a.Stop, attachspec.Start: a.Start,
		attachspec.Pause: a.Pause, attachspec.Resume: a.Resume,
		attachspec.CutLink: a.CutLink, attachspec.RestoreLink: a.RestoreLink,
		attachspec.ShiftClock: a.ShiftClock, attachspec.RestoreClock: a.RestoreClock,
		attachspec.Log: a.Log,
	}
	undo := attachspec.BuiltInUndo()
	for name, f := range s.Faults {
		if f != nil && f.Inject != nil && f.Undo != nil {
			inject := attachspec.Action(faultTask(name, "inject"))
			heal := attachspec.Action(faultTask(name, "undo"))
			commands[inject], commands[heal], undo[inject] = f.Inject.Command, f.Undo.Command, heal
		}
	}
	maps.DeleteFunc(commands, func(_ attachspec.Action, command []fileTemplate) bool {
		return command == nil
	})
	maps.DeleteFunc(undo, func(inject, _ attachspec.Action) bool { return commands[inject] == nil })
	return commands, undo
}

// Attached returns the running cluster that the file describes, or nil. It is for raftcheck's
// runtimes, which must not change it.
func (s *System) Attached() *attachspec.Cluster { return s.attached }

// newAttachedCluster converts the key "attach" into the description that runtimes use.
func (s *System) newAttachedCluster() *attachspec.Cluster {
	a := s.spec.Attach
	commands, undo := s.spec.attachCommands()
	c := &attachspec.Cluster{Undo: undo, Dir: s.dir, Timeout: cmp.Or(a.Timeout, defaultCommandTimeout),
		Prefix: s.prefix, OwnData: s.describeRunData(), RemoveData: s.removeData, ForRun: s.forRun,
		Commands: map[attachspec.Action]func(attachspec.Call) ([]string, error){}}
	all := s.placeholderNodes(0)
	for i, n := range s.nodesOf(all, all) {
		described := attachspec.Node{ID: all[i].ID, Name: n.Name, Endpoint: a.allEndpoints()[i],
			OnlyPort: s.spec.checksOnlyPort(s.spec.kindOf(n))}
		if described.ID == a.balancerID() {
			c.Balancer = described
		}
		// A load balancer counts as a node only if the file lists no nodes behind it.
		if described != c.Balancer || len(all) == 1 {
			c.Nodes = append(c.Nodes, described)
		}
	}
	for action, command := range commands {
		c.Commands[action] = func(call attachspec.Call) ([]string, error) {
			data, peer := s.commandNodeData(sut.Node{ID: call.Node}), s.nodeOf(sut.Node{ID: call.Peer}, all)
			argv, err := renderArgs(command, commandData(call, data, peer))
			if err == nil && len(argv) == 0 {
				err = command[0].from.Wrong(errNoCommand)
			}
			return argv, err
		}
	}
	return c
}

// setAddress sets the host, the port and the name of a node of a running cluster. It does nothing
// if a is nil.
func (a *attachSpec) setAddress(n *node) {
	if a == nil || n.Number < 1 || n.Number > len(a.allEndpoints()) {
		return
	}
	host, port, _ := net.SplitHostPort(a.allEndpoints()[n.Number-1])
	number, _ := strconv.ParseUint(port, 10, 16)
	n.Addr, n.Port, n.Name = host, uint16(number), host
	if n.Number <= len(a.Names) {
		n.Name = a.Names[n.Number-1]
		n.Addr = cmp.Or(n.Addr, n.Name) // a node behind a load balancer may have no endpoint
	}
}
