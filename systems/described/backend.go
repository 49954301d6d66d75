package described

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/program"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// backend carries out everything that depends on the kind of client in a system file: requests, a
// client program, or SQL. [sysfile.Client] says which of these calls the file supports.
type backend interface {
	statusSource
	administrator
	// dial returns a client for a workload.
	dial(n sut.Node) (sut.Conn, error)
	// removeData implements [attachspec.Cluster.RemoveData].
	removeData(ctx context.Context) error
	// closeIdle ends the programs and connections that are kept between calls.
	closeIdle()
}

// statusSource is the part of a [backend] that a [monitor] uses.
type statusSource interface {
	// status asks n, whose kind must have a status; see [sysfile.Spec.HasStatus].
	status(ctx context.Context, n sut.Node, kind sysfile.KindSpec) (sut.Status, error)
	// probeClient returns a client for one readiness probe, after which the caller calls release.
	probeClient(n sut.Node) (_ sut.KV, release func())
}

// administrator is the part of a [backend] that sends an operator's requests to the node n.
type administrator interface {
	maintain(ctx context.Context, n sut.Node, task string) error
	transfer(ctx context.Context, n, to sut.Node) error
	fetchMembers(ctx context.Context, n sut.Node) (memberEntries, error)
	changeMembers(ctx context.Context, n sut.Node, name string, c tmpl.MemberChange) error
}

// chooseBackend sets s.backend, and the defaults that come with it.
func (s *System) chooseBackend() {
	switch {
	case s.spec.Program != nil:
		s.backend = &programBackend{s.spec, s.layout, s.scope, s.requests,
			program.NewPool(s.spec.Program, s.launcher, s.ElectionTimeout())}
	case s.spec.SQL() != nil:
		s.backend = newSQLBackend(s.requests)
		s.consistency = string(s.requests.sql.Promise())
	default:
		s.backend = s.requests
	}
}
