package sysfile

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// attachSpec describes a cluster that is already running. The fields from Kill on are command lines
// that run on this machine, to inject or heal a fault or to fetch a node's log.
type attachSpec struct {
	From      yamldoc.Value
	Endpoints []string `json:"endpoints"`
	Names     []string `json:"names"` // by default the hosts of the endpoints

	LoadBalancer string `json:"load_balancer"`

	Timeout      time.Duration `json:"timeout"`
	Kill         []tmpl.Text   `json:"kill"`
	Stop         []tmpl.Text   `json:"stop"`
	Start        []tmpl.Text   `json:"start"`
	Pause        []tmpl.Text   `json:"pause"`
	Resume       []tmpl.Text   `json:"resume"`
	CutLink      []tmpl.Text   `json:"cut_link"`
	RestoreLink  []tmpl.Text   `json:"restore_link"`
	ShiftClock   []tmpl.Text   `json:"shift_clock"`
	RestoreClock []tmpl.Text   `json:"restore_clock"`
	Log          []tmpl.Text   `json:"log"`
}

// The template data of the commands that have arguments besides their node.
type (
	linkData struct {
		tmpl.NodeData
		Peer tmpl.Node
	}
	clockData struct {
		tmpl.NodeData
		Offset string // in seconds, with a sign
	}
	logData struct {
		tmpl.NodeData
		Since string // in the format of RFC 3339
	}
)

// CommandData returns the template data for a command that acts on data.Node. peer is used only by
// commands that act on a link.
func CommandData(call attachspec.Call, data tmpl.NodeData, peer tmpl.Node) any {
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

// AttachCommands returns the file's commands by action, including the commands of custom faults.
// The second result maps each action that injects a fault to the action that heals it.
func (s *Spec) AttachCommands() (
	map[attachspec.Action][]tmpl.Text, map[attachspec.Action]attachspec.Action,
) {
	a := s.Attach
	commands := map[attachspec.Action][]tmpl.Text{
		attachspec.Kill: a.Kill, attachspec.Stop: a.Stop, attachspec.Start: a.Start,
		attachspec.Pause: a.Pause, attachspec.Resume: a.Resume,
		attachspec.CutLink: a.CutLink, attachspec.RestoreLink: a.RestoreLink,
		attachspec.ShiftClock: a.ShiftClock, attachspec.RestoreClock: a.RestoreClock,
		attachspec.Log: a.Log,
	}
	undo := attachspec.BuiltInUndo()
	for name, f := range s.Faults {
		if f != nil && len(f.Inject) == 1 && len(f.Undo) == 1 {
			inject := attachspec.Action(FaultTask(name, "inject"))
			heal := attachspec.Action(FaultTask(name, "undo"))
			commands[inject], commands[heal], undo[inject] = f.Inject[0].Command, f.Undo[0].Command, heal
		}
	}
	maps.DeleteFunc(commands, func(_ attachspec.Action, command []tmpl.Text) bool {
		return command == nil
	})
	maps.DeleteFunc(undo, func(inject, _ attachspec.Action) bool { return commands[inject] == nil })
	return commands, undo
}

// SetAddress sets the host, the port and the name of a node of a running cluster. It does nothing
// if a is nil.
func (a *attachSpec) SetAddress(n *tmpl.Node) {
	if a == nil || n.Number < 1 || n.Number > len(a.AllEndpoints()) {
		return
	}
	host, port, _ := net.SplitHostPort(a.AllEndpoints()[n.Number-1])
	number, _ := strconv.ParseUint(port, 10, 16)
	n.Addr, n.Port, n.Name = host, uint16(number), host
	if n.Number <= len(a.Names) {
		n.Name = a.Names[n.Number-1]
		n.Addr = cmp.Or(n.Addr, n.Name) // a node behind a load balancer may have no endpoint
	}
}
