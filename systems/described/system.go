// Package described is the adapter for systems that are described by a file: how to start them, and
// how to talk to them with HTTP, gRPC or RESP requests from templates, with SQL, or through a
// program that speaks JSON lines. docs/reference/SYSTEM_FILES.md describes the format.
//
// Package sysfile parses a file, and compiles what its clients can do into a table. A [System] then
// passes each call to one of its parts:
//
//	backend     talks to nodes: with the file's requests, through a client program, or in SQL
//	layout      knows the nodes, their commands and their template data
//	setup       runs and repeats the steps of "init"
//	monitor     finds out the status of a node
//	membership  lists and changes the members
//	scope       keeps clients within the run's data in a running cluster
package described

import (
	"context"
	"errors"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/systems/described/internal/program"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// System is a system described by a file. Use [New] to make one.
type System struct {
	ref      sut.Ref // the argument of New
	spec     *sysfile.Spec
	traits   *traits
	layout   *layout
	scope    *scope
	launcher program.Launcher
	requests *requestBackend
	backend  backend
	monitor  *monitor
	members  membership

	consistency string              // what transactions promise unless the file says otherwise
	api         *api.Description    // see [System.API]
	attached    *attachspec.Cluster // nil if raftcheck starts the nodes
}

// New returns the system that ref describes. ref.Spec is the text of the system file, and ref.Name
// is its path; relative paths in the file start at its directory. Errors say what is wrong with the
// file or the options.
func New(ref sut.Ref) (*System, error) {
	spec, err := sysfile.Parse(ref.Name, ref.Spec)
	if err != nil {
		return nil, err
	}
	return newSystem(spec, ref)
}

// newSystem is [New] for a file that has been parsed.
func newSystem(spec *sysfile.Spec, ref sut.Ref) (*System, error) {
	if err := spec.CheckOptions(ref.Options); err != nil {
		return nil, err
	}
	l := newLayout(spec, ref)
	t, err := newTraits(spec, l.options)
	if err != nil {
		return nil, err
	}
	s := &System{ref: ref, spec: spec, traits: t, layout: l, scope: &scope{spec: spec, layout: l},
		launcher: program.Launcher{Attached: spec.Attach != nil, Dir: l.dir}}
	if spec.Attach != nil {
		s.scope.choosePrefix()
	} else if s.api = spec.API.Description(); s.api != nil {
		s.api.InitSteps = len(spec.Init)
	}
	if s.requests, err = newRequestBackend(ref, l, s.scope); err != nil {
		return nil, err
	}
	if err := s.scope.checkGroups(); err != nil {
		return nil, err
	}
	s.chooseBackend()
	s.monitor = newMonitor(s.requests, s.backend)
	s.members = membership{l, s.backend}
	if spec.Compose == nil { // otherwise ReadCompose checks them
		if err := s.checkNodes(); err != nil {
			return nil, err
		}
	}
	if spec.Attach != nil {
		s.Acquaint(s.layout.placeholderNodes(0)) // a node's position selects its endpoint
		s.attached = s.newAttachedCluster()
		if err := errors.Join(s.scope.checkUsesPrefix(), s.checkAttachCommands()); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// Acquaint implements [sut.Acquainted].
func (s *System) Acquaint(nodes []sut.Node) { s.layout.setNodes(nodes) }

// Maintain implements [sut.Maintained]. It also carries out the tasks of a [Fault].
func (s *System) Maintain(ctx context.Context, n sut.Node, task string) error {
	if a := s.spec.Actions()[task]; a != nil {
		return s.runAction(ctx, n, a)
	}
	if s.scope.refusesMaintenance {
		return sut.Failed(s.scope.abortUnsafeRun(fmt.Errorf("the maintenance task %s would affect "+
			"all data in the running cluster; to allow it, name the fault maintenance", task)))
	}
	return s.backend.maintain(ctx, n, task)
}

// Transfer implements [sut.Transferring].
func (s *System) Transfer(ctx context.Context, n, to sut.Node) error {
	if !s.spec.Client.HasTransfer {
		return s.unsupported("has no transfer")
	}
	return s.backend.transfer(ctx, n, to)
}

// Dial implements [sut.System]. The first operation connects, or starts the program.
func (s *System) Dial(_ context.Context, n sut.Node) (sut.Conn, error) {
	return s.backend.dial(n)
}

// CloseIdle ends the programs and connections that the system keeps between calls. It is for
// raftcheck's client driver, whose process may outlive the run. The system remains usable.
func (s *System) CloseIdle() {
	s.requests.setup.stop()
	s.backend.closeIdle()
}
