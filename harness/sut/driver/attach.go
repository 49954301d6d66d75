package driver

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/document"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
)

// attachSpec describes a cluster that is already running.
type attachSpec struct {
	From      document.Value
	Endpoints []string `json:"endpoints"`
	Names     []string `json:"names"` // by default the hosts of the endpoints

	LoadBalancer string `json:"load_balancer"`

	Timeout      time.Duration `json:"timeout"`
	Kill         []text        `json:"kill"`
	Stop         []text        `json:"stop"`
	Start        []text        `json:"start"`
	Pause        []text        `json:"pause"`
	Resume       []text        `json:"resume"`
	CutLink      []text        `json:"cut_link"`
	RestoreLink  []text        `json:"restore_link"`
	ShiftClock   []text        `json:"shift_clock"`
	RestoreClock []text        `json:"restore_clock"`
	Log          []text        `json:"log"`
}

// defaultCommandTimeout leaves time for ssh or kubectl to connect, and for a node to shut down.
const defaultCommandTimeout = time.Minute

// The template data of the commands that have arguments besides their node.
type (
	linkData struct {
		place
		Peer node
	}
	clockData struct {
		place
		Offset string // in seconds, with a sign
	}
	logData struct {
		place
		Since string // in the format of RFC 3339
	}
)

// commandData returns the template data of a call on the node of at.
func commandData(call attachspec.Call, at place, peer node) any {
	switch call.Action {
	case attachspec.CutLink, attachspec.RestoreLink:
		return linkData{at, peer}
	case attachspec.ShiftClock, attachspec.RestoreClock:
		return clockData{at, fmt.Sprintf("%+.3f", call.Offset.Seconds())}
	case attachspec.Log:
		return logData{at, call.Since.UTC().Format(time.RFC3339Nano)}
	}
	return at
}

// attachCommands returns the commands that the file gives, including those of its custom faults,
// and the action that heals each of these faults.
func (s *spec) attachCommands() (map[attachspec.Action][]text, map[attachspec.Action]attachspec.Action) {
	a := s.Attach
	commands := map[attachspec.Action][]text{
		attachspec.Kill: a.Kill, attachspec.Stop: a.Stop, attachspec.Start: a.Start,
		attachspec.Pause: a.Pause, attachspec.Resume: a.Resume,
		attachspec.CutLink: a.CutLink, attachspec.RestoreLink: a.RestoreLink,
		attachspec.ShiftClock: a.ShiftClock, attachspec.RestoreClock: a.RestoreClock, attachspec.Log: a.Log,
	}
	undo := attachspec.BuiltInUndo()
	for name, f := range s.Faults {
		if f != nil && f.Inject != nil && f.Undo != nil {
			inject, heal := attachspec.Action(taskOf(name, "inject")), attachspec.Action(taskOf(name, "undo"))
			commands[inject], commands[heal], undo[inject] = f.Inject.Command, f.Undo.Command, heal
		}
	}
	maps.DeleteFunc(commands, func(_ attachspec.Action, command []text) bool { return command == nil })
	maps.DeleteFunc(undo, func(inject, _ attachspec.Action) bool { return commands[inject] == nil })
	return commands, undo
}

// Attached returns the running cluster that the file describes, or nil. It is for raftcheck's
// runtimes, which must not change it.
func (s *System) Attached() *attachspec.Cluster { return s.running }

// describeRunning returns the cluster of a file with the key attach.
func (s *System) describeRunning() *attachspec.Cluster {
	a := s.spec.Attach
	commands, undo := s.spec.attachCommands()
	c := &attachspec.Cluster{Undo: undo, Dir: s.dir, Timeout: cmp.Or(a.Timeout, defaultCommandTimeout),
		Prefix: s.prefix, OwnData: s.ownData(), RemoveData: s.removeData, ForRun: s.forRun,
		Commands: map[attachspec.Action]func(attachspec.Call) ([]string, error){}}
	all := s.exampleNodes(0)
	for i, n := range s.nodesOf(all, all) {
		described := attachspec.Node{ID: all[i].ID, Name: n.Name, Endpoint: a.allEndpoints()[i],
			OnlyPort: s.spec.checksOnlyPort(s.spec.kindOf(n))}
		if described.ID == a.balancer() {
			c.Balancer = described
		}
		if described != c.Balancer || len(all) == 1 {
			c.Nodes = append(c.Nodes, described)
		}
	}
	for action, command := range commands {
		c.Commands[action] = func(call attachspec.Call) ([]string, error) {
			at, peer := s.commandPlace(sut.Node{ID: call.Node}), s.nodeOf(sut.Node{ID: call.Peer}, all)
			argv, err := fillAll(command, commandData(call, at, peer))
			if err == nil && len(argv) == 0 {
				err = command[0].from.Wrong(errNoCommand)
			}
			return argv, err
		}
	}
	return c
}

// locate sets the host, the port and the name of a node of a running cluster.
func (a *attachSpec) locate(n *node) {
	if a == nil || n.Number < 1 || n.Number > len(a.allEndpoints()) {
		return
	}
	host, port, _ := net.SplitHostPort(a.allEndpoints()[n.Number-1])
	number, _ := strconv.ParseUint(port, 10, 16)
	n.Addr, n.Port, n.Name = host, uint16(number), host
	if n.Number <= len(a.Names) {
		n.Name = a.Names[n.Number-1]
		n.Addr = cmp.Or(n.Addr, n.Name) // a command may know how to reach a hidden node
	}
}
